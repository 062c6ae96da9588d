#include "durability/group_commit.h"

#include <algorithm>
#include <utility>

namespace dohle::storage {

runtime::Future<Result<>> GroupCommit::wait(Offset up_to, From from) {
  runtime::Promise<Result<>> promise;
  auto future = promise.future();
  waiters_.push_back({up_to, from == From::kNextSync ? round_ + 1 : 0, std::move(promise)});
  return future;
}

void GroupCommit::begin_round() {
  is_asked_ = false;
  ++round_;
}

void GroupCommit::finish_round(const Result<>& result, Offset log_end, Offset flushed_end) {
  std::vector<Waiter> left;
  for (auto& waiter : waiters_) {
    if (!result) {
      waiter.promise.set(result);
    } else if (waiter.round <= round_ && std::min(waiter.up_to, log_end) <= flushed_end) {
      waiter.promise.set(Result<>{});
    } else {
      left.push_back(std::move(waiter));
    }
  }
  waiters_ = std::move(left);
  if (listener_) listener_(result);
}

void GroupCommit::stop() {
  is_running_ = false;
  if (idle_) std::exchange(idle_, std::nullopt)->set();
}

runtime::Task<void> GroupCommit::wait_idle() {
  if (!is_running_) co_return;
  auto future = idle_.emplace().future();
  co_await future;
}

}  // namespace dohle::storage
