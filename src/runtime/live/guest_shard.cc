#include <runtime/live/guest_shard.h>

#include <pthread.h>
#include <signal.h>

#include <array>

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

// Runs turns until `done` says so, which is asked after each.
void run_until(LiveShard& shard, const std::function<bool()>& done) {
  const std::array loops{&shard.executor()};
  for (;;) {
    shard.executor().turn();
    if (done()) return;
    shard.poller().poll(loops, true);
  }
}

}  // namespace

GuestShard::GuestShard(Drive drive) : files_(make_system_files()) {
  const SignalsBlocked blocked;
  resolver_ = std::make_unique<LiveIoThread>("dohle-resolver");
  shard_ = std::make_unique<LiveShard>(0, LiveOptions{}, *files_, *resolver_);
  shard_->executor().set_poller(&shard_->poller());
  if (drive == Drive::kByCaller) return;
  thread_ = std::thread([this] {
    pthread_setname_np(pthread_self(), "dohle");
    const Inside inside(*shard_);
    run_until(*shard_, [this] { return shard_->executor().is_stopped(); });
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
  constexpr int kMaxTurns = 64;
  EventLoop& loop = shard_->executor();
  const std::array loops{&loop};
  for (int turns = 0; turns < kMaxTurns; ++turns) {
    loop.turn();
    if (shard_->poller().poll(loops, false) > 0 || loop.is_runnable()) continue;
    if (shard_->poller().prepare_sleep(loops)) return;
  }
  loop.nudge();  // others in the calling thread have their turn first
}

bool GuestShard::work_until(const std::function<bool()>& done, std::optional<Duration> at_most) {
  const Inside inside(*shard_);
  bool late = false;
  const TimerId timer = at_most ? shard_->executor().start_timer(*at_most, [&late] { late = true; }) : kNoTimer;
  bool is_done = false;
  run_until(*shard_, [&] { return (is_done = done()) || late; });
  if (at_most) shard_->executor().cancel_timer(timer);
  return is_done;
}

}  // namespace dohle::runtime
