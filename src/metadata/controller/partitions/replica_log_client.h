// Asks a broker where the logs of its replicas end, for unclean recovery. It uses only requests that every broker of
// Apache Kafka serves: ListOffsets as the debugging replica, and DescribeConfigs.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include <base/result.h>
#include <controller/partitions/recovery_tracker.h>
#include <metadata/image.h>
#include <runtime/network.h>
#include <runtime/task.h>
#include <transport/peer.h>

namespace dohle::metadata {

struct BrokerAddress {
  runtime::Endpoint endpoint;
  transport::ClientSecurityRef security;
};

// The addresses of `broker` that are plaintext or fit `security`, that of `preferred_listener` first. A node that is
// only a controller need not know which listener the brokers use among themselves.
[[nodiscard]] std::vector<BrokerAddress> broker_addresses(const BrokerRegistration& broker,
                                                          std::string_view preferred_listener,
                                                          const transport::ClientSecurityRef& security);

// One result for each query, in order; none where the broker responded with an error. Fails when `peer` cannot be
// reached or is not `broker`.
[[nodiscard]] runtime::Task<Result<std::vector<std::optional<ReplicaLog>>>> fetch_replica_logs(
    std::shared_ptr<transport::Peer> peer, std::int32_t broker, std::vector<ReplicaLogQuery> queries);

}  // namespace dohle::metadata
