#include "poller.h"

#include <algorithm>

#include <runtime/wake_batch.h>

#include "event_loop.h"

namespace dohle::runtime {

int Poller::poll(std::span<EventLoop* const> loops, bool may_sleep) {
  bool expects_reply = false;
  for (EventLoop* const loop : loops) {
    if (loop->is_runnable()) {
      may_sleep = false;
    } else {
      loop->set_alarm();
      expects_reply = loop->take_has_crossed() || expects_reply;
    }
  }
  may_sleep = may_sleep && !(expects_reply && has_peers_ && spin_for_letters(loops)) && prepare_sleep(loops);
  int events = 0;
  if (may_sleep && gathering_.pays()) {
    events = read_events(loops, 0);
    if (events == 0 && !loops.front()->pause_unless_nudged(Gathering::kMoment)) events = read_events(loops, -1);
  } else {
    events = read_events(loops, may_sleep ? -1 : 0);
  }
  sleeps_on_.store(nullptr, std::memory_order_relaxed);
  return events;
}

bool Poller::prepare_sleep(std::span<EventLoop* const> loops) {
  sleeps_on_.store(loops.front());
  if (!is_interrupted() && std::ranges::none_of(loops, &EventLoop::has_letters)) return true;
  sleeps_on_.store(nullptr, std::memory_order_relaxed);
  return false;
}

// poll(2) needs no registration, so a loop changes its thread without a system call. A single loop saves that call.
int Poller::read_events(std::span<EventLoop* const> loops, int timeout_ms) {
  if (loops.size() == 1) return loops.front()->read_events(timeout_ms, gathering_);
  descriptors_.clear();
  for (const EventLoop* const loop : loops) {
    descriptors_.push_back({.fd = loop->descriptor(), .events = POLLIN, .revents = 0});
  }
  EventLoop::count(loops.front()->counters().polls);
  if (::poll(descriptors_.data(), descriptors_.size(), timeout_ms) <= 0) return 0;
  int events = 0;
  for (std::size_t i = 0; i < loops.size(); ++i) {
    if (descriptors_[i].revents != 0) events += loops[i]->read_events(0, gathering_);
  }
  return events;
}

bool Poller::spin_for_letters(std::span<EventLoop* const> loops) const {
  const MonotonicTime end = clock_->now() + spin_;
  do {
    for (int i = 0; i < 32; ++i) {
      if (std::ranges::any_of(loops, &EventLoop::has_letters)) return true;
#if defined(__x86_64__)
      __builtin_ia32_pause();
#elif defined(__aarch64__)
      asm volatile("yield");
#endif
    }
  } while (clock_->now() < end);
  return false;
}

void Poller::interrupt() {
  is_interrupted_.store(true);
  wake();
}

// A GuestShard has no peers: its callers block until it has run their work, and may then destroy it.
void Poller::wake_soon() {
  if (has_peers_ && WakeBatch::is_open()) {
    WakeBatch::add([this] { wake(); });
  } else {
    wake();
  }
}

void Poller::wake() {
  EventLoop* const loop = sleeps_on_.exchange(nullptr);
  if (loop == nullptr) return;
  loop->counters().wakes.fetch_add(1, std::memory_order_relaxed);
  loop->nudge();
}

}  // namespace dohle::runtime
