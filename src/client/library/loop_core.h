// LoopCore: the shard that clients of the public library live on, and what moves between it and the program's threads.
// Whatever belongs to a client (a Tenant) is touched on the shard only.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>

#include <base/log.h>
#include <dohle/future.h>
#include <dohle/loop.h>
#include <runtime/live/guest_shard.h>
#include <runtime/live/monitor.h>
#include <runtime/sync.h>
#include <runtime/task.h>

namespace dohle::v1::detail {

// What a client is on its shard.
class Tenant {
 public:
  virtual ~Tenant() = default;
  // Ends it within about `timeout_ms`; whoever asks later waits for the same end.
  [[nodiscard]] runtime::Task<void> close(std::int64_t timeout_ms);
  [[nodiscard]] bool is_closing() const { return closing_; }
  // What is inside keeps the client from ending.
  [[nodiscard]] runtime::Gate& gate() { return gate_; }
  // For a client that the program has dropped without a word.
  [[nodiscard]] virtual std::int64_t patience_ms() const = 0;

 protected:
  [[nodiscard]] virtual runtime::Task<void> end(std::int64_t timeout_ms) = 0;

 private:
  bool closing_ = false;
  runtime::Event closed_;
  runtime::Gate gate_;
};

class LoopCore : public std::enable_shared_from_this<LoopCore> {
 public:
  explicit LoopCore(runtime::GuestShard::Drive drive) : guest_(drive) {}
  // Works until all tenants have ended.
  ~LoopCore();
  LoopCore(const LoopCore&) = delete;
  LoopCore& operator=(const LoopCore&) = delete;
  // That of `loop`; without one a new one with a thread.
  [[nodiscard]] static std::shared_ptr<LoopCore> of(const Loop* loop);

  [[nodiscard]] runtime::GuestShard& guest() { return guest_; }
  [[nodiscard]] runtime::Shard& shard() { return guest_.shard(); }
  // Runs `work` on the shard, in the order of these calls: at once where the calling thread drives it.
  void start(runtime::Work work);
  // Runs `work` on the shard, later in any case.
  void post(runtime::Work work) { shard().executor().post(std::move(work)); }
  // Ends a tenant. Where the shard has a thread this waits for it.
  void retire(std::shared_ptr<Tenant> tenant);

 private:
  runtime::Task<void> see_off(std::shared_ptr<Tenant> tenant, runtime::Work done);
  runtime::GuestShard guest_;
  int leaving_ = 0;  // tenants that the program has dropped; on the shard
};

// Runs what belongs to the program. An exception ends here.
template <typename F>
void guarded(std::string_view what, const F& callback) {
  try {
    callback();
  } catch (const std::exception& thrown) {
    log::error("client", "{} threw an exception, which is ignored: {}", what, thrown.what());
  } catch (...) {
    log::error("client", "{} threw an unknown exception, which is ignored", what);
  }
}

// The client's end of a Future: set on the shard, waited for anywhere.
template <typename T>
class Pending final : public Outcome<T> {
 public:
  explicit Pending(std::weak_ptr<LoopCore> loop) : loop_(std::move(loop)) {}

  void set(Result<T> result) {
    std::function<void()> go_on;
    {
      const auto hold = monitor_.enter();
      this->value.emplace(std::move(result));
      ready_ = true;
      go_on = std::exchange(go_on_, nullptr);
      monitor_.notify();
    }
    if (!go_on) return;
    runtime::Executor::current()->post([go_on = std::move(go_on)] { guarded("A result's continuation", go_on); });
  }

  [[nodiscard]] bool is_ready() override {
    const auto hold = monitor_.enter();
    return ready_;
  }

  [[nodiscard]] Result<> wait(std::optional<std::chrono::milliseconds> at_most) override {
    Result<> waited = wait_until_ready(at_most);
    const auto hold = monitor_.enter();
    is_claimed_ = is_claimed_ || static_cast<bool>(waited);
    return waited;
  }

  [[nodiscard]] bool when_ready(std::function<void()> go_on) override {
    const auto hold = monitor_.enter();
    is_claimed_ = true;
    if (ready_) return false;
    go_on_ = std::move(go_on);
    return true;
  }

  // Replaces a successful result with an empty one, unless the application has it or is about to get it.
  [[nodiscard]] bool withdraw() {
    const auto hold = monitor_.enter();
    if (!ready_ || is_claimed_ || this->is_taken || !*this->value) return false;
    this->value.emplace(T());
    return true;
  }

