#include <apply/log_ranges.h>

#include <algorithm>
#include <utility>

#include <mirror/log_bounds.h>

namespace dohle::apply {

runtime::Task<LogRanges> read_log_ranges(client::Admin& admin, std::vector<TopicPartition> partitions,
                                         std::int64_t timestamp) {
  constexpr auto kIsolation = client::IsolationLevel::kReadUncommitted;
  LogRanges ranges;
  for (const TopicPartition& partition : partitions) ranges.try_emplace(partition);
  std::erase_if(partitions, [&admin](const TopicPartition& partition) {
    const auto* info = admin.cluster().metadata().partition(partition.topic, partition.partition);
    return info == nullptr || info->leader == client::kNoNode;
  });
  const auto whole = co_await mirror::list_log_bounds(admin, partitions, kIsolation);
  auto recent = whole;
  if (timestamp >= 0) recent = co_await mirror::list_log_bounds(admin, std::move(partitions), kIsolation, timestamp);
  for (const auto& [partition, log] : whole) {
    const auto& from_time = recent.at(partition);
    if (!log || !from_time) continue;
    const std::int64_t at_time = timestamp == client::kLatestTimestamp ? log->end : from_time->start;
    ranges[partition] = {log->start, log->end, std::min(std::max(at_time, log->start), log->end)};
  }
  co_return ranges;
}

}  // namespace dohle::apply
