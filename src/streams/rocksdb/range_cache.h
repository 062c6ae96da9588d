// A read cache for the store of a stream-stream join, which every record of the other side scans for one key.
//
// A series is the rows of one key in one segment (see series_of()). An entry holds all rows of a series from some row
// key on, possibly none. As stream time advances, scans start later, so they stay within the entry. Every write to
// the store is applied to the entry, so the cache shows uncommitted writes and must not outlive them.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include <base/hash_map.h>

#include "backend/byte_store.h"

namespace dohle::v1::streams::detail {

// The memory of an instance's range caches and series filters. The filters take up to half, and the caches give way
// to them. Thread-safe; each thread can exceed the limit by its last allocation.
struct ScanMemory {
  const std::int64_t max_bytes;
  std::atomic<std::int64_t> filter_bytes = 0;
  std::atomic<std::int64_t> cache_bytes = 0;
  std::atomic<std::int64_t> caches = 0;
};

class RangeCache {
 public:
  // A forward scan of the store.
  using Source = std::function<void(KeyRange, const ByteStore::Visitor&)>;

  // `memory` must outlive the cache.
  explicit RangeCache(ScanMemory& memory) : memory_(memory) { ++memory_.caches; }
  RangeCache(const RangeCache&) = delete;
  RangeCache& operator=(const RangeCache&) = delete;
  ~RangeCache();

  // Visits the same rows as `source(range, visit)`, and calls `source` at most once. Both bounds are in `series`.
  void scan(std::string_view series, KeyRange range, const ByteStore::Visitor& visit, const Source& source);

  // The owner reports each write to the store with one of these.
  void put(std::string_view key, std::string_view value);
  void remove(std::string_view key);
  void clear();

  // Clears the cache if the memory is full and this cache holds an equal share or more. Caches may use what others
  // leave free, so the owner also calls this periodically, in case the store is no longer scanned.
  void trim();

 private:
  [[nodiscard]] std::string* find(std::string_view series, std::string_view key);
  void load(std::string_view series, KeyRange range, const ByteStore::Visitor& visit, const Source& source);
  void store(std::string_view series, std::string_view entry);
  void invalidate(std::string& entry);
  [[nodiscard]] bool is_full() const { return memory_.filter_bytes + memory_.cache_bytes >= memory_.max_bytes; }
  void charge(std::int64_t bytes);

  ScanMemory& memory_;
  // By hash of the series. An entry is its first row key, then each row's key without the series, and its value, all
  // with their sizes. An invalid entry is empty; it is not erased, because that would not shrink the table.
  HashMap<std::uint64_t, std::string> entries_;
  std::int64_t bytes_ = 0;
};

}  // namespace dohle::v1::streams::detail
