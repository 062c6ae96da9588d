#include <mirror/preserving/resume_points.h>

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include <base/collections.h>
#include <fmt/format.h>
#include <mirror/log_bounds.h>
#include <mirror/record_reader.h>
#include <runtime/start_all.h>

namespace dohle::mirror {
namespace {

constexpr std::int64_t kComparedOffsets = 100;

runtime::Task<client::Answer<std::vector<Fingerprint>>> read_tail(client::Cluster& cluster, TopicPartition partition,
                                                                  LogBounds window) {
  RecordReader reader(cluster, std::move(partition), window.start, window.end);
  reader.limit_fetches(64 * 1024);
  co_return co_await reader.take(kComparedOffsets);
}

std::unexpected<client::KafkaError> not_compared(const TopicPartition& partition, const client::KafkaError& cause) {
  return client::failure(cause.code, fmt::format("Failed to compare the end of {}-{} with its copy: {}",
                                                 partition.topic, partition.partition, cause.message));
}

std::unexpected<client::KafkaError> diverged(const TopicPartition& partition, const std::string& evidence) {
  return client::failure(protocol::ErrorCode::kOffsetOutOfRange,
                         fmt::format("{}-{} is not copied, because {}. The source was truncated, or both clusters were "
                                     "written to. Save what only the copy has, and delete the copy to copy it again",
                                     partition.topic, partition.partition, evidence));
}

// The copy may have records that the source lacks: those that compaction has removed, or that a fail-over left behind.
runtime::Task<client::Answer<ResumePoint>> find_resume_point(client::Cluster& source, client::Cluster& target,
                                                             TopicPartition key, client::Answer<LogBounds> original,
                                                             client::Answer<LogBounds> copy, bool is_compacted) {
  if (!original || !copy) co_return not_compared(key, original ? copy.error() : original.error());
  // Its marker will take an offset.
  if (copy->end < copy->high_watermark)
    co_return client::failure(protocol::ErrorCode::kConcurrentTransactions,
                              fmt::format("{}-{} has an open transaction on the target", key.topic, key.partition));
  if (copy->end > original->high_watermark)
    co_return diverged(key,
                       fmt::format("it ends at offset {} and its copy at {}", original->high_watermark, copy->end));
  const LogBounds window{std::max({copy->end - kComparedOffsets, copy->start, original->start}),
                         std::min(copy->end, original->end)};
  const auto originals = co_await read_tail(source, key, window);
  const auto copies = co_await read_tail(target, key, window);
  if (!originals || !copies) co_return not_compared(key, originals ? copies.error() : originals.error());
  std::size_t matched = 0;
  for (const Fingerprint& record : *originals) {
    const auto found = std::ranges::find(*copies, record.offset, &Fingerprint::offset);
    if (found == copies->end() ? !is_compacted : !record.is_copied_as(*found))
      co_return diverged(key, fmt::format("the copy does not have the source's record at offset {}", record.offset));
    matched += found == copies->end() ? 0 : 1;
  }
  const bool has_others = matched < copies->size();
  co_return ResumePoint{
      .offset = copy->end,
      .leader_epoch = original->leader_epoch,
      .is_copy_empty = copy->start == copy->end,
      .source_start = original->start,
      .has_own_records = has_others && !is_compacted,
      .may_have_own_records = has_others || (copies->empty() && window.end - window.start == kComparedOffsets)};
}

}  // namespace

runtime::Task<client::PerPartition<ResumePoint>> find_resume_points(client::Admin& source, client::Admin& target,
                                                                    std::map<TopicPartition, bool> partitions) {
  constexpr std::size_t kConcurrentPartitions = 64;
  const std::vector<TopicPartition> keys = map_keys(partitions);
  const auto copies = co_await list_log_bounds(target, keys, client::IsolationLevel::kReadCommitted);
  const auto originals = co_await list_log_bounds(source, keys, client::IsolationLevel::kReadCommitted);
  client::PerPartition<ResumePoint> points;
  std::vector<runtime::Task<client::Answer<ResumePoint>>> tasks;
  for (auto next = keys.begin(); const TopicPartition& key : keys) {
    tasks.push_back(find_resume_point(source.cluster(), target.cluster(), key, originals.at(key), copies.at(key),
                                      partitions.at(key)));
    if (tasks.size() < kConcurrentPartitions && key != keys.back()) continue;
    for (auto results = co_await runtime::start_all(std::exchange(tasks, {})); auto& point : results)
      points.emplace(*next++, std::move(point));
  }
  co_return points;
}

}  // namespace dohle::mirror
