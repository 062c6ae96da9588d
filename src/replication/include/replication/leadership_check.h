// LeadershipCheck: may this broker respond as the leader now? A leader that is cut off from the controller can be
// replaced without knowing it, so where its session does not settle the question, it asks the followers. Produce,
// Fetch, ListOffsets and the coordinators all use it. One for each shard.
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

  enum class Response : std::uint8_t {
    kOrdinary,  // a stale one misleads the client until it finds the new leader
    kFinal,     // an error that resets or stops the client
  };
  // For each claim, whether the broker may send such a response. It sends at most one request to each broker, and takes
  // at most two seconds. For an ordinary response it sends none unless is_in_doubt().
  [[nodiscard]] runtime::Task<std::vector<bool>> confirm(std::vector<LeadershipClaim> claims, Response response);
  [[nodiscard]] runtime::Task<bool> confirm(const Partition& leader, Response response);
  [[nodiscard]] bool is_in_doubt() const { return here_.broker().session().may_be_over(here_.shard().clock().now()); }
  // Fails the pending checks. Await it before destruction.
  [[nodiscard]] runtime::Task<void> close();

 private:
  // For each partition, whether a broker knows a newer epoch. Empty if that broker did not respond.
  using Testimony = std::map<TopicPartition, bool>;

  [[nodiscard]] runtime::Task<Testimony> ask(BrokerId broker, protocol::OffsetForLeaderEpochRequest request,
                                             Response response);
  void warn_about(const LeadershipClaim& claim, const std::vector<std::int32_t>& unreachable);

  ShardReplicas& here_;
  BrokerPeers peers_;
  std::map<BrokerId, runtime::MonotonicTime> silent_until_;  // so that the rows of a request do not each time out
  runtime::MonotonicTime next_warning_at_;
  runtime::Gate gate_;
};

}  // namespace dohle::replication
