#include <runtime/sync.h>

#include <utility>

namespace dohle::runtime {

namespace detail {

StopLink::StopLink(StopLink&& other) noexcept { *this = std::move(other); }

StopLink& StopLink::operator=(StopLink&& other) noexcept {
  if (this == &other) return *this;
  unlink();
  link_before(other);
  other.unlink();
  return *this;
}

StopLink::~StopLink() { unlink(); }

void StopLink::link_before(StopLink& position) {
  previous = std::exchange(position.previous, this);
  next = &position;
  previous->next = this;
}

void StopLink::unlink() {
  previous->next = next;
  next->previous = previous;
  previous = next = this;
}

}  // namespace detail

StopRegistration::StopRegistration() = default;
StopRegistration::StopRegistration(StopRegistration&& other) noexcept = default;

// The replaced callback is destroyed last, when both registrations are consistent.
StopRegistration& StopRegistration::operator=(StopRegistration&& other) noexcept {
  const Work replaced = std::exchange(callback_, std::exchange(other.callback_, nullptr));
  StopLink::operator=(std::move(other));
  return *this;
}

// Before the callback is destroyed, because the destructor of a capture may stop the source.
StopRegistration::~StopRegistration() { unlink(); }

void StopRegistration::reset() { *this = StopRegistration(); }

StopSource::~StopSource() {
  while (has_callbacks()) registrations_.next->unlink();
}

void StopSource::stop() {
  stopped_ = true;
  // The list and the running callback are moved to the stack, because a callback may destroy their owners.
  detail::StopLink pending = std::move(registrations_);
  while (pending.is_linked()) {
    auto& registration = static_cast<StopRegistration&>(*pending.next);
    registration.unlink();
    std::exchange(registration.callback_, nullptr)();
  }
}

StopRegistration StopSource::on_stop(Work callback) {
  StopRegistration registration;
  if (stopped_) {
    callback();
  } else {
    registration.callback_ = std::move(callback);
    registration.link_before(registrations_);
  }
  return registration;
}

Task<void> StopSource::wait() {
  Promise<> promise;
  const auto registration = on_stop([&promise] { promise.set(); });
  co_await promise.future();
}

Task<bool> sleep_for(Duration duration, StopSource* stop) {
  if (stop != nullptr && stop->stopped()) co_return false;
  Promise<bool> promise;
  auto future = promise.future();
  Executor* executor = Executor::current();
  const TimerId timer = executor->start_timer(duration, [promise]() mutable { promise.try_set(true); });
  const auto wakeup = stop == nullptr ? StopRegistration() : stop->on_stop([&promise] { promise.try_set(false); });
  const bool passed = co_await future;
  if (!passed) executor->cancel_timer(timer);
  co_return passed;
}

Task<void> Gate::wait_empty() {
  if (count_ == 0) co_return;
  Promise<> promise;
  waiter_ = &promise;
  co_await promise.future();
}

void Gate::leave() {
  if (--count_ == 0 && waiter_ != nullptr) std::exchange(waiter_, nullptr)->set();
}

void Event::set() {
  set_ = true;
  for (auto& waiter : std::exchange(waiters_, {})) waiter.set();
}

Task<void> Event::wait() {
  if (set_) co_return;
  waiters_.emplace_back();
  co_await waiters_.back().future();
}

Task<Mutex::Hold> Mutex::lock() {
  if (held_) {
    waiters_.emplace_back();
    co_await waiters_.back().future();
  }
  held_ = true;
  co_return Hold(*this);
}

void Mutex::unlock() {
  if (waiters_.empty()) {
    held_ = false;
    return;
  }
  Promise<> next = std::move(waiters_.front());
  waiters_.pop_front();
  next.set();  // held_ stays true: the lock is handed over
}

}  // namespace dohle::runtime
