#include <runtime/live/guest_shard.h>

#include <pthread.h>
#include <signal.h>

#include <base/check.h>
#include <runtime/live/monitor.h>
#include <runtime/live/system.h>

#include "live_io_thread.h"
#include "live_shard.h"

namespace dohle::runtime {

namespace {

// Signals are for the program's own threads.
class SignalsBlocked {
 public:
  SignalsBlocked() {
    sigset_t all;
    sigfillset(&all);
    DOHLE_CHECK(pthread_sigmask(SIG_SETMASK, &all, &before_) == 0);
  }
  ~SignalsBlocked() { pthread_sigmask(SIG_SETMASK, &before_, nullptr); }
  SignalsBlocked(const SignalsBlocked&) = delete;
  SignalsBlocked& operator=(const SignalsBlocked&) = delete;

 private:
  sigset_t before_{};
};

}  // namespace

GuestShard::GuestShard(Drive drive) : files_(make_system_files()) {
  const SignalsBlocked blocked;
  resolver_ = std::make_unique<LiveIoThread>("dohle-resolver");
  shard_ = std::make_unique<LiveShard>(0, LiveOptions{}, *files_, *resolver_);
  if (drive == Drive::kByCaller) return;
  thread_ = std::thread([this] {
    pthread_setname_np(pthread_self(), "dohle");
    const Inside inside(*shard_);
    shard_->executor().run();
  });
}

GuestShard::~GuestShard() {
  DOHLE_CHECK(!is_here());
  if (thread_.joinable()) {
    shard_->executor().stop();
    thread_.join();
  }
  resolver_.reset();
  const Inside inside(*shard_);
  shard_->executor().clear();
}

Shard& GuestShard::shard() { return *shard_; }
bool GuestShard::has_thread() const { return thread_.joinable(); }
bool GuestShard::is_here() { return EventLoop::here() == &shard_->executor(); }
int GuestShard::descriptor() const { return shard_->executor().descriptor(); }

void GuestShard::run(Work work) {
  if (is_here()) return work();
  if (!has_thread()) {
    const Inside inside(*shard_);
    work();
    return shard_->executor().nudge();
  }
  Monitor monitor;
  bool done = false;
  shard_->executor().post([&] {
    work();
    const auto hold = monitor.enter();
    done = true;
    monitor.notify();
  });
  const auto hold = monitor.enter();
  while (!done) monitor.wait(std::nullopt);
}

void GuestShard::work_off() {
  const Inside inside(*shard_);
  shard_->executor().work_off();
}

bool GuestShard::work_until(const std::function<bool()>& done, std::optional<Duration> at_most) {
  const Inside inside(*shard_);
  bool late = false;
  const TimerId timer = at_most ? shard_->executor().start_timer(*at_most, [&late] { late = true; }) : kNoTimer;
  bool is_done = false;
  shard_->executor().run_until([&] { return (is_done = done()) || late; });
  if (at_most) shard_->executor().cancel_timer(timer);
  return is_done;
}

}  // namespace dohle::runtime
