// ReplicaHealth: watches the replicas of a shard whose disk is full or stalled, or whose log is damaged. It withdraws
// them where others can take over (replication/withdrawal.h), has damage repaired, and returns them when they are
// healthy. A partition with one replica is left alone. Nothing runs while all replicas are healthy.
#pragma once

#include <cstddef>
#include <map>
#include <string>

#include <base/ids.h>
#include <base/result.h>
#include <metadata/partition_registration.h>
#include <replication/directory_assigner.h>
#include <replication/replica_table.h>
#include <replication/shard_replicas.h>
#include <replication/withdrawal.h>
#include <runtime/clock.h>
#include <runtime/per_shard.h>
#include <runtime/sync.h>
#include <runtime/task.h>

namespace dohle::replication {

class ReplicaHealth {
 public:
  ReplicaHealth(ShardReplicas& here, storage::ShardLogs& logs, DirectoryAssigner& assigner,
                const runtime::PerShard<ReplicaHealth>& all)
      : here_(here), logs_(logs), assigner_(assigner), all_(all) {}

  // The metadata of a replica has been applied.
  void on_applied(Partition& partition, const metadata::PartitionRegistration& registration);
  // An append, or the creation of the log, failed for lack of space.
  void on_no_space(const TopicIdPartition& id);
  void on_damage(const TopicIdPartition& id);
  // A log directory has stalled.
  void on_disk_stalled();
  // How long a follower that has just withdrawn is not to fetch. An Apache Kafka leader would take it back into the ISR
  // before the first record that it cannot append, and then wait for it.
  [[nodiscard]] runtime::Duration fetch_pause(const TopicIdPartition& id) const;
  [[nodiscard]] runtime::Task<void> close();

 private:
  using Time = runtime::MonotonicTime;
  struct Watched {
    bool append_failed = false;  // since the last review
    bool has_run_out = false;    // an append has failed since the disk last had space
    bool was_withdrawn = false;  // at any time while it was watched
    bool is_requested = false;   // its withdrawal, and not its return since
    Time request_at;             // the next request to the controller
    Time fetch_at;
    Offset damage_end = kNoOffset;  // of the damage that a scan has confirmed
    bool is_repairing = false;
    Time repair_at;
    std::string repair_error;  // as logged last
  };

  [[nodiscard]] Time now() const;
  Watched* watch(const TopicIdPartition& id);
  void watch_full_directories();
  runtime::Task<void> run();
  // False when it needs no more watching.
  bool review(const TopicIdPartition& id, Watched& watched);
  [[nodiscard]] ReplicaStatus status_of(const TopicIdPartition& id, Partition* partition,
                                        const metadata::PartitionRegistration& registration,
                                        const Watched& watched) const;
  void withdraw(const TopicIdPartition& id, Watched& watched, bool is_leader, const Partition* partition);
  void return_replica(const Partition& partition, Watched& watched);
  runtime::Task<void> repair(PartitionRef partition);
  runtime::Task<Result<>> scan_and_repair(const PartitionRef& partition, Watched& watched);

  ShardReplicas& here_;
  storage::ShardLogs& logs_;
  DirectoryAssigner& assigner_;
  const runtime::PerShard<ReplicaHealth>& all_;
  std::map<TopicIdPartition, Watched> watched_;  // an entry stays while it is being repaired
  Time alert_at_;                                // when all shards may next be alerted to a full disk
  std::size_t repairs_ = 0;
  bool is_running_ = false;
  runtime::StopSource stop_;
  runtime::Gate gate_;
};

}  // namespace dohle::replication
