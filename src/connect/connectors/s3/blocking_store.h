// BlockingStore: an object store for a task's thread, which may block.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include <connect/config.h>
#include <objects/s3_store.h>
#include <runtime/live/guest_shard.h>

namespace dohle::connect {

// Used by one thread at a time, except for cancel().
class BlockingStore {
 public:
  // `s3` is the same store if it is S3. Others have no tags and store no topic ids.
  explicit BlockingStore(std::unique_ptr<objects::ObjectStore> store, objects::S3Store* s3 = nullptr)
      : store_(std::move(store)), s3_(s3) {}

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
  void run(runtime::Task<void> call);

  [[nodiscard]] Result<> check_bucket();
  // These two store the id of the records' topic in the object's metadata.
  [[nodiscard]] Result<objects::WriteReceipt> put(const std::string& key, std::string_view bytes,
                                                  const objects::WriteCondition& condition,
                                                  const std::string& topic_id);
  // The call is passed to wait().
  [[nodiscard]] runtime::Task<Result<std::unique_ptr<objects::Upload>>> begin_upload(const std::string& key,
                                                                                     const std::string& topic_id);
  // Empty for an object of release 1.0 or of another program.
  [[nodiscard]] Result<std::string> read_topic_id(const std::string& key);
  [[nodiscard]] Result<> put_tags(const std::string& key, const PropertyMap& tags);
  // Fails the current call and all later ones.
  void cancel();

 private:
  template <typename R>
  static runtime::Task<void> assign_result(runtime::Task<R> call, std::optional<R>& out) {
    out.emplace(co_await std::move(call));
  }

  runtime::GuestShard guest_{runtime::GuestShard::Drive::kByCaller};
  std::unique_ptr<objects::ObjectStore> store_;
  objects::S3Store* s3_;
};

// By the connector's settings. Sends nothing yet. `files` and `clock` outlive the store.
[[nodiscard]] Result<std::unique_ptr<BlockingStore>> open_s3_store(const Config& config, runtime::FileSystem& files,
                                                                   const runtime::Clock& clock);

}  // namespace dohle::connect
