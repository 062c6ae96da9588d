// ConsumerGroupDescribe (69): epochs, members and assignments of consumer groups (KIP-848).
#include <algorithm>

#include <protocol/messages/consumer_group_describe_request.h>

#include "handlers/group_request.h"

namespace dohle::broker {

Answer<protocol::ConsumerGroupDescribeResponse> handle_consumer_group_describe(
    RequestContext& ctx, const protocol::ConsumerGroupDescribeRequest& request, const Access& access,
    ShardGroups& groups) {
  protocol::ConsumerGroupDescribeResponse response;
  auto group_ids =
      describable_groups(request.group_ids, serves_consumer_protocol(ctx, groups), access, response.groups);
  auto described = co_await groups.router().call_by_partition(
      std::move(group_ids), &GroupCoordinator::describe_consumer_groups, group_context(ctx));
  const auto is_visible = [&](const auto& member) {
    return may_describe_assignment(access, member.assignment) &&
           may_describe_assignment(access, member.target_assignment);
  };
  for (auto& group : described) {
    if (!std::ranges::all_of(group.members, is_visible)) {
      add_group_error(response.groups, group.group_id, protocol::ErrorCode::kTopicAuthorizationFailed);
      response.groups.back().error_message = "The group is assigned topics that the client may not describe.";
      continue;
    }
    if (request.include_authorized_operations && group.error_code == 0)
      group.authorized_operations = access.operations(AclResource::kGroup, group.group_id);
    response.groups.push_back(std::move(group));
  }
  co_return response;
}

}  // namespace dohle::broker
