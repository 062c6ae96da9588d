// LoopCore: the shard that clients of the public library live on, and what moves between it and the program's threads.
// Whatever belongs to a client (a Tenant) is touched on the shard only.
#pragma once

#include <atomic>
#include <chrono>
#include <coroutine>
#include <cstdint>
#include <exception>
#include <functional>
#include <memory>
#include <optional>
#include <string_view>
#include <type_traits>
#include <utility>

#include <base/log.h>
#include <client/cluster.h>
#include <dohle/future.h>
#include <dohle/loop.h>
#include <runtime/live/guest_shard.h>
#include <runtime/live/monitor.h>
#include <runtime/sync.h>
#include <runtime/task.h>

#include "convert.h"

namespace dohle::v1::detail {

// What a client is on its shard.
class Tenant {
 public:
  Tenant(runtime::Shard& shard, const client::ClientConfig& config) : cluster_(shard, config) {}
  virtual ~Tenant() = default;
  [[nodiscard]] client::Cluster& cluster() { return cluster_; }
  [[nodiscard]] std::int32_t api_timeout_ms() const {
    return static_cast<std::int32_t>(cluster_.config().default_api_timeout_ms);
  }
  // Ends it within about `timeout_ms`; whoever asks later waits for the same end.
  [[nodiscard]] runtime::Task<void> close(std::int64_t timeout_ms);
  [[nodiscard]] bool is_closing() const { return closing_; }
  [[nodiscard]] bool is_closed() const { return closed_.is_set(); }
  [[nodiscard]] virtual bool is_in_listener() const { return false; }
  // What is inside keeps the client from ending.
  [[nodiscard]] runtime::Gate& gate() { return gate_; }
  // For a client that the program has dropped without a word.
  [[nodiscard]] virtual std::int64_t patience_ms() const { return 30'000; }
  // The result of the program's close(), once that has ended.
  [[nodiscard]] virtual Result<> close_result() const { return {}; }

 protected:
  // Stops what uses the cluster, which is closed next.
  [[nodiscard]] virtual runtime::Task<void> end(std::int64_t /*timeout_ms*/) { co_return; }
  // Awaits `work`. After `timeout_ms`, everything that waits for a node fails.
  [[nodiscard]] runtime::Task<void> finish_within(std::int64_t timeout_ms, runtime::Task<void> work);

  client::Cluster cluster_;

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

// The program's filter of topic names. One that throws does not match.
[[nodiscard]] inline auto guarded_pattern(std::function<bool(std::string_view)> matches) {
  return [matches = std::move(matches)](std::string_view topic) {
    bool wanted = false;
    guarded("The pattern of a subscription", [&] { wanted = matches(topic); });
    return wanted;
  };
}

// The client's end of a Future: set on the shard, waited for anywhere.
template <typename T>
class Pending final : public Outcome<T> {
 public:
  // The loop is needed only to wait for a result that is not set yet.
  explicit Pending(std::weak_ptr<LoopCore> loop = {}) : loop_(std::move(loop)) {}
  // A call without a value is made only for its effect, so a failure that the application has not read is logged.
  ~Pending() override {
    if (!std::is_void_v<T> || call_ == nullptr || this->is_taken || !ready_ || *this->value) return;
    log::warn("client", "{}() failed: {}", call_, this->value->error().message);
  }
  void attach(std::weak_ptr<LoopCore> loop, const char* call) {
    loop_ = std::move(loop);
    call_ = call;
  }

  // Before set(): counts the result in `unread` for as long as the application has not asked for it.
  void count_while_unread(std::shared_ptr<std::atomic<std::uint64_t>> unread) {
    const auto hold = monitor_.enter();
    if (is_claimed_) return;
    unread_ = std::move(unread);
    ++*unread_;
  }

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
    if (waited) claim();
    return waited;
  }

  [[nodiscard]] bool when_ready(std::function<void()> go_on) override {
    const auto hold = monitor_.enter();
    claim();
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
  void claim() {
    if (!std::exchange(is_claimed_, true) && unread_) --*unread_;
  }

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
      std::optional<runtime::Duration> left;
      if (at_most) left = *at_most - (clock.now() - start);
      if (left && *left <= runtime::Duration{0}) return false;
      monitor_.wait(left);
    }
    return true;
  }

