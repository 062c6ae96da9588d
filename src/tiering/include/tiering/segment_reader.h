// Reading a remote segment: its indexes, and its batches. Nothing that the store returned is trusted. Any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include <records/batch.h>
#include <storage/file_formats.h>
#include <storage/tiered_log.h>
#include <tiering/manifest.h>

namespace dohle::tiering {

// The manifest and the indexes of a segment, decoded.
struct SegmentIndexes {
  ChunkIndex chunks;
  ChunkCodec codec;
  std::vector<storage::OffsetIndexEntry> offsets;
  std::vector<storage::TimeIndexEntry> times;
  std::vector<storage::TransactionIndexEntry> aborted;
  storage::LogState state;  // at the segment's end
  // The first offset of the oldest transaction that is open at the segment's end, or that end. None if unknown.
  Offset stable_end = kNoOffset;

  // `object` is the content of .indexes. kCorrupt if it, or the manifest, does not belong to `segment`.
  [[nodiscard]] static Result<SegmentIndexes> decode(const RemoteSegment& segment, const Manifest& manifest,
                                                     std::string_view object, const KeyRing& keys);

  // No record before the result has a timestamp of at least `timestamp`.
  [[nodiscard]] Offset search_start(std::int64_t timestamp) const;
  [[nodiscard]] std::size_t memory_bytes() const;
};

// Finds and verifies the batches of a segment that hold the offsets [from, end). The caller supplies the bytes.
// It checks the checksums, and also the base offsets and the index entry, which have none: a wrong one would skip
// records.
class BatchWalker {
 public:
  BatchWalker(const RemoteSegment& segment, const SegmentIndexes& indexes, Offset from, Offset end);

  // Skips the index: an earlier walk has verified the batches before `position`, which end at `from`.
  void resume_at(std::uint64_t position);

  [[nodiscard]] bool is_done() const { return is_done_; }
  // The part of the segment that advance() needs next. More saves calls.
  [[nodiscard]] Extent wanted(std::uint64_t preferred_bytes) const;
  // Returns the wanted batches among those bytes, possibly none. kCorrupt if damage comes before the first of them.
  [[nodiscard]] Result<Bytes> advance(Bytes window);

 private:
  [[nodiscard]] Result<std::optional<records::BatchView>> next_batch(Bytes rest);

  Offset from_;
  Offset end_;
  Offset segment_end_;
  std::uint64_t segment_size_;
  std::uint64_t position_ = 0;
  std::uint64_t needed_bytes_ = records::kPrefixBytes;
  Offset next_offset_;                    // the next batch starts here, or later
  std::optional<Offset> indexed_offset_;  // and not later than this
  bool is_done_ = false;
};

// The longest run of whole batches at the start of verified `batches` that fits into `max_bytes`.
[[nodiscard]] Bytes leading_batches(Bytes batches, std::size_t max_bytes, bool min_one_batch);

}  // namespace dohle::tiering
