// Connections to other brokers, and requests about one partition. On the shard of the connection.
#pragma once

#include <memory>
#include <utility>

#include <base/ids.h>
#include <protocol/messages/list_offsets_request.h>
#include <transport/peer.h>

namespace dohle::replication {

// `pass` lets the owner wait until the connection is closed.
inline runtime::Task<void> close_peer(std::shared_ptr<transport::Peer> peer, runtime::Gate::Pass /*pass*/) {
  co_await peer->close();
}

struct OffsetQuery {
  TopicPartition partition;
  std::int64_t timestamp = 0;
  std::int32_t replica_id = -1;
  LeaderEpoch current_leader_epoch = kNoLeaderEpoch;
};

// Sends ListOffsets. kClosed if `peer` is null; the partition's error code is left to the caller.
inline runtime::Task<Result<protocol::ListOffsetsResponse::ListOffsetsPartitionResponse>> list_offset(
    std::shared_ptr<transport::Peer> peer, OffsetQuery query, runtime::Duration timeout) {
  if (peer == nullptr) co_return fail(Errc::kClosed, "the broker's address is unknown");
  protocol::ListOffsetsRequest request;
  request.replica_id = query.replica_id;
  auto& topic = request.topics.emplace_back();
  topic.name = Text(std::move(query.partition.topic));
  auto& row = topic.partitions.emplace_back();
  row.partition_index = query.partition.partition;
  row.current_leader_epoch = query.current_leader_epoch.value();
  row.timestamp = query.timestamp;
  DOHLE_CO_ASSIGN(const auto reply, co_await peer->call(request, timeout));
  const auto& topics = reply.message.topics;
  if (topics.size() != 1 || topics[0].partitions.size() != 1) {
    co_return fail(Errc::kMalformed, "the response does not match the request");
  }
  co_return topics[0].partitions[0];
}

}  // namespace dohle::replication
