// LeadershipCheck: asks the followers whether this broker still leads. A leader that is cut off from the controller can
// be replaced without knowing it, so a client that is ahead of its log may be right. One for each shard.
#pragma once

#include <cstdint>
#include <set>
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
  explicit LeadershipClaim(const Partition& leader)
      : partition(leader.name()), epoch(leader.leader_epoch()), successors(leader.in_sync().electable_followers()) {}

  TopicPartition partition;
  LeaderEpoch epoch;
  std::vector<BrokerId> successors;
};

class LeadershipCheck {
 public:
  // `here` outlives the object.
  explicit LeadershipCheck(ShardReplicas& here) : here_(here), peers_(here, "leadership") {}

  // For each claim, whether all of its successors respond, and know no newer leader epoch. If so, none of them had
  // begun to lead when this was called. It sends one request to each broker, and takes at most two seconds.
  [[nodiscard]] runtime::Task<std::vector<bool>> confirm(std::vector<LeadershipClaim> claims);
  // Fails the pending checks. Await it before destruction.
  [[nodiscard]] runtime::Task<void> close();

 private:
  // Returns the partitions whose epoch `broker` does not contradict; none if it does not respond.
  [[nodiscard]] runtime::Task<std::set<TopicPartition>> ask(BrokerId broker,
                                                            protocol::OffsetForLeaderEpochRequest request);

  ShardReplicas& here_;
  BrokerPeers peers_;
  runtime::MonotonicTime next_warning_at_;
  runtime::Gate gate_;
};

}  // namespace dohle::replication
