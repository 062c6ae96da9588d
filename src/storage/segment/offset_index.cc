#include "segment/offset_index.h"

#include <algorithm>
#include <limits>
#include <ranges>

#include <base/check.h>
#include <fmt/format.h>

namespace dohle::storage {

OffsetIndexEntry::Raw OffsetIndexEntry::encode(Offset base) const {
  Raw raw{};
  store_be(raw.data(), static_cast<std::int32_t>(offset - base));
  store_be(raw.data() + 4, position);
  return raw;
}

OffsetIndexEntry OffsetIndexEntry::decode(const std::uint8_t* raw, Offset base) {
  return {base + load_be<std::int32_t>(raw), load_be<std::uint32_t>(raw + 4)};
}

OffsetIndex::OffsetIndex(runtime::FileSystem& fs, OpenFiles& pool, std::string path, Offset base)
    : file_(fs, pool, std::move(path), kOffsetIndexEntryBytes), base_(base), known_offset_(base) {}

Result<> OffsetIndex::load(std::uint64_t file_bytes, bool verify) {
  DOHLE_TRY(file_.load(file_bytes));
  if (file_.entries() == 0 || !verify) return {};
  DOHLE_ASSIGN(const auto tail, last());
  if (tail.offset < base_) return fail(Errc::kCorrupt, fmt::format("{}: last offset is below the base", file_.path()));
  // A zero tail, as an unclean stop of Kafka leaves it: never a valid second entry.
  if (file_.entries() > 1 && tail.offset == base_ && tail.position == 0) {
    return fail(Errc::kCorrupt, fmt::format("{}: ends in zeroes", file_.path()));
  }
  return {};
}

void OffsetIndex::append(Offset offset, std::uint32_t position) {
  const std::int64_t relative = offset - base_;
  DOHLE_CHECK(relative >= 0 && relative <= std::numeric_limits<std::int32_t>::max());
  file_.append(OffsetIndexEntry{offset, position}.encode(base_));
}

Result<OffsetIndexEntry> OffsetIndex::entry(std::size_t n, Probe probe) const {
  OffsetIndexEntry::Raw raw{};
  DOHLE_TRY(file_.read(n, raw, probe));
  return OffsetIndexEntry::decode(raw.data(), base_);
}

Result<OffsetIndexEntry> OffsetIndex::last(Probe probe) const {
  if (file_.entries() == 0) return OffsetIndexEntry{base_, 0};
  return entry(file_.entries() - 1, probe);
}

OffsetIndexEntry OffsetIndex::in(const Window& window, std::size_t n) const {
  return OffsetIndexEntry::decode(window.raw.data() + (n - window.first) * kOffsetIndexEntryBytes, base_);
}

Result<> OffsetIndex::read(std::size_t from, Window& window, Probe probe) const {
  window.first = from;
  DOHLE_ASSIGN(window.count, file_.read(from, window.raw, probe));
  return {};
}

// A little before the entry for `target`, if batches are as long as those up to the last one that was found.
std::size_t OffsetIndex::guess(Offset target) const {
  constexpr std::size_t kBefore = kEntriesAtOnce / 8;
  if (known_offset_ <= base_ || target <= base_) return 0;
  const double share = static_cast<double>(target - base_) / static_cast<double>(known_offset_ - base_);
  const double place = std::min(share * static_cast<double>(known_count_), static_cast<double>(file_.entries()));
  return static_cast<std::size_t>(place) - std::min(static_cast<std::size_t>(place), kBefore);
}

Result<OffsetIndex::Around> OffsetIndex::find(Offset target, Window& window, Probe probe) const {
  constexpr int kGuesses = 2;
  Around found{.last = {base_, 0}};
  std::size_t high = file_.entries();
  for (int tries = 0; found.count < high; ++tries) {
    const std::size_t middle = found.count + (high - found.count) / 2;
    const std::size_t from = tries < kGuesses ? std::clamp(guess(target), found.count, high - 1) : middle;
    DOHLE_TRY(read(from, window, probe));
    const std::size_t end = std::min(from + window.count, high);
    const auto numbers = std::views::iota(from, end);
    const auto above =
        *std::ranges::partition_point(numbers, [&](std::size_t n) { return in(window, n).offset <= target; });
    if (above < end) high = above;
    if (above > from) found = {.count = above, .last = in(window, above - 1), .next = {}};
    known_count_ = std::max(above, from + 1);
    known_offset_ = in(window, known_count_ - 1).offset;
  }
  const bool has_next = found.count >= window.first && found.count < window.first + window.count;
  if (has_next) found.next = in(window, found.count);
  return found;
}

Result<OffsetIndexEntry> OffsetIndex::lookup(Offset target, Probe probe) const {
  Window window;
  DOHLE_ASSIGN(const Around found, find(target, window, probe));
  return found.last;
}

Result<std::optional<std::uint32_t>> OffsetIndex::batch_before(std::uint64_t position, Window& window,
                                                               Probe probe) const {
  std::optional<std::uint32_t> before;
  while (window.count > 0) {
    const std::size_t end = window.first + window.count;
    for (std::size_t n = window.first; n < end; ++n) {
      const OffsetIndexEntry at = in(window, n);
      if (at.position > position) return before;
      before = at.position;
    }
    if (end == file_.entries()) break;
    DOHLE_TRY(read(end, window, probe));
  }
  return before;
}

Result<std::optional<Offset>> OffsetIndex::offset_behind(std::uint64_t position, Window& window, Probe probe) const {
  while (window.count > 0) {
    const std::size_t end = window.first + window.count;
    for (std::size_t n = window.first; n < end; ++n) {
      if (const OffsetIndexEntry at = in(window, n); at.position >= position) return at.offset;
    }
    if (end == file_.entries()) break;
    DOHLE_TRY(read(end, window, probe));
  }
  return std::nullopt;
}

Result<> OffsetIndex::truncate_to(Offset offset) {
  Window window;
  DOHLE_ASSIGN(const Around found, find(offset.prev(), window));
  return file_.truncate(found.count);
}

bool OffsetIndex::is_full(std::int32_t max_index_bytes) const {
  return file_.entries() >= static_cast<std::size_t>(max_index_bytes) / kOffsetIndexEntryBytes;
}

}  // namespace dohle::storage
