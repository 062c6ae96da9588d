#include "cleaner/clean_plan.h"

#include <algorithm>
#include <limits>

namespace dohle::storage {

double CleaningPlan::dirty_ratio() const {
  const std::uint64_t all = clean_bytes + dirty_bytes;
  return all == 0 ? 0 : static_cast<double>(dirty_bytes) / static_cast<double>(all);
}

bool CleaningPlan::is_due(const LogConfig& config) const {
  if (has_expired_tombstones) return true;
  return dirty_bytes > 0 && (is_overdue || dirty_ratio() > config.min_cleanable_dirty_ratio);
}

CleaningPlan plan_cleaning(const std::vector<CleanableSegment>& segments, const CleaningInput& input,
                           const LogConfig& config) {
  const bool is_known = input.cleaned_end >= input.log_start && input.cleaned_end <= input.log_end;
  CleaningPlan plan{.first_dirty = is_known ? input.cleaned_end : input.log_start};
  plan.end = plan.first_dirty;
  for (std::size_t i = 0; i + 1 < segments.size(); ++i) {
    const Offset end = segments[i + 1].base;
    if (end <= plan.first_dirty) {
      plan.clean_bytes += segments[i].size;
      continue;
    }
    const bool is_young =
        config.min_compaction_lag_ms > 0 && segments[i].largest_timestamp > input.now_ms - config.min_compaction_lag_ms;
    if (end > input.settled_end || is_young) break;
    plan.end = end;
    plan.dirty_bytes += segments[i].size;
    const std::int64_t first = segments[i].first_timestamp;
    plan.is_overdue |= first > 0 && first < input.now_ms - std::max<std::int64_t>(config.max_compaction_lag_ms, 0);
    plan.is_overdue |= segments[i].written_ms < input.now_ms - config.max_dirty_ms;
  }
  // At most as often as those two settings make a busy log due.
  const std::int64_t wait_ms =
      std::max(config.delete_retention_ms, std::min(config.max_compaction_lag_ms, config.max_dirty_ms));
  plan.has_expired_tombstones = plan.clean_bytes > 0 && input.tombstones_kept_ms < input.now_ms - wait_ms;
  return plan;
}

std::vector<std::vector<CleanableSegment>> group_segments(const std::vector<CleanableSegment>& segments, Offset end,
                                                          const LogConfig& config) {
  constexpr std::uint64_t kLargestEntry = 12;
  const auto most_bytes = static_cast<std::uint64_t>(config.segment_bytes);
  const auto interval = static_cast<std::uint64_t>(std::max(config.index_interval_bytes, 1));
  const auto most_indexed = static_cast<std::uint64_t>(config.segment_index_bytes) / kLargestEntry * interval;
  std::vector<std::vector<CleanableSegment>> out;
  std::uint64_t bytes = 0;
  for (std::size_t i = 0; i + 1 < segments.size() && segments[i].base < end; ++i) {
    const CleanableSegment& segment = segments[i];
    const bool fits = !out.empty() && bytes + segment.size <= std::min(most_bytes, most_indexed) &&
                      segments[i + 1].base - out.back().front().base <= std::numeric_limits<std::int32_t>::max();
    if (!fits) {
      out.emplace_back();
      bytes = 0;
    }
    out.back().push_back(segment);
    bytes += segment.size;
  }
  return out;
}

}  // namespace dohle::storage
