// GroupCommit: who waits for a log to be durable, and the rounds of its syncs. Rounds may overlap, and finish in the
// order in which they began.
#pragma once

#include <cstddef>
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

  // Each runner calls start(), then runs one round after the other, and calls stop(). The last one stays while a round
  // is due.
  [[nodiscard]] std::size_t runners() const { return runners_; }
  void start() { ++runners_; }
  // Returns the number of the round.
  [[nodiscard]] std::uint64_t begin_round();
  // A round may finish only if it is the oldest.
  [[nodiscard]] bool is_oldest(std::uint64_t round) const { return round == finished_ + 1; }
  [[nodiscard]] runtime::Future<Result<>> wait_until_oldest(std::uint64_t round);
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
  std::uint64_t round_ = 0;     // that began last
  std::uint64_t finished_ = 0;  // that finished last
  std::uint8_t runners_ = 0;
  bool is_asked_ = false;
};

}  // namespace dohle::storage
