// DescribeProducers (61): the idempotent and transactional producers that a partition's replica here knows, and since
// when their transactions are open (KIP-664).
#include <base/topic_name.h>
#include <metadata/error_responses.h>
#include <protocol/messages/describe_producers_request.h>

#include "handlers/handlers.h"
#include "shard/pending_rows.h"

namespace dohle::broker {
namespace {

using protocol::DescribeProducersResponse;
using protocol::ErrorCode;

struct Item {
  TopicIdPartition id;
};

runtime::Task<RowResult<std::vector<storage::ProducerInfo>>> look_up(BrokerShard& shard, Item item) {
  const auto partition = shard.replica_of(item.id);
  if (!partition) co_return std::unexpected(partition.error());
  co_return (*partition)->log().producer_states();
}

void fill_producers(DescribeProducersResponse::PartitionResponse& row,
                    const std::vector<storage::ProducerInfo>& producers) {
  for (const storage::ProducerInfo& producer : producers) {
    auto& out = row.active_producers.emplace_back();
    out.producer_id = producer.id.value();
    out.producer_epoch = producer.epoch;
    out.last_sequence = producer.last_sequence;
    out.last_timestamp = producer.last_timestamp;
    out.coordinator_epoch = producer.coordinator_epoch;
    out.current_txn_start_offset = producer.current_txn_first_offset.value();
  }
}

}  // namespace

Answer<DescribeProducersResponse> handle_describe_producers(RequestContext& ctx,
                                                            const protocol::DescribeProducersRequest& request,
                                                            const Access& access) {
  const auto image = ctx.here.image();
  DescribeProducersResponse response;
  PendingRows<Item> pending;
  for (const auto& topic : request.topics) {
    const auto valid = validate_topic_name(topic.name.get());
    const bool is_allowed = valid && access.allows_topic(AclOperation::kRead, topic.name);
    const auto* known = image->topics().find(topic.name.get());
    auto& out = response.topics.emplace_back();
    out.name = Text(topic.name.get());
    for (const std::int32_t partition : topic.partition_indexes) {
      auto& row = out.partitions.emplace_back();
      row.partition_index = partition;
      if (!valid) {
        metadata::set_error(row, {ErrorCode::kInvalidTopicException, valid.error().message});
      } else if (!is_allowed) {
        metadata::set_error(row, ErrorCode::kTopicAuthorizationFailed);
      } else if (known == nullptr || known->find(partition) == nullptr) {
        row.error_code = number(ErrorCode::kUnknownTopicOrPartition);
        if (known == nullptr) row.error_message = Text(protocol::message(ErrorCode::kUnknownTopicOrPartition));
      } else {
        pending.add(response, {{known->id, partition}});
      }
    }
  }
  co_await pending.complete(ctx.here, response, &look_up, &fill_producers);
  co_return response;
}

}  // namespace dohle::broker
