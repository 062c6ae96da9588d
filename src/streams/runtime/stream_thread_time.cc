// What a stream thread learns about stream time from the brokers: watermarks, idle time, and what changelogs must
// retain.
#include <algorithm>
#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <base/log.h>
#include <fmt/format.h>
#include <protocol/admin_requests.h>

#include "runtime/stream_thread.h"
#include "runtime/upstream_tasks.h"
#include "task/commit_metadata.h"

namespace dohle::v1::streams::detail {
namespace {

// Warns once when the watermark stands still for long while stream time advances.
class StallWarning {
 public:
  void check(std::int32_t subtopology, std::int64_t watermark_ms, std::int64_t stream_time_ms, std::int64_t now_ms,
             std::int64_t patience_ms, const std::optional<Partition>& blocker) {
    if (watermark_ms > watermark_ms_ || stream_time_ms <= watermark_ms_) {
      watermark_ms_ = std::max(watermark_ms_, watermark_ms);
      stream_time_ms_ = stream_time_ms;
      since_ms_.reset();
      has_warned_ = false;
    }
    if (!blocker || stream_time_ms <= stream_time_ms_ || has_warned_) return;
    if (!since_ms_) since_ms_ = now_ms;
    if (now_ms - *since_ms_ < patience_ms) return;
    has_warned_ = true;
    log::warn("streams",
              "The windows of sub-topology {} stay open, because the task that reads topic {}, partition {} has not "
              "committed its input, receives only old timestamps, or holds records back. stream.time.idle.ms releases "
              "those; stream.time.max.lag.ms limits the wait, at the risk of late records",
              subtopology, blocker->topic, blocker->partition);
  }

