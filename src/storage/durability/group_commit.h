// GroupCommit: who waits for a log to be durable, and the turns of its syncs. One runs at a time; whoever comes while
// it does shares the next one.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include <base/ids.h>
#include <base/result.h>
#include <runtime/future.h>
#include <runtime/task.h>

namespace dohle::storage {

class GroupCommit {
 public:
  enum class From : std::uint8_t {
    kAnySync,   // one that runs will do, if it holds what is waited for
    kNextSync,  // more than records is to be durable: one that runs does not
                // cover it
  };
  [[nodiscard]] runtime::Future<Result<>> wait(Offset up_to, From from = From::kAnySync);
  // One more sync, for nobody in particular.
  void ask() { is_asked_ = true; }
  void set_listener(std::function<void(const Result<>&)> listener) { listener_ = std::move(listener); }

  // Whoever asks or waits runs the syncs, unless somebody does: start(), then round by round while one is due, stop().
  [[nodiscard]] bool is_running() const { return is_running_; }
  void start() { is_running_ = true; }
  void begin_round();
  // Tells those for whom it was the last one, and the listener.
  void finish_round(const Result<>& result, Offset log_end, Offset flushed_end);
  [[nodiscard]] bool is_due() const { return !waiters_.empty() || is_asked_; }
  void stop();
  // Until none runs. One waiter.
  [[nodiscard]] runtime::Task<void> wait_idle();

 private:
  struct Waiter {
    Offset up_to;
    std::uint64_t round = 0;  // an earlier one does not count
    runtime::Promise<Result<>> promise;
  };
  std::vector<Waiter> waiters_;
  std::function<void(const Result<>&)> listener_;
  std::optional<runtime::Promise<>> idle_;
  std::uint64_t round_ = 0;  // that runs, or ran last
  bool is_running_ = false;
  bool is_asked_ = false;
};

}  // namespace dohle::storage
