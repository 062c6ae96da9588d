// Replicator: what the partitions of a shard have to do with other brokers: it follows their leaders, looks after the
// in-sync sets of those led here, and tells both what the metadata says of brokers.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include <base/ids.h>
#include <metadata/publisher.h>
#include <replication/isr_updater.h>
#include <replication/pace_watch.h>
#include <replication/push_sender.h>
#include <replication/replica_fetcher.h>
#include <replication/replica_health.h>
#include <replication/replica_host.h>
#include <replication/replica_table.h>
#include <replication/shard_replicas.h>
#include <runtime/sync.h>
#include <runtime/task.h>

namespace dohle::replication {

class Replicator final : public ReplicaHost {
 public:
  // `wake_followers` completes the waiting fetches of followers on all shards.
  Replicator(ShardReplicas& here, ReplicaHealth& health, std::function<void()> wake_followers);

  // From now on, under the partition's present epoch.
  void follow(const PartitionRef& partition, BrokerId leader, bool is_in_isr);
  // A followed partition has joined or left the ISR, or neither.
  void set_in_isr(const TopicIdPartition& id, bool is_in_isr);
  void unfollow(const TopicIdPartition& id);
  // A partition is led here: its followers are looked after. `is_new`: under a new epoch.
  void leads(const PartitionRef& partition, bool is_new);
  // Brokers have come, gone, moved, or may be in sync again.
  void on_brokers_changed(const metadata::MetadataUpdate& update);
  // A leader's stream: see ReplicaFetcher.
  void on_heartbeat(BrokerId leader, StreamId stream);
  [[nodiscard]] runtime::Task<PushResults> take_pushed(BrokerId leader, StreamId stream, Slice frame,
                                                       std::span<const PushRow> rows);
  [[nodiscard]] const PushSender& push_sender() const { return push_sender_; }
  [[nodiscard]] PaceWatch& pace_watch() { return pace_watch_; }
  // Of records from other brokers, so far.
  [[nodiscard]] std::uint64_t bytes_received() const;
  void set_starts_after_uploads(bool enabled) { starts_after_uploads_ = enabled; }
  // Waits for what is under way. Before the partitions go.
  [[nodiscard]] runtime::Task<void> close();

  // ReplicaHost
  [[nodiscard]] BrokerId self() const override;
  [[nodiscard]] std::int64_t broker_epoch() const override;
  [[nodiscard]] runtime::MonotonicTime now() const override;
  [[nodiscard]] runtime::Duration lag_time_max() const override { return lag_time_max_; }
  [[nodiscard]] std::optional<LiveBroker> live(BrokerId broker) const override { return here_.live(broker); }
  [[nodiscard]] runtime::Duration fetch_pause(const Partition& partition) const override;
  void count_fetched(const Partition& partition, std::uint64_t bytes) override;
  [[nodiscard]] std::uint32_t fetch_limit(const Partition& partition) const override;
  void propose_isr(const Partition& partition, IsrProposal proposal) override;
  [[nodiscard]] ReplicaDirectory directory_of(const TopicIdPartition& partition, BrokerId broker) const override {
    return here_.directory_of(partition, broker);
  }
  void on_no_space(const Partition& partition) override;
  void on_damage(const Partition& partition) override;
  [[nodiscard]] FollowerPace* follower_pace() override { return &pace_watch_.pace(); }
  void watch_pace(Partition& partition) override { pace_watch_.watch(partition.shared_from_this()); }
  [[nodiscard]] EarlyAcks* early_acks() override { return &here_.broker().early_acks(); }
  [[nodiscard]] std::optional<std::int64_t> logged_early_acks(const Partition& partition) const override;
  [[nodiscard]] HandoverNeed handover_need(const Partition& partition) override;
  [[nodiscard]] RemoteTier* remote_tier() const override { return here_.remote_tier(); }
  [[nodiscard]] bool starts_after_uploads() const override { return starts_after_uploads_; }

 private:
  using FetcherRef = std::shared_ptr<ReplicaFetcher>;
  // Replicas outside the ISR have their own connection, so that their backlog does not queue ahead of commits.
  struct Fetchers {
    FetcherRef in_sync;
    FetcherRef catching_up;
    [[nodiscard]] ReplicaFetcher& of(bool is_in_isr) const { return is_in_isr ? *in_sync : *catching_up; }
  };
  [[nodiscard]] Fetchers make_fetchers(BrokerId leader);
  [[nodiscard]] bool is_throttled(const Partition& partition) const;
  void settle(const TopicIdPartition& id, const IsrProposal& proposal, const IsrAnswer& answer);
  runtime::Task<void> review_in_turn();
  runtime::Task<void> call_followers();
  runtime::Task<void> close_fetchers(Fetchers fetchers);

  ShardReplicas& here_;
  ReplicaHealth& health_;
  const std::function<void()> wake_followers_;
  const runtime::Duration lag_time_max_;
  IsrUpdater isr_updater_;
  PaceWatch pace_watch_;
  PushSender push_sender_;
  std::map<BrokerId, Fetchers> fetchers_;  // by leader
  std::map<TopicIdPartition, BrokerId> followed_;
  std::uint64_t bytes_before_ = 0;  // of fetchers that are gone
  bool reviews_ = false;
  bool starts_after_uploads_ = false;
  std::vector<PartitionRef> unheard_;  // led anew, and not all of their followers have asked yet
  runtime::Duration next_call_{0};
  runtime::StopSource stop_;
  runtime::Gate gate_;
};

}  // namespace dohle::replication
