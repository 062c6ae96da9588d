// TieredLog: the operations on a Log that only tiered storage (KIP-405) needs. Use it on the log's shard.
//
// In a tiered log, log start <= local log start <= high watermark. The offsets between the first two are in remote
// storage only, but the log keeps their leader epochs.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <base/ids.h>
#include <base/result.h>
#include <runtime/file_system.h>
#include <runtime/task.h>
#include <storage/log.h>

namespace dohle::storage {

struct LocalSegment {
  Offset base;
  Offset end;  // the next segment's base offset, or the log end
  std::uint64_t size = 0;
  std::int64_t largest_timestamp = -1;  // of its records, or when the file changed
  // Replaces a timestamp in the future for local retention, which destroys no record.
  std::optional<std::int64_t> modified_ms = {};
  bool is_damaged = false;
  std::int64_t written_ms = -1;  // its last append, or the upload of a remote segment; -1: unknown

  // Whether its records are older than `retention_ms`, and a grace period has passed since it was written. That is
  // the whole retention for a backfill, and otherwise a tenth of it: a new replica, a mirror or a restore copies
  // records of any age within the retention, and would grow to twice its size if each copy started the retention again.
  [[nodiscard]] bool is_expired(std::int64_t retention_ms, std::int64_t now_ms) const {
    if (retention_ms < 0 || largest_timestamp >= now_ms - retention_ms) return false;
    if (written_ms < 0) return true;
    const std::int64_t min_ms = min_grace_ms(retention_ms);
    // The margin covers the records that expire while they are copied.
    const bool is_backfill = largest_timestamp < written_ms - retention_ms - min_ms;
    return written_ms < now_ms - (is_backfill ? retention_ms : min_ms);
  }
  [[nodiscard]] static std::int64_t min_grace_ms(std::int64_t retention_ms) { return retention_ms / 10; }
  // Local retention destroys no record, so it needs no grace period.
  [[nodiscard]] LocalSegment for_local_retention() const {
    LocalSegment out = *this;
    out.largest_timestamp = modified_ms.value_or(largest_timestamp);
    out.written_ms = -1;
    return out;
  }
};

// What a replica needs to continue a log at `offset` without the records before it, in Kafka's file formats.
struct LogState {
  Offset offset;
  std::string leader_epochs;
  std::string producer_snapshot;

  [[nodiscard]] Result<std::vector<EpochEntry>> parse_leader_epochs() const;
};

// May outlive the Log; the calls that wait then fail with kClosed.
class TieredLog {
 public:
  explicit TieredLog(Log& log) : state_(log.state_) {}

  [[nodiscard]] std::vector<EpochEntry> leader_epochs() const;
  // Restores the start of a history that was rebuilt from the local segments.
  void prepend_leader_epochs(const std::vector<EpochEntry>& earlier);

  // Local retention may delete the segments that end at or below `end`, because remote storage has them.
  void set_tiered_end(Offset end);

  [[nodiscard]] Offset active_segment_base() const;
  // In order, the active one last.
  [[nodiscard]] runtime::Task<Result<std::vector<LocalSegment>>> segments() const;
  // The batches of a closed segment. They stay readable if the segment is deleted. kCorrupt if it is known to be
  // damaged, kNotFound if there is no such segment.
  [[nodiscard]] runtime::Task<Result<runtime::FileRange>> open_segment(Offset base) const;
  // The content of its .txnindex. Errors as for open_segment().
  [[nodiscard]] Result<std::string> transaction_index(Offset base) const;
  // The aborted transactions that have their marker at or above `from`, and records below `below`.
  [[nodiscard]] std::vector<AbortedTransaction> aborted_between(Offset from, Offset below) const;

  // The state at the base offset of a segment. A missing or corrupt producer snapshot is rebuilt from the log.
  [[nodiscard]] runtime::Task<Result<LogState>> state_at(Offset base) const;
  // Discards all segments, and continues with `state`. A crash leaves a prefix of the old log, or the new log with its
  // whole state. kCorrupt if `state` does not parse; otherwise as Log::truncate_fully_and_start_at_waiting().
  [[nodiscard]] runtime::Task<Result<>> restart_with(LogState state, Offset log_start,
                                                     std::function<bool()> still_wanted);

 private:
  [[nodiscard]] Result<> check_closed_segment(Offset base) const;

  std::shared_ptr<Log::State> state_;
};

}  // namespace dohle::storage
