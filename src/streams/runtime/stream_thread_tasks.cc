// How a stream thread's tasks come and go.
#include <algorithm>
#include <chrono>
#include <memory>
#include <utility>
#include <vector>

#include <base/log.h>

#include "runtime/stream_thread.h"
#include "runtime/topology_upgrade.h"
#include "task/commit_metadata.h"

namespace dohle::v1::streams::detail {

// A task is committed and closed before the coordinator learns that it may move.
runtime::Task<Result<>> StreamThread::reconcile() {
  if (!member_.target()) co_return Result<>();
  if (assignment_ == member_.target() && !must_restart_tasks_) {
    member_.acknowledge();
    co_return Result<>();
  }
  const Assignment target = *member_.target();
  STREAMS_CO_TRY(co_await check_upgrade(admin_, instance_, *target.plan));
  if (!first_inputs_) {
    std::vector<std::string> sources;
    for (const Subtopology& subtopology : target.plan->subtopologies) {
      sources.insert(sources.end(), subtopology.source_topics.begin(), subtopology.source_topics.end());
    }
    STREAMS_CO_ASSIGN(first_inputs_, co_await existing_topics(admin_cluster_, std::move(sources)));
  }
  const bool restarts = std::exchange(must_restart_tasks_, false);
  assignment_.reset();
  publish_state();
  const auto is_revoked = [&](const auto& entry) {
    const OwnedTask& owned = *entry.second;
    if (target.plan != plan_) return true;
    return owned.is_active ? restarts || !target.active.contains(owned.id) : !target.standby.contains(owned.id);
  };
  if (std::ranges::any_of(tasks_, is_revoked)) {
    STREAMS_CO_TRY(co_await commit());
    if (changelogs_.error()) co_return *changelogs_.error();
    for (const auto& entry : tasks_) {
      if (!is_revoked(entry)) continue;
      STREAMS_CO_TRY(close(*entry.second, Release::kCommitted));
    }
    std::erase_if(tasks_, is_revoked);
  }
  plan_ = target.plan;
  // Before any offset is read, since it ends the transaction that this thread may have left open.
  if (!output_) {
    output_ = std::make_shared<ThreadOutput>(shard_, instance_, index_, output_context_);
    STREAMS_CO_TRY(co_await output_->open());
  }
  for (const bool is_active : {true, false}) {
    for (const TaskId id : is_active ? target.active : target.standby) {
      if (tasks_.contains(id)) continue;
      runtime::spawn(look_up(tasks_[id] = std::make_shared<OwnedTask>(OwnedTask{.id = id, .is_active = is_active})));
    }
  }
  log::info("streams", "Thread {} has {} active and {} standby tasks", index_ + 1, target.active.size(),
            target.standby.size());
  assignment_ = target;
  ++rebalances_;
  has_more_work_ = true;  // the next step acknowledges
  co_return Result<>();
}

runtime::Task<void> StreamThread::look_up(std::shared_ptr<OwnedTask> owned) {
  constexpr int kAttemptsPerWarning = 20;
  const auto pass = gate_.enter();
  client::Backoff backoff = client::retry_backoff(admin_cluster_);
  for (int attempt = 1; owned->phase == Phase::kLookingUp && !admin_cluster_.closed(); ++attempt) {
    Result<TaskOffsets> found =
        co_await look_up_offsets(admin_, instance_, plan_, owned->id, owned->is_active, *first_inputs_);
    if (found && owned->is_active) {
      if (const Result<> allowed = co_await check_retention_rights(owned->id.subtopology); !allowed) {
        found = allowed.error();
      }
    }
    if (found || !is_recoverable(found.error())) {
      owned->offsets = std::move(found);
      consumer_.wakeup();
      co_return;
    }
    if (attempt % kAttemptsPerWarning == 0) {
      log::warn("streams", "Task {} cannot start yet: {}", owned->id.to_string(), found.error().message);
    }
    co_await runtime::sleep_for(std::chrono::milliseconds(backoff.next_ms()), &stop_);
  }
}

Result<> StreamThread::advance_tasks() {
  for (const auto& [id, owned] : tasks_) {
    if (owned->phase == Phase::kLookingUp && owned->offsets) {
      if (!*owned->offsets) return owned->offsets->error();
      STREAMS_TRY(owned->open(instance_));
      if (owned->phase == Phase::kRestoring) changelogs_.add(*owned);
    }
    if (owned->phase == Phase::kRestoring && owned->is_active && owned->is_restored() && !changelogs_.error()) {
      STREAMS_TRY(start(*owned));
    }
  }
  return {};
}

Result<> StreamThread::start(OwnedTask& owned) {
  const TaskOffsets& offsets = **owned.offsets;
  changelogs_.remove(owned);
  for (const Changelog& changelog : owned.changelogs) output_->changelogs().forget(changelog.partition);
  owned.task->set_collector(output_.get());
  owned.task->set_caught_up_ms(kNoTimeMs);
  const TopologySummary summary =
      summarize(*plan_, owned.id.subtopology, offsets.changelog_ids, instance_.topology_epoch);
  owned.task->set_summary(summary);
  owned.task->restore_times(offsets.inherited_times_ms);
  owned.phase = Phase::kRunning;
  // After a failure, "latest" would be a later offset. And the next upgrade has to find this version's summary.
  owned.must_commit = offsets.has_reset || std::ranges::any_of(offsets.committed, [&](const auto& entry) {
                        const TopologySummary committed = CommitMetadata::decode(entry.second.metadata).summary;
                        return committed.topology != summary.topology || committed.stores != summary.stores;
                      });
  STREAMS_TRY(owned.task->start(shard_.clock().wall_ms(), offsets.committed));
  owned.mark_expired_stores(instance_);
  for (std::size_t input = 0; input < owned.inputs.size(); ++input) {
    const auto found = offsets.inputs.find(owned.inputs[input]);
    const bool exists = found != offsets.inputs.end();
    owned.task->set_position(input, exists ? found->second : -1, exists ? -1 : 0);
    owned.task->set_topic_id(input, offsets.input_ids.at(owned.inputs[input].topic));
    if (exists) inputs_[found->first] = {&owned, input};
  }
  assign_inputs();
  for (const auto& [partition, offset] : offsets.inputs) consumer_.seek(partition, offset);
  has_more_work_ = true;
  return {};
}

Result<> StreamThread::close(OwnedTask& owned, Release how) {
  changelogs_.remove(owned);
  if (std::erase_if(inputs_, [&](const auto& input) { return input.second.first == &owned; }) > 0) assign_inputs();
  if (owned.task) owned.task->set_collector(nullptr);
  return owned.close(instance_, how);
}

runtime::Task<void> StreamThread::abandon_work() {
  constexpr std::int64_t kAbortTimeoutMs = 2000;
  for (const auto& [id, owned] : tasks_) {
    const bool is_intact = owned->phase == Phase::kRestoring && !changelogs_.error();
    const Result<> closed = close(*owned, is_intact ? Release::kCommitted : Release::kUncommitted);
    if (!closed) log::warn("streams", "{}", closed.error().message);
  }
  tasks_.clear();
  assignment_.reset();
  changelogs_.reset();
  if (const auto output = std::exchange(output_, nullptr)) {
    // Without the lease nothing more is sent; a transaction is still aborted, which the next owner waits for.
    co_await output->close(member_.has_lease() || output->is_in_transaction() ? kAbortTimeoutMs : 0);
  }
}

}  // namespace dohle::v1::streams::detail
