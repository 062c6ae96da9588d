// PartCutter: uploads an object in parts of one size, which some servers require of all but the last.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include <objects/object_store.h>

namespace dohle::objects {

// One call at a time. A call that failed may be repeated.
class PartCutter {
 public:
  // The store outlives the object.
  PartCutter(ObjectStore& store, std::string key, std::size_t part_bytes, ObjectMetadata metadata = {})
      : store_(store), key_(std::move(key)), metadata_(std::move(metadata)), part_bytes_(part_bytes) {}

  [[nodiscard]] std::size_t parts() const { return parts_; }
  // Whether the whole object is in `pending` and fits into one part, so that ObjectStore::put() can write it.
  [[nodiscard]] bool fits_one_request(std::string_view pending) const {
    return !upload_ && pending.size() <= part_bytes_;
  }
  // Whether the bytes that have not been sent yet contain a part. `is_last`: no more will follow them.
  [[nodiscard]] bool has_part(std::string_view pending, bool is_last) const {
    return pending.size() >= (is_last ? 1 : part_bytes_);
  }
  // Sends that part, and returns its size. `pending` must stay valid until the call has ended.
  [[nodiscard]] runtime::Task<Result<std::size_t>> send_part(std::string_view pending);
  // After the last part.
  [[nodiscard]] runtime::Task<Result<WriteReceipt>> complete(WriteCondition condition) {
    return upload_->complete(std::move(condition));
  }
  // Best effort.
  [[nodiscard]] runtime::Task<void> abort();

 private:
  ObjectStore& store_;
  std::string key_;
  ObjectMetadata metadata_;
  std::size_t part_bytes_;
  std::unique_ptr<Upload> upload_;
  std::size_t parts_ = 0;
};

}  // namespace dohle::objects
