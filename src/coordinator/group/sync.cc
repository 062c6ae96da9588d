// SyncGroup, Heartbeat, LeaveGroup.
#include <map>

#include <base/collections.h>
#include <base/log.h>
#include <coordinator/core/partition_runtime.h>

#include "group/classic_groups.h"
#include "group/record_codec.h"
#include "group/request_text.h"

namespace dohle::coordinator {

using protocol::ErrorCode;

namespace {

bool contradicts(const std::optional<Text>& claimed, const std::optional<std::string>& actual) {
  return claimed && actual && claimed->get() != *actual;
}

// For SyncGroup and Heartbeat. `group` may be null.
ErrorCode validate_generation(const ClassicGroup* group, const auto& request) {
  if (group == nullptr) return ErrorCode::kUnknownMemberId;
  const ErrorCode error = group->validate_member(request.member_id, request.group_instance_id);
  if (error != ErrorCode::kNone) return error;
  return request.generation_id == group->generation() ? ErrorCode::kNone : ErrorCode::kIllegalGeneration;
}

ErrorCode validate_sync(const ClassicGroup* group, const protocol::SyncGroupRequest& request) {
  if (const ErrorCode error = validate_generation(group, request); error != ErrorCode::kNone) return error;
  if (contradicts(request.protocol_type, group->protocol_type()) ||
      contradicts(request.protocol_name, group->protocol_name())) {
    return ErrorCode::kInconsistentGroupProtocol;
  }
  return group->is(GroupState::kPreparingRebalance) ? ErrorCode::kRebalanceInProgress : ErrorCode::kNone;
}

}  // namespace

void ClassicGroups::sync(Turn& turn, const protocol::SyncGroupRequest& request, SyncReply reply) {
  ClassicGroup* group = groups_.find(request.group_id);
  if (const ErrorCode error = validate_sync(group, request); error != ErrorCode::kNone) {
    reply(sync_error(error));
    return;
  }
  const std::string member_id = request.member_id.str();
  ClassicMember& member = *group->find(member_id);
  member_has_synced(turn, *group, member_id);
  if (group->is(GroupState::kStable)) return reply(group->sync_response(member));
  // A client that syncs again has given up on its earlier request.
  group->complete_sync(member, sync_error(ErrorCode::kRebalanceInProgress));
  member.awaiting_sync = std::move(reply);
  if (group->is_leader(member_id)) persist_assignments(turn, *group, request);
}

void ClassicGroups::persist_assignments(Turn& turn, ClassicGroup& group, const protocol::SyncGroupRequest& request) {
  std::map<std::string, ByteVector, std::less<>> assignments;
  for (const auto& [id, member] : group.members()) assignments[id];  // who is left out gets an empty assignment
  for (const auto& given : request.assignments) {
    if (auto* assignment = find_or_null(assignments, given.member_id.get())) *assignment = bytes_of(given.assignment);
  }
  log::info("coordinator", "group {}: leader {} assigned generation {}", group.id(), request.member_id.get(),
            group.generation());
  turn.add(group_record(
      group, [&](const ClassicMember& member) -> const ByteVector& { return assignments.find(member.id)->second; }));
  turn.already_applied();
  turn.on_outcome([this, group_id = group.id(), generation = group.generation(), assignments = std::move(assignments)](
                      Turn& later, ErrorCode error) mutable {
    ClassicGroup* found = groups_.find(group_id);
    // The group may have moved on meanwhile.
    if (found == nullptr || !found->is(GroupState::kCompletingRebalance) || found->generation() != generation) return;
    if (error != ErrorCode::kNone) {
      propagate_assignments(later, *found, operation_error(error));
      rebalance_or_complete_join(later, *found,
                                 fmt::format("its assignment could not be stored: {}", protocol::name(error)));
      return;
    }
    for (auto& [id, member] : found->members()) member.assignment = std::move(assignments[id]);
    propagate_assignments(later, *found, ErrorCode::kNone);
    found->transition_to(GroupState::kStable, later.wall_ms());
  });
}

ErrorCode ClassicGroups::heartbeat(Turn& turn, const protocol::HeartbeatRequest& request) {
  ClassicGroup* group = groups_.find(request.group_id);
  if (const ErrorCode error = validate_generation(group, request); error != ErrorCode::kNone) return error;
  touch(turn, *group, *group->find(request.member_id));
  return group->is(GroupState::kPreparingRebalance) ? ErrorCode::kRebalanceInProgress : ErrorCode::kNone;
}

protocol::LeaveGroupRequest normalized(const protocol::LeaveGroupRequest& request, std::int16_t version) {
  if (version >= 3) return request;
  return {.group_id = request.group_id, .members = {{request.member_id}}};
}

void ClassicGroups::leave(Turn& turn, const protocol::LeaveGroupRequest& request,
                          protocol::LeaveGroupResponse& response) {
  ClassicGroup* group = groups_.find(request.group_id);
  bool any_left = false;
  for (const auto& member : request.members) {
    const ErrorCode error = group == nullptr
                                ? ErrorCode::kUnknownMemberId
                                : leave_one(turn, *group, member.member_id, member.group_instance_id);
    response.members.push_back({member.member_id.str(), optional_string(member.group_instance_id), number(error)});
    any_left |= error == ErrorCode::kNone;
  }
  if (any_left && !group->is_empty()) rebalance_or_complete_join(turn, *group, "members left");
}

ErrorCode ClassicGroups::leave_one(Turn& turn, ClassicGroup& group, std::string_view member_id,
                                   const std::optional<std::string_view>& instance_id) {
  if (member_id.empty()) {
    // An administrator removes a static member by its instance id.
    const std::string* existing = instance_id ? group.static_member(*instance_id) : nullptr;
    if (existing == nullptr) return ErrorCode::kUnknownMemberId;
    remove_leaving(turn, group, std::string(*existing));
    return ErrorCode::kNone;
  }
  if (!group.is_pending(member_id)) {
    if (const auto error = group.validate_member(member_id, instance_id); error != ErrorCode::kNone) return error;
  }
  remove_leaving(turn, group, std::string(member_id));
  return ErrorCode::kNone;
}

}  // namespace dohle::coordinator
