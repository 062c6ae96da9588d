// Asks partition leaders where their logs and leader epochs begin and end.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include <client/admin.h>

namespace dohle::mirror {

// Where a leader epoch ends in each partition's log, or the last one before it that the log has (KIP-320). The offset
// is -1 if the leader has not reached that epoch. It uses the metadata that `admin` already has.
[[nodiscard]] runtime::Task<client::PerPartition<client::ListedOffset>> find_epoch_ends(
    client::Admin& admin, std::map<TopicPartition, std::int32_t> epochs);

// Those of the topics that the cluster's metadata has.
[[nodiscard]] std::vector<TopicPartition> partitions_of(const client::Cluster& cluster,
                                                        const std::vector<std::string>& topics);

struct LogBounds {
  std::int64_t start = 0;
  std::int64_t end = 0;  // with kReadCommitted, the last stable offset
  std::int64_t high_watermark = 0;
  std::int32_t leader_epoch = -1;
};
// With `from_ms`, each start is the first offset with at least that timestamp, or the end if there is none.
[[nodiscard]] runtime::Task<client::PerPartition<LogBounds>> list_log_bounds(
    client::Admin& admin, std::vector<TopicPartition> partitions, client::IsolationLevel isolation,
    std::int64_t from_ms = client::kEarliestTimestamp);

}  // namespace dohle::mirror
