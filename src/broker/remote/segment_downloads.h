// SegmentDownloads: the indexes and the bytes of remote segments, through a shard's caches.
//
// Errors are kCorrupt if an object is missing or does not decode, and kStorage if the store fails.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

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
  // that cannot be read. A sequential reader has `spare_bytes` of memory for the rest of a compressed or encrypted
  // chunk. A search has none, and does not read ahead.
  [[nodiscard]] runtime::Task<Result<Window>> read(const SegmentRef& ref, Indexes indexes, tiering::BatchWalker& walker,
                                                   std::uint64_t bytes, std::optional<std::uint64_t> spare_bytes);
  // The largest compressed or encrypted chunk of the segments that this shard has looked up, once it is decoded.
  [[nodiscard]] std::uint64_t encoded_chunk_bytes() const { return encoded_chunk_bytes_; }

  // For a reader that has received the first `bytes` of `window`, which end at `next`.
  void save_bookmark(const Uuid& segment, Offset next, const Indexes& indexes, const Window& window, std::size_t bytes);
  // Null if there is none.
  [[nodiscard]] std::shared_ptr<const Bookmark> take_bookmark(const Uuid& segment, Offset offset) {
    return bookmarks_.take({segment, static_cast<std::size_t>(offset.value())});
  }
  // The indexes as a Bookmark has them.
  [[nodiscard]] static Indexes without_lookup_tables(const Indexes& indexes);

  // Whenever a sequential reader asks, even if it must wait: readers that start together then share the cache from
  // their first chunk, and the bookmark does not expire.
  void add_reader(const Uuid& segment, Offset offset);

  // Whether the store has the segment now: its manifest and indexes decode, and its log has the right size. No cache.
  [[nodiscard]] runtime::Task<Result<>> check_objects(const SegmentRef& ref);

  // The shards that read remote segments get equal parts of the node's cache. A shard counts from its first read until
  // its caches are empty and it has no reads. This resizes the caches, and must be called regularly.
  void update_share(bool has_reads);
  // Including this one.
  [[nodiscard]] std::size_t reading_shards() const { return context_.tiered.reading_shards + (is_reading_ ? 0 : 1); }
  [[nodiscard]] std::uint64_t share_bytes() const { return context_.tiered.cache_bytes / reading_shards(); }

  void evict(const Uuid& segment);
  // Frees the cached bytes that nobody has used since the last call.
  void evict_idle();
  [[nodiscard]] std::uint64_t cached_bytes() const { return indexes_.bytes() + chunks_.bytes(); }
  [[nodiscard]] const Slots& slots() const { return slots_; }

 private:
  using Chunk = std::shared_ptr<const std::string>;
  enum class CacheUse : std::uint8_t { kSkip, kFill, kReadAhead };

  [[nodiscard]] runtime::Task<Result<std::string>> download(std::string key, tiering::Extent extent);
  [[nodiscard]] runtime::Task<Result<tiering::SegmentIndexes>> load_indexes(const SegmentRef& ref);
  [[nodiscard]] runtime::Task<Result<std::string>> load_chunk(std::string key, Indexes indexes, std::size_t number);
  [[nodiscard]] runtime::Task<Result<Chunk>> chunk(Uuid segment, std::string key, Indexes indexes, std::size_t number,
                                                   CacheUse use);
  runtime::Task<void> prefetch(Uuid segment, std::string key, Indexes indexes, std::size_t number);
  [[nodiscard]] runtime::Task<Result<Slice>> read_chunks(const SegmentRef& ref, Indexes indexes, Bytes known,
                                                         tiering::Extent extent, std::uint64_t min_bytes, CacheUse use);
  [[nodiscard]] runtime::Task<Result<Slice>> read_range(const SegmentRef& ref, Bytes known, tiering::Extent extent);
  [[nodiscard]] runtime::Task<Slice> concatenate(std::vector<Bytes> pieces);
  void save_leftover(const Uuid& segment, const Window& window, std::size_t bytes);
  [[nodiscard]] std::string log_key(const SegmentRef& ref) const;
  [[nodiscard]] bool should_skip_cache(const Uuid& segment, const tiering::SegmentIndexes& indexes,
                                       tiering::Extent extent, std::uint64_t spare_bytes);
  [[nodiscard]] std::size_t window_chunks(std::uint32_t chunk_size) const;

  RemoteContext& context_;
  std::map<Uuid, runtime::MonotonicTime> recent_reads_;  // by segment, until its end is delivered
  runtime::MonotonicTime readers_pruned_at_;
  std::uint64_t encoded_chunk_bytes_ = 0;
  bool is_reading_ = false;  // counted in TieredStorage::reading_shards
  Slots slots_{kMaxDownloads};
  LoadingCache<tiering::SegmentIndexes> indexes_;
  LoadingCache<std::string>
      chunks_;  // and leftovers: what readers that skip the cache have downloaded but not received
  LoadingCache<Bookmark> bookmarks_;  // by offset
};

}  // namespace dohle::broker
