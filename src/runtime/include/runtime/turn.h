// Turns: what a shard runs between two polls of its sockets. No other client is served during a turn, so a loop whose
// length depends on a request or on the cluster calls maybe_yield(). Call these functions only on a shard.
#pragma once

#include <coroutine>
#include <cstddef>
#include <string_view>

#include <runtime/duration_histogram.h>

namespace dohle::runtime {

// Whether the caller has used up its time slice. It is false for a short task, which would otherwise queue behind all
// long ones. Once true, it stays true until the caller suspends. It costs a reading of the clock. In a simulation the
// seed decides.
[[nodiscard]] bool is_turn_over();

class [[nodiscard]] MaybeYield {
 public:
  explicit MaybeYield(bool yields) : yields_(yields) {}

  [[nodiscard]] bool await_ready() const noexcept { return !yields_; }
  static void await_suspend(std::coroutine_handle<> waiter);
  bool await_resume() const noexcept { return yields_; }

 private:
  bool yields_;
};

// `co_await maybe_yield()` does nothing while the turn has time left. Otherwise the caller resumes after the next poll,
// behind the work that is ready then, and gets true: iterators and pointers into the shard's state may be invalid, and
// tasks that started later may have overtaken it.
//
// yield() in sync.h only moves the caller to the end of the run queue, to collect a batch or to leave a call stack.
inline MaybeYield maybe_yield() { return MaybeYield(is_turn_over()); }

// For a task that is about to start new work, of which thousands may be ready at once. If the run queue has not been
// empty for many turns, the caller resumes behind the tasks that have yielded. That keeps the queue short, so that
// work with many small steps, such as a heartbeat, does not wait for all of them at each step.
MaybeYield yield_if_backlogged();

// Attributes the running task to a request, for the log line about a long turn. The attribution ends when the task
// suspends, except in maybe_yield(), and extends to the work that it posts to other shards. `api` must be static;
// `client_id` is copied, and truncated if it is long.
void attribute_turn(std::string_view api, std::string_view client_id);

// From now on the calling shard logs its long turns, under this number.
void log_long_turns(std::size_t shard);

// The elapsed time of each turn of the calling shard; the sum is its busy time. Empty in a simulation.
[[nodiscard]] const DurationHistogram& turn_durations();

}  // namespace dohle::runtime
