// Replicator: what the partitions of a shard have to do with other brokers: it follows their leaders, looks after the
// in-sync sets of those led here, and tells both what the metadata says of brokers.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <base/ids.h>
#include <metadata/publisher.h>
#include <replication/replica_fetcher.h>
#include <replication/replica_host.h>
#include <runtime/sync.h>
#include <runtime/task.h>

#include "shard/isr_updater.h"
#include "shard/replica_table.h"

namespace dohle::broker {

class BrokerShard;

class Replicator final : public replication::ReplicaHost {
 public:
  // With what the broker was configured to. Reads the replicas and the metadata of `here`.
  explicit Replicator(BrokerShard& here);

  // From now on, under the partition's present epoch.
  void follow(const PartitionRef& partition, BrokerId leader);
  void unfollow(const TopicIdPartition& id);
  // A partition is led here: its followers are looked after. `is_new`: under a new epoch.
  void leads(const PartitionRef& partition, bool is_new);
  // Brokers have come, gone, moved, or may be in sync again.
  void on_brokers_changed(const metadata::MetadataUpdate& update);
  // Of records from other brokers, so far.
  [[nodiscard]] std::uint64_t bytes_received() const;
  // Where `broker` listens for other brokers.
  [[nodiscard]] std::optional<runtime::Endpoint> endpoint_of(const metadata::MetadataImage& image,
                                                             BrokerId broker) const;
  // Waits for what is under way. Before the partitions go.
  [[nodiscard]] runtime::Task<void> close();

  // replication::ReplicaHost
  [[nodiscard]] BrokerId self() const override;
  [[nodiscard]] std::int64_t broker_epoch() const override;
  [[nodiscard]] runtime::MonotonicTime now() const override;
  [[nodiscard]] runtime::Duration lag_time_max() const override { return lag_time_max_; }
  [[nodiscard]] std::optional<replication::LiveBroker> live(BrokerId broker) const override;
  [[nodiscard]] runtime::Duration fetch_pause(const replication::Partition& partition) const override;
  void count_fetched(const replication::Partition& partition, std::uint64_t bytes) override;
  void propose_isr(const replication::Partition& partition, replication::IsrProposal proposal) override;
  [[nodiscard]] replication::ReplicaDirectory directory_of(const TopicIdPartition& partition,
                                                           BrokerId broker) const override;
  void on_no_space(const replication::Partition& partition) override;
  void on_damage(const replication::Partition& partition) override;

 private:
  using FetcherRef = std::shared_ptr<replication::ReplicaFetcher>;
  void settle(const TopicIdPartition& id, const replication::IsrProposal& proposal,
              const replication::IsrAnswer& answer);
  runtime::Task<void> review_in_turn();
  runtime::Task<void> call_followers();
  runtime::Task<void> close_fetcher(FetcherRef fetcher);

  BrokerShard& here_;
  const replication::FetcherConfig config_;
  const runtime::Duration lag_time_max_;
  const std::string listener_;  // of brokers for each other
  IsrUpdater isr_updater_;
  std::map<BrokerId, FetcherRef> fetchers_;  // by leader
  std::map<TopicIdPartition, BrokerId> followed_;
  std::uint64_t bytes_before_ = 0;  // of fetchers that are gone
  bool reviews_ = false;
  std::vector<PartitionRef> unheard_;  // led anew, and not all of their followers have asked yet
  runtime::Duration next_call_{0};
  runtime::StopSource stop_;
  runtime::Gate gate_;
};

}  // namespace dohle::broker
