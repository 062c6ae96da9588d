// A task that is assigned to a stream thread, with its local state and its place in the changelogs.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "runtime/catch_up_time.h"
#include "runtime/instance.h"
#include "runtime/task_metrics.h"
#include "runtime/task_offsets.h"
#include "runtime/upstream_tasks.h"
#include "task/task.h"

namespace dohle::v1::streams::detail {

struct Changelog {
  StateStore* store = nullptr;
  Partition partition;
  std::int64_t start_offset = 0;  // of this restore
  std::int64_t next_offset = 0;   // the store reflects all records before it
  std::int64_t end_offset = 0;
  CatchUpTime caught_up = {};

  // Whether it is an input of the task. The store must then not get ahead of the committed offset, `end_offset`.
  [[nodiscard]] bool is_source() const { return !store->definition().source_topic.empty(); }
};

struct OwnedTask {
  enum class Phase : std::uint8_t {
    kLookingUp,  // until `offsets` arrive, and no other thread has its state
    kRestoring,  // a standby stays here
    kRunning,
    kClosed,
  };

  TaskId id;
  bool is_active = false;
  Phase phase = Phase::kLookingUp;
  std::optional<Result<TaskOffsets>> offsets;
  std::unique_ptr<LocalState> state;
  std::unique_ptr<Task> task;
  std::vector<Changelog> changelogs;
  std::vector<Partition> inputs;       // in the order of Task::input_topics()
  bool must_commit = false;            // even without having processed anything
  std::int64_t committed_records = 0;  // of those that `task` has processed
  MetricHistory metric_history;
  Alignment alignment = {};

  // Moves on to kRestoring, unless another thread still has the state. Rebuilds stores that do not fit their changelog.
  [[nodiscard]] Result<> open(Instance& instance);
  [[nodiscard]] bool is_restored() const;
  // Once the task has started: see StateStore::mark_expired().
  void mark_expired_stores(const Instance& instance) const;
  // The task has been flushed, and its changelog records up to each `next_offset` are committed, as are `consumed`.
  [[nodiscard]] Result<> commit_state(const client::Offsets& consumed = {}) const;
  Result<> close(Instance& instance, StateDirectory::Release how);
};

}  // namespace dohle::v1::streams::detail
