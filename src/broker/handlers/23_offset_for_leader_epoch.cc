// OffsetForLeaderEpoch (23, KIP-101, KIP-320): where a leader epoch ends in this broker's log.
#include <protocol/error_map.h>
#include <protocol/messages/offset_for_leader_epoch_request.h>

#include "handlers/handlers.h"
#include "shard/pending_rows.h"

namespace dohle::broker {
namespace {

using protocol::ErrorCode;
using protocol::OffsetForLeaderEpochRequest;
using protocol::OffsetForLeaderEpochResponse;

struct Item {
  TopicIdPartition id;
  LeaderEpoch current_leader_epoch;
  LeaderEpoch epoch;
};

bool is_outdated(const metadata::MetadataImage& image, const Item& item) {
  const auto* registration = image.topics().find(item.id);
  return registration != nullptr && item.current_leader_epoch != kNoLeaderEpoch &&
         item.current_leader_epoch < LeaderEpoch(registration->leader_epoch);
}

runtime::Task<RowResult<storage::EpochEndOffset>> find_end(BrokerShard& shard, Item item) {
  const auto partition = shard.replica_of(item.id);
  // A replaced leader must learn that also from a broker whose replica has moved away (replication::LeadershipCheck).
  if (!partition && is_outdated(*shard.image(), item)) co_return std::unexpected(ErrorCode::kFencedLeaderEpoch);
  if (!partition) co_return std::unexpected(partition.error());
  if (auto leader = (*partition)->check_leader(item.current_leader_epoch); !leader) {
    co_return std::unexpected(protocol::error_code_of(leader.error(), protocol::ErrorFamily::kPartition));
  }
  co_return (*partition)->log().end_offset_for_epoch(item.epoch);
}

void fill_epoch_end(OffsetForLeaderEpochResponse::EpochEndOffset& row, const storage::EpochEndOffset& end) {
  row.leader_epoch = end.epoch.value();
  row.end_offset = end.end_offset.value();
}

}  // namespace

Answer<OffsetForLeaderEpochResponse> handle_offset_for_leader_epoch(RequestContext& ctx,
                                                                    const OffsetForLeaderEpochRequest& request,
                                                                    const Access& access) {
  const auto image = ctx.here.image();
  OffsetForLeaderEpochResponse out;
  PendingRows<Item> pending;
  const bool is_broker = access.allows_cluster(AclOperation::kClusterAction, Audit::kSilent);
  for (const auto& topic : request.topics) {
    const bool is_allowed = is_broker || access.allows_topic(AclOperation::kDescribe, topic.topic);
    const auto* known = image->topics().find(topic.topic.get());
    auto& result = out.topics.emplace_back();
    result.topic = topic.topic;
    for (const auto& partition : topic.partitions) {
      auto& row = result.partitions.emplace_back();
      row.partition = partition.partition;
      if (!is_allowed) {
        row.error_code = number(ErrorCode::kTopicAuthorizationFailed);
      } else if (known == nullptr || known->find(partition.partition) == nullptr) {
        row.error_code = number(ErrorCode::kUnknownTopicOrPartition);
      } else {
        pending.add(out, {{known->id, partition.partition},
                          LeaderEpoch(partition.current_leader_epoch),
                          LeaderEpoch(partition.leader_epoch)});
      }
    }
  }
  co_await pending.complete(ctx.here, out, &find_end, &fill_epoch_end);
  co_return out;
}

}  // namespace dohle::broker
