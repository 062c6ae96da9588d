#include "runtime/upstream_tasks.h"

#include <algorithm>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "task/commit_metadata.h"

namespace dohle::v1::streams::detail {
namespace {

void add_writers(const TopologyPlan& plan, std::int32_t reader, std::set<std::int32_t>& seen,
                 std::vector<std::int32_t>& order) {
  for (const std::string& topic : input_topics_of(plan.subtopologies[reader])) {
    for (const Subtopology& writer : plan.subtopologies) {
      if (!writer.writes(topic) || !seen.insert(writer.id).second) continue;
      add_writers(plan, writer.id, seen, order);
      order.push_back(writer.id);
    }
  }
}

std::vector<std::int32_t> writers_of(const TopologyPlan& plan, std::int32_t reader) {
  std::set<std::int32_t> seen;
  std::vector<std::int32_t> order;
  add_writers(plan, reader, seen, order);
  return order;
}

PartitionOffsets ends_of(const Progress& progress, const std::map<std::string, Upstream>& topics) {
  PartitionOffsets ends;
  for (const auto& [partition, input] : progress) {
    if (topics.contains(partition.topic)) ends[partition] = input.end;
  }
  return ends;
}

// An end that has been truncated away is never reached, so the present one counts too.
bool has_reached(const InputProgress& input, const PartitionOffsets& ends, const Partition& partition) {
  return input.offset >= std::min(input.end, find_or(ends, partition, 0));
}

runtime::Task<Result<PartitionOffsets>> list_offsets(client::Admin& admin, PartitionOffsets times) {
  PartitionOffsets offsets;
  if (times.empty()) co_return offsets;
  const auto listed = co_await admin.list_offsets(std::move(times), client::IsolationLevel::kReadUncommitted);
  for (const auto& [partition, one] : listed) {
    if (!one) co_return to_error(one.error());
    offsets[partition] = one->offset;
  }
  co_return offsets;
}

}  // namespace

std::vector<Upstream> upstream_of(const TopologyPlan& plan, std::int32_t subtopology) {
  std::vector<Upstream> upstream;
  for (const std::int32_t writer : writers_of(plan, subtopology)) {
    upstream.push_back({writer, std::ranges::count(writers_of(plan, writer), subtopology) > 0});
  }
  return upstream;
}

std::vector<std::int32_t> aligned_sources_of(const TopologyPlan& plan, std::int32_t subtopology) {
  const auto fills_memory = [&](const std::string& name) {
    const StoreDefinition& store = plan.graph.stores().at(name);
    return is_timed(store) && store.type == StoreType::kInMemory;
  };
  if (std::ranges::none_of(plan.subtopologies[subtopology].stores, fills_memory)) return {};
  std::vector<std::int32_t> sources = writers_of(plan, subtopology);
  std::erase_if(sources, [&](std::int32_t writer) { return !writers_of(plan, writer).empty(); });
  return sources;
}

runtime::Task<Result<Progress>> read_progress(client::Admin& admin, const TopologyPlan& plan,
                                              std::vector<std::string> topics) {
  STREAMS_CO_TRY(co_await require_topics(admin.cluster(), topics));
  std::vector<Partition> partitions;
  TopicIds ids;
  PartitionOffsets latest;
  for (const std::string& name : topics) {
    const client::TopicInfo& topic = *admin.cluster().metadata().topic(name);
    ids[name] = topic.id;
    for (const client::PartitionInfo& partition : topic.partitions) {
      partitions.push_back({name, partition.index});
      latest[partitions.back()] = client::kLatestTimestamp;
    }
  }
  Progress progress;
  if (partitions.empty()) co_return progress;  // a pattern without matches
  STREAMS_CO_ASSIGN(const auto committed, co_await group_offsets(admin, plan.application_id, std::move(partitions)));
  PartitionOffsets uncommitted;
  for (const auto& [partition, offset] : committed) {
    const CommitMetadata metadata = CommitMetadata::decode(offset.metadata);
    if (offset.offset < 0 || (!metadata.topic_id.is_zero() && metadata.topic_id != ids.at(partition.topic))) {
      uncommitted[partition] = client::kEarliestTimestamp;
      continue;
    }
    const std::int64_t expiry_ms = metadata.operator_time_ms(CommitMetadata::kArrivalDelay, kNoTimeMs);
    progress[partition] = {.offset = offset.offset,
                           .partition_time_ms = metadata.partition_time_ms,
                           .held_time_ms = metadata.held_time_ms,
                           .outlier_ms = metadata.operator_time_ms(CommitMetadata::kOutlierTime, kNoTimeMs),
                           .delay = expiry_ms < 0 ? std::nullopt : std::optional(ArrivalDelay(expiry_ms))};
  }
  STREAMS_CO_ASSIGN(const auto starts, co_await list_offsets(admin, std::move(uncommitted)));
  for (const auto& [partition, start] : starts) progress[partition].offset = start;
  STREAMS_CO_ASSIGN(const auto ends, co_await list_offsets(admin, std::move(latest)));
  for (const auto& [partition, end] : ends) progress[partition].end = end;
  co_return progress;
}

WatermarkTracker::WatermarkTracker(const TopologyPlan& plan, std::int32_t subtopology, std::int64_t idle_ms)
    : aligned_(aligned_sources_of(plan, subtopology)), configured_idle_ms_(idle_ms) {
  const std::vector<std::string> own = input_topics_of(plan.subtopologies[subtopology]);
  std::set<std::string> all(own.begin(), own.end());
  for (const Upstream& reader : upstream_of(plan, subtopology)) {
    Topics level;
    for (const std::string& topic : input_topics_of(plan.subtopologies[reader.subtopology])) {
      (plan.writes(topic) ? level : sources_)[topic] = reader;
      all.insert(topic);
    }
    if (!level.empty()) levels_.push_back(std::move(level));
  }
  topics_.assign(all.begin(), all.end());
}

void WatermarkTracker::hold_back(UpstreamMark& mark, const Partition& partition, std::int64_t time_ms) {
  if (time_ms >= mark.watermark_ms) return;
  mark.watermark_ms = time_ms;
  blocker_ = partition;
}

// A partition with input left promises its committed time. One without has no record older than those that had already
// arrived downstream when its end was read.
UpstreamMark WatermarkTracker::mark_of_sources(const Progress& progress, const Reading& reading) {
  UpstreamMark mark{reading.stream_time_ms, reading.wall_ms};
  std::int64_t outlier_ms = kNoTimeMs;
  for (const auto& [partition, input] : progress) {
    const Upstream* reader = find_or_null(sources_, partition.topic);
    if (reader == nullptr) continue;
    outlier_ms = std::max(outlier_ms, input.outlier_ms);
    if (!reader->is_in_cycle) mark.held_time_ms = std::min(mark.held_time_ms, input.held_time_ms);
    hold_back(mark, partition, mark.held_time_ms);
    if (has_reached(input, reading.ends, partition)) continue;
    mark.drained_ms = kNoTimeMs;
    hold_back(mark, partition, input.partition_time_ms);
  }
  // The stream time downstream may be that of the outlier.
  if (outlier_ms > reading.committed_time_ms) {
    mark.watermark_ms = std::min(mark.watermark_ms, reading.committed_time_ms);
  }
  return mark;
}

// The producers of one partition say something about those of the others, which may not have sent anything yet.
WatermarkTracker::Silence WatermarkTracker::expected_silence(const Progress& progress, std::int64_t wall_ms) {
  constexpr std::int64_t kMinIdleMs = 10'000;
  constexpr std::int64_t kAssumedDelayMs = 120'000;  // until there has been time to observe such a delay
  if (configured_idle_ms_ >= 0) return {.idle_ms = configured_idle_ms_};
  if (!began_ms_) began_ms_ = wall_ms;
  bool is_unknown = wall_ms - *began_ms_ < kAssumedDelayMs;
  std::int64_t delay_ms = 0;
  for (const auto& [partition, input] : progress) {
    if (!sources_.contains(partition.topic)) continue;
    is_unknown = is_unknown || !input.delay;
    if (input.delay) delay_ms = std::max(delay_ms, input.delay->bound_ms(wall_ms));
  }
  return {std::max(delay_ms, kMinIdleMs), std::max(delay_ms, is_unknown ? kAssumedDelayMs : 0)};
}

// A task that keeps up with its input still trails the others if its producers do. The task's time counts and not the
// partition's, because the timestamps of a joined table may never advance.
void WatermarkTracker::wait_for_producers(UpstreamMark& mark, const Progress& progress, const Reading& reading) {
  silence_ = expected_silence(progress, reading.wall_ms);
  std::map<TaskId, std::int64_t> times_ms;
  std::map<TaskId, Partition> active;
  std::map<TaskId, Partition> idle;
  for (const auto& [partition, input] : progress) {
    const Upstream* reader = find_or_null(sources_, partition.topic);
    if (reader == nullptr) continue;
    const TaskId task{reader->subtopology, partition.partition};
    times_ms[task] = std::max(find_or(times_ms, task, kNoTimeMs), input.partition_time_ms);
    Activity& activity = activity_[partition];
    if (activity.end != input.end) activity = {input.end, reading.wall_ms};
    const bool is_active = input.offset < input.end || reading.wall_ms - activity.wall_ms < silence_.idle_ms;
    (is_active && input.partition_time_ms != kNoTimeMs ? active : idle).try_emplace(task, partition);
  }
  for (const auto& [task, partition] : active) hold_back(mark, partition, times_ms[task]);
  if (silence_.max_age_ms == 0) return;
  // Timestamps may be ahead of this machine's clock.
  const std::int64_t owed_from_ms = std::max(reading.wall_ms, reading.committed_time_ms) - silence_.max_age_ms;
  for (const auto& [task, partition] : idle) hold_back(mark, partition, std::max(times_ms[task], owed_from_ms));
}

// A task merges its inputs by time, so the latest of its partition times shows where it is.
std::int64_t WatermarkTracker::find_slowest(const Progress& progress) const {
  std::map<TaskId, std::int64_t> times_ms;
  std::set<TaskId> unfinished;
  for (const auto& [partition, input] : progress) {
    const Upstream* reader = find_or_null(sources_, partition.topic);
    if (reader == nullptr || std::ranges::count(aligned_, reader->subtopology) == 0) continue;
    const TaskId task{reader->subtopology, partition.partition};
    times_ms[task] = std::max(find_or(times_ms, task, kNoTimeMs), input.partition_time_ms);
    if (!has_reached(input, target_->ends, partition)) unfinished.insert(task);
  }
  std::int64_t slowest_ms = kEndOfTimeMs;
  for (const TaskId task : unfinished) slowest_ms = std::min(slowest_ms, times_ms[task]);
  return slowest_ms;
}

// Each level's ends are read after the level before it has committed, so they include its results.
bool WatermarkTracker::advance(Pending& pending, const Progress& progress) {
  for (; pending.level < levels_.size(); ++pending.level) {
    const Topics& level = levels_[pending.level];
    if (pending.ends.empty()) pending.ends = ends_of(progress, level);
    UpstreamMark mark = pending.mark;
    for (const auto& [partition, input] : progress) {
      const Upstream* reader = find_or_null(level, partition.topic);
      if (reader == nullptr) continue;
      if (!has_reached(input, pending.ends, partition)) {
        blocker_ = partition;
        return false;
      }
      if (!reader->is_in_cycle) mark.held_time_ms = std::min(mark.held_time_ms, input.held_time_ms);
      hold_back(mark, partition, mark.held_time_ms);
    }
    pending.mark = mark;
    pending.ends.clear();
  }
  return true;
}

UpstreamMark WatermarkTracker::update(const Progress& progress, std::int64_t stream_time_ms, std::int64_t wall_ms) {
  constexpr std::size_t kMaxPending = 256;
  Reading current{ends_of(progress, sources_), stream_time_ms, wall_ms};
  for (const auto& [partition, end] : current.ends) {
    current.committed_time_ms = std::max(current.committed_time_ms, progress.at(partition).partition_time_ms);
  }
  if (!target_) target_ = current;
  // A busy partition is never committed up to its present end, but it does reach an earlier one.
  const UpstreamMark earlier = mark_of_sources(progress, *target_);
  UpstreamMark mark = mark_of_sources(progress, current);
  mark.watermark_ms = std::max(mark.watermark_ms, earlier.watermark_ms);
  mark.drained_ms = std::max(mark.drained_ms, earlier.drained_ms);
  if (earlier.drained_ms != kNoTimeMs) target_ = current;
  wait_for_producers(mark, progress, current);
  slowest_ms_ = find_slowest(progress);

  if (pending_.size() == kMaxPending) pending_.pop_back();
  pending_.push_back({mark});
  UpstreamMark passed;
  for (auto pending = pending_.begin(); pending != pending_.end();) {
    if (!advance(*pending, progress)) {
      ++pending;
      continue;
    }
    passed.watermark_ms = std::max(passed.watermark_ms, pending->mark.watermark_ms);
    if (pending->mark.drained_ms > passed.drained_ms) {
      passed.drained_ms = pending->mark.drained_ms;
      passed.held_time_ms = pending->mark.held_time_ms;
    }
    pending = pending_.erase(pending);
  }
  return passed;
}

bool Alignment::is_too_far_ahead(std::int64_t allowed_ms, std::int64_t stream_time_ms, std::int64_t records) {
  constexpr std::int64_t kSampleRecords = kMaxLeadRecords / 20;
  if (samples_.empty() || records - samples_.back().second >= kSampleRecords) {
    samples_.emplace_back(stream_time_ms, records);
  }
  while (!samples_.empty() && samples_.front().first <= allowed_ms) samples_.pop_front();
  return !samples_.empty() && records - samples_.front().second >= kMaxLeadRecords;
}

}  // namespace dohle::v1::streams::detail
