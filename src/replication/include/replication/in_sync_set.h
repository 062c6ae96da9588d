// The leader's view of a partition's replicas: how far each of them has come, who of them counts, and what to ask the
// controller about that (KIP-497, KIP-841, KIP-966). Sans-I/O.
//
// A follower is in sync as long as it was at the leader's end within replica.lag.time.max.ms. The controller has the
// last word: until it has answered a proposal, followers count that are in the set before it or after it.
//
// A follower that FollowerPace excludes leaves sooner: once enough other replicas have a record that it lacks. Enough
// are min.insync.replicas, and at least two. It rejoins when the exclusion ends, or when the others are no longer
// enough.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include <absl/container/inlined_vector.h>

#include <base/ids.h>
#include <protocol/error_code.h>
#include <replication/push_ids.h>
#include <runtime/clock.h>

namespace dohle::replication {

class FollowerPace;

// What the controller decided, as far as a leader needs it.
struct Leadership {
  LeaderEpoch epoch{0};
  std::int32_t partition_epoch = 0;  // grows with every change
  std::vector<BrokerId> replicas;
  std::vector<BrokerId> isr;
};

struct LiveBroker {
  std::int64_t epoch = -1;  // of its registration
  bool may_join = true;     // false while it leaves: then it comes into no in-sync set
};

// The log directory that a replica is assigned to (KIP-858).
enum class ReplicaDirectory : std::uint8_t {
  kOnline,
  kWithdrawn,  // the replica declines to lead for now, as its disk is full or its log is damaged; it still fetches
  kOffline,
};

// The brokers of the cluster, as the metadata has them.
class ClusterView {
 public:
  virtual ~ClusterView() = default;
  // Nothing for one that is fenced or unknown.
  [[nodiscard]] virtual std::optional<LiveBroker> live(BrokerId broker) const = 0;
  [[nodiscard]] virtual ReplicaDirectory directory_of(const TopicIdPartition& /*partition*/,
                                                      BrokerId /*broker*/) const {
    return ReplicaDirectory::kOnline;
  }
};

// Under what a rule is applied.
struct Circumstances {
  runtime::MonotonicTime now;
  runtime::Duration lag_time_max;  // replica.lag.time.max.ms
  Offset log_end;                  // of the leader
  const ClusterView& cluster;
  TopicIdPartition partition;
  FollowerPace* pace = nullptr;  // null: delays are not measured, and no follower is excluded
  Offset own_end = kNoOffset;    // see InSyncSet::replicated_end()
  std::int32_t min_in_sync_replicas = 1;
};

// Who fetches, when it is a follower.
struct FollowerFetch {
  BrokerId follower = kNoBroker;
  std::int64_t broker_epoch = -1;  // -1: it did not say
  Offset log_start = kNoOffset;
  PushToken push_token = kNoPushToken;  // with which the partition joins a stream, or is on it
  bool is_acknowledgement = false;      // of a pushed row: more records may be on their way to it
};

struct InSyncReplica {
  BrokerId broker;
  std::int64_t epoch = -1;  // of the broker that was heard; -1: of none yet, or the leader itself
};

// What AlterPartition is to ask for.
struct IsrProposal {
  std::uint64_t number = 0;  // of this partition's, so that an answer finds its own
  LeaderEpoch epoch{0};
  std::int32_t partition_epoch = 0;
  std::vector<InSyncReplica> isr;
  bool shrinks = false;  // somebody leaves
};

struct IsrAnswer {
  protocol::ErrorCode error = protocol::ErrorCode::kNone;
  LeaderEpoch epoch{0};
  std::int32_t partition_epoch = 0;
  std::vector<BrokerId> isr;
};

enum class IsrOutcome : std::uint8_t {
  kOutdated,  // the metadata was faster
  kDone,
  kRefused,  // the set is what it was; another proposal may be better
  kWaiting,  // nobody knows what the set is before new metadata comes
  kAgain,    // the proposal is to be sent once more
};

// A follower that a client may read from.
struct ReadableReplica {
  BrokerId broker;
  Offset end;
  runtime::Duration behind_for{0};
};

// A follower that has held up a commit for too long.
struct OverdueFollower {
  BrokerId broker;
  runtime::Duration waited;
};

class InSyncSet {
 public:
  explicit InSyncSet(BrokerId self) : self_(self) {}

  // A new decision of the controller. False when a newer one is known: the answer to a proposal may be here before its
  // metadata. Under a new leader epoch, which begins at the log's end, nothing is known of any follower: others may
  // have led meanwhile, and may have had it cut what it held.
  bool decide(const Leadership& decided, Offset log_end, runtime::MonotonicTime now);

  [[nodiscard]] bool has_followers() const { return !followers_.empty(); }
  [[nodiscard]] bool is_follower(BrokerId broker) const { return find(broker) != nullptr; }
  // As the controller has it.
  [[nodiscard]] bool is_in_sync(BrokerId broker) const;
  // Whether the follower is in the ISR, and has not fetched since it joined a stream with this token.
  [[nodiscard]] bool is_pushed_in_sync(const FollowerFetch& follower) const;
  // kNoPushToken if its last Fetch had none.
  [[nodiscard]] PushToken push_token_of(BrokerId follower) const;
  [[nodiscard]] std::size_t replica_count() const { return followers_.size() + 1; }
  [[nodiscard]] std::size_t isr_size() const { return isr_.size(); }
  // The followers that the controller may have in the ISR: its members, and those of the open proposal.
  [[nodiscard]] std::vector<BrokerId> electable_followers() const;
  // The offset below which all of them have the log; `log_end` if there is none.
  [[nodiscard]] Offset electable_end(Offset log_end) const;
  // Every follower in sync has told under this epoch what it holds.
  [[nodiscard]] bool has_heard_all() const;
  // The follower's log end as of its last fetch; none when it has not fetched under this epoch.
  [[nodiscard]] Offset end_of(BrokerId follower) const;
  // When the follower last fetched or acknowledged records under this epoch; the clock's origin if it has not.
  [[nodiscard]] runtime::MonotonicTime heard_at(BrokerId follower) const;
  // Where the epoch of this leader began.
  [[nodiscard]] Offset epoch_start() const { return epoch_start_; }

