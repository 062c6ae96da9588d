// LogRepair: finds the damage in the suspect segments of a log that serves, and rewrites such a segment with other
// copies of its damaged batches. The new segment replaces the old one as a cleaned segment does, so a crash leaves one
// of the two; no valid batch is dropped. On the log's shard; files are read and written on the background thread.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include <base/result.h>
#include <runtime/sync.h>
#include <runtime/task.h>
#include <storage/damage.h>

#include "cleaner/cleaned_segment.h"
#include "log/log_state.h"
#include "repair/segment_scan.h"

namespace dohle::storage {

class LogRepair {
 public:
  // `stop` outlives the object.
  LogRepair(std::shared_ptr<Log::State> log, runtime::StopSource& stop) : log_(std::move(log)), stop_(stop) {}

  // See Log.
  [[nodiscard]] runtime::Task<Result<std::vector<DamagedRange>>> find_damage();
  [[nodiscard]] runtime::Task<Result<RepairReport>> repair_segment(Offset base, ReplacementSource source);
  [[nodiscard]] runtime::Task<Result<ScannedSegment>> scan_slowly(Offset from, double bytes_per_second);

 private:
  [[nodiscard]] Result<> check_wanted() const;
  [[nodiscard]] SegmentScan scan_of(Offset base) const;
  [[nodiscard]] DamagedRange range_of(Offset base, const DamagedBytes& damage) const;
  [[nodiscard]] runtime::Task<Result<std::optional<DamagedBytes>>> advance(SegmentScan& scan,
                                                                           SegmentScan::Visitor visit);
  [[nodiscard]] runtime::Task<Result<>> in_background(std::function<Result<>()> work);
  [[nodiscard]] runtime::Task<Result<>> scan_suspect(Offset base);
  [[nodiscard]] runtime::Task<Result<>> seal(Offset base);
  [[nodiscard]] runtime::Task<Result<>> rewrite(SegmentScan& scan, CleanedSegment& into);
  [[nodiscard]] runtime::Task<Result<>> replace(SegmentScan& scan, DamagedBytes damage, CleanedSegment& into);
  [[nodiscard]] std::vector<std::uint8_t> placeholders_for(OffsetSpan lost) const;
  [[nodiscard]] runtime::Task<Result<>> replay_producers(Offset base);
  [[nodiscard]] runtime::Task<Result<>> rebuild_transaction_index(const SegmentScan::Setup& scanned,
                                                                  const std::vector<AbortedTxn>& entries,
                                                                  std::uint64_t cuts);

  std::shared_ptr<Log::State> log_;
  runtime::StopSource& stop_;
  ReplacementSource source_;
  RepairReport report_;
  bool changes_producers_ = false;  // the producer state may not match the repaired segment
};

}  // namespace dohle::storage