  std::weak_ptr<LoopCore> loop_;
  const char* call_ = nullptr;
  runtime::Monitor monitor_;
  bool ready_ = false;
  bool is_claimed_ = false;
  std::shared_ptr<std::atomic<std::uint64_t>> unread_;
  std::function<void()> go_on_;
};

template <typename T>
[[nodiscard]] Future<T> ready_future(Result<T> result) {
  auto pending = std::make_shared<Pending<T>>();
  pending->set(std::move(result));
  return Future<T>(std::move(pending));
}

[[nodiscard]] inline Error client_closed() { return {ErrorCode::kInvalidRequest, "The client is closed"}; }

// The promise of a coroutine that returns a Future. It starts on the caller's thread, and the first thing that it
// awaits is ClientCore::enter().
template <typename T>
struct CallPromise {
  std::shared_ptr<Pending<T>> pending = std::make_shared<Pending<T>>();
  std::optional<runtime::Gate::Pass> pass;  // keeps the tenant alive

  CallPromise() = default;  // not an aggregate, which would be initialized from the call's arguments
  Future<T> get_return_object() { return Future<T>(pending); }
  std::suspend_never initial_suspend() noexcept { return {}; }
  std::suspend_never final_suspend() noexcept { return {}; }
  [[noreturn]] void unhandled_exception() noexcept { std::terminate(); }
  void return_value(Result<T> result) { pending->set(std::move(result)); }
  void return_value(const std::unexpected<client::KafkaError>& failure) { pending->set(error_of(failure.error())); }
};

// The program's side of a client: hands what is asked of it to the tenant.
template <typename Own>
class ClientCore {
 public:
  // Constructs the tenant on the shard of `loop`, which may be null, from that shard and `arguments`.
  template <typename... Arguments>
  explicit ClientCore(const Loop* loop, Arguments&&... arguments) : loop_(LoopCore::of(loop)) {
    loop_->guest().run([&] { own_ = std::make_shared<Own>(loop_->shard(), std::forward<Arguments>(arguments)...); });
  }
  ~ClientCore() { loop_->retire(std::move(own_)); }
  ClientCore(const ClientCore&) = delete;
  ClientCore& operator=(const ClientCore&) = delete;

  [[nodiscard]] LoopCore& loop() { return *loop_; }
  // For work on the shard that holds on to it, as it may be run after the program has dropped the client.
  [[nodiscard]] const std::shared_ptr<Own>& own() { return own_; }

  // `Own& own = co_await core.enter()` continues a call on the shard, or fails its Future if the client is closed. The
  // caller has its Future by then and may have moved the client, so the rest must not use `this` or reference
  // parameters.
  [[nodiscard]] auto enter(const char* call = __builtin_FUNCTION()) { return EnterShard{*this, *own_, call, false}; }
  // The same, but a rebalance listener may also make the call during close().
  [[nodiscard]] auto enter_to_commit() { return EnterShard{*this, *own_, "commit", true}; }
  // Whether the application has called close().
  [[nodiscard]] bool is_closing() const { return is_closing_; }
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
    is_closing_ = true;
    auto pending = std::make_shared<Pending<void>>(loop_);
    loop_->start([own = own_, pending, timeout] { runtime::spawn(close_and_tell(own, pending, timeout.count())); });
    return Future<>(std::move(pending));
  }
  // Callbacks may still call the client while it closes. On a loop, the destructor cannot wait for that.
  void close_before_destruction() {
    if (loop_->guest().has_thread()) (void)close(std::chrono::milliseconds(own_->patience_ms())).get();
  }

 private:
  struct EnterShard {
    ClientCore& core;
    Own& own;
    const char* name;
    bool is_commit;

    [[nodiscard]] bool await_ready() const { return false; }
    template <typename T>
    void await_suspend(std::coroutine_handle<CallPromise<T>> call) {
      call.promise().pending->attach(core.loop_, name);
      core.tell([call, is_commit = is_commit](Tenant& tenant) {
        if (tenant.is_closing() && !(is_commit && tenant.is_in_listener())) {
          call.promise().return_value(client_closed());
          return call.destroy();
        }
        call.promise().pass.emplace(tenant.gate().enter());
        call.resume();
      });
    }
    [[nodiscard]] Own& await_resume() const { return own; }
  };
  static runtime::Task<void> close_and_tell(std::shared_ptr<Own> own, std::shared_ptr<Pending<void>> pending,
                                            std::int64_t timeout_ms) {
    co_await own->close(timeout_ms);
    pending->set(own->close_result());
  }

  std::shared_ptr<LoopCore> loop_;
  std::shared_ptr<Own> own_;
  std::atomic<bool> is_closing_ = false;
};

}  // namespace dohle::v1::detail

template <typename T, typename... Arguments>
struct std::coroutine_traits<dohle::v1::Future<T>, Arguments...> {
  using promise_type = dohle::v1::detail::CallPromise<T>;
};
