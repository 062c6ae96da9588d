// DescribeGroups (15): state, protocol and members of classic groups.
#include <protocol/messages/describe_groups_request.h>

#include "handlers/group_request.h"

namespace dohle::broker {
Answer<protocol::DescribeGroupsResponse> handle_describe_groups(RequestContext& ctx,
                                                                const protocol::DescribeGroupsRequest& request,
                                                                const Access& access, ShardGroups& groups) {
  std::vector<std::string> group_ids;
  protocol::DescribeGroupsResponse response;
  for (const auto& group : request.groups) {
    if (access.allows_group(AclOperation::kDescribe, group)) {
      group_ids.push_back(group.str());
    } else {
      add_group_error(response.groups, group, protocol::ErrorCode::kGroupAuthorizationFailed);
    }
  }
  auto described = co_await groups.router().call_by_partition(std::move(group_ids), &GroupCoordinator::describe_groups,
                                                              group_context(ctx));
  for (auto& group : described) add_described_group(response.groups, std::move(group), true, request, access);
  co_return response;
}

}  // namespace dohle::broker
