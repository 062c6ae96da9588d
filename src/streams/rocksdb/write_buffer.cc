#include "rocksdb/write_buffer.h"

#include <algorithm>
#include <array>
#include <span>

#include <base/bytes.h>
#include <base/collections.h>

namespace dohle::v1::streams::detail {
namespace {

struct SortItem {
  std::uint64_t word = 0;
  const WriteBuffer::Entry* entry = nullptr;
};

// Compares eight bytes at a time, from a copy in the item, which avoids a cache miss for each comparison.
// The keys are equal before `depth`, when padded with zeros.
void sort_by_key(std::span<SortItem> items, std::size_t depth) {
  constexpr std::size_t kMinItems = 8;
  constexpr std::size_t kMaxDepth = 64;
  if (items.size() < kMinItems || depth >= kMaxDepth) {
    std::ranges::sort(items, {}, [](const SortItem& item) { return item.entry->key; });
    return;
  }
  for (SortItem& item : items) {
    const std::string_view key = item.entry->key;
    std::array<std::uint8_t, sizeof(item.word)> bytes = {};
    std::ranges::copy(key.substr(std::min(depth, key.size()), bytes.size()), bytes.begin());
    item.word = load_be<std::uint64_t>(bytes.data());
  }
  if (!std::ranges::is_sorted(items, {}, &SortItem::word)) std::ranges::sort(items, {}, &SortItem::word);
  while (!items.empty()) {
    std::size_t run = 1;
    while (run < items.size() && items[run].word == items.front().word) ++run;
    if (run > 1) sort_by_key(items.first(run), depth + sizeof(SortItem::word));
    items = items.subspan(run);
  }
}

}  // namespace

char* WriteBuffer::allocate(std::size_t size) {
  constexpr std::size_t kBlockBytes = 8192;
  if (blocks_.empty() || blocks_.back().capacity() - blocks_.back().size() < size) {
    if (!blocks_.empty()) bytes_ += static_cast<std::int64_t>(blocks_.back().capacity() - blocks_.back().size());
    blocks_.emplace_back().reserve(size > kBlockBytes / 8 ? size + kBlockBytes / 64 : kBlockBytes);
  }
  std::vector<char>& block = blocks_.back();
  block.resize(block.size() + size);
  bytes_ += static_cast<std::int64_t>(size);
  return block.data() + block.size() - size;
}

const WriteBuffer::Entry* WriteBuffer::find(std::string_view key) const {
  Entry* const* found = index_.find(key);
  return found == nullptr ? nullptr : *found;
}

void WriteBuffer::write(std::string_view key, std::optional<std::string_view> value) {
  constexpr std::int64_t kEntryBytes = sizeof(Entry) + 48;  // with its slot in the index
  const std::string_view text = value.value_or("");
  Entry* const* found = index_.find(key);
  Entry& entry = found != nullptr ? **found : entries_.emplace_back();
  if (found == nullptr) {
    char* const copy = allocate(key.size() + text.size());
    entry.key = {copy, key.size()};
    entry.data = std::ranges::copy(key, copy).out;
    entry.capacity = static_cast<std::uint32_t>(text.size());
    index_.try_emplace(entry.key, &entry);
    bytes_ += kEntryBytes;
  } else if (text.size() > entry.capacity) {
    entry.capacity = static_cast<std::uint32_t>(text.size() + text.size() / 2);
    entry.data = allocate(entry.capacity);
  }
  std::ranges::copy(text, entry.data);
  entry.size = static_cast<std::uint32_t>(text.size());
  entry.is_tombstone = !value;
}

void WriteBuffer::erase(std::string_view key) {
  Entry* const* found = index_.find(key);
  if (found == nullptr) return;
  (*found)->is_erased = true;
  ordered_.erase(key);
  index_.erase(key);
}

void WriteBuffer::erase_range(KeyRange range) {
  const auto [first, last] = in_range(range);
  for (auto at = first; at != last; ++at) {
    at->second->is_erased = true;
    index_.erase(at->first);
  }
  ordered_.erase(first, last);
}

std::pair<WriteBuffer::Ordered::const_iterator, WriteBuffer::Ordered::const_iterator> WriteBuffer::in_range(
    KeyRange range) {
  constexpr std::int64_t kNodeBytes = 64;
  for (; ordered_count_ < entries_.size(); ++ordered_count_) {
    Entry& entry = entries_[ordered_count_];
    if (entry.is_erased) continue;
    ordered_.emplace(entry.key, &entry);
    bytes_ += kNodeBytes;
  }
  return {ordered_.lower_bound(range.from), range.to.empty() ? ordered_.end() : ordered_.lower_bound(range.to)};
}

std::vector<const WriteBuffer::Entry*> WriteBuffer::sorted() const {
  std::vector<SortItem> items;
  items.reserve(index_.size());
  for (const Entry& entry : entries_) {
    if (!entry.is_erased) items.push_back({0, &entry});
  }
  sort_by_key(items, 0);
  return to_vector(items, &SortItem::entry);
}

}  // namespace dohle::v1::streams::detail
