// ShareGroupDescribe (77): epochs, members and assignments of share groups (KIP-932).
#include <algorithm>
#include <map>
#include <string>

#include <protocol/messages/share_group_describe_request.h>

#include "handlers/group_request.h"
#include "handlers/share_request.h"

namespace dohle::broker {

Answer<protocol::ShareGroupDescribeResponse> handle_share_group_describe(
    RequestContext& ctx, const protocol::ShareGroupDescribeRequest& request, const Access& access,
    ShardGroups& groups) {
  protocol::ShareGroupDescribeResponse response;
  std::vector<std::string> group_ids;
  // A description can be far larger than its group id, so it is sent once. An error is repeated, as in Kafka.
  std::map<std::string, std::size_t> times_named;
  for (const auto& group : describable_groups(request.group_ids, serves_share_groups(ctx), access, response.groups)) {
    if (++times_named[group] == 1) group_ids.push_back(group);
  }
  auto described = co_await groups.router().call_by_partition(
      std::move(group_ids), &GroupCoordinator::describe_share_groups, group_context(ctx));
  const auto is_visible = [&](const auto& member) { return may_describe_assignment(access, member.assignment); };
  for (auto& group : described) {
    if (group.error_code != 0)
      response.groups.insert(response.groups.end(), times_named.at(group.group_id.str()) - 1, group);
    const bool are_all_visible = std::ranges::all_of(group.members, is_visible);
    add_described_group(response.groups, std::move(group), are_all_visible, request, access);
  }
  co_return response;
}

}  // namespace dohle::broker
