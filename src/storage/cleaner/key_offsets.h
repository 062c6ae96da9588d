// KeyOffsets: the last offset of each key in a stretch of log, in bounded memory. It holds 128 bits of a hash in place
// of a key. That two keys have the same is less likely than any failure of the machine.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include <base/bytes.h>
#include <base/ids.h>

namespace dohle::storage {

class KeyOffsets {
 public:
  static constexpr std::size_t kEntryBytes = 24;
  // `load_factor`: how full the table may become, in (0, 1].
  KeyOffsets(std::size_t most_keys, double load_factor, std::uint64_t seed);

  struct Digest {
    std::uint64_t low;
    std::uint64_t high;
  };
  // Its place in the table is fetched into the cache meanwhile: take those of many keys, and then look them up.
  [[nodiscard]] Digest digest(Bytes key) const;
  // Offsets ascend. False, and nothing has changed, where there is no room for another key.
  [[nodiscard]] bool put(const Digest& key, Offset offset);
  [[nodiscard]] std::optional<Offset> find(const Digest& key) const;
  [[nodiscard]] std::size_t size() const { return size_; }

 private:
  struct Entry {
    std::uint64_t low = 0;
    std::uint64_t high = 0;
    Offset offset = kNoOffset;  // kNoOffset: free
  };
  [[nodiscard]] std::size_t first_place_of(const Digest& digest) const;
  // Of the key, or where it would be.
  [[nodiscard]] std::size_t place_of(const Digest& digest) const;

  std::uint64_t seed_;
  std::size_t capacity_;
  std::size_t size_ = 0;
  std::vector<Entry> entries_;
};

}  // namespace dohle::storage
