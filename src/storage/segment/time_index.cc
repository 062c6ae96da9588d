#include "segment/time_index.h"

#include <limits>

#include <fmt/format.h>

namespace dohle::storage {

TimeIndexEntry::Raw TimeIndexEntry::encode(Offset base) const {
  Raw raw{};
  store_be(raw.data(), timestamp);
  store_be(raw.data() + 8, static_cast<std::int32_t>(offset - base));
  return raw;
}

TimeIndexEntry TimeIndexEntry::decode(const std::uint8_t* raw, Offset base) {
  return {load_be<std::int64_t>(raw), base + load_be<std::int32_t>(raw + 8)};
}

TimeIndex::TimeIndex(runtime::FileSystem& fs, OpenFiles& pool, std::string path, Offset base)
    : file_(fs, pool, std::move(path), kTimeIndexEntryBytes), base_(base) {}

Result<> TimeIndex::load(std::uint64_t file_bytes, bool verify) {
  last_.reset();
  DOHLE_TRY(file_.load(file_bytes));
  if (file_.entries() == 0 || !verify) return {};
  DOHLE_ASSIGN(const auto first, entry(0));
  DOHLE_ASSIGN(const auto tail, last());
  if (tail.timestamp < first.timestamp || tail.offset < base_) {
    return fail(Errc::kCorrupt, fmt::format("{}: the last entry is below the first", file_.path()));
  }
  return {};
}

Result<> TimeIndex::reset() {
  last_.reset();
  return file_.reset();
}

Result<> TimeIndex::maybe_append(std::int64_t timestamp, Offset offset) {
  DOHLE_ASSIGN(const auto tail, last());
  if (timestamp <= tail.timestamp) return {};
  const std::int64_t relative = offset - base_;
  // The offset may come from a corrupt batch header. A search from the start of the segment misses nothing.
  if (relative < 0 || relative > std::numeric_limits<std::int32_t>::max()) offset = base_;
  last_ = TimeIndexEntry{timestamp, offset};
  file_.append(last_->encode(base_));
  return {};
}

Result<TimeIndexEntry> TimeIndex::entry(std::size_t n, Probe probe) const {
  TimeIndexEntry::Raw raw{};
  DOHLE_TRY(file_.read(n, raw, probe));
  return TimeIndexEntry::decode(raw.data(), base_);
}

Result<TimeIndexEntry> TimeIndex::last(Probe probe) const {
  if (file_.entries() == 0) return TimeIndexEntry{-1, base_};
  if (!last_) {
    DOHLE_ASSIGN(last_, entry(file_.entries() - 1, probe));
  }
  return *last_;
}

Result<TimeIndexEntry> TimeIndex::lookup(std::int64_t timestamp, Probe probe) const {
  std::size_t low = 0;
  std::size_t high = file_.entries();
  TimeIndexEntry best{-1, base_};
  while (low < high) {
    const std::size_t middle = low + (high - low) / 2;
    DOHLE_ASSIGN(const auto at, entry(middle, probe));
    if (at.timestamp <= timestamp) {
      best = at;
      low = middle + 1;
    } else {
      high = middle;
    }
  }
  return best;
}

Result<> TimeIndex::truncate_to(Offset offset) {
  std::size_t low = 0;
  std::size_t high = file_.entries();
  while (low < high) {
    const std::size_t middle = low + (high - low) / 2;
    DOHLE_ASSIGN(const auto at, entry(middle));
    if (at.offset < offset) {
      low = middle + 1;
    } else {
      high = middle;
    }
  }
  last_.reset();
  return file_.truncate(low);
}

bool TimeIndex::is_full(std::int32_t max_index_bytes) const {
  return file_.entries() + 1 >= static_cast<std::size_t>(max_index_bytes) / kTimeIndexEntryBytes;
}

}  // namespace dohle::storage
