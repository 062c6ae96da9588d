// Which part of a log the cleaner is to look at, whether that is worth it, and which segments become one. Pure.
#pragma once

#include <cstdint>
#include <vector>

#include <base/ids.h>
#include <storage/log_config.h>

namespace dohle::storage {

struct CleanableSegment {
  Offset base;
  std::uint64_t size = 0;
  std::int64_t first_timestamp = -1;    // of its first batch, ms; only for max.compaction.lag.ms
  std::int64_t largest_timestamp = -1;  // only for min.compaction.lag.ms
  std::int64_t written_ms = kMaxLong;   // its last append; only for log.cleaner.max.dirty.ms
};

struct CleaningInput {
  Offset log_start;
  Offset log_end;
  Offset cleaned_end;  // where the last cleaning ended
  Offset settled_end;  // what is below will not change any more: it is committed, stable and durable
  std::int64_t now_ms = 0;
  std::int64_t tombstones_kept_ms = kMaxLong;  // when the last cleaning began, if it kept any
};

struct CleaningPlan {
  Offset first_dirty;
  Offset end;  // exclusive; where a segment begins
  std::uint64_t clean_bytes = 0;
  std::uint64_t dirty_bytes = 0;
  bool is_overdue = false;  // max.compaction.lag.ms or log.cleaner.max.dirty.ms has passed
  // The clean part is due by itself: an idle log would otherwise keep the keys of its tombstones for ever.
  bool has_expired_tombstones = false;

  [[nodiscard]] double dirty_ratio() const;
  [[nodiscard]] bool is_due(const LogConfig& config) const;
};

// `segments`: all of the log. The last one is never cleaned.
[[nodiscard]] CleaningPlan plan_cleaning(const std::vector<CleanableSegment>& segments, const CleaningInput& input,
                                         const LogConfig& config);

// Neighbours that fit into one segment when nothing is dropped. Those that begin at or above `end` stay out.
[[nodiscard]] std::vector<std::vector<CleanableSegment>> group_segments(const std::vector<CleanableSegment>& segments,
                                                                        Offset end, const LogConfig& config);

}  // namespace dohle::storage
