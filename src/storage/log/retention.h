// Which segments are too old, too much or below the log start. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include <base/ids.h>
#include <storage/log_config.h>

namespace dohle::storage {

struct SegmentFacts {
  Offset base;
  std::uint64_t size = 0;
  std::int64_t largest_timestamp = -1;  // of its records, or when the file changed
  bool is_damaged = false;
  std::optional<std::int64_t> modified_ms = {};  // in a tiered log, if the timestamp is in the future
};

struct RetentionInput {
  Offset log_start;
  Offset log_end;
  Offset high_watermark;
  std::int64_t now_ms = 0;
};

struct RetentionPlan {
  std::size_t delete_count = 0;  // from the oldest on
  std::string_view reason;
  std::size_t tiered_count = 0;  // the last of them stay in remote storage
  bool rolls = false;            // the active segment, so that it can be uploaded
};

// Never a segment with records at or above the high watermark, nor an empty active one.
[[nodiscard]] RetentionPlan plan_retention(const std::vector<SegmentFacts>& segments, const RetentionInput& input,
                                           const LogConfig& config);

// The same for a tiered log, whose offsets below `tiered_end` are in remote storage. Total retention applies only if
// the log starts in its local segments; otherwise the leader advances the log start offset.
[[nodiscard]] RetentionPlan plan_tiered_retention(const std::vector<SegmentFacts>& segments,
                                                  const RetentionInput& input, const LogConfig& config,
                                                  Offset tiered_end);

}  // namespace dohle::storage
