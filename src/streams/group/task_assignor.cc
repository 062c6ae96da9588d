#include "group/task_assignor.h"

#include <algorithm>
#include <map>
#include <optional>
#include <string_view>
#include <tuple>
#include <utility>

namespace dohle::v1::streams::detail {
namespace {

class TaskAssignor {
 public:
  TaskAssignor(std::span<const MemberTasks> members, std::span<const TaskGroup> subtopologies)
      : members_(members),
        subtopologies_(subtopologies),
        result_(members.size()),
        loads_(members.size(), std::vector<std::int32_t>(subtopologies.size())) {
    for (std::size_t id = 0; id < subtopologies.size(); ++id) {
      for (std::int32_t partition = 0; partition < subtopologies[id].count; ++partition) {
        tasks_.push_back({static_cast<std::int32_t>(id), partition});
      }
    }
  }

  std::vector<AssignedTasks> run(std::int64_t standby_replicas) && {
    keep_owners();
    place_unowned();
    while (move_one()) continue;
    place_standbys(static_cast<std::size_t>(standby_replicas));
    withhold_moves();
    return std::move(result_);
  }

 private:
  [[nodiscard]] std::size_t load(std::size_t member) const { return result_[member].active.size(); }
  [[nodiscard]] std::int32_t load(std::size_t member, TaskId task) const { return loads_[member][task.subtopology]; }

  // Lower if the member has less of the task's state to restore.
  [[nodiscard]] int distance(std::size_t member, TaskId task) const {
    const MemberTasks& known = members_[member];
    if (known.active.contains(task) || known.standby.contains(task)) return 0;
    return known.stored.contains(task) ? 1 : 2;
  }

  // The member with the lowest `cost`.
  template <typename Cost>
  [[nodiscard]] std::size_t cheapest(const Cost& cost) const {
    std::size_t best = 0;
    for (std::size_t member = 1; member < members_.size(); ++member) {
      if (cost(member) < cost(best)) best = member;
    }
    return best;
  }

  void give(std::size_t member, TaskId task) {
    if (const auto previous = owners_.find(task); previous != owners_.end()) {
      result_[previous->second].active.erase(task);
      --loads_[previous->second][task.subtopology];
    }
    owners_[task] = member;
    result_[member].active.insert(task);
    ++loads_[member][task.subtopology];
  }

  void keep_owners() {
    for (std::size_t member = 0; member < members_.size(); ++member) {
      for (const TaskId task : members_[member].active) {
        if (std::ranges::binary_search(tasks_, task) && !owners_.contains(task)) give(member, task);
      }
    }
  }

  // Tasks whose state some member has go first, so that others do not fill that member up.
  void place_unowned() {
    const std::size_t quota = (tasks_.size() + members_.size() - 1) / members_.size();
    for (const int max_distance : {0, 1, 2}) {
      for (const TaskId task : tasks_) {
        if (owners_.contains(task)) continue;
        const std::size_t best = cheapest([&](std::size_t member) {
          return std::tuple(load(member) >= quota, distance(member, task), load(member), load(member, task));
        });
        if (distance(best, task) <= max_distance) give(best, task);
      }
    }
  }

  // From a member with the most tasks to one with the fewest; preferably a task that does not run yet.
  bool move_one() {
    const std::size_t to = cheapest([&](std::size_t member) { return load(member); });
    const std::size_t max_load = load(cheapest([&](std::size_t member) { return tasks_.size() - load(member); }));
    if (max_load <= load(to) + 1) return false;
    std::optional<std::tuple<bool, int, std::int32_t, TaskId>> best;
    for (const auto& [task, from] : owners_) {
      if (load(from) != max_load) continue;
      const std::tuple cost(members_[from].active.contains(task), distance(to, task) - distance(from, task),
                            load(to, task) - load(from, task), task);
      if (!best || cost < *best) best = cost;
    }
    give(to, std::get<TaskId>(*best));
    return true;
  }

  // Each copy of a task is in another process.
  void place_standbys(std::size_t replicas) {
    const auto has_state = [this](TaskId task) { return subtopologies_[task.subtopology].has_changelogs; };
    const std::size_t copies = static_cast<std::size_t>(std::ranges::count_if(tasks_, has_state)) * replicas;
    const std::size_t quota = (copies + members_.size() - 1) / members_.size();
    for (const TaskId task : tasks_) {
      std::set<std::string_view> processes = {members_[owners_.at(task)].process_id};
      while (has_state(task) && processes.size() <= replicas) {
        const std::size_t best = cheapest([&](std::size_t member) {
          const std::size_t standbys = result_[member].standby.size();
          return std::tuple(processes.contains(members_[member].process_id), standbys >= quota, distance(member, task),
                            standbys + load(member));
        });
        if (!processes.insert(members_[best].process_id).second) break;
        result_[best].standby.insert(task);
      }
    }
  }

  // The next owner runs a standby meanwhile, which also makes the second rebalance choose it again.
  void withhold_moves() {
    for (std::size_t member = 0; member < members_.size(); ++member) {
      for (const TaskId task : members_[member].active) {
        const auto owner = owners_.find(task);
        if (owner == owners_.end() || members_[owner->second].active.contains(task)) continue;
        result_[member].must_rejoin = true;
        result_[owner->second].active.erase(task);
        if (subtopologies_[task.subtopology].has_changelogs) result_[owner->second].standby.insert(task);
      }
    }
  }

  const std::span<const MemberTasks> members_;
  const std::span<const TaskGroup> subtopologies_;
  std::vector<TaskId> tasks_;  // sorted
  std::map<TaskId, std::size_t> owners_;
  std::vector<AssignedTasks> result_;
  std::vector<std::vector<std::int32_t>> loads_;  // by member and sub-topology
};

}  // namespace

std::vector<AssignedTasks> assign_tasks(std::span<const MemberTasks> members, std::span<const TaskGroup> subtopologies,
                                        std::int64_t standby_replicas) {
  if (members.empty()) return {};
  return TaskAssignor(members, subtopologies).run(standby_replicas);
}

}  // namespace dohle::v1::streams::detail
