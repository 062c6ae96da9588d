// JoinGroup: new members, known ones, static ones.
#include <base/check.h>
#include <base/log.h>
#include <coordinator/core/partition_runtime.h>

#include "group/classic_groups.h"
#include "group/record_codec.h"
#include "group/request_text.h"

namespace dohle::coordinator {

using protocol::ErrorCode;

struct ClassicGroups::Join {
  ClassicGroup& group;
  const RequestContext& context;
  const protocol::JoinGroupRequest& request;
  JoinReply reply;
  std::vector<MemberProtocol> protocols;

  [[nodiscard]] std::optional<std::string> instance_id() const { return optional_string(request.group_instance_id); }
  // Version 0 has no rebalance time-out of its own.
  [[nodiscard]] std::int32_t rebalance_timeout_ms() const {
    return context.api_version == 0 ? request.session_timeout_ms : request.rebalance_timeout_ms;
  }
  [[nodiscard]] std::string_view reason() const {
    return request.reason && !request.reason->empty() ? request.reason->get() : std::string_view("not provided");
  }
};

namespace {

std::string uuid_text(Uuid uuid) {
  return fmt::format("{:08x}-{:04x}-{:04x}-{:04x}-{:012x}", uuid.high >> 32U, (uuid.high >> 16U) & 0xffffU,
                     uuid.high & 0xffffU, uuid.low >> 48U, uuid.low & 0xffff'ffff'ffffULL);
}

}  // namespace

void ClassicGroups::join(Turn& turn, const RequestContext& context, const protocol::JoinGroupRequest& request,
                         JoinReply reply) {
  const std::string_view group_id = request.group_id;
  ClassicGroup* group = groups_.find(group_id);
  if (group == nullptr) {
    // Only one who does not claim to be a member yet may found a group.
    if (!request.member_id.empty()) {
      reply(join_error(request.member_id, ErrorCode::kUnknownMemberId));
      return;
    }
    group = &groups_.put(std::make_unique<ClassicGroup>(std::string(group_id), turn.wall_ms()), turn.undo());
    turn.add(group_record(*group));
    turn.already_applied();
  }
  if (!accepts(*group, request.member_id)) {
    if (ClassicMember* member = group->find(request.member_id)) {
      group->complete_join(*member, join_error("", ErrorCode::kGroupMaxSizeReached));
    }
    group->remove(request.member_id);
    reply(join_error("", ErrorCode::kGroupMaxSizeReached));
    return;
  }
  Join join{*group, context, request, std::move(reply), protocols_of(request.protocols)};
  if (!group->supports(request.protocol_type, join.protocols)) {
    join.reply(join_error(request.member_id, ErrorCode::kInconsistentGroupProtocol));
  } else if (request.member_id.empty()) {
    join_new_member(turn, std::move(join));
  } else {
    join_existing_member(turn, std::move(join));
  }
}

bool ClassicGroups::accepts(ClassicGroup& group, std::string_view member_id) const {
  const auto max_size = static_cast<std::size_t>(config_.max_size);
  const ClassicMember* member = group.find(member_id);
  if (group.is(GroupState::kEmpty)) return true;
  if (group.is(GroupState::kPreparingRebalance)) {
    // Counting those who wait, not members: after the limit was lowered, the last to rejoin stay out.
    return (member != nullptr && member->awaiting_join) || group.awaiting_join() < max_size;
  }
  return member != nullptr || group.members().size() < max_size;
}

void ClassicGroups::join_new_member(Turn& turn, Join join) {
  ClassicGroup& group = join.group;
  const auto instance_id = join.instance_id();
  const std::string member_id = instance_id.value_or(join.context.client_id) + "-" + uuid_text(random_.uuid());
  if (instance_id) {
    const std::string* existing = group.static_member(*instance_id);
    if (existing == nullptr) {
      log::info("coordinator", "group {}: static member {} joins as {}", group.id(), *instance_id, member_id);
      add_member(turn, std::move(join), member_id);
    } else {
      log::info("coordinator", "group {}: static member {} joins as {} in place of {}", group.id(), *instance_id,
                member_id, *existing);
      replace_static_member(turn, std::move(join), std::string(*existing), member_id);
    }
    return;
  }
  if (join.context.api_version < 4) {
    add_member(turn, std::move(join), member_id);
    return;
  }
  // From version 4 on a member first learns its id and then joins with it, so that a lost answer leaves no ghost.
  group.add_pending(member_id);
  schedule_session(turn, group, member_id, join.request.session_timeout_ms);
  join.reply(join_error(member_id, ErrorCode::kMemberIdRequired));
}

void ClassicGroups::join_existing_member(Turn& turn, Join join) {
  ClassicGroup& group = join.group;
  const std::string member_id = join.request.member_id.str();
  const std::optional<std::string_view> instance_id = join.request.group_instance_id;
  if (group.is_pending(member_id)) {
    if (instance_id) {
      // Ids are handed out to dynamic members only.
      join.reply(join_error(member_id, ErrorCode::kUnknownServerError));
      return;
    }
    add_member(turn, std::move(join), member_id);
    return;
  }
  if (const ErrorCode error = group.validate_member(member_id, instance_id); error != ErrorCode::kNone) {
    join.reply(join_error(member_id, error));
    return;
  }
  ClassicMember& member = *group.find(member_id);
  const bool leads = group.is_leader(member.id);
  if (group.is(GroupState::kPreparingRebalance)) {
    update_member(turn, std::move(join), member, "rejoins");
  } else if (member.protocols != join.protocols) {
    update_member(turn, std::move(join), member, "changed its metadata");
  } else if (group.is(GroupState::kStable) && leads) {
    // The leader may have seen what changes the assignment without changing its metadata: new partitions, for one.
    update_member(turn, std::move(join), member, "rejoins as the leader");
  } else {
    // It missed its answer, or wants to sync once more: the current generation, without a new rebalance.
    join.reply(group.join_response(member.id, leads && group.is(GroupState::kCompletingRebalance)));
  }
}

void ClassicGroups::add_member(Turn& turn, Join join, const std::string& member_id) {
  ClassicGroup& group = join.group;
  ClassicMember member{.id = member_id,
                       .instance_id = join.instance_id(),
                       .client_id = join.context.client_id,
                       .client_host = join.context.client_host,
                       .rebalance_timeout_ms = join.rebalance_timeout_ms(),
                       .session_timeout_ms = join.request.session_timeout_ms,
                       .protocol_type = join.request.protocol_type.str(),
                       .protocols = std::move(join.protocols),
                       .awaiting_join = std::move(join.reply),
                       .is_new = true};
  if (group.is(GroupState::kPreparingRebalance) && group.previous_state() == GroupState::kEmpty) {
    group.set_new_member_added(true);
  }
  // supports() was asked before, the id is new, and the instance id is free: the group takes the member.
  DOHLE_CHECK(group.add(std::move(member)));
  // A new member cannot send heartbeats: it does not know its id. Should its client be gone, this ends it.
  schedule_session(turn, group, member_id, config_.new_member_join_timeout_ms);
  rebalance_or_complete_join(turn, group, fmt::format("new member {}; client reason: {}", member_id, join.reason()));
}

void ClassicGroups::update_member(Turn& turn, Join join, ClassicMember& member, std::string_view reason) {
  ClassicGroup& group = join.group;
  // A client that joins again has given up on its earlier request.
  group.complete_join(member, join_error(member.id, ErrorCode::kRebalanceInProgress));
  group.update(member, std::move(join.protocols), join.rebalance_timeout_ms(), join.request.session_timeout_ms,
               std::move(join.reply));
  rebalance_or_complete_join(turn, group,
                             fmt::format("member {} {}; client reason: {}", member.id, reason, join.reason()));
}

void ClassicGroups::replace_static_member(Turn& turn, Join join, const std::string& old_id, const std::string& new_id) {
  ClassicGroup& group = join.group;
  const std::string old_leader = group.leader().value_or("");
  ClassicMember& replaced = group.replace_static(*join.instance_id(), old_id, new_id);
  schedule_session(turn, group, new_id, replaced.session_timeout_ms);
  auto old_protocols = replaced.protocols;
  const std::pair<int, int> old_timeouts{replaced.rebalance_timeout_ms, replaced.session_timeout_ms};
  group.update(replaced, std::move(join.protocols), join.rebalance_timeout_ms(), join.request.session_timeout_ms,
               std::move(join.reply));
  if (group.is(GroupState::kPreparingRebalance)) return complete_join_phase_if_ready(turn, group);
  if (group.is(GroupState::kCompletingRebalance)) {
    // The leader may be computing an assignment for the old id.
    return prepare_rebalance(turn, group, fmt::format("static member {} rejoined as {}", old_id, new_id));
  }
  if (group.protocol_name() != group.select_protocol()) {
    return prepare_rebalance(turn, group, fmt::format("static member {} changes the protocol", new_id));
  }

  // Nothing changes for the others: no rebalance, only the new id is written down.
  turn.add(group_record(group));
  turn.already_applied();
  turn.on_outcome([this, group_id = group.id(), instance_id = *replaced.instance_id, new_id, old_id,
                   old_leader, api_version = join.context.api_version, old_protocols = std::move(old_protocols),
                   old_timeouts](Turn& later, ErrorCode error) mutable {
    ClassicGroup* found = groups_.find(group_id);
    ClassicMember* member = found == nullptr ? nullptr : found->find(new_id);
    if (member == nullptr) return;
    if (error != ErrorCode::kNone) {
      log::warn("coordinator", "group {}: the new id {} of static member {} could not be written: {}", group_id, new_id,
                instance_id, protocol::name(error));
      auto failed = found->join_response(new_id, false);
      failed.member_id = Text("");
      failed.leader = Text(old_leader);
      failed.error_code = number(operation_error(error));
      found->complete_join(*member, std::move(failed));
      found->update(*member, std::move(old_protocols), old_timeouts.first, old_timeouts.second, nullptr);
      found->replace_static(instance_id, new_id, old_id);
      schedule_session(later, *found, old_id, old_timeouts.second);
      return;
    }
    const bool leads = found->is_leader(new_id);
    const bool can_skip = api_version >= 9;
    auto response = found->join_response(new_id, can_skip && leads && found->protocol_name().has_value());
    // Versions before 9 cannot say "you lead, but leave the assignment as it is": the new id is not told that it leads.
    if (!can_skip) response.leader = Text(old_leader);
    response.skip_assignment = can_skip && leads;
    found->complete_join(*member, std::move(response));
  });
}

}  // namespace dohle::coordinator
