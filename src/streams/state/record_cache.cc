#include "state/record_cache.h"

#include <utility>

namespace dohle::v1::streams::detail {
namespace {

std::size_t heap_bytes(const std::string& text) {
  constexpr std::size_t kAllocationOverhead = 16;
  return text.capacity() > std::string().capacity() ? text.capacity() + kAllocationOverhead : 0;
}

std::uint32_t footprint(const CacheEntry& entry) {
  constexpr std::size_t kIndexBytes = 48;
  std::size_t bytes = sizeof(CacheEntry) + kIndexBytes + heap_bytes(entry.key) + heap_bytes(entry.value);
  if (const CacheEntry::Extra* extra = entry.extra.get()) {
    bytes += sizeof(*extra) + heap_bytes(extra->headers) + (extra->old_value ? heap_bytes(*extra->old_value) : 0);
  }
  return static_cast<std::uint32_t>(bytes);
}

}  // namespace

RecordCache::~RecordCache() {
  clean_.clear_and_dispose(std::default_delete<CacheEntry>());
  dirty_.clear_and_dispose(std::default_delete<CacheEntry>());
  charge(-bytes_);
}

CacheEntry& RecordCache::insert(std::string_view key) {
  auto* entry = new CacheEntry;
  clean_.push_back(*entry);
  entry->key = key;
  index_.try_emplace(entry->key, entry);
  return *(last_found_ = entry);
}

void RecordCache::touch(CacheEntry& entry, bool is_dirty) {
  (entry.is_dirty ? dirty_ : clean_).erase(List::s_iterator_to(entry));
  (is_dirty ? dirty_ : clean_).push_back(entry);
  entry.is_dirty = is_dirty;
  const std::uint32_t bytes = footprint(entry);
  charge(std::int64_t{bytes} - std::exchange(entry.charged_bytes, bytes));
}

bool RecordCache::evict_clean() {
  if (clean_.empty()) return false;
  const std::unique_ptr<CacheEntry> entry(&clean_.front());
  clean_.pop_front();
  index_.erase(std::string_view(entry->key));
  last_found_ = nullptr;
  charge(-std::int64_t{entry->charged_bytes});
  return true;
}

void RecordCache::charge(std::int64_t bytes) {
  if (bytes == 0) return;
  bytes_ += bytes;
  task_.cache_bytes += bytes;
  task_.budget.charge_cache(bytes);
}

}  // namespace dohle::v1::streams::detail
