#include <replication/replication_quota.h>

#include <algorithm>
#include <chrono>
#include <cmath>

namespace dohle::replication {

using runtime::Duration;
using runtime::MonotonicTime;

namespace {

// Longer than anybody waits; the rate may be 0.
constexpr Duration kMaxDebt = std::chrono::hours(24 * 365);

// Replicas that are in sync use the quota too, but never wait for it. As in Kafka, their traffic holds back a throttled
// copy only for this long after it has ended (replication.quota.window.num).
constexpr int kRememberedWindows = 11;

double bytes_per_nanosecond(std::int64_t rate) { return std::max(static_cast<double>(rate), 1e-3) / 1e9; }

double bytes_in(Duration time, std::int64_t rate) {
  return static_cast<double>(time.count()) * bytes_per_nanosecond(rate);
}

Duration time_for(double bytes, std::int64_t rate) {
  return Duration(std::llround(std::min(bytes / bytes_per_nanosecond(rate), static_cast<double>(kMaxDebt.count()))));
}

void update_atomically(std::atomic<MonotonicTime>& time, const auto& change) {
  MonotonicTime before = time.load(std::memory_order_relaxed);
  while (!time.compare_exchange_weak(before, change(before), std::memory_order_relaxed)) {
  }
}

}  // namespace

void ReplicationQuota::set_rate(std::int64_t bytes_a_second, MonotonicTime now) {
  const std::int64_t old_rate = rate_.exchange(bytes_a_second, std::memory_order_relaxed);
  if (old_rate == bytes_a_second || old_rate == kUnlimited) return;
  update_atomically(paid_until_, [&](MonotonicTime until) {
    if (until <= now) return until;
    const Duration longest = std::max(until - now, kRememberedWindows * window_);
    return now + std::min(time_for(bytes_in(until - now, old_rate), bytes_a_second), longest);
  });
}

void ReplicationQuota::discard_credit(MonotonicTime now) {
  update_atomically(paid_until_, [now](MonotonicTime until) { return std::max(until, now); });
}

void ReplicationQuota::record(std::uint64_t bytes, MonotonicTime now) {
  const std::int64_t rate = this->rate();
  if (rate == kUnlimited) return;
  const Duration cost = time_for(static_cast<double>(bytes), rate);
  update_atomically(paid_until_, [&](MonotonicTime until) {
    if (until - now > kRememberedWindows * window_) return until;
    return std::min(std::max(until, now + -window_) + cost, now + kMaxDebt);
  });
}

Duration ReplicationQuota::pause(MonotonicTime now) const {
  if (rate() == kUnlimited) return Duration(0);
  return std::max(paid_until_.load(std::memory_order_relaxed) - now, Duration(0));
}

std::uint32_t ReplicationQuota::chunk_bytes(MonotonicTime now) const {
  constexpr double kMinBytes = 64 << 10;
  constexpr double kMaxBytes = std::numeric_limits<std::int32_t>::max();
  // The quota that a short delay left unused is spread over several chunks.
  constexpr int kCreditShares = 8;
  const std::int64_t rate = this->rate();
  if (rate == kUnlimited) return static_cast<std::uint32_t>(kMaxBytes);
  const Duration credit = std::min(now - std::min(paid_until_.load(std::memory_order_relaxed), now), window_);
  return static_cast<std::uint32_t>(std::min(kMinBytes + bytes_in(credit / kCreditShares, rate), kMaxBytes));
}

}  // namespace dohle::replication
