// A broker's clients on the wire: a tagged field of DescribeCluster, which Apache Kafka ignores. The response has the
// field if the request has it. docs/development/PROTOCOL.md describes the values.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include <base/bytes.h>
#include <base/result.h>
#include <protocol/client_usage.h>
#include <protocol/message.h>

namespace dohle::protocol {

inline constexpr std::uint32_t kClientReportTag = 10'007;
// The limit of all counts and ages, so that sums of two cannot overflow.
inline constexpr std::int64_t kMaxUsageCount = std::int64_t{1} << 61U;

struct ClientReport {
  std::int64_t watching_ms = 0;
  std::int64_t overflow = 0;
  std::vector<std::int32_t> brokers;  // all registered ones, including those that the caller cannot reach
  std::vector<ClientUsage> clients;   // a client appears once for each shard that served it
  friend bool operator==(const ClientReport&, const ClientReport&) = default;
};

// A view of the field's value. In a request it is the only topic to report, or empty for all topics.
[[nodiscard]] std::optional<Bytes> client_report_field(const UnknownTags& tags);

[[nodiscard]] Blob encode_client_report(const ClientReport& report);
// Replaces invalid UTF-8. Fails with kMalformed.
[[nodiscard]] Result<ClientReport> decode_client_report(Bytes bytes);

}  // namespace dohle::protocol
