#include "event_loop.h"

#include <poll.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/timerfd.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <memory>

#include <base/check.h>
#include <base/log.h>

namespace dohle::runtime {
namespace {

constexpr std::uint32_t kBothWays = EPOLLIN | EPOLLOUT | EPOLLRDHUP | EPOLLET;

thread_local EventLoop* this_loop = nullptr;

// Answers leave at the end of a turn, so that whoever comes first waits for all that are taken with it.
constexpr int kEventsPerPoll = 16;
constexpr Duration kTimeSlice = std::chrono::milliseconds(2);
// The time that a task may use even if it begins at the end of a slice.
constexpr Duration kMinTaskTime = std::chrono::milliseconds(1);
// An ordinary peak of requests is served within fewer turns.
constexpr std::uint64_t kTurnsUntilBacklog = 8;
// A timer that is so late tells that the thread was stopped, by its disk or its host. What came meanwhile, a heartbeat
// perhaps, is read first, for so many turns at most. Or it has too much to do: then timers must not wait each time.
constexpr Duration kStopped = std::chrono::milliseconds(100);
constexpr int kTurnsToCatchUp = 64;
constexpr Duration kBetweenStops = std::chrono::seconds(10);

// On a processor.
Duration time_of_this_thread() {
  timespec time{};
  DOHLE_CHECK(clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time) == 0);
  return std::chrono::seconds(time.tv_sec) + std::chrono::nanoseconds(time.tv_nsec);
}

}  // namespace

EventLoop::EventLoop(const Clock& clock, std::size_t shard_count, Duration spin)
    : clock_(&clock), shard_count_(shard_count), spin_(spin) {
  epoll_ = epoll_create1(EPOLL_CLOEXEC);
  wake_event_ = eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC);
  alarm_ = timerfd_create(CLOCK_MONOTONIC, TFD_NONBLOCK | TFD_CLOEXEC);
  DOHLE_CHECK(epoll_ >= 0 && wake_event_ >= 0 && alarm_ >= 0);
  // Edge-triggered: every write to the one and every ring of the other is an event, and neither need be read.
  epoll_event event{.events = EPOLLIN | EPOLLET, .data = {.ptr = nullptr}};
  DOHLE_CHECK(epoll_ctl(epoll_, EPOLL_CTL_ADD, wake_event_, &event) == 0);
  event.data.ptr = &rung_;
  DOHLE_CHECK(epoll_ctl(epoll_, EPOLL_CTL_ADD, alarm_, &event) == 0);
}

EventLoop::~EventLoop() {
  ::close(alarm_);
  ::close(wake_event_);
  ::close(epoll_);
}

EventLoop* EventLoop::here() { return this_loop; }

void EventLoop::enter() {
  this_loop = this;
  set_current(this);
}

void EventLoop::leave() {
  this_loop = nullptr;
  set_current(nullptr);
}

void EventLoop::clear() {
  DOHLE_CHECK(here() == this);
  do {
    flush_releases();
    take_inbox();
    while (!posted_.empty()) posted_.pop_front();
    timers_ = TimerHeap();
  } while (!posted_.empty() || inbox_.load() != nullptr);
  local_.clear();
}

void EventLoop::post(Work work) {
  if (this_loop == this) {
    posted_.push_back(std::move(work));
    return;
  }
  if (this_loop != nullptr) {
    this_loop->crossed_ = true;
    count(this_loop->counters_.crossings);
  }
  auto* letter = new Letter{inbox_.load(std::memory_order_relaxed), std::move(work),
                            this_loop == nullptr ? TurnMeter::Attribution{} : this_loop->meter().attribution()};
  while (!inbox_.compare_exchange_weak(letter->next, letter)) {
  }
  if (sleeping_.load() && sleeping_.exchange(false)) {
    counters_.wakes.fetch_add(1, std::memory_order_relaxed);
    nudge();
  }
}

TimerId EventLoop::start_timer(Duration after, Work work) {
  DOHLE_CHECK(here() == this);
  return timers_.add(clock_->now() + std::max(after, Duration{0}), std::move(work));
}

void EventLoop::take_inbox() {
  if (inbox_.load(std::memory_order_relaxed) == nullptr) return;
  Letter* newest = inbox_.exchange(nullptr);
  Letter* oldest = nullptr;
  while (newest != nullptr) {
    Letter* next = std::exchange(newest->next, oldest);
    oldest = std::exchange(newest, next);
  }
  while (oldest != nullptr) {
    std::unique_ptr<Letter> letter(std::exchange(oldest, oldest->next));
    posted_.emplace_back([this, letter = std::move(letter)] {
      meter().attribute(letter->attribution);
      letter->work();
    });
  }
}

