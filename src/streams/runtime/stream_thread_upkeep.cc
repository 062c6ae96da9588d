// What a stream thread does besides processing: purging, checkpoints, metrics, and enforcing the close timeout.
#include <algorithm>
#include <chrono>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <base/log.h>

#include "runtime/stream_thread.h"
#include "runtime/task_metrics.h"

namespace dohle::v1::streams::detail {

runtime::Task<void> StreamThread::watch() {
  constexpr int kTicksPerReport = 5;
  constexpr std::int64_t kIdleCloseTimeoutMs = 3000;  // with nothing to commit
  const auto pass = gate_.enter();
  std::optional<std::int64_t> closing_since_ms;
  bool has_work = false;
  std::int64_t ticked_at_ms = now_ms();
  for (int tick = 0; co_await runtime::sleep_for(std::chrono::milliseconds(100), &stop_);) {
    member_.note_progress();
    if (now_ms() - std::exchange(ticked_at_ms, now_ms()) > config_.producer.own.transaction_timeout_ms / 4) {
      slow_until_ms_ = add_ms(now_ms(), config_.consumer.own.max_poll_interval_ms);
    }
    // The main loop may be waiting for records that will never be sent, or offsets that will never be accepted.
    if (const auto output = output_; output && (member_.is_lost() || has_deleted_input())) co_await output->close(0);
    tick = (tick + 1) % kTicksPerReport;
    if (tick == 0 && !closing_since_ms) {
      report_missing_outputs();
      publish_metrics();
    }
    if (!closing_since_ms) has_work = !inputs_.empty();
    if (!instance_.is_closing) continue;
    if (!closing_since_ms) closing_since_ms = now_ms();
    consumer_.wakeup();
    const std::int64_t timeout_ms = instance_.close_timeout_ms;
    if (now_ms() - *closing_since_ms < (has_work ? timeout_ms : std::min(timeout_ms, kIdleCloseTimeoutMs))) continue;
    admin_cluster_.cut();
    member_.disconnect();
    if (const auto output = output_) co_await output->close(0);
  }
}

runtime::Task<void> StreamThread::maintain() {
  constexpr std::int64_t kMaxIntervalMs = 30'000;
  const auto pass = gate_.enter();
  const std::int64_t interval_ms =
      std::clamp<std::int64_t>(std::min(config_.purge_interval_ms, config_.cleanup_delay_ms), 100, kMaxIntervalMs);
  std::int64_t purged_at_ms = now_ms();
  while (co_await runtime::sleep_for(std::chrono::milliseconds(interval_ms), &stop_)) {
    if (state_ == State::kRunning) instance_.directory.expire(now_ms(), config_.cleanup_delay_ms);
    if (!purgeable_.empty() && now_ms() - purged_at_ms >= config_.purge_interval_ms) {
      purged_at_ms = now_ms();
      const auto outcomes = co_await admin_.delete_records(std::exchange(purgeable_, {}));
      for (const auto& [partition, outcome] : outcomes) {
        if (outcome || outcome.error().is_retriable()) continue;
        log::warn("streams", "Cannot purge topic {}: {}", partition.topic, outcome.error().message);
      }
    }
  }
}

// Notices changes of topics that change no assignment and fail no request, as long as a task has nothing to write.
runtime::Task<void> StreamThread::follow_topics() {
  const auto pass = gate_.enter();
  while (co_await runtime::sleep_for(topic_watch_interval(admin_cluster_), &stop_)) {
    std::vector<std::shared_ptr<OwnedTask>> running;
    std::vector<std::string> topics;
    for (const auto& [id, owned] : tasks_) {
      if (owned->phase != Phase::kRunning) continue;
      running.push_back(owned);
      for (const Changelog& changelog : owned->changelogs) topics.push_back(changelog.partition.topic);
      for (const Partition& input : owned->inputs) {
        if (!inputs_.contains(input)) topics.push_back(input.topic);
      }
    }
    if (!co_await existing_topics(admin_cluster_, std::move(topics))) continue;
    for (const auto& owned : running) must_restart_tasks_ = must_restart_tasks_ || has_outdated_topics(*owned);

    // A limit that has been lowered is learned when a broker rejects a record.
    std::vector<std::string> limited = map_keys(output_context_.size_limits);
    for (const auto answers = co_await topic_settings(admin_, std::move(limited), "max.message.bytes");
         const auto& [topic, bytes] : answers) {
      std::size_t& limit = output_context_.size_limits[topic];
      limit = std::max(limit, static_cast<std::size_t>(bytes));
    }
  }
}

// Whether an input that lacked the task's partition now has it, or a changelog has been re-created.
bool StreamThread::has_outdated_topics(const OwnedTask& owned) {
  const client::ClusterMetadata& cluster = admin_cluster_.metadata();
  const auto is_added = [&](const Partition& input) {
    return !inputs_.contains(input) && cluster.partition(input.topic, input.partition) != nullptr;
  };
  const auto is_recreated = [&](const Changelog& changelog) {
    const std::string& topic = changelog.partition.topic;
    return was_recreated(admin_cluster_, topic, (*owned.offsets)->changelog_ids.at(topic));
  };
  return std::ranges::any_of(owned.inputs, is_added) || std::ranges::any_of(owned.changelogs, is_recreated);
}

// A standby whose changelog is a source topic may read only what the active task has committed.
runtime::Task<void> StreamThread::follow_commits() {
  const auto pass = gate_.enter();
  const std::chrono::milliseconds interval(std::clamp<std::int64_t>(config_.commit_interval_ms, 1000, 30'000));
  while (co_await runtime::sleep_for(interval, &stop_)) {
    std::vector<Partition> partitions;
    for (const auto& [id, owned] : tasks_) {
      for (const Changelog& changelog : owned->changelogs) {
        if (!owned->is_active && changelog.is_source()) partitions.push_back(changelog.partition);
      }
    }
    for (const Partition& partition : partitions) {
      const auto committed = co_await group_offsets(admin_, instance_.plan->application_id, std::vector(1, partition));
      if (committed) changelogs_.raise_limit(partition, committed->at(partition).offset);
    }
  }
}

// Bounds what a crash has to replay. A running task has nothing uncommitted only right after a commit.
Result<> StreamThread::checkpoint() {
  if (committed_at_ms_ - checkpoint_at_ms_ < config_.checkpoint_interval_ms) return {};
  checkpoint_at_ms_ = committed_at_ms_;
  for (const auto& [id, owned] : tasks_) {
    if (!owned->state) continue;
    STREAMS_TRY(owned->state->checkpoint());
  }
  return {};
}

void StreamThread::publish_state() {
  const bool is_running = assignment_ && !member_.is_waiting() && std::ranges::all_of(tasks_, [](const auto& entry) {
                            return !entry.second->is_active || entry.second->phase == Phase::kRunning;
                          });
  const State state = is_running ? State::kRunning : State::kRebalancing;
  if (std::exchange(state_, state) == state) return;
  publish_metrics();
  instance_.set_thread_state(index_, state);
}

// The producer finds a missing topic only at the first write, which a cache or a window can delay for a long time.
runtime::Task<void> StreamThread::await_sink_topics() {
  const auto pass = gate_.enter();
  std::set<std::string> external;
  for (const NodeDefinition& node : plan_->graph.nodes()) {
    const std::string& topic = node.sink.topic;
    if (!topic.empty() && plan_->full_name(topic) == topic) external.insert(topic);
  }
  std::vector<std::string> topics(external.begin(), external.end());
  while (!topics.empty()) {
    if (!co_await runtime::sleep_for(std::chrono::seconds(1), &stop_)) break;
    if (!output_) continue;
    if (!co_await admin_cluster_.refresh_metadata(topics)) continue;
    std::erase_if(topics, [&](const std::string& name) {
      const client::TopicInfo* topic = admin_cluster_.metadata().topic(name);
      return topic == nullptr || topic->error != protocol::ErrorCode::kUnknownTopicOrPartition;
    });
    absent_sinks_ = topics;
  }
}

// A topic that a broker creates automatically is unknown for a moment, so the warning waits for the third check.
void StreamThread::report_missing_outputs() {
  if (!output_) return;
  std::map<std::string, std::int64_t> checks;
  for (const auto& topics : {output_->missing_topics(), absent_sinks_}) {
    for (const std::string& topic : topics) checks[topic] = missing_outputs_[topic] + 1;
  }
  for (const auto& [topic, count] : checks) {
    if (count != 3) continue;
    log::warn("streams", "Output topic {} does not exist. Unless the brokers create it, writing to it blocks thread {}",
              topic, index_ + 1);
  }
  missing_outputs_ = std::move(checks);
}

void StreamThread::publish_metrics() {
  std::vector<MetricSample> samples;
  std::string task;
  const auto add = [&](std::string_view name, auto value) {
    samples.push_back({name, task, static_cast<double>(value)});
  };
  const auto active = std::ranges::count_if(tasks_, [](const auto& entry) { return entry.second->is_active; });
  add("active-tasks", active);
  add("standby-tasks", std::ssize(tasks_) - active);
  add("commit-total", commits_);
  add("commit-time-ms-total", commit_time_ms_);
  add("rebalance-total", rebalances_);
  add("task-restart-total", recoveries_);
  add("missing-output-topics", missing_outputs_.size());
  add("records-produced-total", output_ ? output_->sent_records() : 0);
  for (const auto& [id, owned] : tasks_) {
    if (!owned->task) continue;
    task = id.to_string();
    const TaskMetrics& counts = owned->task->metrics();
    add("process-total", counts.processed_records);
    add("dropped-records-total", counts.dropped_records);
    add("late-records-total", counts.late_records);
    add("stream-time-lag-max", owned->task->uses_stream_time() ? owned->task->stream_time_lag_ms() : 0);
    add("failed-records-total", counts.failed_records);
    add("restore-total", counts.restored_records);
    add("punctuate-total", counts.punctuations);
    add("enforced-processing-total", counts.enforced_records);
    add("cache-hit-total", counts.cache_hits);
    add("cache-miss-total", counts.cache_misses);
    std::int64_t remaining = 0;
    for (const Changelog& one : owned->changelogs)
      remaining += std::max<std::int64_t>(one.end_offset - one.next_offset, 0);
    add("restore-remaining-records", remaining);
    // A record whose result cannot be written is not done.
    std::int64_t lag = missing_outputs_.empty() ? 0 : counts.processed_records - owned->committed_records;
    for (std::size_t input = 0; input < owned->inputs.size(); ++input) {
      lag += std::max<std::int64_t>(consumer_.lag(owned->inputs[input]).value_or(0), 0) +
             static_cast<std::int64_t>(owned->task->buffered_records(input));
    }
    add("records-lag", lag);
    append_rates_and_sizes(*owned->task, instance_.plan->graph, owned->metric_history, now_ms(), samples);
    append_latencies(*owned->task, shard_.clock().wall_ms(), samples);
  }
  instance_.set_metrics(index_, std::move(samples));
}

}  // namespace dohle::v1::streams::detail
