#include "runtime/progress.h"

#include <chrono>
#include <cstddef>
#include <cstdlib>

#include <fmt/format.h>

namespace dohle::connect {

void RecentCount::add(std::uint64_t count, runtime::MonotonicTime now) {
  const std::int64_t now_s = now.ms() / 1000;
  Second& second = seconds_[static_cast<std::size_t>(now_s) % seconds_.size()];
  if (second.time_s != now_s) second = {.time_s = now_s};
  second.count += count;
}

std::uint64_t RecentCount::at(runtime::MonotonicTime now) const {
  std::uint64_t out = 0;
  for (const Second& second : seconds_) {
    if (now.ms() / 1000 - second.time_s < std::ssize(seconds_)) out += second.count;
  }
  return out;
}

Value progress_json(const Progress& progress, runtime::MonotonicTime now, std::int64_t wall_ms) {
  const HealthVerdict verdict = progress.health.verdict(now, progress.trouble);
  Value::Map out{{"records", progress.records},
                 {"errors", progress.errors},
                 {"records_per_minute", progress.recent_records.at(now)},
                 {"errors_per_minute", progress.recent_errors.at(now)}};
  if (progress.last_record_ms >= 0) out.push_back({"last_record_ms", progress.last_record_ms});
  if (progress.last_error) out.push_back({"last_error_ms", wall_ms - (now - *progress.last_error).ms()});
  if (progress.last_failure) out.push_back({"last_failure_ms", wall_ms - (now - *progress.last_failure).ms()});
  if (verdict.lag) out.push_back({"lag", *verdict.lag});
  if (verdict.lag_ms) out.push_back({"lag_ms", *verdict.lag_ms});
  if (verdict.lag_bytes) out.push_back({"lag_bytes", *verdict.lag_bytes});
  if (progress.buffered > 0) out.push_back({"buffered", progress.buffered});
  if (!verdict.position.empty()) out.push_back({"position", verdict.position});
  if (!progress.warning.empty()) out.push_back({"warning", progress.warning});
  if (!progress.trouble.empty()) out.push_back({"waits_for", progress.trouble});
  if (progress.has_opaque_offsets) out.push_back({"source_verified", false});
  out.push_back({"health", to_string(verdict.health)});
  if (!verdict.reason.empty()) out.push_back({"health_reason", verdict.reason});
  if (const auto time = verdict.stalled_for) {
    out.push_back({"stalled_since_ms", wall_ms - *time / std::chrono::milliseconds(1)});
  }
  return out;
}

Value progress_as_of(Value progress, std::int64_t reported_ms, std::int64_t wall_ms) {
  auto* members = progress.as<Value::Map>();
  if (members == nullptr || reported_ms <= 0) return progress;
  members->push_back({"reported_ms", reported_ms});
  const std::int64_t age_ms = wall_ms - reported_ms;
  if (std::abs(age_ms) <= 3 * kStatusRefreshMs) return progress;
  std::erase_if(*members, [](const Value::Entry& member) {
    const auto* name = member.key.as<std::string>();
    return name != nullptr && (name->starts_with("lag") || name->starts_with("health") || name->ends_with("_per_minute"));
  });
  members->push_back({"health", to_string(Health::kUnknown)});
  members->push_back({"health_reason", age_ms < 0 ? "The clock of the task's worker is ahead of this worker's"
                                                  : fmt::format("The task's worker has not reported for {} s", age_ms / 1000)});
  return progress;
}

}  // namespace dohle::connect
