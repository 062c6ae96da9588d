// ReplicaRepair: one attempt to replace the damaged ranges of a replica with batches from the other replicas. It
// fetches as a consumer, which any replica serves, Apache Kafka's too. The replica keeps its role, and nothing is
// truncated. On the replica's shard.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include <base/ids.h>
#include <base/result.h>
#include <replication/repair_decision.h>
#include <replication/replica_table.h>
#include <replication/shard_replicas.h>
#include <runtime/sync.h>
#include <runtime/task.h>
#include <storage/damage.h>
#include <transport/peer.h>

namespace dohle::replication {

// The replica id of a repair's fetches: Kafka's for a debugging consumer.
inline constexpr std::int32_t kRepairReplicaId = -2;
// The same for a fetch that reads up to the log end. Apache Kafka treats it as a consumer's.
inline constexpr std::int32_t kUncommittedRepairReplicaId = -5;

class ReplicaRepair {
 public:
  // `here` and `stop` outlive the object.
  ReplicaRepair(ShardReplicas& here, PartitionRef partition, runtime::StopSource& stop)
      : here_(here), partition_(std::move(partition)), log_(&partition_->log()), stop_(stop) {}

  // `ranges`: from Log::find_damage(). Repairs the segments that it can; the error is that of the first other one.
  [[nodiscard]] runtime::Task<Result<>> run(std::vector<storage::DamagedRange> ranges);

 private:
  [[nodiscard]] Result<> check_wanted() const;
  [[nodiscard]] runtime::Task<Result<>> repair_segment(Offset base, const std::vector<storage::DamagedRange>& ranges);
  [[nodiscard]] runtime::Task<Result<storage::Replacement>> fetch_replacement(storage::DamagedRange range);
  // Puts the batches of a copy with records into `batches`.
  [[nodiscard]] runtime::Task<PeerCopy> ask(BrokerId broker, RepairFetch fetch, std::vector<std::uint8_t>& batches);
  [[nodiscard]] runtime::Task<PeerCopy> fetch_copy(std::shared_ptr<transport::Peer> peer, RepairFetch fetch,
                                                   LeaderEpoch uncommitted_in, std::vector<std::uint8_t>& batches);
  void report(const storage::RepairReport& done);

  ShardReplicas& here_;
  PartitionRef partition_;
  storage::Log* log_;  // valid while check_wanted() passes
  runtime::StopSource& stop_;
  std::map<BrokerId, std::shared_ptr<transport::Peer>> peers_;
};

}  // namespace dohle::replication
