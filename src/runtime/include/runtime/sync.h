// Waiting and stopping inside one shard.
#pragma once

#include <coroutine>
#include <cstddef>
#include <deque>
#include <functional>
#include <map>

#include <base/result.h>
#include <runtime/executor.h>
#include <runtime/future.h>
#include <runtime/task.h>

namespace dohle::runtime {

namespace detail {

// A node of a circular list. It points to itself while it is in no list, and a move takes over its position.
struct StopLink {
  StopLink() = default;
  StopLink(StopLink&& other) noexcept;
  StopLink& operator=(StopLink&& other) noexcept;
  ~StopLink();
  [[nodiscard]] bool is_linked() const { return next != this; }
  void link_before(StopLink& position);
  void unlink();

  StopLink* previous = this;
  StopLink* next = this;
};

}  // namespace detail

// Owns a callback of a StopSource, which does not run once this is destroyed, reset or assigned to. Declare it after
// everything that the callback uses. It may outlive the source. While the callback is pending, use it only on the
// source's shard.
class [[nodiscard]] StopRegistration : private detail::StopLink {
 public:
  StopRegistration();
  StopRegistration(StopRegistration&& other) noexcept;
  StopRegistration& operator=(StopRegistration&& other) noexcept;
  ~StopRegistration();
  void reset();

 private:
  friend class StopSource;
  Work callback_;
};

// Cancellation: a source is stopped once; callbacks registered on it run then, in order of registration.
class StopSource {
 public:
  StopSource() = default;
  StopSource(const StopSource&) = delete;
  StopSource& operator=(const StopSource&) = delete;
  ~StopSource();  // runs no callback
  [[nodiscard]] bool stopped() const { return stopped_; }
  // A callback may destroy any registration, including its own, or the source. Those still registered run regardless.
  void stop();
  // Runs `callback` at stop(), or at once when already stopped.
  StopRegistration on_stop(Work callback);
  // Completes when the source is stopped.
  [[nodiscard]] Task<void> wait();
  // Whether stop() would run a callback.
  [[nodiscard]] bool has_callbacks() const { return registrations_.is_linked(); }

 private:
  bool stopped_ = false;
  detail::StopLink registrations_;
};

// Sleeps on the calling shard. True when the time passed, false when `stop` (may be null) came first.
[[nodiscard]] Task<bool> sleep_for(Duration duration, StopSource* stop = nullptr);

// co_await yield(): lets everything that is queued on this shard run first.
struct Yield {
  [[nodiscard]] bool await_ready() const noexcept { return false; }
  void await_suspend(std::coroutine_handle<> waiter) const { Executor::current()->resume_later(waiter); }
  void await_resume() const noexcept {}
};
[[nodiscard]] inline Yield yield() { return {}; }

// Gate: counts what is in flight so that an owner can wait for it before it dies.
class Gate {
 public:
  class Pass {
   public:
    explicit Pass(Gate& gate) : gate_(&gate) { ++gate.count_; }
    Pass(Pass&& other) noexcept : gate_(std::exchange(other.gate_, nullptr)) {}
    Pass& operator=(Pass&&) = delete;
    ~Pass() {
      if (gate_ != nullptr) gate_->leave();
    }

   private:
    Gate* gate_;
  };
  [[nodiscard]] Pass enter() { return Pass(*this); }
  [[nodiscard]] std::size_t count() const { return count_; }
  // Completes when nothing is inside. One waiter.
  [[nodiscard]] Task<void> wait_empty();

 private:
  void leave();
  std::size_t count_ = 0;
  Promise<>* waiter_ = nullptr;
};

// Event: many waiters, woken together; set() latches until reset().
class Event {
 public:
  void set();
  void reset() { set_ = false; }
  [[nodiscard]] bool is_set() const { return set_; }
  [[nodiscard]] Task<void> wait();

 private:
  bool set_ = false;
  std::deque<Promise<>> waiters_;
};

// Mutex: coroutines take turns, first come first served.
class Mutex {
 public:
  class Hold {
   public:
    explicit Hold(Mutex& mutex) : mutex_(&mutex) {}
    Hold(Hold&& other) noexcept : mutex_(std::exchange(other.mutex_, nullptr)) {}
    Hold& operator=(Hold&&) = delete;
    ~Hold() {
      if (mutex_ != nullptr) mutex_->unlock();
    }

   private:
    Mutex* mutex_;
  };
  [[nodiscard]] Task<Hold> lock();
  [[nodiscard]] bool is_held() const { return held_; }

 private:
  void unlock();
  bool held_ = false;
  std::deque<Promise<>> waiters_;
};

}  // namespace dohle::runtime
