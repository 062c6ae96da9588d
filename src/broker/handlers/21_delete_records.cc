// DeleteRecords (21, KIP-107): moves the log start offset of partitions that this broker leads.
#include <algorithm>
#include <chrono>

#include <base/topic_name.h>
#include <protocol/error_map.h>
#include <protocol/messages/delete_records_request.h>

#include "handlers/handlers.h"
#include "shard/partition_calls.h"

namespace dohle::broker {
namespace {

using protocol::DeleteRecordsRequest;
using protocol::DeleteRecordsResponse;
using protocol::ErrorCode;

struct Item {
  TopicIdPartition id;
  DeleteRecordsResponse::DeleteRecordsPartitionResult* row = nullptr;
  Offset offset;
  std::int32_t timeout_ms = 0;
};

runtime::Task<ErrorCode> delete_one(BrokerShard& shard, Item item) {
  const auto found = shard.leader_of(item.id);
  if (!found) co_return found.error();
  const PartitionRef partition = (*found)->shared_from_this();
  if (!partition->log().config().cleanup_delete) co_return ErrorCode::kPolicyViolation;
  const bool needs_end = item.offset == kNoOffset || item.offset > partition->high_watermark();
  if (const auto end = partition->unflushed_acknowledged_end(); end && needs_end) {
    const auto visible = co_await partition->wait_visible(*end, std::chrono::milliseconds(item.timeout_ms));
    if (!visible) co_return protocol::error_code_of(visible.error(), protocol::ErrorFamily::kPartition);
  }
  const auto start = partition->delete_records_before(item.offset);
  if (!start) co_return protocol::error_code_of(start.error(), protocol::ErrorFamily::kPartition);
  const auto everywhere = co_await partition->wait_deleted_before(*start, std::chrono::milliseconds(item.timeout_ms));
  if (!everywhere) co_return protocol::error_code_of(everywhere.error(), protocol::ErrorFamily::kPartition);
  item.row->low_watermark = start->value();
  co_return ErrorCode::kNone;
}

}  // namespace

Answer<DeleteRecordsResponse> handle_delete_records(RequestContext& ctx, const DeleteRecordsRequest& request,
                                                    const Access& access) {
  const auto image = ctx.here.image();
  DeleteRecordsResponse out;
  std::vector<Item> items;
  out.topics.reserve(request.topics.size());  // items point into the response
  for (const auto& topic : request.topics) {
    const bool is_allowed = access.allows_topic(AclOperation::kDelete, topic.name);
    const auto* known = image->topics().find(topic.name.get());
    auto& result = out.topics.emplace_back();
    result.name = topic.name;
    result.partitions.reserve(topic.partitions.size());
    for (const auto& partition : topic.partitions) {
      auto& row = result.partitions.emplace_back();
      row.partition_index = partition.partition_index;
      row.low_watermark = -1;
      if (!is_allowed) {
        row.error_code = number(ErrorCode::kTopicAuthorizationFailed);
      } else if (known == nullptr || known->find(partition.partition_index) == nullptr) {
        row.error_code = number(ErrorCode::kUnknownTopicOrPartition);
      } else if (is_internal_topic(known->name)) {
        row.error_code = number(ErrorCode::kInvalidTopicException);
      } else {
        items.push_back(
            {{known->id, partition.partition_index}, &row, Offset(partition.offset), std::max(request.timeout_ms, 0)});
      }
    }
  }
  co_await complete_rows(ctx.here, std::move(items), &delete_one);
  co_return out;
}

}  // namespace dohle::broker
