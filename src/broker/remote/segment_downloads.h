// SegmentDownloads: the indexes and the bytes of remote segments, through a shard's caches.
//
// Errors are kCorrupt if an object is missing or does not decode, and kStorage if the store fails.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include <base/buffer.h>
#include <tiering/segment_reader.h>

#include "remote/loading_cache.h"
#include "remote/remote_context.h"
#include "remote/slots.h"

namespace dohle::broker {

class SegmentDownloads {
 public:
  using Indexes = std::shared_ptr<const tiering::SegmentIndexes>;

  explicit SegmentDownloads(RemoteContext& context);

  // `ref` outlives the calls.
  [[nodiscard]] runtime::Task<Result<Indexes>> indexes(const SegmentRef& ref);
  // Advances `walker` through about `bytes` of the segment, and returns the verified batches, possibly none. It stops
  // before a chunk that cannot be read. With `reads_ahead`, the following chunks are loaded in the background.
  [[nodiscard]] runtime::Task<Result<Slice>> read(const SegmentRef& ref, Indexes indexes, tiering::BatchWalker& walker,
                                                  std::uint64_t bytes, bool reads_ahead);

  // Before a read with `reads_ahead`, so that readers that start together share the cache from their first chunk.
  void add_reader(const Uuid& segment);

  // Whether the store has the segment now: its manifest and indexes decode, and its log has the right size. No cache.
  [[nodiscard]] runtime::Task<Result<>> check_objects(const SegmentRef& ref);

  void evict(const Uuid& segment);
  void evict_idle();
  [[nodiscard]] std::uint64_t cached_bytes() const { return indexes_.bytes() + chunks_.bytes(); }
  [[nodiscard]] const Slots& slots() const { return slots_; }

 private:
  using Chunk = std::shared_ptr<const std::string>;

  [[nodiscard]] runtime::Task<Result<std::string>> download(std::string key, tiering::Extent extent);
  [[nodiscard]] runtime::Task<Result<tiering::SegmentIndexes>> load_indexes(const SegmentRef& ref);
  [[nodiscard]] runtime::Task<Result<std::string>> load_chunk(std::string key, Indexes indexes, std::size_t number);
  [[nodiscard]] runtime::Task<Result<Chunk>> chunk(Uuid segment, std::string key, Indexes indexes, std::size_t number);
  runtime::Task<void> prefetch(Uuid segment, std::string key, Indexes indexes, std::size_t number);
  [[nodiscard]] std::size_t window_chunks(std::uint32_t chunk_size) const;

  RemoteContext& context_;
  std::map<Uuid, runtime::MonotonicTime> recent_reads_;  // by segment, until its last chunk
  Slots slots_{kMaxDownloads};
  LoadingCache<tiering::SegmentIndexes> indexes_;
  LoadingCache<std::string> chunks_;
};

}  // namespace dohle::broker
