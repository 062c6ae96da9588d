#include "segment/reused_file.h"

#include <algorithm>
#include <array>
#include <cstddef>

#include <records/batch.h>

#include "files/log_files.h"

namespace dohle::storage {
namespace {

constexpr std::uint64_t kSectorBytes = 512;  // the largest write that every disk performs atomically
constexpr std::uint64_t kBlockBytes = 4096;
constexpr std::uint64_t kBytesThroughChecksum = records::layout::kCrc + sizeof(std::uint32_t);

// Read as a batch, it has offset -1 and is longer than any segment. Apache Kafka takes it for a torn batch.
constexpr std::array<std::uint8_t, records::kLogOverhead> kEndMarker{0xff, 0xff, 0xff, 0xff, 0xff, 0xff,
                                                                     0xff, 0xff, 0x7f, 0xff, 0xff, 0xf0};

// The end marker and filler.
constexpr auto kTrailer = [] {
  std::array<std::uint8_t, kBlockBytes + kBytesThroughChecksum> bytes{};
  bytes.fill(runtime::File::kAhead);
  std::ranges::copy(kEndMarker, bytes.begin());
  return bytes;
}();

std::uint64_t round_up(std::uint64_t bytes, std::uint64_t unit) { return (bytes + unit - 1) / unit * unit; }

// Writes the bytes [from, to) of `batches` followed by the trailer, which start at `position`.
Result<> write_part(runtime::File& file, std::uint64_t position, Bytes batches, std::size_t from, std::size_t to) {
  if (from == to) return {};
  const std::size_t size = batches.size();
  const std::array pieces{batches.first(std::min(to, size)).subspan(std::min(from, size)),
                          Bytes(kTrailer).first(std::max(to, size) - size).subspan(std::max(from, size) - size)};
  return file.write_at(position + from, pieces);
}

}  // namespace

bool is_header_split(std::uint64_t position) {
  return (position % kSectorBytes) + kBytesThroughChecksum > kSectorBytes;
}

bool starts_with_end_marker(Bytes bytes) {
  return bytes.size() >= kEndMarker.size() && std::ranges::equal(bytes.first(kEndMarker.size()), kEndMarker);
}

// Whole blocks are written, so that the kernel does not have to read them first.
Result<> scrub_for_reuse(runtime::FileSystem& fs, const std::string& path,
                         std::span<const std::uint32_t> split_headers) {
  // Otherwise a power loss could return the file to its old segment, with the new content.
  DOHLE_TRY(fs.sync_directory(parent_of(path)));
  DOHLE_ASSIGN(const auto file, fs.open(path, runtime::OpenMode::kReadWrite));
  DOHLE_ASSIGN(const std::uint64_t size, file->size());
  const Bytes filler = Bytes(kTrailer).subspan(kEndMarker.size());
  for (const std::uint32_t position : split_headers) {
    const std::uint64_t block = round_up(position, kSectorBytes) / kBlockBytes * kBlockBytes;
    if (block < size) DOHLE_TRY(file->write_at(block, filler.first(std::min(kBlockBytes, size - block))));
  }
  DOHLE_TRY(file->write_at(0, Bytes(kTrailer).first(std::min(kBlockBytes, size))));
  return file->sync();
}

// A write that is interrupted by `kill -9` stops at any page, so the sectors with the old end marker are written last.
// Filler completes the last block, which the kernel would otherwise read from the disk.
Result<> append_over_stale(runtime::File& file, std::uint64_t position, Bytes batches, std::uint64_t stale_end) {
  const std::uint64_t end = position + batches.size();
  const std::uint64_t padded_end =
      std::max(end, std::min(stale_end, round_up(end + kBytesThroughChecksum, kBlockBytes)));
  const std::uint64_t head_end = std::min(padded_end, round_up(position + kBytesThroughChecksum, kSectorBytes));
  DOHLE_TRY(write_part(file, position, batches, head_end - position, padded_end - position));
  return write_part(file, position, batches, 0, head_end - position);
}

}  // namespace dohle::storage
