// BrokerSession: whether the controller may have fenced or demoted this broker without its metadata showing it. A
// process that was paused or cut off still has the metadata in which it leads. Read from any shard.
#pragma once

#include <atomic>
#include <chrono>
#include <optional>

#include <runtime/clock.h>

namespace dohle::replication {

class BrokerSession {
 public:
  // How long the controller waits for a sign of life.
  void set_timeout(runtime::Duration timeout) { timeout_ = timeout; }

  // A heartbeat that was sent then was answered well. After a session that had run out, the news of who leads now may
  // take longer than this answer: for as long again nothing is sure.
  void heard(runtime::MonotonicTime sent, runtime::MonotonicTime now) {
    if (has_run_out(now)) doubtful_until_.store(now + timeout_, std::memory_order_relaxed);
    heard_.store(sent, std::memory_order_relaxed);
  }
  // False before the first heartbeat: then this broker leads nothing.
  [[nodiscard]] bool may_be_over(runtime::MonotonicTime now) const {
    return has_run_out(now) || now < doubtful_until_.load(std::memory_order_relaxed) || was_paused(now);
  }

  // Call it at short intervals. A pause of `max_pause` can cost this broker its leaderships within its session; none
  // means that no broker is demoted.
  void note_awake(runtime::MonotonicTime now, std::optional<runtime::Duration> max_pause) {
    if (has_overslept(now)) paused_until_ = now + kPauseAftermath;
    awake_by_ = max_pause ? now + *max_pause : runtime::MonotonicTime{};
  }
  // Whether such a pause has just ended, so that the metadata may not have the new leaders yet. It is true from the
  // first instant, because the requests that were queued meanwhile run before any timer.
  [[nodiscard]] bool was_paused(runtime::MonotonicTime now) const {
    return has_overslept(now) || now < paused_until_.load();
  }

 private:
  static constexpr std::chrono::seconds kPauseAftermath{5};

  [[nodiscard]] bool has_overslept(runtime::MonotonicTime now) const {
    const runtime::MonotonicTime due = awake_by_;
    return due != runtime::MonotonicTime{} && now > due;
  }
  [[nodiscard]] bool has_run_out(runtime::MonotonicTime now) const {
    const auto heard = heard_.load(std::memory_order_relaxed);
    return heard != runtime::MonotonicTime{} && now - heard > timeout_;
  }

  runtime::Duration timeout_{0};  // before the first heartbeat
  std::atomic<runtime::MonotonicTime> heard_{};
  std::atomic<runtime::MonotonicTime> doubtful_until_{};
  std::atomic<runtime::MonotonicTime> awake_by_{};
  std::atomic<runtime::MonotonicTime> paused_until_{};
};

}  // namespace dohle::replication
