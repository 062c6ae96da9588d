// DeleteShareGroupOffsets (92): deletes the state that an empty share group has for some topics.
#include <algorithm>
#include <iterator>

#include <metadata/error_responses.h>

#include "handlers/group_request.h"
#include "handlers/share_request.h"

namespace dohle::broker {

Answer<protocol::DeleteShareGroupOffsetsResponse> handle_delete_share_group_offsets(
    RequestContext& ctx, const protocol::DeleteShareGroupOffsetsRequest& request, const Access& access,
    ShardGroups& groups) {
  using protocol::ErrorCode;
  protocol::DeleteShareGroupOffsetsResponse response;
  const auto denial = check_group_request(serves_share_groups(ctx), access, AclOperation::kDelete, request.group_id);
  if (denial != ErrorCode::kNone) co_return metadata::error_response(request, denial);
  protocol::DeleteShareGroupOffsetsRequest allowed;
  allowed.group_id = request.group_id;
  for (const auto& topic : request.topics) {
    if (access.allows_topic(AclOperation::kRead, topic.topic_name)) {
      allowed.topics.push_back(topic);
      continue;
    }
    auto& row = response.responses.emplace_back();
    row.topic_name = topic.topic_name;
    metadata::set_error(row, ErrorCode::kTopicAuthorizationFailed);
  }
  auto deleted = co_await ask_coordinator(ctx, groups, &GroupCoordinator::delete_share_offsets, allowed);
  if (deleted.error_code != 0) co_return deleted;
  std::ranges::move(deleted.responses, std::back_inserter(response.responses));
  co_return response;
}

}  // namespace dohle::broker