 private:
  [[nodiscard]] Result<> wait_until_ready(std::optional<std::chrono::milliseconds> at_most) {
    if (is_ready()) return {};
    const auto loop = loop_.lock();
    if (loop == nullptr) return Error{ErrorCode::kInvalidRequest, "The client is gone"};
    if (loop->guest().is_here()) {
      return Error{ErrorCode::kInvalidRequest,
                   "get() was called on the client's own thread, which would deadlock. Use co_await or then()"};
    }
    const bool in_time = loop->guest().has_thread() ? wait_here(*loop, at_most)
                                                    : loop->guest().work_until([this] { return is_ready(); }, at_most);
    if (in_time) return {};
    return Error{ErrorCode::kRequestTimedOut, "Timed out waiting for the result"};
  }

  bool wait_here(LoopCore& loop, std::optional<std::chrono::milliseconds> at_most) {
    const auto hold = monitor_.enter();
    const runtime::Clock& clock = loop.shard().clock();
    const runtime::MonotonicTime start = clock.now();
    while (!ready_) {
      if (!at_most) {
        monitor_.wait(std::nullopt);
        continue;
      }
      const runtime::Duration left = *at_most - (clock.now() - start);
      if (left <= runtime::Duration{0}) return false;
      monitor_.wait(left);
    }
    return true;
  }

  std::weak_ptr<LoopCore> loop_;
  runtime::Monitor monitor_;
  bool ready_ = false;
  bool is_claimed_ = false;
  std::function<void()> go_on_;
};

// The program's side of a client: hands what is asked of it to the tenant.
template <typename Own>
class ClientCore {
 public:
  // `make` builds the tenant, on the shard.
  template <typename Make>
  ClientCore(std::shared_ptr<LoopCore> loop, Make make) : loop_(std::move(loop)) {
    loop_->guest().run([&] { own_ = make(loop_->shard()); });
  }
  ~ClientCore() { loop_->retire(std::move(own_)); }
  ClientCore(const ClientCore&) = delete;
  ClientCore& operator=(const ClientCore&) = delete;

  [[nodiscard]] LoopCore& loop() { return *loop_; }
  // For work on the shard that holds on to it, as it may be run after the program has dropped the client.
  [[nodiscard]] const std::shared_ptr<Own>& own() { return own_; }

  // `work` (Own& -> Task<Result<T>>) runs on the shard.
  template <typename T, typename F>
  [[nodiscard]] Future<T> launch(F work) {
    return launch<T>(std::make_shared<Pending<T>>(loop_), std::move(work));
  }
  template <typename T, typename F>
  [[nodiscard]] Future<T> launch(std::shared_ptr<Pending<T>> pending, F work) {
    loop_->start([own = own_, pending, work = std::move(work)]() mutable {
      if (own->is_closing()) return pending->set(Error{ErrorCode::kInvalidRequest, "The client is closed"});
      runtime::spawn(carry<T>(own->gate().enter(), own.get(), std::move(pending), std::move(work)));
    });
    return Future<T>(std::move(pending));
  }
  // `work` (Own& -> T) runs on the shard, and the caller waits for it: it does not take long.
  template <typename F>
  auto ask(F work) {
    std::optional<std::invoke_result_t<F&, Own&>> answer;
    loop_->guest().run([&] { answer.emplace(work(*own_)); });
    return std::move(*answer);
  }
  template <typename F>
  void tell(F work) {
    loop_->start([own = own_, work = std::move(work)]() mutable { work(*own); });
  }
  [[nodiscard]] Future<> close(std::chrono::milliseconds timeout) {
    auto pending = std::make_shared<Pending<void>>(loop_);
    loop_->start([own = own_, pending, timeout] { runtime::spawn(close_and_tell(own, pending, timeout.count())); });
    return Future<>(std::move(pending));
  }

 private:
  template <typename T, typename F>
  static runtime::Task<void> carry(runtime::Gate::Pass pass, Own* own, std::shared_ptr<Pending<T>> pending, F work) {
    const auto inside = std::move(pass);
    pending->set(co_await work(*own));
  }
  static runtime::Task<void> close_and_tell(std::shared_ptr<Own> own, std::shared_ptr<Pending<void>> pending,
                                            std::int64_t timeout_ms) {
    co_await own->close(timeout_ms);
    pending->set({});
  }

  std::shared_ptr<LoopCore> loop_;
  std::shared_ptr<Own> own_;
};

}  // namespace dohle::v1::detail
