// The arguments and results of a Log's operations.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include <base/ids.h>
#include <base/result.h>
#include <records/validator.h>
#include <runtime/fragment.h>
#include <storage/log_config.h>

namespace dohle::storage {

// Who made the batches; decides how far they are checked.
enum class AppendOrigin : std::uint8_t {
  kClient,       // full validation, offsets assigned, sequence numbers checked
  kCoordinator,  // our own coordinators: offsets assigned, sequence numbers not checked
  kRaftLeader,   // offsets and epoch are already in the batches
  kReplication,  // from a leader that has checked them
};

// What holds records and markers of transactions to what their coordinator knows (KIP-890).
struct TransactionCheck {
  // The records' transaction is open here, or `guard` says that its coordinator has confirmed it.
  bool must_be_open = false;
  std::uint64_t guard = 0;  // Log::begin_verification()
  // Of a marker: transaction.version of the client. From 2 on each end of a transaction raises the producer's epoch.
  std::int8_t version = 0;
};

struct AppendOptions {
  AppendOrigin origin = AppendOrigin::kClient;
  // kWouldBlock instead of walking more (decompressed) bytes of records than this.
  std::size_t inline_bytes = SIZE_MAX;
  TransactionCheck transaction;
  // The caller acknowledges the records only once they are below acknowledged_end(). Otherwise they must survive kill
  // -9 from the append on.
  bool awaits_commit = false;
};

struct AppendInfo {
  Offset first_offset = kNoOffset;  // of a duplicate: the original's
  Offset last_offset = kNoOffset;
  std::int64_t max_timestamp = -1;
  std::int64_t log_append_time = -1;  // -1 under CreateTime
  Offset log_start = kNoOffset;
  std::int32_t record_count = 0;
  std::uint32_t bytes = 0;  // written
  bool duplicate = false;   // a retry of a batch that is already in the log; nothing was written
};

using RecordError = records::RecordError;
using AppendFailure = records::ValidationFailure;
using AppendResult = std::expected<AppendInfo, AppendFailure>;

struct ReadLimits {
  std::uint32_t max_bytes = 1024 * 1024;
  Offset upper_bound{kMaxLong};    // exclusive; the high watermark for consumers
  bool min_one_batch = true;       // the first batch is returned whole even when larger than max_bytes
  bool tell_aborted = false;       // for a reader of committed records, who drops by it
  bool needs_next_offset = false;  // ReadInfo::next_offset is worth reading a batch header
};

// Of a producer, up to its next marker.
struct AbortedTransaction {
  ProducerId producer_id;
  Offset first_offset;
};

struct ReadInfo {
  runtime::Fragments records;  // begins with the batch that holds the offset; may end in a cut batch, if that is small
  std::uint64_t bytes = 0;
  bool has_more = false;                    // a read behind these records would find some
  std::vector<AbortedTransaction> aborted;  // all that have records among these, and perhaps some behind
  Offset segment = kNoOffset;               // whose file the records come from, unchecked; none: from memory
  Offset next_offset = kNoOffset;           // where the next read would continue, if known; unchecked
};

struct TimestampOffset {
  std::int64_t timestamp = -1;
  Offset offset = kNoOffset;
  LeaderEpoch epoch = kNoLeaderEpoch;
};

// ListOffsets' special timestamps.
inline constexpr std::int64_t kLatestTimestamp = -1;
inline constexpr std::int64_t kEarliestTimestamp = -2;
inline constexpr std::int64_t kMaxTimestamp = -3;
inline constexpr std::int64_t kEarliestLocalTimestamp = -4;
inline constexpr std::int64_t kLatestTieredTimestamp = -5;
inline constexpr std::int64_t kEarliestPendingUploadTimestamp = -6;

struct EpochEntry {
  LeaderEpoch epoch;
  Offset start;
  friend bool operator==(const EpochEntry&, const EpochEntry&) = default;
};

struct EpochEndOffset {
  LeaderEpoch epoch = kNoLeaderEpoch;
  Offset end_offset = kNoOffset;
};

// One active idempotent producer (DescribeProducers, tools).
struct ProducerInfo {
  ProducerId id = kNoProducerId;
  std::int16_t epoch = -1;
  std::int32_t last_sequence = -1;
  Offset last_offset = kNoOffset;
  std::int32_t offset_delta = 0;  // of the last batch: its records minus one
  std::int64_t last_timestamp = -1;
  std::int32_t coordinator_epoch = -1;
  Offset current_txn_first_offset = kNoOffset;
};

struct ScannedSegment {
  Offset end;  // where the next segment begins, or the log ends
  std::uint64_t bytes = 0;
};

// For topics with cleanup.policy=compact.
struct CleaningNeed {
  double dirty_ratio = 0;
  bool is_due = false;
  bool awaits_checkpoint = false;  // it would be due, but the journal has entries of its dirty segments
};
struct CleaningLimits {
  std::size_t most_keys = 0;    // that are known at a time
  double load_factor = 0.9;     // of the table that holds them
  double bytes_per_second = 0;  // read and written; 0: no limit
  // Whether every replica has all records below the high watermark; empty: yes. If not, tombstones and markers stay.
  std::function<bool()> is_fully_replicated;
  Offset replicas_cleaned_end{kMaxLong};  // every replica is compacted up to here; later tombstones and markers stay
};
struct CleaningReport {
  Offset end;  // clean up to here
  std::uint64_t bytes_before = 0;
  std::uint64_t bytes_after = 0;
  double table_use = 0;  // of the keys that were allowed
};

}  // namespace dohle::storage
