// ShardGroup: the shards that share a thread. See docs/decisions/035-shared-threads.md.
//
// One thread at a time is the group's runner, and owns its shards. While the runner is in a turn, a spare thread may
// take the group over. The displaced thread then owns only the shard of that turn, and returns it with add().
#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <functional>
#include <mutex>
#include <vector>

#include <runtime/clock.h>

#include "live_shard.h"

namespace dohle::runtime {

class ShardGroup {
 public:
  // A spare thread takes over when a round has lasted between half of this and all of it.
  static constexpr Duration kStallLimit = std::chrono::milliseconds(10);

  // `timer` is a timerfd for which the spare threads wait, and which the group closes; -1 in a process with one shard.
  ShardGroup(const Clock& clock, Poller& poller, int timer) : clock_(&clock), poller_(&poller), timer_(timer) {}
  ~ShardGroup();
  ShardGroup(const ShardGroup&) = delete;
  ShardGroup& operator=(const ShardGroup&) = delete;

  // From the thread that owns `shard`, and gives it up.
  void add(LiveShard& shard);
  // From any thread: makes take_changes() return true.
  void interrupt() { poller_->interrupt(); }
  // From a spare thread, when the timer has expired. True if the caller has become the runner.
  [[nodiscard]] bool take_over();

  // The remaining functions are for the runner.

  // Runs passes over the runnable shards, then sends their wake-ups. Returns null, or if the caller was displaced, the
  // shard that it still owns.
  [[nodiscard]] LiveShard* run_round();
  [[nodiscard]] bool take_changes() { return poller_->take_interrupt(); }
  // Adopts the added shards, and removes and returns those that have stopped or for which `stays` is false.
  [[nodiscard]] std::vector<LiveShard*> rearrange(const std::function<bool(const LiveShard&)>& stays);
  // True if the group is empty. The caller is then no longer its runner.
  [[nodiscard]] bool leave_if_empty();
  // Waits until a shard is runnable, or for changes.
  void wait();

 private:
  [[nodiscard]] bool has_peers() const { return timer_ >= 0; }
  [[nodiscard]] bool has_runnable_shard() const;
  // False if the caller was displaced.
  [[nodiscard]] bool run_turn(LiveShard& shard);
  void watch_round(MonotonicTime began);
  // With the mutex. A duration of zero stops the timer.
  void set_timer(MonotonicTime now, Duration after);

  const Clock* clock_;
  Poller* poller_;
  int timer_;

  // The runner's.
  std::vector<LiveShard*> shards_;  // ordered by id
  std::vector<EventLoop*> loops_;   // of the same shards
  std::size_t next_ = 0;            // position in the current pass
  MonotonicTime round_began_;
  int short_waits_ = 0;  // in a row

  // The shard that is in its turn. Whoever resets this to null is the runner.
  std::atomic<LiveShard*> in_turn_{nullptr};
  std::atomic<MonotonicTime> timer_expiry_{MonotonicTime{}};  // written with the mutex; zero: stopped

  std::mutex mutex_;  // guards the next two
  std::vector<LiveShard*> added_;
  bool has_runner_ = false;
};

}  // namespace dohle::runtime
