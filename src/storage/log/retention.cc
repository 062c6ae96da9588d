#include "log/retention.h"

#include <algorithm>

namespace dohle::storage {

namespace {

bool may_go(const std::vector<LocalSegment>& segments, std::size_t n, const RetentionInput& input) {
  const bool last = n + 1 == segments.size();
  return input.high_watermark >= segments[n].end && !(last && segments[n].size == 0);
}

}  // namespace

RetentionPlan plan_retention(const std::vector<LocalSegment>& segments, const RetentionInput& input,
                             const LogConfig& config) {
  RetentionPlan plan;
  const auto extend = [&](std::string_view reason, auto&& condition) {
    while (plan.delete_count < segments.size() && may_go(segments, plan.delete_count, input) &&
           condition(plan.delete_count)) {
      ++plan.delete_count;
      plan.reason = reason;
    }
  };
  extend("below the log start offset",
         [&](std::size_t n) { return n + 1 < segments.size() && segments[n + 1].base <= input.log_start; });
  if (!config.cleanup_delete) return plan;
  if (config.retention_bytes >= 0) {
    std::int64_t excess = -config.retention_bytes;
    for (std::size_t n = plan.delete_count; n < segments.size(); ++n) {
      excess += static_cast<std::int64_t>(segments[n].size);
    }
    extend("retention.bytes", [&](std::size_t n) {
      const auto size = static_cast<std::int64_t>(segments[n].size);
      if (excess < size) return false;
      excess -= size;
      return true;
    });
  }
  extend("retention.ms", [&](std::size_t n) { return segments[n].is_expired(config.retention_ms, input.now_ms); });
  return plan;
}

std::int64_t max_active_age_ms(const LogConfig& config) {
  const std::int64_t for_compaction = config.cleanup_compact ? config.max_compaction_lag_ms : kMaxLong;
  const bool expires_before_roll =
      config.cleanup_delete && config.retention_ms >= 0 && config.retention_ms < config.segment_ms;
  return expires_before_roll ? std::min(config.retention_ms, for_compaction) : for_compaction;
}

RetentionPlan plan_tiered_retention(const std::vector<LocalSegment>& segments, const RetentionInput& input,
                                    const LogConfig& config, Offset tiered_end) {
  LogConfig rules = config;
  rules.cleanup_delete = config.cleanup_delete && segments.front().base <= input.log_start;
  RetentionPlan plan = plan_retention(segments, input, rules);

  std::vector rest(segments.begin() + static_cast<std::ptrdiff_t>(plan.delete_count), segments.end());
  for (LocalSegment& each : rest) each = each.for_local_retention();
  rules.cleanup_delete = true;
  rules.retention_ms = config.tiering.local_retention_ms;
  rules.retention_bytes = config.tiering.local_retention_bytes;
  const std::size_t due = plan_retention(rest, input, rules).delete_count;
  std::size_t uploaded = 0;
  for (; uploaded + 1 < rest.size() && rest[uploaded + 1].base <= std::min(tiered_end, input.high_watermark);
       ++uploaded) {
    // A damaged segment needs no repair if it has been uploaded.
    if (uploaded >= due && !rest[uploaded].is_damaged) continue;
    plan.tiered_count = uploaded + 1;
    plan.reason = "it is in remote storage";
  }
  plan.delete_count += plan.tiered_count;
  plan.rolls = due == rest.size() && uploaded + 1 == rest.size() && !config.tiering.copy_disabled;
  return plan;
}

}  // namespace dohle::storage
