// Health reports on the wire: a tagged field of Dohle's own, which Apache Kafka ignores. A node adds its report to each
// Fetch of the metadata log. The leader returns all reports in a DescribeQuorum response if the request has the field.
// The value is JSON; docs/development/PROTOCOL.md describes it.
// <metadata/node_health.h> decides what a report contains.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include <base/result.h>
#include <protocol/message.h>

namespace dohle::protocol {

// Far above the tags that Kafka assigns, which count from 0.
inline constexpr std::uint32_t kHealthReportTag = 10'000;
// Decoding drops the rest.
inline constexpr std::size_t kMaxHealthProblems = 16;
inline constexpr std::size_t kMaxHealthTextBytes = 512;

struct HealthProblem {
  std::string condition;   // such as disk_full; a newer release may send names that this one does not know
  std::string detail;      // a clause for people, without a full stop
  bool is_serious = true;  // the cluster cannot rely on the node to take writes
  friend bool operator==(const HealthProblem&, const HealthProblem&) = default;
};

struct HealthReport {
  std::int32_t node_id = -1;
  std::int64_t age_ms = 0;  // since the leader received it
  std::vector<HealthProblem> problems;
  friend bool operator==(const HealthReport&, const HealthReport&) = default;
};

// Adds the field to a message that has no higher tag. Without reports, it asks for them.
void add_health_reports(UnknownTags& tags, std::span<const HealthReport> reports = {});
[[nodiscard]] bool has_health_reports(const UnknownTags& tags);
// Empty without the field. kMalformed if it cannot be parsed, or is larger than `max_bytes`.
[[nodiscard]] Result<std::vector<HealthReport>> read_health_reports(const UnknownTags& tags,
                                                                    std::size_t max_bytes = 4U << 20U);

}  // namespace dohle::protocol
