// JoinGroup, SyncGroup, Heartbeat and LeaveGroup reach classic groups, and members of theirs that live in a consumer
// group.
#include <utility>

#include <base/log.h>

#include "group/machine/group_machine.h"

namespace dohle::coordinator {

using protocol::ErrorCode;

void GroupMachine::join(Turn& turn, const RequestContext& context, const protocol::JoinGroupRequest& request,
                        JoinReply reply) {
  ConsumerGroup* group = groups_.find_as<ConsumerGroup>(request.group_id);
  if (group != nullptr && !group->is_empty()) return consumer_.join(turn, *group, context, request, std::move(reply));
  const Group* other = groups_.find_any(request.group_id);
  const bool converts = other != nullptr && other->type() != GroupType::kClassic;
  if (converts && !other->may_become_classic()) return reply(join_error("", ErrorCode::kInconsistentGroupProtocol));
  if (converts && request.member_id.empty()) {
    log::info("coordinator", "group {}: converted from an empty {} group to a classic group", other->id(),
              to_string(other->type()));
    other->add_tombstones(turn.records());
  }
  classic_.join(turn, context, request, std::move(reply));
}

void GroupMachine::sync(Turn& turn, const protocol::SyncGroupRequest& request, SyncReply reply) {
  if (const ConsumerGroup* group = groups_.find_as<ConsumerGroup>(request.group_id)) {
    return consumer_.sync(turn, *group, request, std::move(reply));
  }
  classic_.sync(turn, request, std::move(reply));
}

ErrorCode GroupMachine::heartbeat(Turn& turn, const protocol::HeartbeatRequest& request) {
  if (const ConsumerGroup* group = groups_.find_as<ConsumerGroup>(request.group_id)) {
    return consumer_.heartbeat(turn, *group, request);
  }
  return classic_.heartbeat(turn, request);
}

void GroupMachine::leave(Turn& turn, const protocol::LeaveGroupRequest& request,
                         protocol::LeaveGroupResponse& response) {
  if (ConsumerGroup* group = groups_.find_as<ConsumerGroup>(request.group_id)) {
    return consumer_.leave(turn, *group, request, response);
  }
  classic_.leave(turn, request, response);
}

}  // namespace dohle::coordinator
