// The entries of a store's write-back cache, in the order of their last use.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include <base/hash_map.h>
#include <boost/intrusive/list.hpp>

#include "core/task_context.h"

namespace dohle::v1::streams::detail {

struct CacheEntry : boost::intrusive::list_base_hook<boost::intrusive::link_mode<boost::intrusive::normal_link>> {
  // What few entries need.
  struct Extra {
    std::optional<std::string> old_value;  // as last published
    std::int64_t old_timestamp_ms = 0;
    std::string headers;  // see append_headers()
  };

  std::string key;
  std::string value;
  std::int64_t timestamp_ms = 0;
  const std::string* topic = nullptr;  // with partition and offset: the origin of the last write
  std::int64_t offset = -1;
  std::int32_t partition = -1;
  std::uint32_t charged_bytes = 0;
  std::unique_ptr<Extra> extra;
  bool is_present = false;   // false: deleted, or known to be absent
  bool was_present = true;   // when last published; true if unknown
  bool is_dirty = false;     // changelog and downstream nodes have not seen the last write
  bool is_unstored = false;  // nor has the backend; only a dirty entry can be

  [[nodiscard]] Bytes bytes() const { return is_present ? Bytes(value) : Bytes(); }
};

class RecordCache {
 public:
  using List = boost::intrusive::list<CacheEntry, boost::intrusive::constant_time_size<false>>;  // oldest first

  explicit RecordCache(TaskContext& task) : task_(task) {}
  RecordCache(const RecordCache&) = delete;
  RecordCache& operator=(const RecordCache&) = delete;
  ~RecordCache();

  [[nodiscard]] CacheEntry* find(std::string_view key) {
    if (last_found_ != nullptr && last_found_->key == key) return last_found_;  // a write usually follows its read
    CacheEntry* const* found = index_.find(key);
    return last_found_ = found != nullptr ? *found : nullptr;
  }
  // A clean entry for a key that has none.
  [[nodiscard]] CacheEntry& insert(std::string_view key);
  // Makes the entry the newest of the dirty or of the clean ones, and charges its present size.
  void touch(CacheEntry& entry, bool is_dirty);
  // Drops the oldest clean entry; false if there is none.
  bool evict_clean();

  [[nodiscard]] List& dirty() { return dirty_; }
  [[nodiscard]] std::int64_t bytes() const { return bytes_; }

 private:
  void charge(std::int64_t bytes);

  TaskContext& task_;
  HashMap<std::string_view, CacheEntry*> index_;
  List clean_;  // the lists own the entries
  List dirty_;
  CacheEntry* last_found_ = nullptr;
  std::int64_t bytes_ = 0;
};

}  // namespace dohle::v1::streams::detail
