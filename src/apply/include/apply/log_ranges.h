// The offsets of partitions, for counting records.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include <apply/plan.h>
#include <client/admin.h>

namespace dohle::apply {

using LogRanges = std::map<TopicPartition, std::optional<LogRange>>;

// Uses the metadata that `admin` has. It does not wait for a partition without a leader, which gets no value.
// `timestamp` is for LogRange::at_time, and may be kEarliestTimestamp or kLatestTimestamp.
[[nodiscard]] runtime::Task<LogRanges> read_log_ranges(client::Admin& admin, std::vector<TopicPartition> partitions,
                                                       std::int64_t timestamp = client::kEarliestTimestamp);

}  // namespace dohle::apply
