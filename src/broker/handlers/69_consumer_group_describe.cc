// ConsumerGroupDescribe (69): epochs, members and assignments of consumer groups (KIP-848).
#include <algorithm>

#include <protocol/messages/consumer_group_describe_request.h>
#include <runtime/turn.h>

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
  co_await runtime::maybe_yield();  // encoding a large group takes as long as describing it
  const auto is_visible = [&](const auto& member) {
    return may_describe_assignment(access, member.assignment) &&
           may_describe_assignment(access, member.target_assignment);
  };
  for (auto& group : described) {
    const bool are_all_visible = std::ranges::all_of(group.members, is_visible);
    add_described_group(response.groups, std::move(group), are_all_visible, request, access);
  }
  co_return response;
}

}  // namespace dohle::broker
