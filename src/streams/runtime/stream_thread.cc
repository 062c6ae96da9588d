#include "runtime/stream_thread.h"

#include <algorithm>
#include <chrono>
#include <memory>
#include <utility>
#include <vector>

#include <base/log.h>
#include <fmt/format.h>

#include "runtime/upstream_tasks.h"

namespace dohle::v1::streams::detail {
namespace {

// Tasks are given their offsets, so the consumer is in no group.
client::ConsumerConfig input_config(client::ConsumerConfig config) {
  config.auto_offset_reset = client::OffsetReset::kNone;
  return config;
}

// A task becomes idle only after the tasks upstream have committed, so they must not wait much longer than it does.
std::int64_t commit_interval_of(const Instance& instance) {
  constexpr std::int64_t kMinIntervalMs = 500;
  const std::int64_t idle_ms = instance.config.task.stream_time_idle_ms;
  const auto has_upstream = [&](const Subtopology& one) { return !upstream_of(*instance.plan, one.id).empty(); };
  if (idle_ms < 0 || std::ranges::none_of(instance.plan->subtopologies, has_upstream)) {
    return instance.config.commit_interval_ms;
  }
  return std::min(instance.config.commit_interval_ms, std::max(idle_ms, kMinIntervalMs));
}

}  // namespace

StreamThread::StreamThread(runtime::Shard& shard, runtime::Shard& background, Instance& instance, std::size_t index)
    : shard_(shard),
      instance_(instance),
      config_(instance.config),
      index_(index),
      commit_interval_ms_(commit_interval_of(instance)),
      admin_cluster_(shard, instance.client_config(config_.admin, index, "admin")),
      admin_(admin_cluster_),
      consumer_cluster_(shard, instance.client_config(config_.consumer.client, index, "consumer")),
      consumer_(consumer_cluster_, input_config(config_.consumer.own)),
      member_(shard, background, instance, index, [this] { consumer_.wakeup(); }),
      changelogs_(shard, instance, index, [this] { consumer_.wakeup(); }),
      plan_(instance.plan),
      committed_at_ms_(now_ms()),
      checkpoint_at_ms_(now_ms()) {
  output_context_.may_send = [this] { return member_.has_lease(); };
  for (const NodeDefinition& node : instance.plan->graph.nodes()) {
    if (node.sink.partitioner && !node.sink.topic.empty()) {
      output_context_.partitioned_topics.insert(instance.plan->full_name(node.sink.topic));
    }
  }
}

runtime::Task<void> StreamThread::run() {
  runtime::spawn(watch());
  runtime::spawn(maintain());
  runtime::spawn(follow_topics());
  runtime::spawn(await_sink_topics());
  if (instance_.plan->graph.is_optimized) runtime::spawn(follow_commits());
  runtime::spawn(follow_retention());
  for (const Subtopology& subtopology : instance_.plan->subtopologies) runtime::spawn(follow_upstream(subtopology.id));
  while (instance_.has_global_stores() && instance_.global_backend == nullptr && !instance_.is_closing) {
    co_await runtime::sleep_for(std::chrono::milliseconds(20));
  }
  if (!instance_.is_closing) member_.start();
  while (!instance_.is_closing) {
    if (member_.error()) {
      co_await recover(*member_.error(), /*is_group_error=*/true);
    } else if (const Result<> stepped = co_await step(); !stepped) {
      co_await recover(stepped.error(), /*is_group_error=*/false);
    }
    publish_state();
    co_await runtime::sleep_for({});  // gives the network a turn
  }
  co_await shut_down();
}

runtime::Task<Result<>> StreamThread::step() {
  if (changelogs_.error()) co_return *changelogs_.error();
  if (const std::optional<Error> error = std::exchange(retention_error_, {})) co_return *error;
  if (member_.is_lost()) {
    co_await abandon_work();
    member_.rejoin();
  }
  STREAMS_CO_TRY(co_await reconcile());
  STREAMS_CO_TRY(advance_tasks());
  STREAMS_CO_TRY(co_await poll());
  if (!output_ || member_.is_lost()) co_return Result<>();
  output_->begin_slice(now_ms() < slow_until_ms_);
  if (may_process()) STREAMS_CO_TRY(process());
  if (output_->is_congested()) STREAMS_CO_TRY(co_await output_->drain());
  if (is_commit_due()) STREAMS_CO_TRY(co_await commit());
  co_return checkpoint();
}

runtime::Task<Result<>> StreamThread::poll() {
  // What has been polled is processed first, which bounds the buffers without pausing partitions.
  if (std::exchange(has_more_work_, false)) co_return Result<>();
  const std::int64_t wall_ms = shard_.clock().wall_ms();
  std::int64_t wait_ms = config_.poll_ms;
  if (output_ && output_->is_in_transaction()) {
    wait_ms = std::min<std::int64_t>(wait_ms, config_.producer.own.transaction_timeout_ms / 5);
  }
  for (const auto& [partition, input] : inputs_) {
    const Task& task = *input.first->task;
    const bool is_full = std::cmp_greater_equal(task.buffered_records(input.second), config_.buffered_records);
    is_full || instance_.is_paused ? consumer_.pause({partition}) : consumer_.resume({partition});
    if (may_process()) wait_ms = std::min(wait_ms, subtract_ms(task.next_punctuation_ms(), wall_ms));
    if (task.is_commit_needed()) wait_ms = std::min(wait_ms, commit_interval_ms_ - (now_ms() - committed_at_ms_));
  }
  auto polled = co_await consumer_.poll(std::max<std::int64_t>(wait_ms, 1));
  if (find_recreated_inputs() || (!polled && polled.error().code == protocol::ErrorCode::kOffsetOutOfRange)) {
    must_restart_tasks_ = true;  // which applies the reset policy
    co_return Result<>();
  }
  if (!polled) co_return to_error(polled.error());
  const auto batch = std::make_shared<const PolledRecords>(std::move(*polled));
  for (const auto run : batch->runs()) {
    const auto [owned, input] = inputs_.at(partition_of(run));
    owned->task->add_records(input, run, batch);
  }
  for (const auto& [partition, position] : consumer_.positions()) {
    const auto [owned, input] = inputs_.at(partition);
    const std::optional<std::int64_t> lag = consumer_.lag(partition);
    owned->task->set_position(input, position.offset, lag ? std::max<std::int64_t>(*lag, 0) : -1);
  }
  co_return Result<>();
}

// A task's offsets belong to the topic ids that it started with. It commits those ids, so whoever runs it next finds
// out.
bool StreamThread::find_recreated_inputs() {
  std::vector<std::string> topics;
  for (const auto& [partition, input] : inputs_) {
    if (!was_recreated(consumer_cluster_, partition.topic, (*input.first->offsets)->input_ids.at(partition.topic)))
      continue;
    if (consumer_cluster_.metadata().partition(partition.topic, partition.partition)) input.first->must_commit = true;
    purgeable_.erase(partition);
    topics.push_back(partition.topic);
  }
  for (const std::string& topic : topics) consumer_cluster_.forget_topic(topic);  // it may be the older of the two
  return !topics.empty();
}

// A topic that a pattern no longer matches. No offset can be committed for it.
bool StreamThread::has_deleted_input() const {
  const std::optional<Assignment>& target = member_.target();
  return target && target->plan != plan_ &&
         std::ranges::any_of(inputs_, [&](const auto& input) { return !target->plan->reads(input.first.topic); });
}

// Queries and the network share the shard, so a task gets a slice of records that takes a few milliseconds.
Result<> StreamThread::process() {
  constexpr std::size_t kMaxSliceRecords = 2048;
  constexpr std::int64_t kSliceMs = 10;
  constexpr std::int64_t kMaxSliceMs = 100;
  const std::int64_t began_ms = now_ms();
  has_paused_task_ = false;
  for (const auto& [id, owned] : tasks_) {
    if (owned->phase != Phase::kRunning) continue;
    const std::int64_t wall_ms = shard_.clock().wall_ms();
    if (is_too_far_ahead(*owned)) {
      has_paused_task_ = true;
    } else {
      STREAMS_TRY(process_slice(*owned->task, wall_ms, began_ms + kMaxSliceMs));
    }
    STREAMS_TRY(owned->task->punctuate(wall_ms));
    STREAMS_TRY(owned->task->emit_deferred(wall_ms));
  }
  if (const std::int64_t took_ms = now_ms() - began_ms; took_ms > kSliceMs) {
    slice_records_ = std::max<std::size_t>(slice_records_ * kSliceMs / took_ms, 1);
  } else if (has_more_work_) {
    slice_records_ = std::min(slice_records_ * 2, kMaxSliceRecords);
  }
  return {};
}

// The slice was sized by earlier records, which may have been much faster. After the deadline a task gets one record.
Result<> StreamThread::process_slice(Task& task, std::int64_t wall_ms, std::int64_t deadline_ms) {
  constexpr std::size_t kRecordsPerClockRead = 8;
  std::size_t left = now_ms() < deadline_ms ? slice_records_ : 1;
  while (left > 0) {
    const std::size_t count = std::min(left, kRecordsPerClockRead);
    STREAMS_ASSIGN(const std::size_t processed, task.process(wall_ms, count));
    if (task.is_commit_requested()) break;
    if (processed < count) return {};
    left = now_ms() < deadline_ms ? left - count : 0;
  }
  has_more_work_ = true;
  return {};
}

bool StreamThread::is_commit_due() const {
  if (now_ms() - committed_at_ms_ >= commit_interval_ms_ || output_->wants_commit()) return true;
  return std::ranges::any_of(tasks_, [this](const auto& entry) {
    const OwnedTask& owned = *entry.second;
    if (owned.phase != Phase::kRunning) return false;
    // Windows downstream stay in memory until this task commits.
    const std::int64_t uncommitted = owned.task->metrics().processed_records - owned.committed_records;
    if (uncommitted >= Alignment::kMaxLeadRecords / 2 && slowest_ms_.contains(owned.id.subtopology)) return true;
    return owned.must_commit || owned.task->is_commit_requested() || owned.state->wants_commit();
  });
}

// Flushing a cache calls the user's functions and writes, which a thread that may have lost its tasks must not do.
runtime::Task<Result<>> StreamThread::confirm_ownership() {
  constexpr std::chrono::milliseconds kInterval(10);
  const auto has_work = [](const auto& entry) {
    const OwnedTask& owned = *entry.second;
    return owned.phase == Phase::kRunning && (owned.must_commit || owned.task->is_commit_needed());
  };
  if (std::ranges::none_of(tasks_, has_work)) co_return Result<>();
  const std::int64_t deadline_ms = runtime::deadline_ms(now_ms(), config_.admin.default_api_timeout_ms);
  while (!member_.has_lease()) {
    if (member_.is_lost())
      co_return Error{ErrorCode::kUnknownMemberId, "The thread is no longer a member of the group"};
    if (member_.error() || admin_cluster_.closed() || now_ms() >= deadline_ms) {
      co_return Error{ErrorCode::kRequestTimedOut, "The group coordinator has not confirmed the thread's tasks"};
    }
    co_await runtime::sleep_for(kInterval);
  }
  co_return Result<>();
}

runtime::Task<Result<>> StreamThread::commit_offsets(client::Offsets offsets) {
  if (member_.is_lost()) co_return Error{ErrorCode::kUnknownMemberId, "The thread is no longer a member of the group"};
  if (TaskOutput& producer = output_->changelogs(); producer.is_transactional())
    co_return co_await producer.commit_transaction(std::move(offsets), member_.metadata());
  const auto committed = co_await member_.commit(std::move(offsets));
  co_return committed ? Result<>() : to_error(committed.error());
}

// All running tasks commit together, since they share the transaction. Local state follows the brokers, never leads.
runtime::Task<Result<>> StreamThread::commit() {
  STREAMS_CO_TRY(co_await confirm_ownership());
  const std::int64_t began_ms = committed_at_ms_ = now_ms();
  std::vector<OwnedTask*> committing;
  client::Offsets offsets;
  for (const auto& [id, owned] : tasks_) {
    if (owned->phase != Phase::kRunning) continue;
    STREAMS_CO_TRY(owned->task->flush());
    committing.push_back(owned.get());
    if (!owned->task->is_commit_needed() && !owned->must_commit) continue;
    for (auto& [partition, next] : owned->task->committable_offsets()) {
      offsets[{partition.topic, partition.partition}] = {next.offset, next.leader_epoch, std::move(next.metadata)};
    }
  }
  if (committing.empty()) co_return Result<>();
  STREAMS_CO_TRY(co_await output_->flush());
  for (OwnedTask* owned : committing) {
    TaskOutput& producer = output_->changelogs();
    STREAMS_CO_TRY(producer.check_topic_ids((*owned->offsets)->changelog_ids));
    for (Changelog& changelog : owned->changelogs) {
      changelog.next_offset = std::max(changelog.next_offset, producer.acknowledged_offset(changelog.partition));
      if (member_.has_lease()) changelog.caught_up.advance(shard_.clock().wall_ms());
      const auto consumed = offsets.find(changelog.partition);
      if (changelog.is_source() && consumed != offsets.end()) changelog.next_offset = consumed->second.offset;
    }
  }
  if (!offsets.empty() || output_->is_in_transaction()) {
    STREAMS_CO_TRY(co_await commit_offsets(offsets));
    ++commits_;
    commit_time_ms_ += now_ms() - began_ms;
    failing_since_ms_.reset();
  }
  for (OwnedTask* owned : committing) {
    STREAMS_CO_TRY(owned->commit_state(offsets));
    owned->task->mark_committed();
    owned->committed_records = owned->task->metrics().processed_records;
    owned->must_commit = false;
    for (const InternalTopic& topic : instance_.plan->subtopologies[owned->id.subtopology].repartition_source_topics) {
      const auto found = offsets.find({topic.name, owned->id.partition});
      if (found != offsets.end()) purgeable_[found->first] = found->second.offset;
    }
  }
  committed_at_ms_ = now_ms();
  co_return Result<>();
}

// Every error has the same remedy: drop what is not committed, and start the tasks again from the last commit.
runtime::Task<void> StreamThread::recover(Error error, bool is_group_error) {
  // Closing the producer would drop the dead letter of the record that failed. A transaction is aborted anyway.
  if (error.code == ErrorCode::kInvalidRecord && !config_.task.dead_letter_topic.empty() && output_) {
    const Result<> sent = co_await output_->flush_results();
    if (!sent) log::warn("streams", "{}", sent.error().message);
  }
  const bool is_corrupt = std::ranges::any_of(
      tasks_, [](const auto& entry) { return entry.second->state && entry.second->state->is_corrupt(); });
  const bool is_truncated = error.code == ErrorCode::kOffsetOutOfRange && !error.is_fatal;  // a changelog
  bool is_retried = is_corrupt || is_truncated || is_recoverable(error);
  // The next attempt finds the record before it is sent, when its input is known and a handler can skip it.
  if (error.code == ErrorCode::kMessageTooLarge && output_) is_retried = co_await output_->learn_size_limits(admin_);
  if (!failing_since_ms_ || now_ms() - failed_at_ms_ > config_.task_timeout_ms) failing_since_ms_ = now_ms();
  if (is_retried && now_ms() - *failing_since_ms_ > config_.task_timeout_ms) {
    error.message = fmt::format("No commit has succeeded within task.timeout.ms: {}", error.message);
    failing_since_ms_.reset();
    is_retried = false;
  }
  if (is_retried) {
    log::warn("streams", "Restarting tasks from their last commit: {}", error.message);
  } else {
    is_retried = instance_.handle_error(error, !member_.error());
  }
  // An error of the group leaves the tasks intact, so shut_down() can commit them.
  if (!is_retried && is_group_error) co_return;
  const std::int64_t failing_ms = now_ms() - failing_since_ms_.value_or(now_ms());
  co_await abandon_work();
  publish_state();
  ++recoveries_;
  constexpr std::int64_t kMaxBackoffMs = 1000;
  if (is_retried) co_await runtime::sleep_for(std::chrono::milliseconds(std::min(failing_ms + 10, kMaxBackoffMs)));
  failed_at_ms_ = now_ms();
}

runtime::Task<void> StreamThread::shut_down() {
  instance_.set_thread_state(index_, state_ = State::kPendingShutdown);
  Result<> result = co_await commit();
  if (result && !changelogs_.error()) {
    for (const auto& [id, owned] : tasks_) {
      if (const Result<> closed = close(*owned, Release::kCommitted); !closed) result = closed;
    }
  }
  if (!result && is_recoverable(result.error())) {
    log::warn("streams", "Closing without a final commit: {}", result.error().message);
  } else if (!result) {
    (void)instance_.handle_error(result.error(), false);
  }
  co_await abandon_work();
  co_await member_.close();
  stop_.stop();
  admin_cluster_.cut();
  consumer_cluster_.cut();
  co_await gate_.wait_empty();
  co_await changelogs_.close();
  co_await consumer_.close();
  co_await consumer_cluster_.close();
  co_await admin_cluster_.close();
}

}  // namespace dohle::v1::streams::detail
