// The entries of a segment's three indexes. `base` is the segment's base offset.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

#include <base/ids.h>

namespace dohle::storage {

inline constexpr std::size_t kOffsetIndexEntryBytes = 8;
inline constexpr std::size_t kTimeIndexEntryBytes = 12;

struct OffsetIndexEntry {
  Offset offset;
  std::uint32_t position = 0;  // in the log file

  using Raw = std::array<std::uint8_t, kOffsetIndexEntryBytes>;
  [[nodiscard]] Raw encode(Offset base) const;
  [[nodiscard]] static OffsetIndexEntry decode(const std::uint8_t* raw, Offset base);
};

struct TimeIndexEntry {
  std::int64_t timestamp = -1;
  Offset offset;

  using Raw = std::array<std::uint8_t, kTimeIndexEntryBytes>;
  [[nodiscard]] Raw encode(Offset base) const;
  [[nodiscard]] static TimeIndexEntry decode(const std::uint8_t* raw, Offset base);
  friend bool operator==(const TimeIndexEntry&, const TimeIndexEntry&) = default;
};

struct TransactionIndexEntry {
  ProducerId producer_id;
  Offset first_offset;
  Offset last_offset;  // of the abort marker
  Offset last_stable_offset;
  friend bool operator==(const TransactionIndexEntry&, const TransactionIndexEntry&) = default;
};

}  // namespace dohle::storage
