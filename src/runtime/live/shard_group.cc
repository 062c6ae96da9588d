#include "shard_group.h"

#include <algorithm>
#include <utility>

#include <base/check.h>
#include <runtime/wake_batch.h>
#include <unistd.h>

namespace dohle::runtime {
namespace {

// Further passes deliver the messages between the shards before other threads are woken. A task yields only after
// EventLoop::kMinTaskTime, so it does not resume before the next poll.
constexpr int kMaxPasses = 4;
constexpr Duration kTimeForPasses = EventLoop::kMinTaskTime;
// In a round that is overdue, each further turn may take this long.
constexpr Duration kOverdueTurn = std::chrono::milliseconds(1);
constexpr Duration kHalfOverdueTurn{kOverdueTurn.count() / 2};
constexpr Duration kHalfStallLimit{ShardGroup::kStallLimit.count() / 2};
// After this many short waits in a row, the timer keeps running during a wait.
constexpr int kWaitsUntilBusy = 8;

}  // namespace

ShardGroup::~ShardGroup() {
  if (has_peers()) ::close(timer_);
}

void ShardGroup::add(LiveShard& shard) {
  {
    const std::scoped_lock lock(mutex_);
    added_.push_back(&shard);
    poller_->interrupt();
    if (!has_runner_) return set_timer(clock_->now(), Duration{1});
  }
  // The turns of a single shard are not watched. A turn that begins later sees the interrupt.
  if (in_turn_.load() != nullptr && timer_expiry_.load() <= clock_->now()) watch_round(clock_->now());
}

bool ShardGroup::take_over() {
  const std::scoped_lock lock(mutex_);
  if (!std::exchange(has_runner_, true)) return true;
  LiveShard* const stalled = in_turn_.exchange(nullptr);
  if (stalled == nullptr) return false;
  // The pass continues with its successor.
  stalled->executor().set_poller(nullptr);
  std::erase(shards_, stalled);
  std::erase(loops_, &stalled->executor());
  return true;
}

LiveShard* ShardGroup::run_round() {
  for (int pass = 1;; ++pass) {
    for (; next_ < shards_.size(); ++next_) {
      LiveShard& shard = *shards_[next_];
      if (!shard.executor().is_runnable() || run_turn(shard)) continue;
      WakeBatch::send(shard.pending_wakes());
      // take_over() has finished with the shard once it has released the mutex.
      const std::scoped_lock lock(mutex_);
      return &shard;
    }
    next_ = 0;
    if (!has_peers()) return nullptr;
    if (shards_.size() == 1 || pass == kMaxPasses || !has_runnable_shard()) break;
    if (clock_->now() - round_began_ >= kTimeForPasses) break;
  }
  for (LiveShard* const shard : shards_) WakeBatch::send(shard->pending_wakes());
  return nullptr;
}

bool ShardGroup::has_runnable_shard() const { return std::ranges::any_of(loops_, &EventLoop::is_runnable); }

bool ShardGroup::run_turn(LiveShard& shard) {
  const Inside inside(shard);
  if (!has_peers()) {
    shard.executor().turn();
    return true;
  }
  const bool is_shared = shards_.size() > 1;
  const MonotonicTime round_began = round_began_;
  in_turn_.store(&shard);
  if (is_shared || poller_->is_interrupted()) watch_round(round_began);
  {
    const WakeBatch batch(shard.pending_wakes());
    shard.executor().turn();
  }
  LiveShard* expected = &shard;
  return in_turn_.compare_exchange_strong(expected, nullptr);
}

// The timer is renewed only when half of its time has passed, so a busy thread rarely makes the system call.
void ShardGroup::watch_round(MonotonicTime began) {
  const MonotonicTime now = clock_->now();
  if (timer_expiry_.load() >= std::max(began + kHalfStallLimit, now + kHalfOverdueTurn)) return;
  const std::scoped_lock lock(mutex_);
  set_timer(now, std::max(began + kStallLimit - now, kOverdueTurn));
}

void ShardGroup::set_timer(MonotonicTime now, Duration after) {
  timer_expiry_.store(after == Duration{0} ? MonotonicTime{} : now + after);
  if (has_peers()) start_timerfd(timer_, after);
}

std::vector<LiveShard*> ShardGroup::rearrange(const std::function<bool(const LiveShard&)>& stays) {
  std::vector<LiveShard*> candidates;
  {
    const std::scoped_lock lock(mutex_);
    candidates.swap(added_);
  }
  candidates.insert(candidates.end(), shards_.begin(), shards_.end());
  std::ranges::sort(candidates, {}, &LiveShard::id);
  shards_.clear();
  loops_.clear();
  std::vector<LiveShard*> leaving;
  for (LiveShard* const shard : candidates) {
    EventLoop& loop = shard->executor();
    const bool is_kept = !loop.is_stopped() && stays(*shard);
    loop.set_poller(is_kept ? poller_ : nullptr);
    (is_kept ? shards_ : leaving).push_back(shard);
    if (is_kept) loops_.push_back(&loop);
  }
  return leaving;
}

bool ShardGroup::leave_if_empty() {
  if (!shards_.empty()) return false;
  const std::scoped_lock lock(mutex_);
  if (!added_.empty()) return false;
  set_timer({}, Duration{0});
  has_runner_ = false;
  return true;
}

void ShardGroup::wait() {
  if (shards_.empty()) return;  // one has been added
  if (!has_peers()) {
    poller_->poll(loops_, true);
    return;
  }
  // A quiet node stops the timer, which would wake a spare thread for nothing.
  if (short_waits_ < kWaitsUntilBusy && timer_expiry_.load() != MonotonicTime{} && !has_runnable_shard()) {
    const std::scoped_lock lock(mutex_);
    set_timer({}, Duration{0});
  }
  poller_->poll(loops_, true);
  const MonotonicTime previous = std::exchange(round_began_, clock_->now());
  short_waits_ = round_began_ - previous < kHalfStallLimit ? std::min(short_waits_ + 1, kWaitsUntilBusy) : 0;
}

}  // namespace dohle::runtime
