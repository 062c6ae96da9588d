// Compaction removes a tombstone after delete.retention.ms. A store that continues from an older offset would then keep
// the deleted row, so each store records when it last had all records of its topic.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include <base/log.h>

#include "backend/byte_store.h"
#include "core/time_math.h"

namespace dohle::v1::streams::detail {

// For one partition of a changelog or global topic. Times are those of the wall clock.
class CatchUpTime {
 public:
  CatchUpTime() = default;
  // Of a store that is empty at `now_ms`. `tombstone_retention_ms` is kEndOfTimeMs if the topic is not compacted.
  CatchUpTime(std::int64_t tombstone_retention_ms, std::int64_t now_ms)
      : retention_ms_(tombstone_retention_ms), time_ms_(now_ms) {}

  // The time is kept beside the offset of that name. If that offset is past the start and has no time, it is old.
  void load(const StateBackend& state, const std::string& offset_name) {
    if (state.committed_offset(offset_name).value_or(0) == 0) return;
    time_ms_ = state.committed_offset(offset_name + kSuffix).value_or(0);
  }
  void save(const std::string& offset_name, std::map<std::string, std::int64_t>& offsets) const {
    if (is_compacted()) offsets[offset_name + kSuffix] = time_ms_;
  }

  // The store has all records that were written until now. It moves in steps, so that an idle store is rarely written.
  void advance(std::int64_t now_ms) {
    if (subtract_ms(now_ms, time_ms_) > retention_ms_ / 16) time_ms_ = now_ms;
  }
  // With a margin for the time that catching up takes.
  [[nodiscard]] bool may_miss_tombstones(std::int64_t now_ms) const {
    return is_compacted() && subtract_ms(now_ms, time_ms_) > retention_ms_ / 4 * 3;
  }

 private:
  static constexpr const char* kSuffix = "/caught-up";
  [[nodiscard]] bool is_compacted() const { return retention_ms_ != kEndOfTimeMs; }

  std::int64_t retention_ms_ = kEndOfTimeMs;
  std::int64_t time_ms_ = 0;
};

// Deletes all rows of a store that may have missed tombstones, with a warning. Its offsets are left to the caller.
[[nodiscard]] inline Result<> clear_outdated_store(ByteStore& rows, const std::string& store,
                                                   const std::string& topic) try {
  log::warn("streams", "Rebuilding store {}, which may be further behind topic {} than its delete.retention.ms", store,
            topic);
  rows.remove_range({});
  return {};
} catch (const TaskFailure& failure) {
  return failure.error;
}

}  // namespace dohle::v1::streams::detail
