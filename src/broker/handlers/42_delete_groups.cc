// DeleteGroups (42): deletes empty groups and their offsets.
#include <set>

#include <protocol/messages/delete_groups_request.h>

#include "handlers/group_request.h"

namespace dohle::broker {

Answer<protocol::DeleteGroupsResponse> handle_delete_groups(RequestContext& ctx,
                                                            const protocol::DeleteGroupsRequest& request,
                                                            const Access& access, ShardGroups& groups) {
  std::vector<std::string> group_ids;
  std::set<std::string_view> seen;
  protocol::DeleteGroupsResponse response;
  for (const auto& group : request.groups_names) {
    if (!seen.insert(group.get()).second) continue;
    if (access.allows_group(AclOperation::kDelete, group)) {
      group_ids.push_back(group.str());
    } else {
      add_group_error(response.results, group, protocol::ErrorCode::kGroupAuthorizationFailed);
    }
  }
  const auto deleted = co_await groups.router().call_by_partition(std::move(group_ids),
                                                                  &GroupCoordinator::delete_groups, group_context(ctx));
  response.results.insert(response.results.begin(), deleted.begin(), deleted.end());
  co_return response;
}

}  // namespace dohle::broker
