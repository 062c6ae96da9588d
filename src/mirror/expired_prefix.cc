#include <mirror/expired_prefix.h>

#include <algorithm>
#include <utility>

namespace dohle::mirror {

void ExpiredPrefix::rebase(std::int64_t start, const RetentionLimits& limits) {
  if (scanned < start || (log_start != start && limits.excess_bytes > 0))
    *this = {std::max(end, start), start, start, 0};
}

bool ExpiredPrefix::add(const records::BatchView& batch, const RetentionLimits& limits) {
  if (batch.next_offset().value() <= scanned) return true;
  const auto size = static_cast<std::int64_t>(batch.size_bytes());
  const bool is_excess = bytes + size <= limits.excess_bytes;
  // Records without a timestamp expire by the time of their file, which a client cannot see.
  const bool is_old =
      batch.max_timestamp() < limits.cutoff_ms && (batch.max_timestamp() >= 0 || batch.record_count() == 0);
  if (!is_excess && !is_old) return false;
  scanned = batch.next_offset().value();
  bytes += size;
  // A transaction stays as long as its marker, however old its records are.
  if (is_excess || batch.is_control() || !batch.is_transactional()) end = std::max(end, scanned);
  return true;
}

void MarkerLead::add(const records::BatchView& batch) {
  // So that no sum overflows.
  constexpr std::int64_t kMaxTimestampMs = std::int64_t{1} << 50;
  const std::int64_t time_ms = std::min(batch.max_timestamp(), kMaxTimestampMs);
  if (time_ms < 0) return;
  if (!batch.is_control()) {
    newest_record_ms = std::max(newest_record_ms, time_ms);
    awaits_marker |= batch.is_transactional();
  } else if (std::exchange(awaits_marker, false)) {
    ms = std::max(ms, time_ms - newest_record_ms);
  }
}

}  // namespace dohle::mirror
