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
