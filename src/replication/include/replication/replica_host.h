// ReplicaHost: what a partition needs of the broker that it lives on. One shard.
#pragma once

#include <cstdint>
#include <optional>

#include <base/ids.h>
#include <replication/handover.h>
#include <replication/in_sync_set.h>
#include <runtime/clock.h>

namespace dohle::replication {

class EarlyAcks;
class Partition;
class RemoteTier;

class ReplicaHost : public ClusterView {
 public:
  [[nodiscard]] virtual BrokerId self() const = 0;
  // Of this life of the broker.
  [[nodiscard]] virtual std::int64_t broker_epoch() const = 0;
  [[nodiscard]] virtual runtime::MonotonicTime now() const = 0;
  [[nodiscard]] virtual runtime::Duration lag_time_max() const = 0;
  // Of a follower. How long it is not to ask its leader for more, as it is throttled (KIP-73); and what it has got.
  [[nodiscard]] virtual runtime::Duration fetch_pause(const Partition& partition) const = 0;
  virtual void count_fetched(const Partition& partition, std::uint64_t bytes) = 0;
  // Of a follower: the most bytes that its throttle allows in the next fetch.
  [[nodiscard]] virtual std::uint32_t fetch_limit(const Partition& /*partition*/) const { return UINT32_MAX; }
  // To the controller, as soon as it has settled what was proposed before; Partition::settle_isr() hears of its answer.
  virtual void propose_isr(const Partition& partition, IsrProposal proposal) = 0;
  // An append found the disk full or stalled; the log has met a damaged batch. Called from inside the append or read.
  virtual void on_no_space(const Partition& partition) = 0;
  virtual void on_damage(const Partition& partition) = 0;
  // Null if delays are not measured. It outlives the partitions.
  [[nodiscard]] virtual FollowerPace* follower_pace() { return nullptr; }
  // Of a leader: calls Partition::check_pace() at short intervals, until that returns false.
  virtual void watch_pace(Partition& /*partition*/) {}
  // Null if no controller moves a leadership without the leader's consent. It outlives the partitions.
  [[nodiscard]] virtual EarlyAcks* early_acks() { return nullptr; }
  // Of a leader: the version of this broker's metadata::EarlyAckTopics in the newest metadata. Nothing if the partition
  // has another leader there.
  [[nodiscard]] virtual std::optional<std::int64_t> logged_early_acks(const Partition& /*partition*/) const { return 0; }
  // Of a leader: whether the state of its broker calls for a handover.
  [[nodiscard]] virtual HandoverNeed handover_need(const Partition& /*partition*/) { return HandoverNeed::kNone; }
  // Null if the broker has no remote storage.
  [[nodiscard]] virtual RemoteTier* remote_tier() const { return nullptr; }
  // The current value of follower.fetch.last.tiered.offset.enable.
  [[nodiscard]] virtual bool starts_after_uploads() const { return false; }
};

}  // namespace dohle::replication
