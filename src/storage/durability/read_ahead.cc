#include <storage/read_ahead.h>

#include <algorithm>
#include <utility>

namespace dohle::storage {

void ReadAhead::note(const runtime::FileRange& range) {
  const std::uint64_t end = range.offset + range.length;
  const auto known = std::ranges::find(readers_, range.file.get(), &Reader::id);
  Reader& reader = known != readers_.end() ? *known : readers_[newest_ = (newest_ + 1) % kReaders];
  if (known == readers_.end() || range.offset > reader.until || end < reader.at) {
    reader = {.id = range.file.get(), .at = end, .until = end};
    return;
  }
  reader.bytes = std::min(std::max(reader.bytes * 2, range.length), kMostBytes);
  reader.at = std::max(reader.at, end);
  reader.until = std::max(reader.until, end + reader.bytes);
  reader.file = range.file;
}

std::optional<runtime::FileRange> ReadAhead::next() {
  for (std::size_t tried = 0; tried < kReaders; ++tried) {
    Reader& reader = readers_[turn_ = (turn_ + 1) % kReaders];
    if (!reader.file) continue;
    const std::uint64_t length = std::min(reader.until - reader.at, kPieceBytes);
    runtime::FileRange piece{reader.file, std::exchange(reader.at, reader.at + length), length};
    if (reader.at == reader.until) reader.file.reset();
    if (length > 0) return piece;
  }
  return std::nullopt;
}

}  // namespace dohle::storage
