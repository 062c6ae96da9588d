// BlockingStore: an object store for a task's thread, which may block.
#pragma once

#include <memory>
#include <optional>
#include <utility>

#include <objects/object_store.h>
#include <runtime/live/guest_shard.h>

namespace dohle::connect {

// Used by one thread at a time, except for cancel().
class BlockingStore {
 public:
  explicit BlockingStore(std::unique_ptr<objects::ObjectStore> store) : store_(std::move(store)) {}

  // Its calls are passed to wait().
  [[nodiscard]] objects::ObjectStore& calls() { return *store_; }
  // All transient errors become retriable ones.
  template <typename T>
  [[nodiscard]] Result<T> wait(runtime::Task<Result<T>> call) {
    std::optional<Result<T>> out;
    run(assign_result(std::move(call), out));
    if (!*out && objects::is_transient(out->error())) return fail(Errc::kClosed, std::move(out->error().message));
    return std::move(*out);
  }
  void run(runtime::Task<void> call) {
    bool has_ended = false;
    guest_.run([&] { runtime::spawn(run_and_signal(std::move(call), has_ended)); });
    guest_.work_until([&] { return has_ended; }, std::nullopt);
  }
  // Fails the current call and all later ones.
  void cancel() {
    guest_.shard().executor().post([this] { store_->cancel(); });
  }

 private:
  static runtime::Task<void> run_and_signal(runtime::Task<void> call, bool& has_ended) {
    co_await std::move(call);
    has_ended = true;
  }
  template <typename R>
  static runtime::Task<void> assign_result(runtime::Task<R> call, std::optional<R>& out) {
    out.emplace(co_await std::move(call));
  }

  runtime::GuestShard guest_{runtime::GuestShard::Drive::kByCaller};
  std::unique_ptr<objects::ObjectStore> store_;
};

}  // namespace dohle::connect
