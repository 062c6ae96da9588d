// BrokerSession: whether the controller may have fenced or demoted this broker without its metadata showing it. A
// process that was paused or cut off still has the metadata in which it leads. Written on shard 0, read on any.
#pragma once

#include <atomic>
#include <chrono>
#include <optional>

#include <runtime/clock.h>

namespace dohle::replication {

class BrokerSession {
 public:
  // How long the controller waits for a heartbeat.
  void set_timeout(runtime::Duration timeout) { timeout_ = timeout; }
  // A heartbeat that was sent then has succeeded.
  void heard(runtime::MonotonicTime sent, runtime::MonotonicTime now) {
    heartbeats_.renew(sent + timeout_, now + timeout_, now);
  }
  // Likewise a delay report. The broker can be demoted for silence after `until`; never if that is empty.
  void reported(std::optional<runtime::MonotonicTime> until, runtime::MonotonicTime now) {
    reports_.renew(until, now + kAftermath, now);
    connection_.renew(std::nullopt, now + kReconnectionAftermath, now);
  }
  // The connection to the controller was reset or refused. If those of the peers were too, it takes this broker for dead.
  void note_disconnected(runtime::MonotonicTime now) { connection_.renew(now, now, now); }
  // The process runs. If the next call comes after `until`, it was paused for long enough to be replaced.
  void note_awake(std::optional<runtime::MonotonicTime> until, runtime::MonotonicTime now) {
    process_.renew(until, now + kAftermath, now);
  }

  // False before the first heartbeat: then this broker leads nothing.
  [[nodiscard]] bool may_be_over(runtime::MonotonicTime now) const {
    return heartbeats_.has_lapsed(now) || reports_.has_lapsed(now) || was_paused(now);
  }
  [[nodiscard]] bool has_expired(runtime::MonotonicTime now) const { return heartbeats_.has_ended(now); }
  // Whether this broker may have been replaced without the chance to drain. Not for as long as the quorum may be down.
  [[nodiscard]] bool may_be_taken_for_dead(runtime::MonotonicTime now) const {
    return was_paused(now) || (connection_.has_lapsed(now) && !has_expired(now));
  }
  // True from the first instant after a pause, because the requests that were queued meanwhile run before any timer.
  [[nodiscard]] bool was_paused(runtime::MonotonicTime now) const { return process_.has_lapsed(now); }

 private:
  static constexpr std::chrono::seconds kAftermath{5};
  static constexpr std::chrono::seconds kReconnectionAftermath{1};

  // A lapse outlasts the next renewal, because the metadata may not have the new leaders yet.
  class Lease {
   public:
    void renew(std::optional<runtime::MonotonicTime> end, runtime::MonotonicTime lapse_end, runtime::MonotonicTime now) {
      if (has_ended(now)) lapse_end_ = lapse_end;
      end_ = end.value_or(kNever);
    }
    [[nodiscard]] bool has_ended(runtime::MonotonicTime now) const { return now > end_.load(); }
    [[nodiscard]] bool has_lapsed(runtime::MonotonicTime now) const {
      return has_ended(now) || now < lapse_end_.load();
    }

   private:
    static constexpr runtime::MonotonicTime kNever{runtime::Duration::max()};
    std::atomic<runtime::MonotonicTime> end_{kNever};
    std::atomic<runtime::MonotonicTime> lapse_end_{};
  };

  runtime::Duration timeout_{0};
  Lease heartbeats_;
  Lease reports_;
  Lease connection_;
  Lease process_;
};

}  // namespace dohle::replication
