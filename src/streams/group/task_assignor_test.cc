#include "group/task_assignor.h"

#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include <gtest/gtest.h>
#include <runtime/memory/seeded_random.h>

namespace dohle::v1::streams::detail {
namespace {

// Members that do what they are told.
class AssignedGroup {
 public:
  std::vector<MemberTasks> members;
  std::vector<TaskGroup> subtopologies;
  std::int64_t replicas = 0;

  // Rebalances until no member asks for more, and returns how many running tasks were revoked.
  std::size_t settle() {
    std::size_t revoked = 0;
    for (int round = 1;; ++round) {
      const std::vector<AssignedTasks> assigned = assign_tasks(members, subtopologies, replicas);
      for (std::size_t i = 0; i < members.size(); ++i) {
        for (const TaskId task : assigned[i].active) {
          EXPECT_TRUE(members[i].active.contains(task) || owners(task) == 0) << task.to_string() << " runs twice";
          EXPECT_FALSE(assigned[i].standby.contains(task));
        }
      }
      for (std::size_t i = 0; i < members.size(); ++i) {
        revoked +=
            std::ranges::count_if(members[i].active, [&](TaskId task) { return !assigned[i].active.contains(task); });
        members[i].active = assigned[i].active;
        members[i].standby = assigned[i].standby;
      }
      if (std::ranges::none_of(assigned, &AssignedTasks::must_rejoin)) return revoked;
      if (round == 2) {
        ADD_FAILURE() << "The second rebalance revokes tasks";
        return revoked;
      }
    }
  }

  void expect_complete() const {
    std::set<std::string> processes;
    for (const MemberTasks& member : members) processes.insert(member.process_id);
    for (std::int32_t id = 0; id < std::ssize(subtopologies); ++id) {
      for (TaskId task{id, 0}; task.partition < subtopologies[id].count; ++task.partition) {
        std::multiset<std::string> copies;
        for (const MemberTasks& member : members) {
          if (member.active.contains(task) || member.standby.contains(task)) copies.insert(member.process_id);
        }
        EXPECT_EQ(owners(task), 1);
        EXPECT_EQ(copies.size(),
                  subtopologies[id].has_changelogs ? std::min<std::size_t>(replicas + 1, processes.size()) : 1);
        EXPECT_EQ(std::ranges::adjacent_find(copies), copies.end());
      }
    }
    const auto [least, most] =
        std::ranges::minmax_element(members, {}, [](const auto& one) { return one.active.size(); });
    EXPECT_LE(most->active.size(), least->active.size() + 1);
  }

 private:
  [[nodiscard]] std::ptrdiff_t owners(TaskId task) const {
    return std::ranges::count_if(members, [&](const MemberTasks& member) { return member.active.contains(task); });
  }
};

TEST(TaskAssignor, StaysCompleteBalancedAndStickyWhileMembersComeAndGo) {
  for (std::uint64_t seed = 0; seed < 100; ++seed) {
    SCOPED_TRACE(seed);
    runtime::SeededRandom random(seed);
    AssignedGroup group;
    group.replicas = static_cast<std::int64_t>(random.below(3));
    std::size_t tasks = 0;
    for (auto count = 1 + random.below(3); count > 0; --count) {
      group.subtopologies.push_back({static_cast<std::int32_t>(random.below(9)), random.below(3) > 0});
      tasks += group.subtopologies.back().count;
    }
    for (int step = 0; step < 12; ++step) {
      const bool leaves = group.members.size() > 1 && random.below(3) == 0;
      if (leaves) {
        group.members.erase(group.members.begin() + static_cast<std::ptrdiff_t>(random.below(group.members.size())));
      } else {
        group.members.push_back({std::to_string(random.below(5))});
      }
      EXPECT_EQ(group.settle(), leaves || step == 0 ? 0 : tasks / group.members.size());
      group.expect_complete();
      EXPECT_EQ(group.settle(), 0);
    }
  }
}

TEST(TaskAssignor, GivesATaskToWhoeverHasItsState) {
  AssignedGroup group;
  group.subtopologies = {{3, true}};
  group.members = {
      {.process_id = "a"}, {.process_id = "b", .stored = {{0, 0}, {0, 1}}}, {.process_id = "c", .standby = {{0, 0}}}};
  group.settle();
  EXPECT_EQ(group.members[1].active, (std::set<TaskId>{{0, 1}}));
  EXPECT_EQ(group.members[2].active, (std::set<TaskId>{{0, 0}}));
}

TEST(TaskAssignor, SpreadsEachSubtopology) {
  AssignedGroup group;
  group.subtopologies = {{4, false}, {4, true}};
  for (const char* process : {"a", "b"}) {
    group.members.push_back({process});
    group.settle();
  }
  EXPECT_EQ(std::ranges::count(group.members[1].active, 0, &TaskId::subtopology), 2);
}

}  // namespace
}  // namespace dohle::v1::streams::detail
