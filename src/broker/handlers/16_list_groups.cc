// ListGroups (16): the groups this broker coordinates, by state and type.
#include "handlers/group_request.h"

namespace dohle::broker {

Answer<protocol::ListGroupsResponse> handle_list_groups(RequestContext& /*ctx*/,
                                                        const protocol::ListGroupsRequest& request,
                                                        const Access& access, ShardGroups& groups) {
  auto response =
      co_await groups.router().call_all(&protocol::ListGroupsResponse::groups, &GroupCoordinator::list_groups, request);
  if (!access.allows_cluster(AclOperation::kDescribe, Audit::kSilent)) {
    std::erase_if(response.groups, [&](const auto& group) {
      return !access.allows_group(AclOperation::kDescribe, group.group_id, Audit::kSilent);
    });
  }
  co_return response;
}

}  // namespace dohle::broker
