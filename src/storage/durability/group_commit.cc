#include "durability/group_commit.h"

#include <algorithm>
#include <utility>

#include <storage/invariant.h>

namespace dohle::storage {

runtime::Future<Result<>> GroupCommit::wait(Offset up_to, From from) {
  waiters_.push_back({up_to, from == From::kNextSync ? round_ + 1 : 0, {}});
  return waiters_.back().promise.future();
}

std::uint64_t GroupCommit::begin_round() {
  is_asked_ = false;
  return ++round_;
}

runtime::Future<Result<>> GroupCommit::wait_until_oldest(std::uint64_t round) {
  waiters_.push_back({kNoOffset, round - 1, {}});
  return waiters_.back().promise.future();
}

void GroupCommit::finish_round(const Result<>& result, Offset log_end, Offset flushed_end) {
  DOHLE_INVARIANT(finished_ < round_ && round_ - finished_ <= runners_);
  ++finished_;
  for (auto& waiter : waiters_) {
    const bool is_covered = waiter.round <= finished_ && std::min(waiter.up_to, log_end) <= flushed_end;
    if (!result || is_covered) waiter.promise.set(result);
  }
  std::erase_if(waiters_, [](const Waiter& waiter) { return waiter.promise.is_set(); });
  if (listener_) listener_(result);
}

void GroupCommit::stop() {
  DOHLE_INVARIANT(round_ - finished_ < runners_);  // every unfinished round keeps its runner
  if (--runners_ == 0 && idle_) std::exchange(idle_, std::nullopt)->set();
}

runtime::Task<void> GroupCommit::wait_idle() {
  if (runners_ == 0) co_return;
  auto future = idle_.emplace().future();
  co_await future;
}

}  // namespace dohle::storage
