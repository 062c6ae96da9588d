// The writes of one store that have not reached the database, merged by key.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include <base/hash_map.h>

#include "backend/byte_store.h"

namespace dohle::v1::streams::detail {

// Most stores are never scanned, so a write only enters a hash table; keys are ordered when a scan needs them.
// Memory is released only by clear().
class WriteBuffer {
 public:
  struct Entry {
    std::string_view key;
    char* data = nullptr;
    std::uint32_t size = 0;
    std::uint32_t capacity = 0;
    bool is_tombstone = false;
    bool is_erased = false;

    [[nodiscard]] std::string_view value() const { return {data, size}; }
  };
  using Ordered = std::map<std::string_view, Entry*>;

  [[nodiscard]] const Entry* find(std::string_view key) const;
  // Without a value, writes a tombstone.
  void write(std::string_view key, std::optional<std::string_view> value);
  // Both leave no tombstone.
  void erase(std::string_view key);
  void erase_range(KeyRange range);
  // Valid until the next change. `range` must not be empty.
  [[nodiscard]] std::pair<Ordered::const_iterator, Ordered::const_iterator> in_range(KeyRange range);
  // All entries, by key.
  [[nodiscard]] std::vector<const Entry*> sorted() const;
  void clear() { *this = {}; }

  // An estimate of the memory in use.
  [[nodiscard]] std::int64_t bytes() const { return bytes_; }

 private:
  [[nodiscard]] char* allocate(std::size_t size);

  std::vector<std::vector<char>> blocks_;  // keys and values; a block never grows beyond its capacity
  std::deque<Entry> entries_;
  HashMap<std::string_view, Entry*> index_;
  Ordered ordered_;  // of the first `ordered_count_` entries
  std::size_t ordered_count_ = 0;
  std::int64_t bytes_ = 0;
};

}  // namespace dohle::v1::streams::detail
