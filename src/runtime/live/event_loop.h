// EventLoop: one shard's run queue, timers and epoll descriptor. One thread at a time runs its turns.
//
// A turn has two time slices: one for the run queue, and one for the tasks that maybe_yield() suspended in earlier
// turns. So short work does not queue behind long work at each of its steps, and neither can starve the other.
//
// Descriptors are registered once, edge-triggered: whoever reads or writes tries the system call first and waits only
// when that took or gave less than it could, so that a request and its answer cost one epoll_wait, one recv and one
// send.
#pragma once

#include <atomic>
#include <coroutine>
#include <cstdint>
#include <deque>
#include <optional>
#include <utility>
#include <vector>

#include <base/buffer.h>
#include <base/check.h>
#include <runtime/executor.h>

#include "gathering.h"
#include "poller.h"
#include "timer_heap.h"
#include "turn_executor.h"

namespace dohle::runtime {

// One direction of a descriptor: whether a system call is worth trying, and who waits until it is.
struct Readiness {
  bool ready = false;
  std::coroutine_handle<> waiter;
};

// What the loop knows of a descriptor. Its owner registers it, and keeps it until the descriptor is closed.
struct Watch {
  Readiness readable;
  Readiness writable;
  bool hung_up = false;  // the peer's end, or an error, is in the queue: reading stays worth trying
  MonotonicTime heard;   // see Gathering
};

// Sets a timerfd to expire once. A duration of zero stops it.
void start_timerfd(int timer, Duration after);

class EventLoop final : public TurnExecutor {
 public:
  // The time that a task may use even if it begins at the end of a slice.
  static constexpr Duration kMinTaskTime = std::chrono::milliseconds(1);

  explicit EventLoop(const Clock& clock);
  ~EventLoop() override;
  EventLoop(const EventLoop&) = delete;
  EventLoop& operator=(const EventLoop&) = delete;

  void post(Work work) override;
  void resume_later(std::coroutine_handle<> handle) override { local_.push_back(handle); }
  TimerId start_timer(Duration after, Work work) override;
  void cancel_timer(TimerId id) override { timers_.cancel(id); }
  [[nodiscard]] bool is_turn_over() override;
  [[nodiscard]] bool is_backlogged() override;
  void resume_next_turn(std::coroutine_handle<> handle) override { yielded_.push_back({handle, meter().attribution()}); }

  // Runs everything that is due, apart from what the descriptors have. Inside enter().
  void turn();
  [[nodiscard]] bool is_runnable() const { return !is_stopped_ && (has_work() || has_alarm_rung_ || has_letters()); }
  [[nodiscard]] bool has_letters() const { return inbox_.load() != nullptr; }
  // From any thread. The turn that runs the work posted before this call is the last one.
  void stop();
  [[nodiscard]] bool is_stopped() const { return is_stopped_; }

  // The poller that post() notifies; null while no thread waits for this loop. The next four are for it.
  void set_poller(Poller* poller) { poller_.store(poller); }
  // Makes the descriptor readable when the next timer is due.
  void set_alarm();
  // Queues the tasks whose descriptors are ready, and returns the number of events. A timeout of -1 waits for one.
  int read_events(int timeout_ms, Gathering& gathering);
  // Returns true if nudge() has ended the pause. `pause` is less than a second.
  [[nodiscard]] bool pause_unless_nudged(Duration pause);
  // Whether a message has gone to a shard on another thread since the last call.
  [[nodiscard]] bool take_has_crossed() { return std::exchange(has_crossed_, false); }

  // Makes the descriptor readable: work was queued by a thread that does not go on with it.
  void nudge();
  [[nodiscard]] int descriptor() const { return epoll_; }
  // Makes the calling thread this shard's, or no shard's again.
  void enter();
  static void leave();
  // Drops what is queued, unrun. After the last turn, inside enter().
  void clear();

  // Closing the descriptor takes it out again.
  void add(int descriptor, Watch& watch);
  void remove(int descriptor);
  // Wakes whoever waits on `watch`, so that it tries its system call again or finds its descriptor closed.
  void wake(Watch& watch);

  // Collects a release for the shard of `home`; sent at the end of this turn of the loop.
  void send_release(EventLoop& home, BufferBlock* block);

  // See Clock. Asked of the kernel once a turn.
  [[nodiscard]] std::optional<std::uint64_t> times_waited_before() {
    if (!waited_before_) waited_before_ = clock_->times_waited();
    return waited_before_;
  }

  struct Counters {
    std::atomic<std::uint64_t> polls{0};
    std::atomic<std::uint64_t> reads{0};
    std::atomic<std::uint64_t> writes{0};
    std::atomic<std::uint64_t> wakes{0};
    std::atomic<std::uint64_t> crossings{0};
  };
  Counters& counters() { return counters_; }
  // One writer: the thread that owns this shard.
  static void count(std::atomic<std::uint64_t>& counter) {
    counter.store(counter.load(std::memory_order_relaxed) + 1, std::memory_order_relaxed);
  }
  // The loop of the calling thread, or null.
  [[nodiscard]] static EventLoop* here();

 private:
  struct Letter {
    Letter* next;
    Work work;
    TurnMeter::Attribution attribution;  // of the sender
  };
  struct Releases {
    EventLoop* home;
    std::vector<BufferBlock*> blocks;
  };

  struct Yielded {
    std::coroutine_handle<> handle;
    TurnMeter::Attribution attribution;
  };

  [[nodiscard]] bool has_queued() const { return !local_.empty() || !posted_.empty(); }
  [[nodiscard]] bool has_work() const { return has_queued() || !yielded_.empty(); }
  void begin_slice();
  // Returns whether the slice has time for another task.
  bool end_task();
  void run_queued();
  void run_yielded(std::size_t count);
  void fire_timers();
  void take_inbox();
  void flush_releases();
  void dispatch(std::uint32_t events, Watch* watch, Gathering& gathering);

  const Clock* clock_;
  int epoll_ = -1;
  int wake_event_ = -1;
  int alarm_ = -1;                         // a timerfd
  std::optional<MonotonicTime> alarm_at_;  // until it has rung
  Watch rung_;                             // names it among the descriptors
  bool has_alarm_rung_ = false;            // since the last turn
  bool is_stopped_ = false;
  bool has_crossed_ = false;
  std::optional<std::uint64_t> waited_before_;  // this turn
  std::deque<std::coroutine_handle<>> local_;
  std::deque<Work> posted_;
  std::deque<Yielded> yielded_;
  MonotonicTime slice_end_;
  std::uint64_t unfinished_turns_ = 0;  // since the run queue was last empty
  TimerHeap timers_;
  int turns_behind_ = 0;     // since a timer was due that is late
  MonotonicTime caught_up_;  // after the last stop
  std::vector<Releases> releases_;
  alignas(64) std::atomic<Letter*> inbox_{nullptr};  // newest first
  std::atomic<Poller*> poller_{nullptr};
  alignas(64) Counters counters_;
};

// co_await Until{&readiness}: suspends until the loop finds the descriptor ready, or wake().
struct Until {
  Readiness* readiness;
  [[nodiscard]] bool await_ready() const noexcept { return readiness->ready; }
  void await_suspend(std::coroutine_handle<> waiter) const {
    DOHLE_CHECK(!readiness->waiter);
    readiness->waiter = waiter;
  }
  void await_resume() const noexcept {}
};

}  // namespace dohle::runtime
