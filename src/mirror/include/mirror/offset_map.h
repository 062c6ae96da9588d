// The mapping of one partition's offsets from the source to the target. No I/O.
//
// Records with consecutive offsets on both sides form a run. Compaction, transaction markers, other writers and
// restarts begin a new one. Each offset sync describes its whole run so far, so a sync that is lost or compacted away
// makes translation more cautious, and never wrong.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <base/uuid.h>

namespace dohle::mirror {

struct OffsetRun {
  std::int64_t upstream = 0;    // of its last record, on the source
  std::int64_t downstream = 0;  // and on the target
  std::int64_t length = 1;      // Java's syncs have none, and stand for one record
  bool replaces = false;        // the source was truncated or re-created: these are not the records copied before

  [[nodiscard]] std::int64_t first_upstream() const { return upstream - length + 1; }
  [[nodiscard]] std::int64_t first_downstream() const { return downstream - length + 1; }
  friend bool operator==(const OffsetRun&, const OffsetRun&) = default;
};

// The target offsets from the first to the last record of a copy that another producer has written.
struct ForeignRange {
  std::int64_t first = 0;
  std::int64_t end = 0;

  [[nodiscard]] bool empty() const { return first >= end; }
  void add(const ForeignRange& more);
  // How far a group at `position` (-1 for none) may be moved towards `wanted` without passing one of these records.
  [[nodiscard]] std::int64_t limit(std::int64_t position, std::int64_t wanted, std::int64_t log_start) const;
  friend bool operator==(const ForeignRange&, const ForeignRange&) = default;
};

// On the side that copies.
class RunTracker {
 public:
  // A record was stored. Returns the run that this ends, if it has records that no sync covers.
  [[nodiscard]] std::optional<OffsetRun> add(std::int64_t upstream, std::int64_t downstream, bool replaces = false);
  // The current run, if at least `records` of it have had no sync. They count as synced afterwards.
  [[nodiscard]] std::optional<OffsetRun> take_sync(std::int64_t records);
  // After a sync was lost.
  void repeat_sync() { unsynced_ += run_ ? 1 : 0; }

 private:
  std::optional<OffsetRun> run_;
  std::int64_t unsynced_ = 0;
};

// On the side that translates.
class OffsetMap {
 public:
  static constexpr std::size_t kMaxRuns = 4'096;

  // In the order of the offset syncs topic.
  void add(OffsetRun run);
  // A target offset from which a consumer gets every record from `committed` on. It repeats none if the run of that
  // record, or of the one before, is known. Nothing if `committed` precedes all runs.
  [[nodiscard]] std::optional<std::int64_t> translate(std::int64_t committed) const;
  // The target offset after the last record; 0 without runs.
  [[nodiscard]] std::int64_t downstream_end() const { return runs_.empty() ? 0 : runs_.back().downstream + 1; }

 private:
  std::vector<OffsetRun> runs_;  // ascending on both sides
  // While records are being copied again, the runs from before. A consumer that was sent to the second copy would miss
  // the rest of the first if the source failed now.
  std::vector<OffsetRun> complete_runs_;
};

// The metadata of a committed offset, for the copy. Dohle's Streams commits its input's topic ID in Base64, and reads a
// topic with another ID from its beginning.
[[nodiscard]] std::string translate_metadata(const std::string& metadata, const Uuid& original_id, const Uuid& copy_id);

}  // namespace dohle::mirror
