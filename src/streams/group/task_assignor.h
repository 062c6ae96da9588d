// The assignor of a classic group: balanced, sticky and cooperative, with standbys. A task moves in two rebalances. The
// first revokes it, and its owner joins again once it has committed and closed it; the second assigns it.
#pragma once

#include <cstdint>
#include <set>
#include <span>
#include <string>
#include <vector>

#include <dohle/streams/processor.h>

namespace dohle::v1::streams::detail {

// What a stream thread reports when it joins.
struct MemberTasks {
  std::string process_id;
  std::set<TaskId> active = {};  // all that it may be running
  std::set<TaskId> standby = {};
  std::set<TaskId> stored = {};  // in the state directory of its process
  friend bool operator==(const MemberTasks&, const MemberTasks&) = default;
};

struct AssignedTasks {
  std::set<TaskId> active;
  std::set<TaskId> standby;
  bool must_rejoin = false;  // once it has closed the tasks that it loses
  friend bool operator==(const AssignedTasks&, const AssignedTasks&) = default;
};

struct TaskGroup {
  std::int32_t count = 0;
  bool has_changelogs = false;
};

// One result for each member. `subtopologies` is indexed by id. The members' numbers of active tasks end up differing
// by at most one, and no task is given to a member while another one reports it as active.
[[nodiscard]] std::vector<AssignedTasks> assign_tasks(std::span<const MemberTasks> members,
                                                      std::span<const TaskGroup> subtopologies,
                                                      std::int64_t standby_replicas);

}  // namespace dohle::v1::streams::detail
