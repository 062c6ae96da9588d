// PaceSignals: what the shards of a broker have lately observed about demotions, for its reports. Any shard may write
// and read them. A signal lasts only while a shard repeats it, so no shard has to withdraw one.
#pragma once

#include <array>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <vector>

#include <base/ids.h>
#include <runtime/clock.h>

namespace dohle::replication {

class RepeatedSignal {
 public:
  void repeat(runtime::MonotonicTime now) { at_.store(now); }
  [[nodiscard]] bool was_within(runtime::Duration time, runtime::MonotonicTime now) const {
    const runtime::MonotonicTime at = at_.load();
    return at != runtime::MonotonicTime{} && now - at < time;
  }

 private:
  std::atomic<runtime::MonotonicTime> at_{};
};

class PaceSignals {
 public:
  // A new or restarted replica, or a move between log directories, copies a backlog without a throttle.
  [[nodiscard]] RepeatedSignal& backlog() { return backlog_; }

  // A shard excludes this follower, although the controller has not demoted it.
  void repeat_suspension(BrokerId follower, runtime::MonotonicTime now) {
    Suspension& slot = suspensions_[static_cast<std::size_t>(follower.value()) % kSuspensionSlots];
    slot.follower = follower.value();
    slot.signal.repeat(now);
  }
  [[nodiscard]] std::vector<std::int32_t> suspended_followers(runtime::MonotonicTime now) const {
    std::vector<std::int32_t> followers;
    for (const Suspension& slot : suspensions_) {
      if (slot.signal.was_within(kSuspensionLifetime, now)) followers.push_back(slot.follower);
    }
    return followers;
  }

 private:
  static constexpr std::chrono::seconds kSuspensionLifetime{2};
  // Followers that share a slot are named in turn.
  static constexpr std::size_t kSuspensionSlots = 31;

  struct Suspension {
    std::atomic<std::int32_t> follower{-1};
    RepeatedSignal signal;
  };

  RepeatedSignal backlog_;
  std::array<Suspension, kSuspensionSlots> suspensions_;
};

}  // namespace dohle::replication
