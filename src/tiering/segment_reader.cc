#include <tiering/segment_reader.h>

#include <algorithm>
#include <iterator>
#include <utility>

#include <base/crc32c.h>
#include <fmt/format.h>

namespace dohle::tiering {
namespace {

Result<std::array<std::string, kIndexKinds>> split_indexes(const Manifest& manifest, std::string_view object,
                                                           const ChunkCodec& codec) {
  if (object.size() != manifest.indexes_size()) return fail(Errc::kCorrupt, "the indexes have the wrong size");
  if (manifest.indexes_crc32c && crc32c(as_bytes(object)) != *manifest.indexes_crc32c) {
    return fail(Errc::kCorrupt, "the indexes do not match their checksum");
  }
  std::array<std::string, kIndexKinds> parts;
  for (std::size_t kind = 0; kind < kIndexKinds; ++kind) {
    const auto [position, size] = manifest.indexes[kind];
    if (size == 0) continue;
    parts[kind] = object.substr(position, size);
    if (codec.key) {
      DOHLE_ASSIGN(parts[kind], codec.key->decrypt(as_bytes(parts[kind])));
    }
  }
  return parts;
}

Offset stable_end_of(const storage::LogState& state) {
  const auto producers = storage::decode_producer_snapshot(as_bytes(state.producer_snapshot));
  if (!producers) return kNoOffset;
  Offset end = state.offset;
  for (const storage::ProducerInfo& producer : *producers) {
    if (producer.current_txn_first_offset != kNoOffset) end = std::min(end, producer.current_txn_first_offset);
  }
  return end;
}

}  // namespace

Result<SegmentIndexes> SegmentIndexes::decode(const RemoteSegment& segment, const Manifest& manifest,
                                              std::string_view object, const KeyRing& keys) {
  if (manifest.chunks.segment_size != segment.size)
    return fail(Errc::kCorrupt, "the manifest has another segment size");
  SegmentIndexes out;
  out.chunks = manifest.chunks;
  out.codec.compresses = manifest.is_compressed;
  if (manifest.encryption) {
    DOHLE_ASSIGN(out.codec.key, keys.unwrap(*manifest.encryption));
  }
  DOHLE_ASSIGN(auto parts, split_indexes(manifest, object, out.codec));
  out.offsets = storage::decode_offset_index(as_bytes(parts[kOffsetIndex]), segment.start);
  out.offsets.resize(storage::written_entries(out.offsets, segment.start));
  out.times = storage::decode_time_index(as_bytes(parts[kTimeIndex]), segment.start);
  out.times.resize(storage::written_entries(out.times, segment.start));
  DOHLE_ASSIGN(out.aborted, storage::decode_transaction_index(as_bytes(parts[kTransactionIndex])));
  const auto is_outside = [&](const auto& entry) { return entry.position >= segment.size; };
  if (std::ranges::any_of(out.offsets, is_outside) ||
      !std::ranges::is_sorted(out.offsets, {}, &storage::OffsetIndexEntry::offset) ||
      !std::ranges::is_sorted(out.times, {}, &storage::TimeIndexEntry::timestamp) ||
      !std::ranges::is_sorted(out.aborted, {}, &storage::TransactionIndexEntry::last_offset)) {
    return fail(Errc::kCorrupt, "an index is out of order");
  }
  out.state = {segment.end, std::move(parts[kLeaderEpochs]), std::move(parts[kProducerSnapshot])};
  out.stable_end = stable_end_of(out.state);
  return out;
}

Offset SegmentIndexes::search_start(std::int64_t timestamp) const {
  const auto reached = std::ranges::lower_bound(times, timestamp, {}, &storage::TimeIndexEntry::timestamp);
  return reached == times.begin() ? Offset(0) : std::prev(reached)->offset;
}

std::size_t SegmentIndexes::memory_bytes() const {
  const auto bytes = [](const auto& entries) { return entries.capacity() * sizeof(*entries.data()); };
  return sizeof(*this) + bytes(chunks.stored_ends) + bytes(offsets) + bytes(times) + bytes(aborted) +
         bytes(state.leader_epochs) + bytes(state.producer_snapshot);
}

// It starts at an entry below `from`, so that an indexed batch whose base offset is too low hides no wanted record.
BatchWalker::BatchWalker(const RemoteSegment& segment, const SegmentIndexes& indexes, Offset from, Offset end)
    : from_(from),
      end_(end),
      segment_end_(segment.end),
      segment_size_(segment.size),
      next_offset_(segment.start),
      is_done_(segment.size == 0 || from >= end) {
  const auto reached = std::ranges::lower_bound(indexes.offsets, from, {}, &storage::OffsetIndexEntry::offset);
  if (reached == indexes.offsets.begin() || std::prev(reached)->position == 0) return;
  position_ = std::prev(reached)->position;
  indexed_offset_ = std::prev(reached)->offset;
}

void BatchWalker::resume_at(std::uint64_t position) {
  position_ = position;
  next_offset_ = from_;
  indexed_offset_.reset();
  is_done_ = is_done_ || position >= segment_size_;
}

Extent BatchWalker::wanted(std::uint64_t preferred_bytes) const {
  return {position_, std::min(std::max(preferred_bytes, needed_bytes_), segment_size_ - position_)};
}

// Nothing if `rest` is too short. A base offset that is too high looks like a gap, so a batch after a gap counts only
// if the next one does not overlap it.
Result<std::optional<records::BatchView>> BatchWalker::next_batch(Bytes rest) {
  const auto damaged = [this] {
    return fail(Errc::kCorrupt, fmt::format("the batch at position {} is damaged", position_));
  };
  const std::uint64_t left = segment_size_ - position_;
  const auto prefix = records::peek(rest);
  if (!prefix) return damaged();
  const std::uint64_t size = *prefix ? (*prefix)->size_bytes : records::kPrefixBytes;
  if (size > left) return damaged();
  needed_bytes_ = std::min(size + records::kPrefixBytes, left);
  if (rest.size() < needed_bytes_) return std::nullopt;
  const auto batch = records::BatchView::parse(rest);
  if (!batch || !batch->crc_ok()) return damaged();
  const Offset base = batch->base_offset();
  const Offset last = batch->last_offset();
  if (base < next_offset_ || base > indexed_offset_.value_or(base) || last < base || last >= segment_end_) {
    return damaged();
  }
  if (base > next_offset_ && size < left) {
    const auto following = records::peek(rest.subspan(size));
    if (!following || !*following || (*following)->offset <= last) return damaged();
  }
  return *batch;
}

Result<Bytes> BatchWalker::advance(Bytes window) {
  std::size_t begin = 0;
  std::size_t end = 0;
  while (!is_done_) {
    const auto batch = next_batch(window.subspan(end));
    if (!batch && begin == end) return fail(batch.error());
    if (!batch || !*batch) break;
    const records::BatchView& view = **batch;
    is_done_ = view.base_offset() >= end_;
    if (is_done_) break;
    end += view.size_bytes();
    if (view.last_offset() < from_) begin = end;
    position_ += view.size_bytes();
    next_offset_ = view.next_offset();
    indexed_offset_.reset();
    is_done_ = position_ == segment_size_ || next_offset_ >= end_;
  }
  return window.subspan(begin, end - begin);
}

Bytes leading_batches(Bytes batches, std::size_t max_bytes, bool min_one_batch) {
  if (batches.size() <= max_bytes) return batches;
  records::BatchCursor cursor(batches);
  std::size_t size = 0;
  while (cursor.next().value_or(std::nullopt) && (cursor.consumed() <= max_bytes || (size == 0 && min_one_batch))) {
    size = cursor.consumed();
  }
  return batches.first(size);
}

}  // namespace dohle::tiering
