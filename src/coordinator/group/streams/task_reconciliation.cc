#include "group/streams/task_reconciliation.h"

namespace dohle::coordinator::streams {

GroupResult<MemberAssignment> TaskReconciliation::next() const {
  switch (member.state) {
    case MemberState::kStable:
    case MemberState::kUnreleasedTasks:
      return advance(member.epoch);
    case MemberState::kUnrevokedTasks:
      if (may_own_any_of(request, member.revoking)) return member.assignment();
      return advance(epoch_after(member.epoch));
    case MemberState::kUnknown:
      break;
  }
  if (owns_only(request, {})) return advance(target_epoch);
  return refuse(protocol::ErrorCode::kFencedMemberEpoch,
                "The streams group member is in a unknown state. The member must abandon all its tasks and rejoin.");
}

bool TaskReconciliation::is_blocked(const TaskId& task, Role role) const {
  for (const std::string& id : group.holders(task)) {
    const auto holder = group.find(id);
    const auto conflicts = [&](const Tasks& tasks) {
      if (!tasks.contains(task)) return false;
      return holder->process_id == member.process_id || (role == Role::kActive && holds(tasks, task, Role::kActive));
    };
    if (conflicts(holder->revoking) || (id != stored_id && conflicts(holder->assigned))) return true;
  }
  return role == Role::kWarmup && holds(member.assigned, task, Role::kActive);
}

MemberAssignment TaskReconciliation::advance(std::int32_t epoch_while_revoking) const {
  MemberAssignment out{.previous_epoch = member.epoch};
  Tasks granted;  // once nothing is left to revoke
  bool waits = false;
  for (const auto& [task, wanted] : target) {
    const auto held = member.assigned.find(task);
    const bool is_held = held != member.assigned.end();
    if (is_held && held->second.role == wanted.role) {
      out.assigned.insert(*held);
      continue;
    }
    const bool promotes = is_held && wanted.role == Role::kActive;
    if (promotes) out.assigned.insert(*held);
    if (is_blocked(task, wanted.role)) {
      waits = true;
    } else if (is_held && !promotes) {
      out.assigned[task] = {wanted.role, 0};
    } else {
      granted[task] = {wanted.role, wanted.role == Role::kActive ? target_epoch : 0};
    }
  }
  for (const auto& [task, held] : member.assigned) {
    const bool is_kept =
        held.role == Role::kActive ? holds(out.assigned, task, held.role) : out.assigned.contains(task);
    if (!is_kept) out.revoking[task] = held;
  }
  if (!out.revoking.empty() && may_own_any_of(request, out.revoking)) {
    out.state = MemberState::kUnrevokedTasks;
    out.epoch = epoch_while_revoking;
    return out;
  }
  out.revoking.clear();
  for (const auto& [task, holding] : granted) out.assigned[task] = holding;
  out.state = waits ? MemberState::kUnreleasedTasks : MemberState::kStable;
  out.epoch = target_epoch;
  return out;
}

}  // namespace dohle::coordinator::streams
