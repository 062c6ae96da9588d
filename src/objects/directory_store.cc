#include <objects/directory_store.h>

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <utility>

#include <base/crc32c.h>
#include <fmt/format.h>
#include <runtime/live/direct_io.h>
#include <runtime/sync.h>
#include <runtime/turn.h>

#include "object_directory.h"
#include "store_rules.h"

namespace dohle::objects {
namespace {

using runtime::Task;

// A call that times out leaves its work on the thread, so the work owns all that it uses.
struct SharedDirectory {
  ObjectDirectory directory;
  std::atomic<bool> is_cancelled = false;
  std::size_t overdue_calls = 0;  // used on the shard only
};

// The thread's copy of the bytes of a write, aligned for direct I/O.
class WriteBuffer {
 public:
  // In steps, so that the shard serves requests meanwhile.
  Task<void> assign(std::string_view source, std::uint64_t file_offset) {
    constexpr std::size_t kBlock = runtime::kDirectIoBlockBytes;
    constexpr std::size_t kStepBytes = std::size_t{256} << 10U;
    if (memory_.size() < source.size() + kBlock) {
      // With room for a slightly larger part. Untouched pages cost nothing.
      const std::size_t size = source.size() + (source.size() / 4) + kBlock;
      memory_.clear();
      memory_.resize_and_overwrite(size, [size](char* /*data*/, std::size_t /*capacity*/) { return size; });
    }
    char* const start = memory_.data() + ((file_offset - reinterpret_cast<std::uintptr_t>(memory_.data())) % kBlock);
    for (std::size_t at = 0; at < source.size(); at += kStepBytes) {
      if (at > 0) co_await runtime::maybe_yield();
      source.copy(start + at, kStepBytes, at);
    }
    bytes_ = as_bytes(std::string_view(start, source.size()));
  }
  [[nodiscard]] Bytes bytes() const { return bytes_; }

 private:
  std::string memory_;
  Bytes bytes_;
};

class DirectoryStore final : public ObjectStore {
 public:
  DirectoryStore(DirectoryOptions options, runtime::FileSystem& files, runtime::IoThread& thread, std::uint64_t id)
      : options_(std::move(options)), shared_(new SharedDirectory{{options_.root, files}}), thread_(thread), id_(id) {}

  Task<Result<WriteReceipt>> put(std::string key, std::string_view bytes, WriteCondition condition,
                                 ObjectMetadata /*metadata*/) override {
    const auto copy = std::make_shared<WriteBuffer>();
    co_await copy->assign(bytes, 0);
    auto work = [upload = next_upload(), key = std::move(key), copy,
                 condition = std::move(condition)](ObjectDirectory& directory) {
      const Bytes content = copy->bytes();
      Result<> written = directory.begin(key, upload);
      if (written) written = directory.write(upload, 0, content);
      auto receipt = written ? directory.publish(upload, key, {content.size(), crc32c(content)}, condition)
                             : fail(written.error());
      if (!receipt) directory.discard(upload);
      return receipt;
    };
    co_return co_await call<WriteReceipt>(bytes.size(), std::move(work));
  }

  Task<Result<std::unique_ptr<Upload>>> begin_upload(std::string key, ObjectMetadata metadata) override;

  Task<Result<std::string>> get(std::string key, ByteRange range) override {
    return call<std::string>(std::min(range.length, kMaxTimedBytes),
                             [key = std::move(key), range](auto& directory) { return directory.read(key, range); });
  }

  Task<Result<ObjectInfo>> head(std::string key) override {
    return call<ObjectInfo>(0, [key = std::move(key)](auto& directory) { return directory.head(key); });
  }

  Task<Result<ListPage>> list(ListRequest request) override {
    return call<ListPage>(0, [request = std::move(request)](auto& directory) { return directory.list(request); });
  }

  Task<Result<>> remove(std::string key) override {
    return call<void>(0, [key = std::move(key)](auto& directory) { return directory.remove(key); });
  }

  void cancel() override {
    shared_->is_cancelled = true;
    stop_.stop();
  }

  [[nodiscard]] std::string location() const override { return "file://" + options_.root; }

