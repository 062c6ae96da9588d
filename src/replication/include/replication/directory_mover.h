// DirectoryMover: moves replicas of one shard between the log directories of this broker (AlterReplicaLogDirs,
// KIP-113). A copy follows the replica in the other directory, and takes its place once it has everything.
#pragma once

#include <map>
#include <memory>
#include <optional>

#include <base/ids.h>
#include <base/uuid.h>
#include <protocol/error_code.h>
#include <replication/directory_assigner.h>
#include <replication/partition.h>
#include <replication/replica_host.h>
#include <replication/replica_table.h>
#include <replication/shard_replicas.h>
#include <runtime/sync.h>
#include <runtime/task.h>
#include <storage/log_manager.h>

namespace dohle::replication {

class DirectoryMover {
 public:
  // `in_order` is held by whoever changes which replicas there are, and what they do.
  DirectoryMover(ShardReplicas& here, storage::ShardLogs& logs, ReplicaHost& host, DirectoryAssigner& assigner,
                 runtime::Mutex& in_order)
      : here_(here), logs_(logs), host_(host), assigner_(assigner), in_order_(in_order) {}

  // The replica is to lie in that directory. Answered once its copy is there, or when there is nothing to do; a move to
  // elsewhere ends. One that is still to be made is made there: kReplicaNotAvailable until then.
  [[nodiscard]] runtime::Task<protocol::ErrorCode> move(TopicIdPartition id, Uuid directory);
  // Remembers where to create a replica that this broker does not have yet. Its topic need not exist.
  void add_wish(TopicPartition name, const Uuid& directory);
  // Where a replica that is being made was asked to be.
  [[nodiscard]] std::optional<Uuid> take_wish(const TopicPartition& name);
  // Goes on with what a stop of the node interrupted.
  void resume(const TopicIdPartition& id, const Uuid& directory);
  // The replica is about to go.
  void forget(const TopicIdPartition& id);
  [[nodiscard]] runtime::Task<void> close();

 private:
  struct Move {
    PartitionRef partition;
    Uuid directory;
    PartitionRef copy;
    runtime::StopSource stop;
    runtime::Event ended;
  };
  using MoveRef = std::shared_ptr<Move>;
  runtime::Task<void> run(MoveRef move);
  [[nodiscard]] runtime::Task<Result<>> copy(Move& move);
  [[nodiscard]] runtime::Task<Result<>> finish(Move& move);
  runtime::Task<void> move_alone(TopicIdPartition id, Uuid directory);

  ShardReplicas& here_;
  storage::ShardLogs& logs_;
  ReplicaHost& host_;
  DirectoryAssigner& assigner_;
  runtime::Mutex& in_order_;
  std::map<TopicIdPartition, MoveRef> moves_;
  std::map<TopicPartition, Uuid> wishes_;
  runtime::Mutex begins_;
  runtime::StopSource stop_;
  runtime::Gate gate_;
};

}  // namespace dohle::replication
