#include <replication/replication_quota.h>

#include <algorithm>

namespace dohle::replication {

using runtime::Duration;
using runtime::MonotonicTime;

void ReplicationQuota::set_rate(std::int64_t bytes_a_second) {
  if (rate_.exchange(bytes_a_second, std::memory_order_relaxed) == bytes_a_second) return;
  paid_until_.store({}, std::memory_order_relaxed);
}

void ReplicationQuota::record(std::uint64_t bytes, MonotonicTime now) {
  const std::int64_t rate = this->rate();
  if (rate == kUnlimited) return;
  // Longer than anybody waits; the rate may be 0.
  constexpr double kLongest = 1e9 * 3600 * 24 * 365;
  const double nanoseconds = 1e9 * static_cast<double>(bytes) / std::max(static_cast<double>(rate), 1e-3);
  const Duration cost(static_cast<std::int64_t>(std::min(nanoseconds, kLongest)));
  MonotonicTime before = paid_until_.load(std::memory_order_relaxed);
  MonotonicTime after;
  do {
    after = std::min(std::max(before, now + -window_) + cost, now + Duration(static_cast<std::int64_t>(kLongest)));
  } while (!paid_until_.compare_exchange_weak(before, after, std::memory_order_relaxed));
}

Duration ReplicationQuota::pause(MonotonicTime now) const {
  if (rate() == kUnlimited) return Duration(0);
  return std::max(paid_until_.load(std::memory_order_relaxed) - now, Duration(0));
}

}  // namespace dohle::replication