  template <typename T>
  Task<Result<T>> call(std::uint64_t bytes, std::function<Result<T>(ObjectDirectory&)> work) {
    const auto timed_out = fail(Errc::kTimedOut, fmt::format("the disk of {} does not respond", options_.root));
    if (stop_.stopped()) co_return cancelled_call();
    // Otherwise retries would queue up without bound behind a disk that hangs.
    if (shared_->overdue_calls > 0) co_return timed_out;
    runtime::Executor* const home = runtime::Executor::current();
    runtime::Promise<std::optional<Result<T>>> promise;
    auto future = promise.future();
    const runtime::TimerId timer =
        home->start_timer(options_.timeouts.for_bytes(bytes), [promise, shared = shared_]() mutable {
          if (promise.try_set()) ++shared->overdue_calls;
        });
    const auto on_stop = stop_.on_stop([promise]() mutable { promise.try_set(); });
    thread_.post([work = std::move(work), promise, shared = shared_, home]() mutable {
      Result<T> result = shared->is_cancelled ? Result<T>(cancelled_call()) : work(shared->directory);
      home->post([result = std::move(result), promise = std::move(promise), shared]() mutable {
        if (!promise.try_set(std::move(result)) && !shared->is_cancelled) --shared->overdue_calls;
      });
    });
    std::optional<Result<T>> result = co_await future;
    home->cancel_timer(timer);
    if (result) co_return std::move(*result);
    co_return stop_.stopped() ? cancelled_call() : timed_out;
  }

 private:
  std::string next_upload() { return fmt::format("{:016x}-{}", id_, uploads_++); }

  DirectoryOptions options_;
  std::shared_ptr<SharedDirectory> shared_;
  runtime::IoThread& thread_;
  std::uint64_t id_;
  std::uint64_t uploads_ = 0;
  runtime::StopSource stop_;
};

class DirectoryUpload final : public Upload {
 public:
  DirectoryUpload(DirectoryStore& store, std::string key, std::string name)
      : store_(store), key_(std::move(key)), name_(std::move(name)) {}

  Task<Result<>> append(std::string_view part) override {
    DOHLE_CO_TRY(parts_.check_next());
    auto copy = spare_ ? std::exchange(spare_, nullptr) : std::make_shared<WriteBuffer>();
    co_await copy->assign(part, parts_.receipt().size);
    auto work = [name = name_, before = parts_.receipt(), copy](ObjectDirectory& directory) -> Result<std::uint32_t> {
      DOHLE_TRY(directory.write(name, before.size, copy->bytes()));
      return crc32c(copy->bytes(), before.crc32c);
    };
    DOHLE_CO_ASSIGN(const std::uint32_t crc, co_await store_.call<std::uint32_t>(part.size(), std::move(work)));
    spare_ = std::move(copy);  // not after a failure, when the thread may still read it
    parts_.add(part.size(), crc);
    co_return Result<>();
  }

  Task<Result<WriteReceipt>> complete(WriteCondition condition) override {
    return store_.call<WriteReceipt>(parts_.receipt().size, [name = name_, key = key_, expected = parts_.receipt(),
                                                             condition = std::move(condition)](auto& directory) {
      return directory.publish(name, key, expected, condition);
    });
  }

  Task<void> abort() override {
    auto work = [name = name_](ObjectDirectory& directory) {
      directory.discard(name);
      return Result<>();
    };
    static_cast<void>(co_await store_.call<void>(0, std::move(work)));
  }

 private:
  DirectoryStore& store_;
  std::string key_;
  std::string name_;
  PartLedger parts_;
  std::shared_ptr<WriteBuffer> spare_;  // the memory of the last part
};

Task<Result<std::unique_ptr<Upload>>> DirectoryStore::begin_upload(std::string key, ObjectMetadata /*metadata*/) {
  std::string name = next_upload();
  auto work = [key, name](ObjectDirectory& directory) { return directory.begin(key, name); };
  DOHLE_CO_TRY(co_await call<void>(0, std::move(work)));
  co_return std::make_unique<DirectoryUpload>(*this, std::move(key), std::move(name));
}

}  // namespace

std::unique_ptr<ObjectStore> make_directory_store(DirectoryOptions options, runtime::FileSystem& files,
                                                  runtime::IoThread& thread, runtime::Random& random) {
  return std::make_unique<DirectoryStore>(std::move(options), files, thread, random.next());
}

}  // namespace dohle::objects