void EventLoop::fire_timers() {
  const auto next = timers_.next();
  if (!next || (alarm_at_ && *alarm_at_ <= *next)) return;  // the alarm tells when it is time
  const MonotonicTime now = clock_->now();
  const bool was_stopped = now - *next > kStopped && now - caught_up_ > kBetweenStops;
  if (was_stopped && ++turns_behind_ <= kTurnsToCatchUp) return;
  if (std::exchange(turns_behind_, 0) > 0) caught_up_ = now;
  // Timers started by these wait for the next turn: they are due later than `now`, or come after a look at the rest.
  for (std::size_t most = timers_.size(); most > 0; --most) {
    auto work = timers_.pop_due(now);
    if (!work) return;
    (*work)();
    if (!end_task()) return;
  }
}

void EventLoop::begin_slice() { slice_end_ = meter().task_began() + kTimeSlice; }

bool EventLoop::is_turn_over() { return clock_->now() >= std::max(slice_end_, meter().task_began() + kMinTaskTime); }

bool EventLoop::is_backlogged() { return unfinished_turns_ >= kTurnsUntilBacklog; }

bool EventLoop::end_task() {
  const MonotonicTime now = clock_->now();
  meter().end_task(now);
  return now < slice_end_;
}

// The slice may end only after both queues have had a task.
void EventLoop::run_queued() {
  begin_slice();
  for (bool has_time = true; has_time && has_queued();) {
    if (!local_.empty()) {
      const auto handle = local_.front();
      local_.pop_front();
      handle.resume();
      has_time = end_task();
    }
    if (!posted_.empty()) {
      {
        Work work = std::move(posted_.front());
        posted_.pop_front();
        work();
      }
      has_time = end_task();
    }
  }
  unfinished_turns_ = has_queued() ? unfinished_turns_ + 1 : 0;
}

void EventLoop::run_yielded(std::size_t count) {
  begin_slice();
  for (bool has_time = true; has_time && count > 0; --count) {
    const auto handle = yielded_.front().handle;
    meter().attribute(yielded_.front().attribution);
    yielded_.pop_front();
    handle.resume();
    has_time = end_task();
  }
}

void EventLoop::turn() {
  const std::size_t yielded_before_poll = yielded_.size();
  meter().begin_turn(clock_->now());
  begin_slice();
  take_inbox();
  fire_timers();
  run_queued();
  run_yielded(yielded_before_poll);
  flush_releases();
  if (const auto report = meter().end_turn()) log::at(report->level, "runtime", "{}", report->text);
}

void EventLoop::run() {
  enter();
  while (!stopping_) {
    turn();
    poll();
  }
  flush_releases();
  leave();
}

void EventLoop::run_until(const std::function<bool()>& done) {
  for (;;) {
    turn();
    if (done()) return;
    poll();
  }
}

void EventLoop::work_off() {
  constexpr int kMostTurns = 64;
  for (int turns = 0; turns < kMostTurns; ++turns) {
    turn();
    if (poll(false) > 0 || has_work()) continue;
    set_alarm();
    sleeping_.store(true);
    if (inbox_.load() == nullptr) return;
    sleeping_.store(false, std::memory_order_relaxed);
  }
  nudge();  // others in the calling thread have their turn first
}

void EventLoop::nudge() {
  const std::uint64_t one = 1;
  DOHLE_CHECK(::write(wake_event_, &one, sizeof(one)) == sizeof(one) || errno == EAGAIN);
}

// The kernel is told of a deadline once, not at each wait: a virtual machine pays for setting its clock. One that was
// cancelled since wakes the loop for nothing.
void EventLoop::set_alarm() {
  const auto next = timers_.next();
  if (!next || (alarm_at_ && *alarm_at_ <= *next)) return;
  alarm_at_ = next;
  constexpr std::int64_t kSecond = 1'000'000'000;
  const std::int64_t ns = std::max<std::int64_t>(1, (*next - clock_->now()).count());
  const itimerspec when{.it_interval = {}, .it_value = {ns / kSecond, ns % kSecond}};
  DOHLE_CHECK(timerfd_settime(alarm_, 0, &when, nullptr) == 0);
}

