// Which segments are too old, too much or below the log start. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

#include <base/ids.h>
#include <storage/log_config.h>
#include <storage/tiered_log.h>

namespace dohle::storage {

struct RetentionInput {
  Offset log_start;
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
[[nodiscard]] RetentionPlan plan_retention(const std::vector<LocalSegment>& segments, const RetentionInput& input,
                                           const LogConfig& config);

// The retention check rolls the active segment when its first batch is older than this; kMaxLong: never. Neither
// retention nor compaction can remove a part of the active segment. An append does not roll for retention.ms, because a
// short retention or a backfill would then create a segment for each batch.
[[nodiscard]] std::int64_t max_active_age_ms(const LogConfig& config);

// plan_retention() for a tiered log, whose offsets below `tiered_end` are in remote storage. Total retention applies
// only if the log starts in its local segments; otherwise the leader advances the log start offset.
[[nodiscard]] RetentionPlan plan_tiered_retention(const std::vector<LocalSegment>& segments,
                                                  const RetentionInput& input, const LogConfig& config,
                                                  Offset tiered_end);

}  // namespace dohle::storage
