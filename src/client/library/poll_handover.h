// A poll ends on the shard, but its records count as received only when the application takes them from the Future.
// Until then they are neither committed nor accepted, and the next poll returns them if the Future does not.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>

#include <dohle/consumer.h>
#include <runtime/live/monitor.h>

#include "loop_core.h"

namespace dohle::v1::detail {

// A consumer's last poll, on its shard.
struct LastPoll {
  std::shared_ptr<Pending<Records>> result;
  Records records = {};                        // empty until the poll has ended
  std::shared_ptr<ReadProgress> reading = {};  // of the application's copy

  // Keeps `polled`, and returns the copy for the application, whose accesses `reading` follows.
  [[nodiscard]] Records hand_over(Records polled);
  // The records, if the application has not asked for them. Its Future then has none.
  [[nodiscard]] Records withdraw() {
    return result != nullptr && result->withdraw() ? std::exchange(records, {}) : Records();
  }
};

// How many records the application has accessed before the first one that it has not; 0 after an exception.
[[nodiscard]] std::size_t accessed_count(const ReadProgress& reading);
// The same without the last of them, at which the application has stopped, unless it has finished the poll.
[[nodiscard]] std::size_t processed_count(const ReadProgress& reading);
[[nodiscard]] bool has_accessed_any(const ReadProgress& reading);

enum class PollState : std::uint8_t {
  kReceived,  // also before the first poll
  kRunning,
  kInFuture,  // it has ended, and the application has its Future
  kDropped,   // it has ended, and its Future is gone
};

[[nodiscard]] inline Error poll_in_progress() {
  return {ErrorCode::kInvalidRequest, "Another poll() of this consumer is in progress"};
}

// The application's side of a consumer. `Own` has poll(result, timeout_ms).
template <typename Own>
class PollingCore : public ClientCore<Own> {
 public:
  using ClientCore<Own>::ClientCore;

  // Call it on the application's thread: by the time that a commit reaches the shard, the records may be received.
  [[nodiscard]] PollState poll_state() {
    const auto hold = monitor_.enter();
    if (result_ == nullptr || result_->is_taken) return PollState::kReceived;
    if (!result_->is_ready()) return PollState::kRunning;
    return future_.expired() ? PollState::kDropped : PollState::kInFuture;
  }

  [[nodiscard]] Future<Records> start_poll(std::int64_t timeout_ms) {
    auto result = std::make_shared<Pending<Records>>(this->loop().weak_from_this());
    const auto owner = std::make_shared<std::shared_ptr<Pending<Records>>>(result);
    {
      const auto hold = monitor_.enter();
      result_ = result;
      future_ = owner;
    }
    this->tell([result, timeout_ms](Own& own) { runtime::spawn(run_poll(own, result, timeout_ms)); });
    return Future<Records>(std::shared_ptr<Outcome<Records>>(owner, result.get()));
  }

 private:
  static runtime::Task<void> run_poll(Own& own, std::shared_ptr<Pending<Records>> result, std::int64_t timeout_ms) {
    if (own.is_closing()) co_return result->set(client_closed());
    const auto pass = own.gate().enter();
    // Two statements, so that the coroutine has released the records before the application gets them.
    Result<Records> polled = co_await own.poll(result, timeout_ms);
    result->set(std::move(polled));
  }

  runtime::Monitor monitor_;  // a callback may commit from the consumer's thread
  std::shared_ptr<Pending<Records>> result_;
  std::weak_ptr<const void> future_;  // expires with the application's Future
};

}  // namespace dohle::v1::detail
