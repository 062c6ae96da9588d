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

#include "thread_resources.h"

namespace dohle::runtime {
namespace {

constexpr std::uint32_t kBothWays = EPOLLIN | EPOLLOUT | EPOLLRDHUP | EPOLLET;

thread_local EventLoop* this_loop = nullptr;

// Answers leave at the end of a turn, so that whoever comes first waits for all that are taken with it.
constexpr int kEventsPerPoll = 16;
constexpr Duration kTimeSlice = std::chrono::milliseconds(2);
// An ordinary peak of requests is served within fewer turns.
constexpr std::uint64_t kTurnsUntilBacklog = 8;
// A timer that is so late tells that the thread was stopped, by its disk or its host. What came meanwhile, a heartbeat
// perhaps, is read first, for so many turns at most. Or it has too much to do: then timers must not wait each time.
constexpr Duration kStopped = std::chrono::milliseconds(100);
constexpr int kTurnsToCatchUp = 64;
constexpr Duration kBetweenStops = std::chrono::seconds(10);

}  // namespace

void start_timerfd(int timer, Duration after) {
  constexpr std::int64_t kSecond = 1'000'000'000;
  const itimerspec when{.it_interval = {}, .it_value = {after.count() / kSecond, after.count() % kSecond}};
  DOHLE_CHECK(timerfd_settime(timer, 0, &when, nullptr) == 0);
}

EventLoop::EventLoop(const Clock& clock) : clock_(&clock) {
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
  auto* letter = new Letter{inbox_.load(std::memory_order_relaxed), std::move(work),
                            this_loop == nullptr ? TurnMeter::Attribution{} : this_loop->meter().attribution()};
  while (!inbox_.compare_exchange_weak(letter->next, letter)) {
  }
  // A thread that takes the loop later looks at its inbox before it sleeps.
  Poller* const poller = poller_.load();
  if (this_loop != nullptr) {
    if (this_loop->poller_.load(std::memory_order_relaxed) != poller) this_loop->has_crossed_ = true;
    count(this_loop->counters_.crossings);
  }
  if (poller != nullptr) poller->notify();
}

void EventLoop::stop() {
  post([this] {
    is_stopped_ = true;
    if (Poller* const poller = poller_.load()) poller->interrupt();
  });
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
  has_alarm_rung_ = false;
  waited_before_.reset();
  meter().begin_turn(clock_->now());
  begin_slice();
  take_inbox();
  fire_timers();
  run_queued();
  run_yielded(yielded_before_poll);
  flush_releases();
  if (const auto report = meter().end_turn()) log::at(report->level, "runtime", "{}", report->text);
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
  start_timerfd(alarm_, std::max(Duration{1}, *next - clock_->now()));
}

int EventLoop::read_events(int timeout_ms, Gathering& gathering) {
  std::array<epoll_event, kEventsPerPoll> events;  // NOLINT: filled by the kernel
  count(counters_.polls);
  const int got = epoll_wait(epoll_, events.data(), kEventsPerPoll, timeout_ms);
  // No coroutine runs in this loop, so that none can take away a Watch that a later event names.
  for (int i = 0; i < got; ++i) dispatch(events[i].events, static_cast<Watch*>(events[i].data.ptr), gathering);
  return got;
}

bool EventLoop::pause_unless_nudged(Duration pause) {
  pollfd letters{.fd = wake_event_, .events = POLLIN, .revents = 0};
  const timespec timeout{.tv_sec = 0, .tv_nsec = pause.count()};
  if (ppoll(&letters, 1, &timeout, nullptr) <= 0) return false;
  // Unread it would end the next moment too.
  std::uint64_t count = 0;
  return ::read(wake_event_, &count, sizeof(count)) == sizeof(count);
}

void EventLoop::dispatch(std::uint32_t events, Watch* watch, Gathering& gathering) {
  if (watch == nullptr) return;  // woken for a letter
  if (watch == &rung_) {
    has_alarm_rung_ = true;
    return alarm_at_.reset();
  }
  constexpr std::uint32_t kEnd = EPOLLRDHUP | EPOLLHUP | EPOLLERR;
  if ((events & kEnd) != 0) watch->hung_up = true;
  const auto set_ready = [this](Readiness& readiness) {
    readiness.ready = true;
    if (readiness.waiter) local_.push_back(std::exchange(readiness.waiter, nullptr));
  };
  if ((events & EPOLLIN) != 0 && gathering.hear(watch->heard)) gathering.look(clock_->now(), cpu_time());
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
