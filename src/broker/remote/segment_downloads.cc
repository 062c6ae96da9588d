#include "remote/segment_downloads.h"

#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <runtime/start_all.h>

namespace dohle::broker {

using runtime::Task;

namespace {

template <typename T>
Result<T> naming_object(Result<T> decoded, const std::string& key) {
  if (decoded) return decoded;
  return fail(decoded.error().code == Errc::kCorrupt ? Errc::kCorrupt : Errc::kStorage,
              fmt::format("{}: {}", key, decoded.error().message));
}

// Above all chunk numbers.
LoadingCache<std::string>::Key leftover_key(const Uuid& segment, std::uint64_t position) {
  return {segment, (std::uint64_t{1} << 32U) + position};
}

}  // namespace

SegmentDownloads::SegmentDownloads(RemoteContext& context)
    : context_(context),
      indexes_([](const tiering::SegmentIndexes& each) { return each.memory_bytes(); }),
      chunks_([](const std::string& each) { return each.capacity(); }),
      bookmarks_([](const Bookmark& each) { return each.indexes->memory_bytes(); }) {}

std::string SegmentDownloads::log_key(const SegmentRef& ref) const {
  return context_.stem(ref) + std::string(tiering::kLogObject);
}

void SegmentDownloads::update_share(bool has_reads) {
  const bool is_reading = has_reads || cached_bytes() + bookmarks_.bytes() > 0;
  if (std::exchange(is_reading_, is_reading) != is_reading) {
    if (is_reading) {
      ++context_.tiered.reading_shards;
    } else {
      --context_.tiered.reading_shards;
    }
  }
  const std::uint64_t bytes = share_bytes();
  indexes_.set_capacity(bytes / 4);
  chunks_.set_capacity(bytes / 4 * 3);
  bookmarks_.set_capacity(bytes / 8);
}

void SegmentDownloads::evict(const Uuid& segment) {
  indexes_.evict(segment);
  chunks_.evict(segment);
  bookmarks_.evict(segment);
}

void SegmentDownloads::evict_idle() {
  indexes_.evict_idle();
  chunks_.evict_idle();
  bookmarks_.evict_idle();
}

Task<Result<std::string>> SegmentDownloads::download(std::string key, tiering::Extent extent) {
  if (extent.size == 0) co_return std::string();
  const auto slot = co_await slots_.acquire();
  auto bytes = co_await context_.resources.store->get(std::move(key), {extent.position, extent.size});
  if (bytes) co_return bytes;
  const bool is_lost = bytes.error().code == Errc::kNotFound || bytes.error().code == Errc::kOffsetOutOfRange;
  co_return fail(is_lost ? Errc::kCorrupt : Errc::kStorage, std::move(bytes.error().message));
}

Task<Result<tiering::SegmentIndexes>> SegmentDownloads::load_indexes(const SegmentRef& ref) {
  runtime::IoThread& thread = *context_.resources.decoder;
  const std::string stem = context_.stem(ref);
  const std::string manifest_key = stem + std::string(tiering::kManifestObject);
  const std::string indexes_key = stem + std::string(tiering::kIndexesObject);
  DOHLE_CO_ASSIGN(const std::string text, co_await download(manifest_key, {0, tiering::kMaxManifestBytes + 1}));
  DOHLE_CO_ASSIGN(const auto manifest, co_await runtime::run_on(thread, [&] {
                    return naming_object(tiering::parse_manifest(text), manifest_key);
                  }));
  if (manifest.is_compressed || manifest.encryption) {
    encoded_chunk_bytes_ = std::max(encoded_chunk_bytes_, manifest.chunks.original(0).size);
  }
  DOHLE_CO_ASSIGN(const std::string object, co_await download(indexes_key, {0, manifest.indexes_size()}));
  co_return co_await runtime::run_on(thread, [&] {
    return naming_object(tiering::SegmentIndexes::decode(ref.segment, manifest, object, context_.tiered.keys),
                         indexes_key);
  });
}

Task<Result<>> SegmentDownloads::check_objects(const SegmentRef& ref) {
  DOHLE_CO_ASSIGN(const tiering::SegmentIndexes indexes, co_await load_indexes(ref));
  if (indexes.chunks.count() == 0) co_return Result<>{};
  const std::string key = log_key(ref);
  const std::uint64_t size = indexes.chunks.stored(indexes.chunks.count() - 1).end();
  DOHLE_CO_ASSIGN(const std::string tail, co_await download(key, {size - 1, 2}));
  if (tail.size() != 1) co_return fail(Errc::kCorrupt, fmt::format("{} has more than {} bytes", key, size));
  co_return Result<>{};
}

Task<Result<SegmentDownloads::Indexes>> SegmentDownloads::indexes(const SegmentRef& ref) {
  update_share(true);
  return indexes_.get({ref.segment.id, 0}, [this, &ref] { return load_indexes(ref); });
}

Task<Result<std::string>> SegmentDownloads::load_chunk(std::string key, Indexes indexes, std::size_t number) {
  DOHLE_CO_ASSIGN(std::string stored, co_await download(key, indexes->chunks.stored(number)));
  const auto decode = [&] {
    auto decoded = indexes->codec.decode(std::move(stored), indexes->chunks.original(number).size);
    if (decoded) decoded->shrink_to_fit();
    return naming_object(std::move(decoded), key);
  };
  // A response's buffer grows by doubling, and the cache counts all of it.
  if (indexes->codec.is_identity() && stored.capacity() == stored.size()) co_return decode();
  co_return co_await runtime::run_on(*context_.resources.decoder, decode);
}

Task<Result<SegmentDownloads::Chunk>> SegmentDownloads::chunk(Uuid segment, std::string key, Indexes indexes,
                                                              std::size_t number, CacheUse use) {
  if (use == CacheUse::kSkip && !chunks_.touch({segment, number})) {
    DOHLE_CO_ASSIGN(std::string loaded, co_await load_chunk(key, indexes, number));
    co_return std::make_shared<const std::string>(std::move(loaded));
  }
  co_return co_await chunks_.get({segment, number}, [&] { return load_chunk(key, indexes, number); });
}

Task<void> SegmentDownloads::prefetch(Uuid segment, std::string key, Indexes indexes, std::size_t number) {
  const auto pass = context_.gate.enter();
  static_cast<void>(co_await chunk(segment, std::move(key), std::move(indexes), number, CacheUse::kFill));
}

void SegmentDownloads::add_reader(const Uuid& segment, Offset offset) {
  constexpr std::chrono::seconds kRecent{5};
  if (const auto bookmark = bookmarks_.find({segment, static_cast<std::size_t>(offset.value())})) {
    static_cast<void>(chunks_.touch(leftover_key(segment, bookmark->position)));
  }
  const runtime::MonotonicTime now = context_.here.shard().clock().now();
  recent_reads_[segment] = now;
  if (now - readers_pruned_at_ < std::chrono::seconds(1)) return;
  readers_pruned_at_ = now;
  std::erase_if(recent_reads_, [&](const auto& each) { return now - each.second > kRecent; });
}

// How many chunks a reader may hold, including those that it is reading. The cache must also have room for the chunk
// that each other reader has just left. Readers take turns, so in a smaller cache each would evict the next one's.
std::size_t SegmentDownloads::window_chunks(std::uint32_t chunk_size) const {
  constexpr std::uint64_t kEntryBytes = 1024;
  const std::size_t capacity = chunks_.capacity_bytes() / (chunk_size + kEntryBytes);
  return std::max<std::size_t>((capacity + 1) / std::max<std::size_t>(recent_reads_.size(), 1), 1) - 1;
}

SegmentDownloads::Indexes SegmentDownloads::without_lookup_tables(const Indexes& indexes) {
  if (indexes->offsets.empty() && indexes->state.producer_snapshot.empty()) return indexes;
  auto out = std::make_shared<tiering::SegmentIndexes>();
  out->chunks = indexes->chunks;
  out->codec = indexes->codec;
  out->aborted = indexes->aborted;
  out->stable_end = indexes->stable_end;
  return out;
}

void SegmentDownloads::save_bookmark(const Uuid& segment, Offset next, const Indexes& indexes, const Window& window,
                                     std::size_t bytes) {
  if (window.position + bytes >= indexes->chunks.segment_size) {
    recent_reads_.erase(segment);
    return;
  }
  bookmarks_.put({segment, static_cast<std::size_t>(next.value())}, {indexes, window.position + bytes});
  save_leftover(segment, window, bytes);
}

// Keeps what follows the first `bytes` of `window` for the read that starts there.
void SegmentDownloads::save_leftover(const Uuid& segment, const Window& window, std::size_t bytes) {
  if (bytes >= window.uncached.size()) return;
  chunks_.put(leftover_key(segment, window.position + bytes),
              std::string(as_text(window.uncached.bytes().subspan(bytes))));
}

// With more readers than the cache has room for, a chunk would be evicted before its reader returns for the rest. A
// reader then downloads just its range, or keeps the whole chunk in its own memory if that must be decoded.
bool SegmentDownloads::should_skip_cache(const Uuid& segment, const tiering::SegmentIndexes& indexes,
                                         tiering::Extent extent, std::uint64_t spare_bytes) {
  const std::uint32_t chunk_size = indexes.chunks.chunk_size;
  return (indexes.codec.is_identity() || indexes.chunks.original(0).size <= spare_bytes) &&
         window_chunks(chunk_size) < 2 &&
         !(chunks_.touch({segment, extent.position / chunk_size}) &&
           chunks_.touch({segment, (extent.end() - 1) / chunk_size}));
}

Task<Slice> SegmentDownloads::concatenate(std::vector<Bytes> pieces) {
  std::size_t size = 0;
  for (const Bytes piece : pieces) size += piece.size();
  const std::pair<Slice, MutableBytes> all = Slice::allocate(size);
  co_await runtime::run_on(*context_.resources.decoder, [&] {
    auto* end = all.second.data();
    for (const Bytes piece : pieces) end = std::ranges::copy(piece, end).out;
    return end;
  });
  co_return all.first;
}

// `known`, followed by `extent`.
Task<Result<Slice>> SegmentDownloads::read_range(const SegmentRef& ref, Bytes known, tiering::Extent extent) {
  DOHLE_CO_ASSIGN(const std::string rest, co_await download(log_key(ref), extent));
  co_return co_await concatenate({known, as_bytes(rest)});
}

// The same, up to the end of the last chunk if that is not cached. Fewer bytes if a later chunk cannot be read, so that
// it hides only its own records.
Task<Result<Slice>> SegmentDownloads::read_chunks(const SegmentRef& ref, Indexes indexes, Bytes known,
                                                  tiering::Extent extent, std::uint64_t min_bytes, CacheUse use) {
  const Uuid& segment = ref.segment.id;
  const std::string key = log_key(ref);
  const tiering::ChunkIndex& layout = indexes->chunks;
  const std::size_t first = extent.position / layout.chunk_size;
  const std::size_t end = ((extent.end() - 1) / layout.chunk_size) + 1;
  std::vector<Task<Result<Chunk>>> loads;
  for (std::size_t number = first; number < end; ++number) loads.push_back(chunk(segment, key, indexes, number, use));
  auto loading = runtime::start_all(std::move(loads));

  if (use == CacheUse::kReadAhead) {
    const std::size_t ahead = static_cast<std::size_t>(context_.tiered.config.prefetch_bytes) / layout.chunk_size;
    const std::size_t ahead_end = std::min({layout.count(), end + ahead, first + window_chunks(layout.chunk_size)});
    // Unread chunks must outlast those that have been read. Read-ahead uses only idle connections, so it never delays
    // a read that somebody waits for.
    for (std::size_t number = end; number < ahead_end; ++number) {
      if (chunks_.touch({segment, number}) || !slots_.has_free()) continue;
      runtime::spawn(prefetch(segment, key, indexes, number));
    }
  }

  const auto chunks = co_await loading;
  std::vector<Bytes> pieces{known};
  for (std::size_t number = first; number < end; ++number) {
    const Result<Chunk>& loaded = chunks[number - first];
    const tiering::Extent whole = layout.original(number);
    const std::uint64_t from = std::max(whole.position, extent.position);
    if (!loaded && known.size() + (from - extent.position) < min_bytes) co_return fail(loaded.error());
    if (!loaded) break;
    const std::uint64_t to = use == CacheUse::kSkip ? whole.end() : std::min(whole.end(), extent.end());
    pieces.push_back(as_bytes(**loaded).subspan(from - whole.position, to - from));
  }
  co_return co_await concatenate(std::move(pieces));
}

// Copies and checksums run off the shard: for a MiB, they take longer than several produce requests.
Task<Result<SegmentDownloads::Window>> SegmentDownloads::read(const SegmentRef& ref, Indexes indexes,
                                                              tiering::BatchWalker& walker, std::uint64_t bytes,
                                                              std::optional<std::uint64_t> spare_bytes) {
  const Uuid& segment = ref.segment.id;
  const tiering::Extent wanted = walker.wanted(bytes);
  const std::uint64_t min_bytes = walker.wanted(0).size;
  const Chunk leftover = spare_bytes ? chunks_.take(leftover_key(segment, wanted.position)) : nullptr;
  const Bytes known = leftover ? as_bytes(*leftover) : Bytes();
  const tiering::Extent missing{wanted.position + known.size(),
                                wanted.size - std::min<std::uint64_t>(known.size(), wanted.size)};
  CacheUse use = spare_bytes ? CacheUse::kReadAhead : CacheUse::kFill;
  if (spare_bytes && (missing.size == 0 || should_skip_cache(segment, *indexes, missing, *spare_bytes))) {
    use = CacheUse::kSkip;
  }
  auto reading = use == CacheUse::kSkip && (missing.size == 0 || indexes->codec.is_identity())
                     ? read_range(ref, known, missing)
                     : read_chunks(ref, indexes, known, missing, min_bytes, use);
  DOHLE_CO_ASSIGN(const Slice all, co_await std::move(reading));
  if (all.size() < min_bytes) co_return fail(Errc::kCorrupt, fmt::format("{} is truncated", log_key(ref)));
  const Result<Bytes> batches =
      co_await runtime::run_on(*context_.resources.decoder, [&] { return walker.advance(all.bytes()); });
  if (!batches) co_return fail(Errc::kCorrupt, fmt::format("{}: {}", log_key(ref), batches.error().message));
  const auto skipped = static_cast<std::size_t>(batches->data() - all.bytes().data());
  Window window{all.sub(*batches), wanted.position + skipped,
                use == CacheUse::kSkip ? all.sub(all.bytes().subspan(skipped)) : Slice()};
  if (window.batches.empty()) save_leftover(segment, window, 0);  // the start of a larger batch
  co_return window;
}

}  // namespace dohle::broker
