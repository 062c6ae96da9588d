// OffsetDelete (47): forgets offsets of partitions that the group does not read.
#include <runtime/turn.h>

#include "handlers/committed_topics.h"
#include "handlers/group_request.h"

namespace dohle::broker {
namespace {

using protocol::ErrorCode;
using protocol::OffsetDeleteRequest;
using protocol::OffsetDeleteResponse;

}  // namespace

Answer<OffsetDeleteResponse> handle_offset_delete(RequestContext& ctx, const OffsetDeleteRequest& request,
                                                  const Access& access, ShardGroups& groups) {
  const auto image = ctx.here.image();
  OffsetDeleteResponse response;
  TopicRows rows(response, /*by_id=*/false);
  OffsetDeleteRequest known;
  known.group_id = request.group_id;
  for (const auto& topic : request.topics) {
    OffsetDeleteRequest::OffsetDeleteRequestTopic valid;
    valid.name = topic.name;
    const bool is_allowed = access.allows_topic(AclOperation::kRead, topic.name);
    const auto* found = image->topics().find(topic.name.get());
    for (const auto& partition : topic.partitions) {
      if (is_allowed && found != nullptr && found->find(partition.partition_index) != nullptr) {
        valid.partitions.push_back(partition);
        continue;
      }
      auto& row = rows.find_or_add(topic.name).partitions.emplace_back();
      row.partition_index = partition.partition_index;
      row.error_code = number(is_allowed ? ErrorCode::kUnknownTopicOrPartition : ErrorCode::kTopicAuthorizationFailed);
    }
    if (!valid.partitions.empty()) known.topics.push_back(std::move(valid));
  }
  co_await runtime::maybe_yield();  // a coordinator on this shard decides in the same task
  auto deleted = co_await ask_coordinator(ctx, groups, &GroupCoordinator::delete_offsets, known);
  // What concerns the whole group takes the place of what concerns its partitions.
  if (deleted.error_code != 0) co_return deleted;
  for (auto& topic : deleted.topics) {
    auto& row = rows.find_or_add(topic.name);
    row.partitions.insert(row.partitions.end(), topic.partitions.begin(), topic.partitions.end());
  }
  co_return response;
}

}  // namespace dohle::broker
