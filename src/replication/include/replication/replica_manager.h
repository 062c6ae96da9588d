// ReplicaManager: applies the metadata to the replicas of one shard: it creates and removes them, and makes them
// leaders or followers. It owns their replication, health checks and directory moves.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include <base/ids.h>
#include <metadata/image.h>
#include <metadata/publisher.h>
#include <replication/directory_assigner.h>
#include <replication/directory_mover.h>
#include <replication/leadership_listener.h>
#include <replication/replica_health.h>
#include <replication/replicator.h>
#include <replication/shard_replicas.h>
#include <runtime/future.h>
#include <runtime/per_shard.h>
#include <runtime/sync.h>
#include <storage/log_config.h>

namespace dohle::replication {

class ReplicaManager final : public metadata::MetadataListener {
 public:
  // What the manager needs of the broker. All are called on its shard.
  struct Callbacks {
    std::function<storage::LogConfig(const metadata::MetadataImage&, const std::string& topic)> log_config;
    // For each update, in order, before it is applied.
    std::function<void(const metadata::MetadataUpdate&)> before_update;
    std::function<void(const TopicId&)> on_topic_deleted;
    // Completes the waiting fetches of followers on all shards.
    std::function<void()> wake_followers;
    // The leader epoch of the partition's last known unclean election, or kNoLeaderEpoch. May be empty.
    std::function<LeaderEpoch(const TopicIdPartition&)> last_unclean_epoch = nullptr;
  };
  // Sets its shard's entry of `healths`. `here` and `healths` outlive the object.
  ReplicaManager(ShardReplicas& here, runtime::PerShard<ReplicaHealth>& healths, Callbacks callbacks);

  [[nodiscard]] Replicator& replicator() { return replicator_; }
  [[nodiscard]] ReplicaHealth& health() { return replica_health_; }
  [[nodiscard]] DirectoryMover& directory_mover() { return directory_mover_; }

  // Before start(). Listeners are called in the order in which they were added.
  void add_leadership_listener(LeadershipListener* listener) { leadership_.push_back(listener); }
  // Begins to follow the metadata: everything known so far, then every change. The logs must be loaded.
  void start();
  void on_metadata_update(const metadata::MetadataUpdate& update) override;
  // The partitions whose logs are below `path` respond with KAFKA_STORAGE_ERROR from now on.
  void on_directory_failed(const std::string& path, const Error& error);

  // The steps of a shutdown, in this order. Stops following the metadata, and ends the repairs.
  [[nodiscard]] runtime::Task<void> stop();
  // Waits for pending updates, and ends directory moves and replication.
  [[nodiscard]] runtime::Task<void> drain();
  // Closes the partitions, which fails the requests that wait at them.
  [[nodiscard]] runtime::Task<void> close();

 private:
  runtime::Task<void> carry_out(metadata::MetadataUpdate update);
  runtime::Task<void> apply_partitions(const metadata::MetadataImage& image, std::span<const TopicIdPartition> due);
  runtime::Task<runtime::Unit> apply_partition(const metadata::MetadataImage& image, TopicIdPartition id);
  runtime::Task<void> make_missing_logs();
  runtime::Task<void> remove(const TopicIdPartition& id);
  // Logs whose partitions were deleted or moved away while the logs were being loaded.
  runtime::Task<void> remove_orphaned_logs(metadata::ImageRef image);
  // Whether all replicas of the partition are known to be in the ISR.
  [[nodiscard]] bool is_fully_replicated(const TopicIdPartition& id);
  runtime::Task<Result<PartitionRef>> replica(const metadata::MetadataImage& image, const TopicIdPartition& id,
                                              const std::string& topic, const Uuid& directory);
  void assign_all_directories();
  // Valid until the next call; the partitions of a topic share it.
  const storage::LogConfig& log_config(const metadata::MetadataImage& image, const std::string& topic);
  runtime::Task<void> apply_leadership(PartitionRef partition, const metadata::PartitionRegistration& registration);
  void apply_following(const PartitionRef& partition, const metadata::PartitionRegistration& registration);
  void apply_leading(const PartitionRef& partition, const metadata::PartitionRegistration& registration);
  runtime::Task<void> apply_configs(const metadata::MetadataUpdate& update);
  void tell_deleted_topics(const metadata::MetadataUpdate& update);

  ShardReplicas& here_;
  LocalBroker& broker_;
  storage::ShardLogs& logs_;
  Callbacks callbacks_;
  DirectoryAssigner directory_assigner_;
  ReplicaHealth replica_health_;
  Replicator replicator_;
  DirectoryMover directory_mover_;
  bool making_logs_ = false;
  metadata::ImageRef carried_out_;  // the last update's
  struct TopicConfig {
    std::string topic;
    Offset known_at;
    storage::LogConfig config;
  };
  std::optional<TopicConfig> last_config_;
  runtime::StopSource stop_;
  std::vector<LeadershipListener*> leadership_;
};

}  // namespace dohle::replication
