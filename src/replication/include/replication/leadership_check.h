// LeadershipCheck: asks the followers whether this broker still leads. A leader that is cut off from the controller can
// be replaced without knowing it, so a client that is ahead of its log may be right. One for each shard.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <vector>

#include <base/ids.h>
#include <protocol/messages/offset_for_leader_epoch_request.h>
#include <replication/broker_peers.h>
#include <replication/partition.h>
#include <replication/shard_replicas.h>
#include <runtime/clock.h>
#include <runtime/sync.h>
#include <runtime/task.h>

namespace dohle::replication {

// A leadership as this broker saw it when it served a request.
struct LeadershipClaim {
  explicit LeadershipClaim(const Partition& leader);

  TopicPartition partition;
  LeaderEpoch epoch;
  std::vector<BrokerId> witnesses;  // the followers that could be elected
  // If this many witnesses know no newer epoch, no other leader has committed a record: either they are all of them, or
  // fewer than min.insync.replicas replicas remain. It is 0 only if there is no witness.
  std::size_t quorum;
};

class LeadershipCheck {
 public:
  // `here` outlives the object.
  explicit LeadershipCheck(ShardReplicas& here) : here_(here), peers_(here, "leadership") {}

  // For each claim, whether its quorum of witnesses responds and none knows a newer leader epoch. It sends one request
  // to each broker, and takes at most two seconds.
  [[nodiscard]] runtime::Task<std::vector<bool>> confirm(std::vector<LeadershipClaim> claims);
  // Fails the pending checks. Await it before destruction.
  [[nodiscard]] runtime::Task<void> close();

 private:
  // For each partition, whether a broker knows a newer epoch. Empty if that broker did not respond.
  using Testimony = std::map<TopicPartition, bool>;

  [[nodiscard]] runtime::Task<Testimony> ask(BrokerId broker, protocol::OffsetForLeaderEpochRequest request);
  void warn_about(const LeadershipClaim& claim, const std::vector<std::int32_t>& unreachable);

  ShardReplicas& here_;
  BrokerPeers peers_;
  runtime::MonotonicTime next_warning_at_;
  runtime::Gate gate_;
};

}  // namespace dohle::replication
