// RemoteTier: what the replicas of one shard need of tiered storage (KIP-405).
//
// A call may take as long as the object store does, so it does not keep its partition from closing; it fails then.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>

#include <base/ids.h>
#include <base/result.h>
#include <replication/partition.h>
#include <runtime/executor.h>
#include <runtime/task.h>
#include <storage/tiered_log.h>

namespace dohle::replication {

// Where a follower continues after OFFSET_MOVED_TO_TIERED_STORAGE.
struct TieredStart {
  storage::LogState state;
  Offset log_start;
  Offset tiered_end;  // remote storage has the follower's own records up to here
};

// OffsetForLeaderEpoch at the leader.
using EpochEndQuery = std::function<runtime::Task<Result<storage::EpochEndOffset>>(LeaderEpoch)>;

class RemoteTier {
 public:
  // What read() does about records that have not arrived.
  enum class IfMissing : std::uint8_t {
    kSkip,      // it starts no download
    kDownload,  // it returns at once
    kWait,      // for at most max_wait()
  };
  struct ReadOptions {
    IfMissing if_missing = IfMissing::kWait;
    std::uint32_t download_bytes = 0;  // the reader's limit for the partition, however full the response is
    bool is_provisional = false;       // the caller may discard the records, so they do not count as delivered
  };

  virtual ~RemoteTier() = default;

  // Adds the records to `described`, a read with `is_remote`. Until they have arrived there are none, and `has_more`
  // is set; the download continues for the next call. kCorrupt if an object is missing or corrupt, kStorage if the
  // store or the segment metadata is unavailable.
  [[nodiscard]] virtual runtime::Task<Result<PartitionRead>> read(std::shared_ptr<Partition> partition,
                                                                  ReadRequest request, PartitionRead described,
                                                                  ReadOptions options) = 0;
  // Increases whenever repeating a read() may give a new result.
  [[nodiscard]] virtual std::uint64_t progress() const = 0;
  // Calls `callback` on this shard once progress() exceeds `seen`, unless the broker stops first.
  virtual void on_progress(std::uint64_t seen, runtime::Work callback) = 0;
  // remote.fetch.max.wait.ms
  [[nodiscard]] virtual runtime::Duration max_wait() const = 0;
  // Log::offset_for_timestamp() over both tiers.
  [[nodiscard]] virtual runtime::Task<Result<std::optional<storage::TimestampOffset>>> offset_for_timestamp(
      std::shared_ptr<Partition> partition, std::int64_t timestamp) = 0;
  // The state at the end of the first remote segment of the leader's history that ends at or above `first`.
  [[nodiscard]] virtual runtime::Task<Result<TieredStart>> find_start(std::shared_ptr<Partition> partition,
                                                                      Offset log_start, Offset first,
                                                                      EpochEndQuery ask_leader) = 0;
};

}  // namespace dohle::replication
