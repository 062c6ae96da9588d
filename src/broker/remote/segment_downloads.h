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

  // Where a sequential reader continues. With it, the reader needs neither the offset index nor any byte twice.
  struct Bookmark {
    Indexes indexes;  // without the offset and time indexes
    std::uint64_t position = 0;
    std::string bytes = {};  // from `position` on, as far as they were downloaded past the chunk cache
  };
  // Verified batches, and the bytes that were read after them.
  struct Window {
    Slice batches = {};
    std::uint64_t position = 0;  // of the batches
    Slice uncached = {};         // from `position` on; empty if the chunk cache has the bytes
  };

  explicit SegmentDownloads(RemoteContext& context);

  // `ref` outlives the calls.
  [[nodiscard]] runtime::Task<Result<Indexes>> indexes(const SegmentRef& ref);
  // Advances `walker` through about `bytes` of the segment; there may be no batch among them. It stops before a chunk
  // that cannot be read. `bookmark` is null for a search, which does not read ahead.
  [[nodiscard]] runtime::Task<Result<Window>> read(const SegmentRef& ref, Indexes indexes, tiering::BatchWalker& walker,
                                                   std::uint64_t bytes, const Bookmark* bookmark);

  // For a reader that has received the first `bytes` of `window`, which end at `next`.
  void save_bookmark(const Uuid& segment, Offset next, const Indexes& indexes, const Window& window, std::size_t bytes);
  // Null if there is none.
  [[nodiscard]] std::shared_ptr<const Bookmark> take_bookmark(const Uuid& segment, Offset offset) {
    return bookmarks_.take({segment, static_cast<std::size_t>(offset.value())});
  }
  // The indexes as a Bookmark has them.
  [[nodiscard]] static Indexes without_lookup_tables(const Indexes& indexes);

  // Before a sequential read, so that readers that start together share the cache from their first chunk.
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
  [[nodiscard]] runtime::Task<Result<Slice>> read_chunks(Uuid segment, std::string key, Indexes indexes,
                                                         tiering::Extent extent, std::uint64_t min_bytes,
                                                         bool reads_ahead);
  [[nodiscard]] runtime::Task<Result<Slice>> read_range(std::string key, tiering::Extent extent,
                                                        const Bookmark* bookmark);
  [[nodiscard]] bool should_skip_cache(const Uuid& segment, const tiering::SegmentIndexes& indexes,
                                       tiering::Extent extent);
  [[nodiscard]] std::size_t window_chunks(std::uint32_t chunk_size) const;

  RemoteContext& context_;
  std::map<Uuid, runtime::MonotonicTime> recent_reads_;  // by segment, until its last chunk
  runtime::MonotonicTime readers_pruned_at_;
  Slots slots_{kMaxDownloads};
  LoadingCache<tiering::SegmentIndexes> indexes_;
  LoadingCache<std::string> chunks_;
  LoadingCache<Bookmark> bookmarks_;  // by offset
};

}  // namespace dohle::broker
