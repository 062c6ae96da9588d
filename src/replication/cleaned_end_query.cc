#include <replication/cleaned_end_query.h>

#include <algorithm>
#include <chrono>
#include <memory>
#include <string>

#include <protocol/error_code.h>
#include <protocol/messages/list_offsets_request.h>
#include <protocol/messages/list_offsets_response.h>
#include <replication/broker_peers.h>
#include <replication/replica_repair.h>
#include <transport/peer.h>

namespace dohle::replication {
namespace {

constexpr std::chrono::seconds kCleanedEndTimeout{2};

runtime::Task<Offset> cleaned_end_at(std::shared_ptr<transport::Peer> peer, TopicPartition partition) {
  if (peer == nullptr) co_return Offset(0);
  protocol::ListOffsetsRequest request;
  request.replica_id = kRepairReplicaId;
  auto& topic = request.topics.emplace_back();
  topic.name = Text(partition.topic);
  auto& asked = topic.partitions.emplace_back();
  asked.partition_index = partition.partition;
  asked.timestamp = kCleanedEndTimestamp;
  const auto reply = co_await peer->call(request, kCleanedEndTimeout);
  if (!reply || reply->message.topics.size() != 1 || reply->message.topics[0].partitions.size() != 1) {
    co_return Offset(0);
  }
  const auto& row = reply->message.topics[0].partitions[0];
  const auto error = protocol::error_code_from(row.error_code);
  if (error != protocol::ErrorCode::kNone && error != protocol::ErrorCode::kUnsupportedVersion) co_return Offset(0);
  co_return Offset(row.timestamp == kCleanedEndTimestamp ? row.offset : storage::kMaxLong);
}

}  // namespace

runtime::Task<Offset> query_cleaned_end(ShardReplicas* here, TopicIdPartition id,
                                        [[maybe_unused]] runtime::Gate::Pass pass) {
  const metadata::ImageRef image = here->image();
  const auto* registration = image->topics().find(id);
  const auto own = here->replica_of(id);
  if (registration == nullptr || !own) co_return Offset(0);
  if (registration->replicas.size() == 1) {
    co_return Offset(storage::kMaxLong);
  }
  if (registration->isr.size() < registration->replicas.size()) co_return Offset(0);
  const TopicPartition partition{(*own)->topic(), id.partition};
  Offset end = (*own)->log().cleaned_end();
  BrokerPeers peers(*here, "cleaner");
  for (const std::int32_t broker : registration->replicas) {
    if (broker == here->broker().id().value() || end <= Offset(0)) continue;
    const Offset other = co_await cleaned_end_at(peers.to(broker), partition);
    end = std::min(end, other);
  }
  co_await peers.close();
  co_return end;
}

}  // namespace dohle::replication
