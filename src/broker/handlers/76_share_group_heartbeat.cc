// ShareGroupHeartbeat (76): a member of a share group (KIP-932) joins, subscribes, receives its partitions, and leaves.
#include <coordinator/group/java_string.h>

#include "handlers/group_request.h"
#include "handlers/share_request.h"

namespace dohle::broker {

Answer<protocol::ShareGroupHeartbeatResponse> handle_share_group_heartbeat(
    RequestContext& ctx, const protocol::ShareGroupHeartbeatRequest& request, const Access& access,
    ShardGroups& groups) {
  using protocol::ErrorCode;
  const auto error = check_group_request(serves_share_groups(ctx), access, AclOperation::kRead, request.group_id);
  if (error != ErrorCode::kNone) co_return reject_request(request, error);
  if (request.member_id.empty() || coordinator::utf16_length(request.member_id) > kMaxShareMemberIdLength) {
    co_return reject_request(request, ErrorCode::kInvalidRequest);
  }
  if (request.subscribed_topic_names && !may_describe_all(access, *request.subscribed_topic_names)) {
    co_return reject_request(request, ErrorCode::kTopicAuthorizationFailed);
  }
  co_return co_await ask_coordinator(ctx, groups, &GroupCoordinator::share_heartbeat, request);
}

}  // namespace dohle::broker
