// DeleteRecords (21, KIP-107): moves the log start offset of partitions that this broker leads.
#include <algorithm>
#include <chrono>

#include <metadata/state_topics.h>
#include <protocol/error_map.h>
#include <protocol/messages/delete_records_request.h>

#include "handlers/handlers.h"
#include "shard/pending_rows.h"

namespace dohle::broker {
namespace {

using protocol::DeleteRecordsRequest;
using protocol::DeleteRecordsResponse;
using protocol::ErrorCode;

struct Item {
  TopicIdPartition id;
  Offset offset;
  std::int32_t timeout_ms = 0;
};

runtime::Task<RowResult<Offset>> delete_one(BrokerShard& shard, Item item) {
  const auto found = shard.leader_of(item.id);
  if (!found) co_return std::unexpected(found.error());
  const PartitionRef partition = (*found)->shared_from_this();
  if (!partition->log().config().cleanup_delete) co_return std::unexpected(ErrorCode::kPolicyViolation);
  const bool needs_end = item.offset == kNoOffset || item.offset > partition->high_watermark();
  if (const auto end = partition->unflushed_acknowledged_end(); end && needs_end) {
    const auto visible = co_await partition->wait_visible(*end, std::chrono::milliseconds(item.timeout_ms));
    if (!visible)
      co_return std::unexpected(protocol::error_code_of(visible.error(), protocol::ErrorFamily::kPartition));
  }
  const auto start = partition->delete_records_before(item.offset);
  if (!start) co_return std::unexpected(protocol::error_code_of(start.error(), protocol::ErrorFamily::kPartition));
  const auto everywhere = co_await partition->wait_deleted_before(*start, std::chrono::milliseconds(item.timeout_ms));
  if (!everywhere)
    co_return std::unexpected(protocol::error_code_of(everywhere.error(), protocol::ErrorFamily::kPartition));
  co_return *start;
}

void fill_low_watermark(DeleteRecordsResponse::DeleteRecordsPartitionResult& row, Offset start) {
  row.low_watermark = start.value();
}

}  // namespace

Answer<DeleteRecordsResponse> handle_delete_records(RequestContext& ctx, const DeleteRecordsRequest& request,
                                                    const Access& access) {
  const auto image = ctx.here.image();
  DeleteRecordsResponse out;
  PendingRows<Item> pending;
  for (const auto& topic : request.topics) {
    const bool is_allowed = access.allows_topic(AclOperation::kDelete, topic.name);
    const auto* known = image->topics().find(topic.name.get());
    auto& result = out.topics.emplace_back();
    result.name = topic.name;
    for (const auto& partition : topic.partitions) {
      auto& row = result.partitions.emplace_back();
      row.partition_index = partition.partition_index;
      row.low_watermark = -1;
      if (!is_allowed) {
        row.error_code = number(ErrorCode::kTopicAuthorizationFailed);
      } else if (known == nullptr || known->find(partition.partition_index) == nullptr) {
        row.error_code = number(ErrorCode::kUnknownTopicOrPartition);
      } else if (metadata::find_state_topic(known->name) != nullptr) {
        row.error_code = number(ErrorCode::kInvalidTopicException);
      } else {
        pending.add(
            out, {{known->id, partition.partition_index}, Offset(partition.offset), std::max(request.timeout_ms, 0)});
      }
    }
  }
  co_await pending.complete(ctx.here, out, &delete_one, &fill_low_watermark);
  co_return out;
}

}  // namespace dohle::broker
