// StreamsGroupDescribe (89): the topology, members and tasks of streams groups.
#include <utility>

#include <protocol/messages/streams_group_describe_request.h>

#include "handlers/streams_request.h"

namespace dohle::broker {

Answer<protocol::StreamsGroupDescribeResponse> handle_streams_group_describe(
    RequestContext& ctx, const protocol::StreamsGroupDescribeRequest& request, const Access& access,
    ShardGroups& groups) {
  constexpr std::int8_t kDescriptionNotStored = 1;
  protocol::StreamsGroupDescribeResponse response;
  auto group_ids = describable_groups(request.group_ids, serves_streams_protocol(ctx, groups), access, response.groups);
  auto described = co_await groups.router().call_by_partition(
      std::move(group_ids), &GroupCoordinator::describe_streams_groups, group_context(ctx));
  for (auto& group : described) {
    if (group.error_code == 0 && request.include_topology_description) {
      group.topology_description_status = kDescriptionNotStored;
    }
    const bool is_visible = !group.topology || !group.topology->subtopologies ||
                            may_describe_all(access, topics_of(*group.topology->subtopologies));
    add_described_group(response.groups, std::move(group), is_visible, request, access,
                        "The group uses topics that the client may not describe.");
  }
  co_return response;
}

}  // namespace dohle::broker
