// Decides where the copy of a partition continues, and when it has to begin again. No I/O.
#pragma once

#include <cstdint>
#include <optional>

#include "stored/reclaim.h"

namespace dohle::backup {

struct SourceLog {
  std::int64_t start = 0;
  std::int64_t stable_end = 0;
  bool has_diverged = false;        // it lacks the end of the copy, by leader epoch
  bool is_outdated = false;         // see is_outdated_copy()
  bool may_be_copied_again = true;  // for a reason other than a truncation
};

enum class Continuation : std::uint8_t {
  kContinues,
  kAfterGap,   // the source has deleted the offsets from `stable` to its start
  kTruncated,  // begins again: the source has lost records that were copied
  kCompacted,  // begins again: the copy is outdated, or may lack tombstones
};

[[nodiscard]] inline Continuation continuation_of(const Log& log, const SourceLog& source) {
  if (log.caught_up_ms == 0) return Continuation::kContinues;
  if (source.start > log.stable) return Continuation::kAfterGap;
  if (source.stable_end < log.stable || (source.has_diverged && source.start < log.stable))
    return Continuation::kTruncated;
  const bool is_outdated = log.may_lack_tombstones || source.is_outdated;
  return is_outdated && source.may_be_copied_again ? Continuation::kCompacted : Continuation::kContinues;
}

// Whether a copy that has caught up holds too much that compaction has removed, or may hold anything that it had
// removed before `purge_before_ms`. `source_bytes` is the size of the leader's log, if that is known.
[[nodiscard]] inline bool is_outdated_copy(const Log& log, std::optional<std::int64_t> source_bytes,
                                           std::int64_t purge_before_ms) {
  if (log.compacted_since_ms == 0 || source_bytes == log.bytes) return false;
  if (source_bytes && static_cast<double>(log.bytes) > kMaxCompactedGrowth * static_cast<double>(*source_bytes))
    return true;
  return log.compacted_since_ms < purge_before_ms;
}

// Whether a gap in a compacted log may have held a tombstone for a record that is already in the copy. The cleaner
// keeps a tombstone for delete.retention.ms after it has become stable.
[[nodiscard]] inline bool may_hide_tombstone(const Log& log, std::int64_t now_ms, std::int64_t delete_retention_ms) {
  return log.stable > log.start && now_ms - log.caught_up_ms >= delete_retention_ms;
}

}  // namespace dohle::backup
