// ShareGroupHeartbeat (76): a member of a share group (KIP-932) joins, subscribes, receives its partitions, and leaves.
#include <algorithm>

#include <coordinator/group/java_string.h>

#include "handlers/group_request.h"
#include "handlers/share_request.h"

namespace dohle::broker {
namespace {

protocol::ErrorCode check_share_heartbeat(const RequestContext& ctx,
                                          const protocol::ShareGroupHeartbeatRequest& request, const Access& access) {
  using protocol::ErrorCode;
  constexpr std::size_t kMaxMemberIdLength = 36;  // that of a UUID
  if (!serves_share_groups(ctx)) return ErrorCode::kUnsupportedVersion;
  if (!access.allows_group(AclOperation::kRead, request.group_id)) return ErrorCode::kGroupAuthorizationFailed;
  if (request.member_id.empty() || coordinator::utf16_length(request.member_id) > kMaxMemberIdLength) {
    return ErrorCode::kInvalidRequest;
  }
  const auto may_describe = [&](const Text& topic) { return access.allows_topic(AclOperation::kDescribe, topic); };
  if (request.subscribed_topic_names && !std::ranges::all_of(*request.subscribed_topic_names, may_describe)) {
    return ErrorCode::kTopicAuthorizationFailed;
  }
  return ErrorCode::kNone;
}

}  // namespace

Answer<protocol::ShareGroupHeartbeatResponse> handle_share_group_heartbeat(
    RequestContext& ctx, const protocol::ShareGroupHeartbeatRequest& request, const Access& access,
    ShardGroups& groups) {
  protocol::ShareGroupHeartbeatResponse rejected;
  rejected.error_code = number(check_share_heartbeat(ctx, request, access));
  if (rejected.error_code != 0) co_return rejected;
  co_return co_await ask_coordinator(ctx, groups, &GroupCoordinator::share_heartbeat, request);
}

}  // namespace dohle::broker
