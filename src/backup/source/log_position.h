// Decides where the copy of a partition continues, and when it has to begin again. No I/O.
#pragma once

#include <cstdint>

#include <backup/stored/format.h>

namespace dohle::backup {

struct SourceLog {
  std::int64_t start = 0;
  std::int64_t stable_end = 0;
  bool has_diverged = false;  // it lacks the end of the copy, by leader epoch
  bool is_compacted = false;
  bool may_be_copied_again = true;  // for a reason other than a truncation
};

enum class Continuation : std::uint8_t {
  kContinues,
  kAfterGap,   // the source has deleted the offsets from `stable` to its start
  kTruncated,  // begins again: the source has lost records that were copied
  kCompacted,  // begins again: the copy has outgrown the source, or may lack tombstones
};

[[nodiscard]] inline Continuation continuation_of(const Log& log, const SourceLog& source) {
  // So copying again at most adds a third to the bytes that are copied.
  constexpr std::int64_t kMaxGrowth = 4;
  constexpr std::int64_t kMinOutgrownBytes = std::int64_t{64} << 20;
  if (log.caught_up_ms == 0) return Continuation::kContinues;
  if (source.start > log.stable) return Continuation::kAfterGap;
  if (source.stable_end < log.stable || (source.has_diverged && source.start < log.stable))
    return Continuation::kTruncated;
  const bool has_outgrown =
      log.first_copy_bytes >= 0 && log.bytes > kMinOutgrownBytes && log.bytes / kMaxGrowth > log.first_copy_bytes;
  const bool is_outdated = log.may_lack_tombstones || (source.is_compacted && has_outgrown);
  return is_outdated && source.may_be_copied_again ? Continuation::kCompacted : Continuation::kContinues;
}

// Whether a gap in a compacted log may have held a tombstone for a record that is already in the copy. The cleaner
// keeps a tombstone for delete.retention.ms after it has become stable.
[[nodiscard]] inline bool may_hide_tombstone(const Log& log, std::int64_t now_ms, std::int64_t delete_retention_ms) {
  return log.stable > log.start && now_ms - log.caught_up_ms >= delete_retention_ms;
}

}  // namespace dohle::backup
