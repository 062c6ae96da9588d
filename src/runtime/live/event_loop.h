// EventLoop: one shard's thread. Runs what is queued, fires timers, waits for descriptors with epoll.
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
#include <functional>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include <base/buffer.h>
#include <base/check.h>
#include <runtime/executor.h>
#include <runtime/live/live_shards.h>

#include "gathering.h"
#include "timer_heap.h"
#include "turn_executor.h"

struct epoll_event;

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

class EventLoop final : public TurnExecutor {
 public:
  EventLoop(const Clock& clock, std::size_t shard_count, Duration spin);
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

  // Runs until stop(), in the calling thread, which becomes this shard's.
  void run();
  // From any thread.
  void stop() {
    post([this] { stopping_ = true; });
  }
  // For a thread that has other things to do too (GuestShard). Inside enter().
  // Turns until `done` says so, which is asked after each.
  void run_until(const std::function<bool()>& done);
  // Does what is due without waiting, then arms the descriptor: readable once there is more.
  void work_off();
  // Makes the descriptor readable: work was queued by a thread that does not go on with it.
  void nudge();
  [[nodiscard]] int descriptor() const { return epoll_; }
  // Makes the calling thread this shard's, or no shard's again.
  void enter();
  static void leave();
  // Drops what is queued, unrun. After run(), inside enter().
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
  // One writer: this shard's thread.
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
  // Everything that is due, apart from what the descriptors have.
  void turn();
  void begin_slice();
  // Returns whether the slice has time for another task.
  bool end_task();
  void run_queued();
  void run_yielded(std::size_t count);
  void fire_timers();
  void take_inbox();
  void flush_releases();
  [[nodiscard]] bool spin_for_letters() const;
  // Wakes the loop, if it sleeps, when the next timer is due.
  void set_alarm();
  // Gives how many descriptors had something.
  int poll(bool may_wait = true);
  // What there is to read and write, into `events`. May wait for it when `may_sleep`.
  [[nodiscard]] int wait(std::span<epoll_event> events, bool may_sleep);
  // True when a letter came meanwhile.
  [[nodiscard]] bool leave_sockets_alone();
  void dispatch(std::uint32_t events, Watch* watch);

  const Clock* clock_;
  std::size_t shard_count_;
  Duration spin_;
  int epoll_ = -1;
  int wake_event_ = -1;
  int alarm_ = -1;                         // a timerfd
  std::optional<MonotonicTime> alarm_at_;  // until it has rung
  Watch rung_;                             // names it among the descriptors
  bool stopping_ = false;
  bool crossed_ = false;                        // messages went to another shard since the last wait
  std::optional<std::uint64_t> waited_before_;  // this turn
  std::deque<std::coroutine_handle<>> local_;
  std::deque<Work> posted_;
  std::deque<Yielded> yielded_;
  MonotonicTime slice_end_;
  std::uint64_t unfinished_turns_ = 0;  // since the run queue was last empty
  TimerHeap timers_;
  Gathering gathering_;
  int turns_behind_ = 0;     // since a timer was due that is late
  MonotonicTime caught_up_;  // after the last stop
  std::vector<Releases> releases_;
  alignas(64) std::atomic<Letter*> inbox_{nullptr};  // newest first
  std::atomic<bool> sleeping_{false};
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
