// OffsetIndex: where in a segment an offset lies; one entry for each index.interval.bytes of log.
// Entry, 8 bytes: i32 offset relative to the segment's base, i32 position.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>

#include <base/ids.h>
#include <base/result.h>
#include <storage/index_entries.h>

#include "segment/index_file.h"

namespace dohle::storage {

class OffsetIndex {
 public:
  static constexpr std::size_t kEntriesAtOnce = 128;
  // Entries that were read together, around an offset that was looked for.
  struct Window {
    std::size_t first = 0;
    std::size_t count = 0;
    std::array<std::uint8_t, kEntriesAtOnce * kOffsetIndexEntryBytes> raw;  // NOLINT: read into
  };
  // The last entry at or below an offset (the segment's start when there is none), and the one behind it if that was
  // read too.
  struct Around {
    std::size_t count = 0;  // of entries at or below the offset
    OffsetIndexEntry last;
    std::optional<OffsetIndexEntry> next;
  };
  OffsetIndex(runtime::FileSystem& fs, OpenFiles& pool, std::string path, Offset base);

  // As IndexFile::load; with `verify` kCorrupt too when the last entry cannot belong to the segment.
  [[nodiscard]] Result<> load(std::uint64_t file_bytes, bool verify);
  void append(Offset offset, std::uint32_t position);
  [[nodiscard]] Result<Around> find(Offset target, Window& window, Probe probe = nullptr) const;
  [[nodiscard]] Result<OffsetIndexEntry> lookup(Offset target, Probe probe = nullptr) const;
  [[nodiscard]] Result<OffsetIndexEntry> entry(std::size_t n, Probe probe = nullptr) const;
  [[nodiscard]] Result<OffsetIndexEntry> last(Probe probe = nullptr) const;  // the segment's start when empty
  // Where the last batch begins that has an entry and lies at or before `position`. That is in `window` or behind.
  [[nodiscard]] Result<std::optional<std::uint32_t>> batch_before(std::uint64_t position, Window& window,
                                                                  Probe probe = nullptr) const;
  // An offset behind all batches that end at or before `position`: that of the next entry, if there is one. It is in
  // `window` or behind.
  [[nodiscard]] Result<std::optional<Offset>> offset_behind(std::uint64_t position, Window& window,
                                                            Probe probe = nullptr) const;
  // Drops entries at and above `offset`.
  [[nodiscard]] Result<> truncate_to(Offset offset);
  [[nodiscard]] bool is_full(std::int32_t max_index_bytes) const;
  [[nodiscard]] IndexFile& file() { return file_; }

 private:
  [[nodiscard]] std::size_t guess(Offset target) const;
  [[nodiscard]] Result<> read(std::size_t from, Window& window, Probe probe) const;
  [[nodiscard]] OffsetIndexEntry in(const Window& window, std::size_t n) const;
  IndexFile file_;
  Offset base_;
  // An entry near the last offset that was looked for: others lie in proportion, more or less.
  mutable std::size_t known_count_ = 0;
  mutable Offset known_offset_;
};

}  // namespace dohle::storage
