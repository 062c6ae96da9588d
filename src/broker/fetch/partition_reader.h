// Reading the partitions of a Fetch request where they live.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include <protocol/error_code.h>
#include <replication/partition.h>
#include <runtime/task.h>

namespace dohle::broker {

class BrokerShard;
struct NearReader;

struct ReadItem {
  std::size_t target = 0;  // of the request
  TopicIdPartition id;
  bool negative_limit = false;       // of bytes: Kafka fails where there is something to read
  bool is_repair = false;            // another replica asks for what is damaged in its own log
  const NearReader* near = nullptr;  // who may be sent to a replica near him; outlives the read
  replication::ReadRequest read;
  // With which a follower asks for the partition to be pushed.
  replication::PushToken push_token = replication::kNoPushToken;
  replication::StreamId stream = replication::kNoStream;
};

// How much one answer may hold. The first batch that is found comes whole, however large, unless `hard` is set.
struct ReadBudget {
  std::uint32_t bytes = 0;
  bool hard = false;
  // A read that reaches the high watermark waits for records that were acknowledged with acks=1 and are being flushed.
  bool waits_for_flush = false;
  // For remote records, up to remote.fetch.max.wait.ms for each partition. A Fetch waits in wait_for_news() instead.
  bool waits_for_download = true;
  // The caller may discard remote records, and reads those that it keeps again.
  bool is_provisional = false;
  // Other shards use the same budget. Records that need the disk are not read, and their outcome is `is_deferred`.
  bool defers_cold_reads = false;
};

// Remote records that have not arrived yet.
struct PendingDownload {
  std::uint64_t progress = 0;  // RemoteTier::progress() before the read
  runtime::Duration max_wait{0};
};

struct ReadOutcome {
  protocol::ErrorCode error = protocol::ErrorCode::kNone;
  runtime::Fragments records;
  std::uint64_t bytes = 0;
  std::uint64_t available = 0;  // as fetch.min.bytes counts: who could read on at once has all he asked for
  bool at_end = false;          // there is nothing yet for who reads there
  bool is_throttled = false;    // the leader's replication quota has limited the read
  bool is_replay = false;       // it has records of a closed or remote segment, so fetch.min.bytes does not apply
  bool is_provisional = false;  // it has remote records, which stay in memory until they are read again
  bool is_deferred = false;     // it has only offsets: see ReadBudget::defers_cold_reads
  bool is_pushed = false;       // it has only offsets, because the partition has joined a stream
  std::optional<PendingDownload> download;
  Offset high_watermark = kNoOffset;
  Offset last_stable_offset = kNoOffset;
  Offset log_start = kNoOffset;
  Offset log_end = kNoOffset;
  BrokerId better_replica = kNoBroker;  // for who asks; then there is nothing else
  std::optional<storage::EpochEndOffset> diverging;
  std::vector<storage::AbortedTransaction> aborted;
};

// Reads partitions of this shard one after the other within the budget. `items` outlive the task.
[[nodiscard]] runtime::Task<std::vector<ReadOutcome>> read_partitions(BrokerShard& shard,
                                                                      std::span<const ReadItem> items,
                                                                      ReadBudget budget);

}  // namespace dohle::broker
