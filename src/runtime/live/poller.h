// Poller: how a thread waits for the event loops that it runs, and how other threads wake it.
#pragma once

#include <atomic>
#include <span>
#include <vector>

#include <poll.h>
#include <runtime/clock.h>

#include "gathering.h"

namespace dohle::runtime {

class EventLoop;

class Poller {
 public:
  // `has_peers`: the process has other shards. Only then does it spin for `spin`, and take part in a WakeBatch.
  Poller(const Clock& clock, bool has_peers, Duration spin) : clock_(&clock), has_peers_(has_peers), spin_(spin) {}

  // Passes the events of their descriptors to `loops`, which is not empty, and returns their number. With `may_sleep`
  // it first waits until a loop is runnable, or for interrupt().
  int poll(std::span<EventLoop* const> loops, bool may_sleep);
  // For a thread that waits for the descriptor of the first loop by itself: a message will make it readable. Returns
  // false if there already is one.
  [[nodiscard]] bool prepare_sleep(std::span<EventLoop* const> loops);

  // From any thread, after it has put a message into the inbox of one of the loops.
  void notify() {
    if (sleeps_on_.load() != nullptr) wake_soon();
  }
  // From any thread: poll() does not sleep until take_interrupt() is called.
  void interrupt();
  [[nodiscard]] bool is_interrupted() const { return is_interrupted_.load(); }
  [[nodiscard]] bool take_interrupt() { return is_interrupted() && is_interrupted_.exchange(false); }

 private:
  void wake_soon();
  void wake();
  [[nodiscard]] bool spin_for_letters(std::span<EventLoop* const> loops) const;
  int read_events(std::span<EventLoop* const> loops, int timeout_ms);

  const Clock* clock_;
  bool has_peers_;
  Duration spin_;
  Gathering gathering_;
  std::vector<pollfd> descriptors_;
  alignas(64) std::atomic<EventLoop*> sleeps_on_{nullptr};  // the loop whose nudge() wakes the thread; null: awake
  std::atomic<bool> is_interrupted_{false};
};

}  // namespace dohle::runtime
