// ShardReplicas: the replicas of one shard, and its view of the cluster. Only the ReplicaManager changes which replicas
// there are. Use it on its shard.
#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include <base/ids.h>
#include <metadata/image.h>
#include <metadata/publisher.h>
#include <protocol/error_code.h>
#include <replication/in_sync_set.h>
#include <replication/local_broker.h>
#include <replication/partition.h>
#include <replication/read_verifier.h>
#include <replication/replica_table.h>
#include <replication/throttled_replicas.h>
#include <runtime/network.h>
#include <runtime/settled_clock.h>
#include <runtime/shard.h>
#include <runtime/sync.h>
#include <runtime/task.h>

namespace dohle::storage {
class ShardLogs;
}

namespace dohle::replication {

// The replication metrics of one shard.
struct ReplicaTraffic {
  std::uint64_t bytes_out = 0;  // to followers
  std::uint64_t pushed_frames = 0;
  std::uint64_t isr_shrinks = 0;
  std::uint64_t isr_expands = 0;
  std::uint64_t isr_failures = 0;  // changes that the controller did not make
  std::uint64_t repaired_offsets = 0;
  std::uint64_t lost_offsets = 0;
};

class BrokerPeers;

class ShardReplicas {
 public:
  // All arguments outlive the object.
  ShardReplicas(runtime::Shard& shard, LocalBroker& broker, metadata::ShardMetadata& metadata, storage::ShardLogs& logs)
      : shard_(shard), index_(shard.id()), broker_(broker), metadata_(metadata), logs_(logs), throttled_(broker.id()) {}

  [[nodiscard]] runtime::Shard& shard() { return shard_; }
  // shard().id(), without a virtual call.
  [[nodiscard]] std::size_t index() const { return index_; }
  [[nodiscard]] LocalBroker& broker() { return broker_; }
  [[nodiscard]] const metadata::ImageRef& image() const { return metadata_.image(); }
  [[nodiscard]] runtime::SettledClock& settled_clock();
  [[nodiscard]] const ThrottledReplicas& throttled() const { return throttled_; }
  [[nodiscard]] ReadVerifier& read_verifier() { return read_verifier_; }
  [[nodiscard]] ReplicaTraffic& traffic() { return traffic_; }
  // Null if the broker has no remote storage. It is set before the first replica exists, and outlives the last.
  [[nodiscard]] RemoteTier* remote_tier() const { return remote_tier_; }
  void set_remote_tier(RemoteTier* tier) { remote_tier_ = tier; }

  // The partition, when this broker leads it and it lives on this shard; else Kafka's error for a client's request.
  // It may be gone after the next wait: a caller that keeps it takes its shared_from_this().
  [[nodiscard]] std::expected<Partition*, protocol::ErrorCode> leader_of(const TopicIdPartition& id) const;
  // The same for a client that may read from a follower as well (KIP-392).
  [[nodiscard]] std::expected<Partition*, protocol::ErrorCode> replica_of(const TopicIdPartition& id) const;
  [[nodiscard]] const std::map<TopicIdPartition, PartitionRef>& replicas() const { return partitions_.all(); }
  // The number of replicas whose log could not be created.
  [[nodiscard]] std::size_t missing_logs() const { return without_log_.size(); }
  // Completes once all metadata updates that this shard has received are applied.
  [[nodiscard]] runtime::Task<void> settled();

  // Nothing for a broker that is unknown or fenced.
  [[nodiscard]] std::optional<LiveBroker> live(BrokerId broker) const;
  [[nodiscard]] ReplicaDirectory directory_of(const TopicIdPartition& partition, BrokerId broker) const;
  // The other members of the ISR that the controller could elect.
  [[nodiscard]] std::vector<std::int32_t> successors(const TopicIdPartition& partition) const;
  // Fails the calls of all BrokerPeers to these brokers, now and until the next call.
  void set_unresponsive(std::set<std::int32_t> brokers);
  // The inter-broker listener of `broker`.
  [[nodiscard]] std::optional<runtime::Endpoint> endpoint_of(const metadata::MetadataImage& image,
                                                             BrokerId broker) const;

 private:
  friend class BrokerPeers;
  friend class ReplicaManager;

  runtime::Shard& shard_;
  std::size_t index_;
  LocalBroker& broker_;
  metadata::ShardMetadata& metadata_;
  storage::ShardLogs& logs_;
  ThrottledReplicas throttled_;
  ReplicaTable partitions_;
  std::set<TopicIdPartition> without_log_;  // most likely for lack of space; retried
  std::vector<BrokerPeers*> peers_;         // those that have been used, until they close
  std::set<std::int32_t> unresponsive_;
  ReplicaTraffic traffic_;
  ReadVerifier read_verifier_;
  RemoteTier* remote_tier_ = nullptr;
  runtime::Mutex in_order_;  // held while the replicas or their roles change
  runtime::Gate gate_;
};

}  // namespace dohle::replication
