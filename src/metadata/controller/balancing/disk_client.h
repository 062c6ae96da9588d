// The balancer's requests to brokers about their log directories. `calls` outlives the tasks.
#pragma once

#include <map>
#include <string>
#include <vector>

#include <base/result.h>
#include <controller/core/broker_calls.h>
#include <placement/balancer.h>
#include <runtime/task.h>

namespace dohle::metadata {

// Returns the encoded response, for add_disks().
[[nodiscard]] runtime::Task<Result<Blob>> describe_disks(BrokerCalls* calls, BrokerRef broker);
// Sets the broker's disks, or why they are unknown. Any thread.
void add_disks(placement::Cluster& cluster, std::int32_t broker, const Result<Blob>& description);
// Returns the moves that failed, with their causes. One for a replica that is yet to be created has not failed.
[[nodiscard]] runtime::Task<std::map<TopicPartition, std::string>> start_disk_moves(
    BrokerCalls* calls, BrokerRef broker, std::vector<placement::DiskMove> moves);

}  // namespace dohle::metadata