 private:
  std::int64_t watermark_ms_ = kNoTimeMs;
  std::int64_t stream_time_ms_ = kNoTimeMs;  // when the watermark last advanced
  std::optional<std::int64_t> since_ms_;
  bool has_warned_ = false;
};

bool is_window_changelog(const TopologyPlan& plan, const InternalTopic& changelog) {
  return std::ranges::any_of(plan.graph.stores(), [&](const auto& store) {
    return store.second.has_windows() && plan.changelog_topic(store.first) == changelog.name;
  });
}

// An error that is not recoverable stops the instance.
runtime::Task<Result<>> set_retention(client::Admin& admin, std::string topic, std::int64_t retention_ms,
                                      bool validate_only) {
  const std::string value = std::to_string(retention_ms);
  protocol::IncrementalAlterConfigsRequest request;
  request.validate_only = validate_only;
  protocol::add_updates(request, protocol::ConfigScope::kTopic, topic, {{"retention.ms", Text(value)}});
  STREAMS_CO_ASSIGN(const auto replies, co_await admin.incremental_alter_configs(std::move(request)));
  for (const auto& reply : replies) {
    for (const auto& response : reply->responses) {
      if (response.error_code == 0) continue;
      const Error error = to_error(client::failure(response.error_code).error());
      co_return Error{
          error.code,
          fmt::format("The retention.ms of changelog {} cannot be raised, so open windows could expire: {}. "
                      "Grant AlterConfigs on the topic, or set its retention.ms to -1. To accept the risk, "
                      "set topic.retention.ms in the application",
                      topic, error.message),
          !is_recoverable(error)};
    }
  }
  co_return Result<>();
}

}  // namespace

// The consumer's lag cannot replace the ends: it stays 0 while a partition is paused or its leader cannot be reached.
runtime::Task<void> StreamThread::follow_upstream(std::int32_t subtopology) {
  constexpr std::chrono::milliseconds kInterval(500);
  constexpr std::chrono::milliseconds kPausedInterval(50);
  constexpr std::int64_t kMinPatienceMs = 120'000;
  const std::int64_t idle_ms = config_.task.stream_time_idle_ms;
  if (idle_ms < 0 && (config_.task.max_lag_ms == 0 || upstream_of(*plan_, subtopology).empty())) co_return;
  const auto pass = gate_.enter();
  std::vector<std::int32_t> aligned;
  if (config_.task.max_lag_ms < 0) aligned = aligned_sources_of(*plan_, subtopology);
  for (const std::int32_t source : aligned) slowest_ms_[source][subtopology] = kNoTimeMs;
  std::shared_ptr<const TopologyPlan> plan = plan_;
  WatermarkTracker tracker(*plan, subtopology, idle_ms);
  const std::int64_t patience_ms = std::max(kMinPatienceMs, add_ms(commit_interval_ms_, commit_interval_ms_));
  StallWarning stall;
  while (co_await runtime::sleep_for(has_paused_task_ && !aligned.empty() ? kPausedInterval : kInterval, &stop_)) {
    bool is_needed = false;
    std::int64_t stream_time_ms = kNoTimeMs;
    for (const auto& [id, owned] : tasks_) {
      if (owned->phase != Phase::kRunning) continue;
      const bool waits = id.subtopology == subtopology && owned->task->uses_stream_time();
      if (waits) stream_time_ms = std::max(stream_time_ms, owned->task->stream_time_ms());
      is_needed = is_needed || waits || std::ranges::count(aligned, id.subtopology) > 0;
    }
    if (!is_needed) continue;
    if (plan != plan_) {
      plan = plan_;
      tracker = WatermarkTracker(*plan, subtopology, idle_ms);
    }
    const std::int64_t wall_ms = shard_.clock().wall_ms();
    const Result<Progress> progress = co_await read_progress(admin_, *plan, tracker.topics());
    if (!progress || plan != plan_) continue;
    const UpstreamMark mark = tracker.update(*progress, stream_time_ms, wall_ms);
    for (const std::int32_t source : aligned) slowest_ms_[source][subtopology] = tracker.slowest_ms();
    deliver(subtopology, mark, *progress);
    if (config_.task.max_lag_ms < 0) {
      stall.check(subtopology, mark.watermark_ms, stream_time_ms, now_ms(), add_ms(patience_ms, tracker.idle_ms()),
                  tracker.blocker());
    }
    consumer_.wakeup();
  }
}

void StreamThread::deliver(std::int32_t subtopology, const UpstreamMark& mark, const Progress& progress) {
  for (const auto& [id, owned] : tasks_) {
    if (id.subtopology != subtopology || owned->phase != Phase::kRunning) continue;
    Task& task = *owned->task;
    std::vector<std::int64_t> ends;
    bool is_caught_up = mark.drained_ms != kNoTimeMs;
    for (const Partition& input : owned->inputs) {
      const std::int64_t end = progress.contains(input) ? progress.at(input).end : -1;
      is_caught_up = is_caught_up && task.next_offset(ends.size()) >= end;
      // The task merges its source topics by time itself.
      ends.push_back(plan_->writes(input.topic) ? end : -1);
    }
    task.add_watermark(mark.watermark_ms, std::move(ends));
    if (is_caught_up) task.set_caught_up_ms(mark.drained_ms, mark.held_time_ms);
  }
}

// The committed time of a task that keeps up with live input is up to a commit interval old.
bool StreamThread::is_too_far_ahead(OwnedTask& owned) {
  const auto* by_reader = find_or_null(slowest_ms_, owned.id.subtopology);
  if (by_reader == nullptr) return false;
  std::int64_t slowest_ms = kEndOfTimeMs;
  for (const auto& [reader, time_ms] : *by_reader) slowest_ms = std::min(slowest_ms, time_ms);
  const std::int64_t allowed_ms = add_ms(slowest_ms, add_ms(commit_interval_ms_, commit_interval_ms_));
  return owned.alignment.is_too_far_ahead(allowed_ms, owned.task->stream_time_ms(),
                                          owned.task->metrics().processed_records);
}

// Stores expire by stream time: a standby has to learn it, and the brokers expire changelogs by the wall clock instead.
runtime::Task<void> StreamThread::follow_retention() {
  const auto pass = gate_.enter();
  const auto is_timed_store = [](const StateStore* store) { return is_timed(store->definition()); };
  while (co_await runtime::sleep_for(topic_watch_interval(admin_cluster_), &stop_)) {
    const auto tasks = tasks_;
    const std::shared_ptr<const TopologyPlan> plan = plan_;
    for (const auto& [id, owned] : tasks) {
      if (!owned->task || std::ranges::none_of(owned->task->stores(), is_timed_store)) continue;
      if (owned->is_active) {
        for (const InternalTopic& changelog : plan->subtopologies[id.subtopology].changelog_topics) {
          co_await extend_retention(owned, changelog);
        }
        continue;
      }
      const Result<std::int64_t> time_ms = co_await committed_retention_time(owned->inputs);
      // A failure stays with the task, whose next call reports it.
      if (time_ms && owned->task) (void)owned->task->limit_restore(*time_ms);
    }
  }
}

// The latest of these partitions, without those that do not exist.
runtime::Task<Result<std::int64_t>> StreamThread::committed_retention_time(std::vector<Partition> partitions) {
  STREAMS_CO_ASSIGN(const auto listed, co_await admin_.list_group_offsets(instance_.plan->application_id, partitions));
  std::int64_t time_ms = kNoTimeMs;
  for (const auto& [partition, offset] : listed) {
    if (offset) time_ms = std::max(time_ms, CommitMetadata::decode(offset->metadata).retention_time_ms());
  }
  co_return time_ms;
}

// Before a task starts: by the time that a higher retention is needed, a stop would not save its windows.
runtime::Task<Result<>> StreamThread::check_retention_rights(std::int32_t subtopology) {
  const std::shared_ptr<const TopologyPlan> plan = plan_;
  for (const InternalTopic& changelog : plan->subtopologies[subtopology].changelog_topics) {
    if (changelog.has_explicit_retention || retention_ms_.contains(changelog.name)) continue;
    if (!is_window_changelog(*plan, changelog)) continue;
    const auto current = co_await topic_settings(admin_, std::vector(1, changelog.name), "retention.ms");
    const std::int64_t current_ms = find_or(current, changelog.name, 0);
    const std::int64_t planned_ms = setting_integer(find_or(changelog.config, "retention.ms")).value_or(current_ms);
    if (current_ms >= 0) {
      STREAMS_CO_TRY(co_await set_retention(admin_, changelog.name, planned_ms, /*validate_only=*/true));
    }
    retention_ms_.try_emplace(changelog.name, current_ms);
  }
  co_return Result<>();
}

// Raises the retention.ms of a window changelog before the brokers delete windows that are still open: after an upgrade
// has lengthened them, on a backlog, or while the input is idle.
runtime::Task<void> StreamThread::extend_retention(std::shared_ptr<OwnedTask> owned, InternalTopic changelog) {
  if (owned->phase != Phase::kRunning) co_return;
  const auto found = std::ranges::find(owned->task->stores(), changelog.name, &StateStore::changelog_topic);
  if (found == owned->task->stores().end() || !(*found)->definition().has_windows()) co_return;
  const std::int64_t store_ms = (*found)->definition().retention_ms;
  const std::int64_t planned_ms = setting_integer(find_or(changelog.config, "retention.ms")).value_or(store_ms);
  const std::int64_t margin_ms = changelog.has_explicit_retention ? 0 : (planned_ms - store_ms) / 2;
  const std::int64_t wall_ms = shard_.clock().wall_ms();
  std::int64_t age_ms = (*found)->observed_ms() < 0 ? 0 : std::max<std::int64_t>(0, wall_ms - (*found)->observed_ms());
  const auto is_enough = [&] {
    const std::int64_t retention_ms = find_or(retention_ms_, changelog.name, 0);
    return retention_ms < 0 || retention_ms >= add_ms(add_ms(store_ms, margin_ms), age_ms);
  };
  if (is_enough()) co_return;

  // The setting applies to all partitions, so one that stays silent would keep the others' records forever.
  if (std::ranges::all_of(owned->inputs,
                          [&](const Partition& input) { return consumer_.lag(input).value_or(0) <= 0; })) {
    std::vector<Partition> partitions;
    for (const Partition& input : owned->inputs) {
      for (std::int32_t i = 0; i < (*owned->offsets)->task_count; ++i) partitions.push_back({input.topic, i});
    }
    const Result<std::int64_t> latest_ms = co_await committed_retention_time(std::move(partitions));
    if (latest_ms) age_ms = std::clamp<std::int64_t>(wall_ms - *latest_ms, 0, age_ms);
    if (is_enough()) co_return;
  }
  const auto current = co_await topic_settings(admin_, std::vector(1, changelog.name), "retention.ms");
  if (!current.contains(changelog.name)) co_return;
  const std::int64_t current_ms = retention_ms_[changelog.name] = current.at(changelog.name);
  if (is_enough()) co_return;

  const std::int64_t wanted_ms = add_ms(std::max(planned_ms, store_ms), add_ms(age_ms, age_ms));
  if (changelog.has_explicit_retention) {
    retention_ms_[changelog.name] = -1;
    log::warn(
        "streams",
        "Changelog {} needs a retention.ms of {}, or a restore can lose open windows, but the application sets {}",
        changelog.name, wanted_ms, current_ms);
    co_return;
  }
  const Result<> raised = co_await set_retention(admin_, changelog.name, wanted_ms, /*validate_only=*/false);
  if (raised) {
    retention_ms_[changelog.name] = wanted_ms;
    log::info("streams", "Raised the retention.ms of changelog {} from {} to {}, to keep its open windows",
              changelog.name, current_ms, wanted_ms);
  } else if (!is_recoverable(raised.error())) {
    retention_error_ = raised.error();
  }
}

}  // namespace dohle::v1::streams::detail
