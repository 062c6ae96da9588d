#include "rocksdb/range_cache.h"

#include "core/wire.h"
#include "state/state_store.h"

namespace dohle::v1::streams::detail {
namespace {

// Entries are searched linearly, and a longer scan spreads the cost of its seek over many rows anyway.
constexpr std::size_t kMaxEntryRows = 16;
constexpr std::size_t kMaxEntryBytes = 4096;
// A slot in a half-empty table, and the allocator's overhead.
constexpr std::int64_t kSlotBytes = 112;

// False if the entry would be too large.
bool append_row(std::string& entry, std::size_t& rows, std::string_view suffix, std::string_view value) {
  if (++rows > kMaxEntryRows || entry.size() + suffix.size() + value.size() > kMaxEntryBytes) return false;
  append_sized(entry, suffix);
  append_sized(entry, value);
  return true;
}

// Passes each row to `visit`, with the series removed from its key, until `visit` returns false.
template <typename Visit>
void for_each_row(std::string_view entry, const Visit& visit) {
  FieldReader fields(entry);
  (void)fields.sized();
  while (!fields.rest().empty()) {
    const std::string_view suffix = fields.sized().text();
    if (!visit(suffix, fields.sized().text())) return;
  }
}

}  // namespace

RangeCache::~RangeCache() {
  clear();
  --memory_.caches;
}

void RangeCache::scan(std::string_view series, KeyRange range, const ByteStore::Visitor& visit, const Source& source) {
  const std::string* entry = find(series, range.from);
  if (entry == nullptr) return load(series, range, visit, source);
  const Scratch key;
  for_each_row(*entry, [&](std::string_view suffix, std::string_view value) {
    key->assign(series).append(suffix);
    return *key < range.from || (*key < range.to && visit(*key, value));
  });
}

void RangeCache::put(std::string_view key, std::string_view value) {
  if (entries_.empty()) return;
  const std::string_view series = series_of(key);
  std::string* const entry = find(series, key);
  if (entry == nullptr) return;
  const std::string_view new_suffix = key.substr(series.size());
  const Scratch updated;
  append_sized(*updated, FieldReader(*entry).sized());
  std::size_t rows = 0;
  bool fits = true;
  const auto append = [&](std::string_view suffix, std::string_view row_value) {
    return fits = fits && append_row(*updated, rows, suffix, row_value);
  };
  for_each_row(*entry, [&](auto suffix, auto old_value) { return suffix < new_suffix && append(suffix, old_value); });
  append(new_suffix, value);
  for_each_row(*entry, [&](auto suffix, auto old_value) { return suffix <= new_suffix || append(suffix, old_value); });
  invalidate(*entry);
  if (fits) store(series, *updated);
}

void RangeCache::remove(std::string_view key) {
  if (std::string* const entry = find(series_of(key), key)) invalidate(*entry);
}

void RangeCache::clear() {
  entries_ = {};
  charge(-bytes_);
}

void RangeCache::trim() {
  if (is_full() && bytes_ >= (memory_.max_bytes - memory_.filter_bytes) / memory_.caches) clear();
}

// The entry that covers `key`, which is in `series`; or null.
std::string* RangeCache::find(std::string_view series, std::string_view key) {
  std::string* const entry = series.empty() ? nullptr : entries_.find(fixed_hash(series));
  if (entry == nullptr || entry->empty()) return nullptr;
  const std::string_view first = FieldReader(*entry).sized().text();
  return first.starts_with(series) && first <= key ? entry : nullptr;
}

// Reads on to the end of the series, which adds no rows unless some are newer than the range.
void RangeCache::load(std::string_view series, KeyRange range, const ByteStore::Visitor& visit, const Source& source) {
  const Scratch end;
  ++end->assign(series).back();
  const Scratch entry;
  append_sized(*entry, range.from);
  std::size_t rows = 0;
  bool is_complete = entry->size() <= kMaxEntryBytes;
  source({range.from, *end}, [&](std::string_view key, std::string_view value) {
    is_complete = is_complete && append_row(*entry, rows, key.substr(series.size()), value);
    if (key >= range.to) return is_complete;
    if (visit(key, value)) return true;
    return is_complete = false;
  });
  if (is_complete) store(series, *entry);
}

void RangeCache::store(std::string_view series, std::string_view entry) {
  trim();
  if (is_full()) return;
  const auto [slot, is_new] = entries_.try_emplace(fixed_hash(series));
  charge((is_new ? kSlotBytes : 0) + std::ssize(entry) - std::ssize(*slot));
  std::string(entry).swap(*slot);  // unlike an assignment, leaves no spare capacity
}

void RangeCache::invalidate(std::string& entry) {
  charge(-std::ssize(entry));
  std::string().swap(entry);
}

void RangeCache::charge(std::int64_t bytes) {
  bytes_ += bytes;
  memory_.cache_bytes += bytes;
}

}  // namespace dohle::v1::streams::detail
