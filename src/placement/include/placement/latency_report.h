// A broker's Produce latency on the wire: a tagged field of DescribeLogDirs, which Apache Kafka ignores.
// docs/development/PROTOCOL.md describes it.
#pragma once

#include <cstdint>
#include <optional>

#include <placement/cluster.h>
#include <protocol/message.h>

namespace dohle::placement {

inline constexpr std::uint32_t kLatencyReportTag = 10'002;

// Adds the field to a message that has no higher tag. In a request it asks for the report, and its value is ignored.
void add_latency_report(protocol::UnknownTags& tags, const ProduceLatency& latency = {});
// Empty if the field is missing or malformed.
[[nodiscard]] std::optional<ProduceLatency> read_latency_report(const protocol::UnknownTags& tags);

}  // namespace dohle::placement
