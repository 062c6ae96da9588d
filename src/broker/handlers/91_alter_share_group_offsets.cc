// AlterShareGroupOffsets (91): sets the start offsets of an empty share group, and discards its delivery state.
#include <algorithm>
#include <iterator>

#include <fmt/format.h>
#include <metadata/error_responses.h>

#include "handlers/group_request.h"
#include "handlers/share_request.h"
#include "share/request_limits.h"

namespace dohle::broker {

Answer<protocol::AlterShareGroupOffsetsResponse> handle_alter_share_group_offsets(
    RequestContext& ctx, const protocol::AlterShareGroupOffsetsRequest& request, const Access& access,
    ShardGroups& groups) {
  using protocol::ErrorCode;
  protocol::AlterShareGroupOffsetsResponse response;
  const auto denial = check_group_request(serves_share_groups(ctx), access, AclOperation::kRead, request.group_id);
  if (denial != ErrorCode::kNone) co_return metadata::error_response(request, denial);
  if (names_too_many_partitions(request.topics)) {
    const std::string message = fmt::format("A request may name {} partitions.", kMaxPartitionsPerShareRequest);
    co_return metadata::error_response(request, {ErrorCode::kInvalidRequest, message});
  }
  protocol::AlterShareGroupOffsetsRequest allowed;
  allowed.group_id = request.group_id;
  for (const auto& topic : request.topics) {
    const auto* known = ctx.here.image()->topics().find(topic.topic_name.get());
    const bool may_read = access.allows_topic(AclOperation::kRead, topic.topic_name);
    if (may_read && known != nullptr) {
      allowed.topics.push_back(topic);
      continue;
    }
    if (topic.partitions.empty()) continue;
    const auto error = may_read ? ErrorCode::kUnknownTopicOrPartition : ErrorCode::kTopicAuthorizationFailed;
    auto& out = response.responses.emplace_back();
    out.topic_name = topic.topic_name;
    if (known != nullptr) out.topic_id = known->id.uuid;
    for (const auto& partition : topic.partitions) {
      out.partitions.push_back({.partition_index = partition.partition_index,
                                .error_code = number(error),
                                .error_message = Text(protocol::message(error))});
    }
  }
  auto altered = co_await ask_coordinator(ctx, groups, &GroupCoordinator::alter_share_offsets, allowed);
  if (altered.error_code != 0) co_return altered;
  std::ranges::move(altered.responses, std::back_inserter(response.responses));
  co_return response;
}

}  // namespace dohle::broker
