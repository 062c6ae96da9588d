// The stream time of a task; docs/decisions/034-stream-time.md has the design.
//
// Normally each record advances the time of the operators that it reaches, as in Java. While the task reads the results
// of other tasks, or has processed an outlier, a watermark limits that time. The watermark advances only between
// records and after the caches upstream of an operator have been flushed, so it overtakes no record within the task.
#include <algorithm>
#include <map>
#include <ranges>
#include <utility>
#include <vector>

#include <base/log.h>

#include "task/arrival_delay.h"
#include "task/commit_metadata.h"
#include "task/task.h"

namespace dohle::v1::streams::detail {
namespace {

bool has_timed_store(const TopologyGraph& graph, const NodeDefinition& node) {
  return std::ranges::any_of(node.stores, [&](const std::string& name) { return is_timed(graph.stores().at(name)); });
}

}  // namespace

// After the committed times have been restored, and before the processors are initialized.
void Task::start_time() {
  for (std::size_t i = 0; i < nodes_.size(); ++i) {
    const NodeDefinition& node = plan_->graph.nodes()[node_indexes_[i]];
    if (has_timed_store(plan_->graph, node)) timed_nodes_end_ = i + 1;
    if (context_.config.max_lag_ms != 0 && plan_->reads(plan_->full_name(node.sink.topic))) has_downstream_ = true;
  }
  reports_held_time_ = has_downstream_ || context_.config.stream_time_idle_ms >= 0;
  if (has_downstream_) arrival_delay_ = &context_.operator_times.claim(CommitMetadata::kArrivalDelay, 0);
  if (!context_.config.has_watermarks()) return;
  outlier_ms_ = &context_.operator_times.claim(CommitMetadata::kOutlierTime, kNoTimeMs);
  committed_watermark_ms_ = &context_.operator_times.claim(CommitMetadata::kWatermark, kEndOfTimeMs);
  retention_time_ms_ = &context_.operator_times.claim(CommitMetadata::kRetentionTime, kEndOfTimeMs);
  const std::int64_t settled_ms = std::min(*committed_watermark_ms_, stream_time_ms());
  if (has_upstream_) upstream_time_ms_ = settled_ms;
  if (next_watermark_ms() == kEndOfTimeMs) {
    *committed_watermark_ms_ = *retention_time_ms_ = kEndOfTimeMs;
    for (StateStore* store : stores_) store->limit_time(kEndOfTimeMs);
    return;
  }
  hold_time();
  *committed_watermark_ms_ = context_.watermark_ms = settled_ms;
}

bool Task::is_future(std::int64_t time_ms) const {
  return context_.config.max_skew_ms >= 0 && time_ms > add_ms(context_.now_ms, context_.config.max_skew_ms);
}

// For a record that is far ahead of its partition's time. The next records vote, since a few older ones may be late.
Task::Verdict Task::judge_head(const Input& input) const {
  constexpr int kMajority = 8;
  if (context_.config.max_skew_ms < 0 || input.is_own_topic) return Verdict::kPlausible;
  const bool has_extractor = static_cast<bool>(plan_->graph.nodes()[input.source].source.timestamp_extractor);
  if (!has_extractor && input.default_timestamp == DefaultTimestamp::kWallClock) return Verdict::kPlausible;
  const auto time_of = [&](const ConsumerRecord& record) {
    if (!has_extractor) return record.timestamp_ms;
    Box key;
    Box value;
    const char* part = "";
    try {
      return read_record(input, record, key, value, part);
    } catch (...) {
      return kNoTimeMs;  // the failure is handled when it is the record's turn
    }
  };
  auto records = input.batches | std::views::transform(&Batch::records) | std::views::join | std::views::drop(1);
  int older = 0;
  int others = 0;
  for (const ConsumerRecord& record : records) {
    const std::int64_t time_ms = time_of(record);
    const bool is_older = time_ms >= 0 && add_ms(time_ms, context_.config.max_skew_ms) < input.timestamp_ms;
    if (++(is_older ? older : others) == kMajority) return is_older ? Verdict::kOutlier : Verdict::kPlausible;
  }
  return older > others + 1 ? Verdict::kOutlier : Verdict::kUnconfirmed;
}

// Only a record that advances the task's time counts: neither a late one, nor the update of a table with old
// timestamps.
void Task::observe_arrival(Input& input) {
  constexpr std::int64_t kMinPauseMs = 1000;  // the batches of one burst follow each other faster
  if (input.timestamp_ms < stream_time_ms()) return;
  const std::int64_t pause_ms = context_.now_ms - std::exchange(input.drained_at_ms, {}).value_or(context_.now_ms);
  if (!has_downstream_ || input.is_own_topic || pause_ms < kMinPauseMs) return;
  ArrivalDelay delay(*arrival_delay_);
  delay.observe(context_.now_ms, input.timestamp_ms, pause_ms);
  *arrival_delay_ = delay.expiry_ms();
}

void Task::observe_head(Input& input) {
  constexpr std::int64_t kWarningIntervalMs = 60'000;
  const std::int64_t time_ms = input.timestamp_ms;
  if (input.drained_at_ms) observe_arrival(input);
  const bool is_ahead = is_future(time_ms);
  const bool follows_future_record = std::exchange(input.follows_future_record, is_ahead);
  if (input.verdict == Verdict::kUnconfirmed) input.verdict = judge_head(input);
  const bool must_wait = input.verdict == Verdict::kUnconfirmed && input.lag > 0;
  input.unconfirmed_ms = must_wait && !is_ahead ? time_ms : kNoTimeMs;
  const bool is_outlier = is_ahead || input.verdict == Verdict::kOutlier;
  if (!is_outlier && !must_wait) return advance_partition_time(input, time_ms);

  // If all records are from the future, it may be this machine's clock that is wrong.
  if (is_ahead && follows_future_record && input.verdict != Verdict::kOutlier) {
    advance_partition_time(input, context_.now_ms);
  }
  if (time_ms <= stream_time_ms()) return;
  *outlier_ms_ = std::max(*outlier_ms_, time_ms);
  if (context_.watermark_ms == kEndOfTimeMs) hold_time();
  if (!is_outlier || !(uses_stream_time() || has_downstream_) || context_.now_ms < outlier_warning_ms_) return;
  outlier_warning_ms_ = add_ms(context_.now_ms, kWarningIntervalMs);
  dohle::log::warn("streams",
                   "Task {}: timestamp {} at topic {}, partition {}, offset {} is more than stream.time.max.skew.ms "
                   "ahead of {}. The record is processed, but stream time does not advance to it",
                   context_.name(), time_ms, *input.topic, context_.origin.partition, context_.origin.offset,
                   is_ahead ? "the wall clock" : "the next records");
}

void Task::advance_partition_time(Input& input, std::int64_t time_ms) {
  input.partition_time_ms = std::max(input.partition_time_ms, time_ms);
  context_.stream_time_ms = std::max(context_.stream_time_ms, time_ms);
}

// Stops the times of all operators and stores where they are, until the next apply_watermark().
void Task::hold_time() {
  context_.watermark_ms = stream_time_ms();
  for (const auto& node : nodes_) node->set_watermark_ms(kNoTimeMs);
  for (StateStore* store : stores_) store->limit_time(kNoTimeMs);
  watermark_records_ = context_.metrics.processed_records;
}

void Task::add_watermark(std::int64_t time_ms, std::vector<std::int64_t> offsets) {
  constexpr std::size_t kMaxPending = 4096;
  if (time_ms <= (watermarks_.empty() ? upstream_time_ms_ : watermarks_.back().time_ms)) return;
  if (watermarks_.size() == kMaxPending) watermarks_.pop_back();
  watermarks_.push_back({time_ms, std::move(offsets)});
}

std::int64_t Task::oldest_allowed_watermark_ms() const {
  if (context_.config.max_lag_ms < 0) return kNoTimeMs;
  return std::max(kNoTimeMs, subtract_ms(stream_time_ms(), context_.config.max_lag_ms));
}

// kEndOfTimeMs if the task needs none.
std::int64_t Task::next_watermark_ms() const {
  if (!has_upstream_ && *outlier_ms_ <= stream_time_ms()) return kEndOfTimeMs;
  return std::clamp(upstream_time_ms_, oldest_allowed_watermark_ms(), stream_time_ms());
}

// Applying a watermark flushes caches, so without a new one from upstream it waits for a commit, or for many records.
bool Task::is_watermark_due() {
  constexpr std::int64_t kMaxRecords = 100'000;
  if (context_.watermark_ms == kEndOfTimeMs) return false;
  const auto is_reached = [this](const Watermark& watermark) {
    return std::ranges::all_of(std::views::iota(std::size_t{0}, watermark.offsets.size()),
                               [&](std::size_t input) { return next_offset(input) >= watermark.offsets[input]; });
  };
  bool is_due = context_.metrics.processed_records - watermark_records_ >= kMaxRecords;
  for (; !watermarks_.empty() && is_reached(watermarks_.front()); watermarks_.pop_front()) {
    upstream_time_ms_ = watermarks_.front().time_ms;
    is_due = true;
  }
  const std::int64_t next_ms = next_watermark_ms();
  return next_ms == kEndOfTimeMs || (is_due && next_ms > context_.watermark_ms);
}

void Task::apply_watermark() {
  const std::int64_t watermark_ms = context_.watermark_ms = std::max(context_.watermark_ms, next_watermark_ms());
  watermark_records_ = context_.metrics.processed_records;
  const OperatorTimes::Values before = context_.operator_times.values();
  const RawRecord tick{.timestamp_ms = std::max<std::int64_t>(0, context_.settled_time_ms())};
  const ScopedValue record(context_.record, &tick);
  std::map<std::string, std::int64_t> limits_ms;  // by store
  const auto apply = [&](TaskNode& node, const NodeDefinition& definition, std::int64_t time_ms) {
    node.set_watermark_ms(time_ms);
    if (node.built_in() != nullptr) context_.guard(node.name(), [&] { node.built_in()->advance_time(kNoTimeMs); });
    for (const std::string& store : definition.stores) {
      std::int64_t& limit_ms = limits_ms.try_emplace(store, time_ms).first->second;
      limit_ms = std::min(limit_ms, time_ms);
    }
  };
  propagate_time(watermark_ms, watermark_ms == kEndOfTimeMs ? kEndOfTimeMs : oldest_allowed_watermark_ms(), apply);
  *committed_watermark_ms_ = *retention_time_ms_ = watermark_ms;
  for (const auto& [store, limit_ms] : limits_ms) {
    find_store(store)->limit_time(limit_ms);
    *retention_time_ms_ = std::min(*retention_time_ms_, limit_ms);
  }
  punctuate_stream_time();
  if (uses_stream_time() && before != context_.operator_times.values()) context_.is_commit_needed = true;
}

// Calls `apply` for each node with a timed store, parents first. Time does not overtake a record that waits in a buffer
// further up, unless it would stay below `floor_ms`.
void Task::propagate_time(std::int64_t time_ms, std::int64_t floor_ms,
                          const std::function<void(TaskNode&, const NodeDefinition&, std::int64_t)>& apply) {
  const std::vector<NodeDefinition>& definitions = plan_->graph.nodes();
  std::vector<std::pair<const Operator*, std::int64_t>> reached(definitions.size());
  std::size_t flushed = 0;
  for (std::size_t i = 0; i < timed_nodes_end_; ++i) {
    const NodeDefinition& definition = definitions[node_indexes_[i]];
    std::int64_t own_ms = time_ms;
    for (const std::size_t parent : definition.parents) {
      const auto [built_in, parent_ms] = reached[parent];
      own_ms = std::min({own_ms, parent_ms, built_in != nullptr ? built_in->held_time_ms() : kEndOfTimeMs});
    }
    own_ms = std::max(own_ms, floor_ms);
    reached[node_indexes_[i]] = {nodes_[i]->built_in(), own_ms};
    if (!has_timed_store(plan_->graph, definition)) continue;
    // A window must not close while its last update waits in a cache.
    for (; flushed < i; ++flushed) {
      for (const std::string& name : definitions[node_indexes_[flushed]].stores) {
        if (StateStore* store = find_store(name); store->is_dirty()) store->flush();
      }
    }
    apply(*nodes_[i], definition, own_ms);
  }
}

void Task::punctuate_stream_time() {
  const std::int64_t time_ms = context_.settled_time_ms();
  if (resources_.by_stream_time.is_due(time_ms)) resources_.by_stream_time.run(context_, time_ms);
}

// Idle means caught up, so a broker that cannot be reached does not close any window.
void Task::advance_if_idle() {
  if (!std::ranges::all_of(inputs_, [](const auto& input) { return input->buffered == 0 && input->lag == 0; })) {
    last_input_ms_ = context_.now_ms;
    return;
  }
  const std::int64_t idle_ms = subtract_ms(std::min(context_.now_ms, caught_up_ms_), last_input_ms_);
  const std::int64_t settled_ms = context_.settled_time_ms();
  if (settled_ms < 0 || idle_ms <= 0 || idle_ms < context_.config.stream_time_idle_ms) return;
  const RawRecord tick{.timestamp_ms = std::min(add_ms(settled_ms, idle_ms), held_upstream_ms_)};
  const ScopedValue record(context_.record, &tick);
  propagate_time(tick.timestamp_ms, kNoTimeMs, [&](TaskNode& node, const NodeDefinition&, std::int64_t time_ms) {
    if (node.built_in() != nullptr) context_.guard(node.name(), [&] { node.built_in()->advance_time(time_ms); });
  });
  flush_caches();
}

}  // namespace dohle::v1::streams::detail
