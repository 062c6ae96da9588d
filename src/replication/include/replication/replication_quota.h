// ReplicationQuota: how many bytes a second may be copied of replicas that are throttled (KIP-73). One for all shards
// of a broker: what one copies the others wait for.
//
// What was copied has to be paid for with time. A second or so without copying may be made up for, no more; who stops
// when the time is used up, and not before, keeps the rate in the mean however large its pieces are.
#pragma once

#include <atomic>
#include <cstdint>
#include <limits>

#include <runtime/clock.h>

namespace dohle::replication {

class ReplicationQuota {
 public:
  static constexpr std::int64_t kUnlimited = std::numeric_limits<std::int64_t>::max();

  // replication.quota.window.size.seconds. Before the first use.
  void set_window(runtime::Duration window) { window_ = window; }
  // Bytes that are not paid for yet are paid for at the new rate.
  void set_rate(std::int64_t bytes_a_second, runtime::MonotonicTime now);
  // Discards unused quota, so that a copy that starts now does not start with a burst.
  void discard_credit(runtime::MonotonicTime now);
  [[nodiscard]] std::int64_t rate() const { return rate_.load(std::memory_order_relaxed); }

  void record(std::uint64_t bytes, runtime::MonotonicTime now);
  // How long nothing more may be copied; zero when something may.
  [[nodiscard]] runtime::Duration pause(runtime::MonotonicTime now) const;
  // How much to copy at once when there is no pause. It is little, so that clients' requests never wait long behind a
  // copy, and grows with the unused quota, so that a copy with slow round trips or flushes still reaches the rate.
  [[nodiscard]] std::uint32_t chunk_bytes(runtime::MonotonicTime now) const;

 private:
  runtime::Duration window_ = std::chrono::seconds(1);
  std::atomic<std::int64_t> rate_{kUnlimited};
  std::atomic<runtime::MonotonicTime> paid_until_{};
};

// The three that Kafka has.
struct ReplicationQuotas {
  ReplicationQuota leader;       // to followers that are not in sync
  ReplicationQuota follower;     // from leaders, by replicas that are not in sync
  ReplicationQuota directories;  // from one log directory to another
};

}  // namespace dohle::replication