  // The log goes on from `before`: who held all of it had caught up until now.
  void on_append(Offset before, runtime::MonotonicTime now);
  // A follower holds everything below `from`. False for one that is no follower, or that has another life since;
  // and for an acknowledgement that a Fetch has overtaken, because the follower may have truncated its log in between.
  bool on_fetch(const FollowerFetch& fetch, Offset from, const Circumstances& at);
  // The follower is being sent everything up to the log end. Once it acknowledges that, it had caught up at this time.
  void on_read_to_end(BrokerId follower, const Circumstances& at);

  // min.insync.replicas, capped by the number of replicas as Kafka does.
  [[nodiscard]] std::size_t needed(std::int32_t min_in_sync_replicas) const;
  [[nodiscard]] bool has_enough(std::int32_t min_in_sync_replicas) const {
    return isr_.size() >= needed(min_in_sync_replicas);
  }
  // The offset below which every replica that counts has the log; `own_end` is the leader's: its flushed end where
  // acknowledgements wait for the disk, else its log end. Nothing while too few are in sync.
  [[nodiscard]] std::optional<Offset> replicated_end(Offset own_end, std::int32_t min_in_sync_replicas,
                                                     const Circumstances& at) const;

  // Starts and ends the timing of commits. Call it when a replica's end has moved. Returns is_waiting_for_follower().
  bool time_commits(const Circumstances& at);
  // Whether a commit waits for a follower although the other replicas have the record.
  [[nodiscard]] bool is_waiting_for_follower() const;
  // Returns a member of the ISR that is overdue and can be spared. Stops waiting for an overdue follower that is only
  // about to join. The time before `awake_since` does not count.
  [[nodiscard]] std::optional<OverdueFollower> check_pace(runtime::MonotonicTime awake_since, const Circumstances& at);

  // What to ask of the controller now, if anything; nothing more until it is settled. Followers that fell behind are
  // looked for on demand only: it takes somebody who knows that they had a chance.
  [[nodiscard]] std::optional<IsrProposal> propose(Offset high_watermark, bool drop_laggards, const Circumstances& at);
  // The proposal that waits for an answer, to be sent once more.
  [[nodiscard]] std::optional<IsrProposal> open_proposal() const;
  IsrOutcome settle(std::uint64_t number, const IsrAnswer& answer);

  // Where the log begins on all replicas that live: `own_start` of the leader, or a follower that has yet to delete.
  [[nodiscard]] Offset low_watermark(Offset own_start, const ClusterView& cluster) const;
  // Followers in sync that hold `from`.
  [[nodiscard]] std::vector<ReadableReplica> readable_from(Offset from, runtime::MonotonicTime now) const;

 private:
  using Brokers = std::vector<BrokerId>;

  struct Wait {
    Offset offset;  // for the record at this one
    runtime::MonotonicTime since;
  };
  struct Follower {
    BrokerId id;
    Offset end = kNoOffset;  // none: not heard of under this epoch
    Offset log_start = kNoOffset;
    std::optional<std::int64_t> broker_epoch;            // of whom was heard; -1 when it did not say
    std::optional<runtime::MonotonicTime> caught_up_at;  // when it last held everything
    runtime::MonotonicTime heard_at;
    PushToken push_token = kNoPushToken;  // of its last Fetch
    // When it asked last, and where the leader's log ended then. On a stream, the oldest read to the log end that it
    // has yet to acknowledge.
    runtime::MonotonicTime asked_at;
    Offset end_when_asked = kNoOffset;
    bool was_sent_all = false;  // up to that end; a follower that is catching up was not
    std::optional<Wait> awaited;  // since the other replicas have had the record
  };
  [[nodiscard]] const Follower* find(BrokerId broker) const;
  [[nodiscard]] bool counts(BrokerId broker) const;
  [[nodiscard]] static bool has_caught_up(const Follower& follower, const Circumstances& at);
  [[nodiscard]] bool may_join(const Follower& follower, const Circumstances& at) const;
  [[nodiscard]] bool is_waited_for(const Follower& follower, const Circumstances& at) const;
  // The offset below which `copies` members of the ISR have the log: the leader, and followers that are not excluded.
  // Nothing if there are fewer of them.
  [[nodiscard]] std::optional<Offset> end_held_by(std::size_t copies, const Circumstances& at) const;
  [[nodiscard]] bool can_spare(const Follower& follower, const Circumstances& at) const;

  BrokerId self_;
  LeaderEpoch epoch_ = kNoLeaderEpoch;
  std::int32_t partition_epoch_ = -1;
  Offset epoch_start_ = kNoOffset;
  absl::InlinedVector<BrokerId, 3> isr_;  // as the controller has it; at hand, for each append asks
  std::vector<Follower> followers_;
  std::optional<Brokers> proposed_;
  std::uint64_t proposals_ = 0;
  std::optional<Wait> timed_append_;
};

}  // namespace dohle::replication