bool EventLoop::spin_for_letters() const {
  const MonotonicTime end = clock_->now() + spin_;
  do {
    for (int i = 0; i < 32; ++i) {
      if (inbox_.load(std::memory_order_relaxed) != nullptr) return true;
#if defined(__x86_64__)
      __builtin_ia32_pause();
#elif defined(__aarch64__)
      asm volatile("yield");
#endif
    }
  } while (clock_->now() < end);
  return false;
}

int EventLoop::poll(bool may_wait) {
  bool may_sleep = may_wait && !stopping_ && !has_work();
  if (may_sleep && std::exchange(crossed_, false) && shard_count_ > 1) may_sleep = !spin_for_letters();
  if (may_sleep) {
    set_alarm();
    sleeping_.store(true);
    may_sleep = inbox_.load() == nullptr;
  }
  std::array<epoll_event, kEventsPerPoll> events;  // NOLINT: filled by the kernel
  const int got = wait(events, may_sleep);
  sleeping_.store(false, std::memory_order_relaxed);
  waited_before_.reset();
  // No coroutine runs in this loop, so that none can take away a Watch that a later event names.
  for (int i = 0; i < got; ++i) dispatch(events[i].events, static_cast<Watch*>(events[i].data.ptr));
  return got;
}

int EventLoop::wait(std::span<epoll_event> events, bool may_sleep) {
  const auto look = [&](int timeout) {
    count(counters_.polls);
    return epoll_wait(epoll_, events.data(), static_cast<int>(events.size()), timeout);
  };
  if (may_sleep && gathering_.pays()) {
    if (const int got = look(0); got != 0) return got;
    if (leave_sockets_alone()) return 0;
  }
  return look(may_sleep ? -1 : 0);
}

bool EventLoop::leave_sockets_alone() {
  pollfd letters{.fd = wake_event_, .events = POLLIN, .revents = 0};
  constexpr timespec kMoment{.tv_sec = 0, .tv_nsec = Gathering::kMoment.count()};
  if (ppoll(&letters, 1, &kMoment, nullptr) <= 0) return false;
  // Unread it would end the next moment too.
  std::uint64_t count = 0;
  return ::read(wake_event_, &count, sizeof(count)) == sizeof(count);
}

void EventLoop::dispatch(std::uint32_t events, Watch* watch) {
  if (watch == nullptr) return;  // woken for a letter
  if (watch == &rung_) return alarm_at_.reset();
  constexpr std::uint32_t kEnd = EPOLLRDHUP | EPOLLHUP | EPOLLERR;
  if ((events & kEnd) != 0) watch->hung_up = true;
  const auto set_ready = [this](Readiness& readiness) {
    readiness.ready = true;
    if (readiness.waiter) local_.push_back(std::exchange(readiness.waiter, nullptr));
  };
  if ((events & EPOLLIN) != 0 && gathering_.hear(watch->heard)) gathering_.look(clock_->now(), time_of_this_thread());
  if ((events & (EPOLLIN | kEnd)) != 0) set_ready(watch->readable);
  if ((events & (EPOLLOUT | EPOLLHUP | EPOLLERR)) != 0) set_ready(watch->writable);
}

void EventLoop::add(int descriptor, Watch& watch) {
  epoll_event event{.events = kBothWays, .data = {.ptr = &watch}};
  DOHLE_CHECK(epoll_ctl(epoll_, EPOLL_CTL_ADD, descriptor, &event) == 0);
}

void EventLoop::remove(int descriptor) { DOHLE_CHECK(epoll_ctl(epoll_, EPOLL_CTL_DEL, descriptor, nullptr) == 0); }

void EventLoop::wake(Watch& watch) {
  for (auto* readiness : {&watch.readable, &watch.writable}) {
    if (readiness->waiter) resume_later(std::exchange(readiness->waiter, nullptr));
  }
}

void EventLoop::send_release(EventLoop& home, BufferBlock* block) {
  for (auto& entry : releases_) {
    if (entry.home != &home) continue;
    entry.blocks.push_back(block);
    return;
  }
  releases_.push_back({&home, {block}});
}

void EventLoop::flush_releases() {
  for (auto& entry : releases_) {
    if (entry.blocks.empty()) continue;
    entry.home->post([blocks = std::exchange(entry.blocks, {})] {
      for (auto* block : blocks) BufferHome::release_now(block);
    });
  }
}

}  // namespace dohle::runtime
