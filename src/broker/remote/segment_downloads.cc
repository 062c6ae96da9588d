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

}  // namespace

SegmentDownloads::SegmentDownloads(RemoteContext& context)
    : context_(context),
      indexes_(context.tiered.cache_bytes / 4, [](const tiering::SegmentIndexes& each) { return each.memory_bytes(); }),
      chunks_(context.tiered.cache_bytes / 4 * 3, [](const std::string& each) { return each.capacity(); }) {}

void SegmentDownloads::evict(const Uuid& segment) {
  indexes_.evict(segment);
  chunks_.evict(segment);
}

void SegmentDownloads::evict_idle() {
  indexes_.evict_idle();
  chunks_.evict_idle();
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
  DOHLE_CO_ASSIGN(const std::string object, co_await download(indexes_key, {0, manifest.indexes_size()}));
  co_return co_await runtime::run_on(thread, [&] {
    return naming_object(tiering::SegmentIndexes::decode(ref.segment, manifest, object, context_.tiered.keys),
                         indexes_key);
  });
}

Task<Result<>> SegmentDownloads::check_objects(const SegmentRef& ref) {
  DOHLE_CO_ASSIGN(const tiering::SegmentIndexes indexes, co_await load_indexes(ref));
  if (indexes.chunks.count() == 0) co_return Result<>{};
  const std::string key = context_.stem(ref) + std::string(tiering::kLogObject);
  const std::uint64_t size = indexes.chunks.stored(indexes.chunks.count() - 1).end();
  DOHLE_CO_ASSIGN(const std::string tail, co_await download(key, {size - 1, 2}));
  if (tail.size() != 1) co_return fail(Errc::kCorrupt, fmt::format("{} has more than {} bytes", key, size));
  co_return Result<>{};
}

Task<Result<SegmentDownloads::Indexes>> SegmentDownloads::indexes(const SegmentRef& ref) {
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
                                                              std::size_t number) {
  co_return co_await chunks_.get({segment, number}, [&] { return load_chunk(key, indexes, number); });
}

Task<void> SegmentDownloads::prefetch(Uuid segment, std::string key, Indexes indexes, std::size_t number) {
  const auto pass = context_.gate.enter();
  static_cast<void>(co_await chunk(segment, std::move(key), std::move(indexes), number));
}

void SegmentDownloads::add_reader(const Uuid& segment) {
  constexpr std::chrono::seconds kRecent{5};
  const runtime::MonotonicTime now = context_.here.shard().clock().now();
  std::erase_if(recent_reads_, [&](const auto& each) { return now - each.second > kRecent; });
  recent_reads_[segment] = now;
}

// How many chunks a reader may hold, including those that it is reading. The cache must also have room for the chunk
// that each other reader has just left. Readers take turns, so in a smaller cache each would evict the next one's.
std::size_t SegmentDownloads::window_chunks(std::uint32_t chunk_size) const {
  constexpr std::uint64_t kEntryBytes = 1024;
  const std::size_t capacity = chunks_.capacity_bytes() / (chunk_size + kEntryBytes);
  return std::max<std::size_t>((capacity + 1) / std::max<std::size_t>(recent_reads_.size(), 1), 1) - 1;
}

Task<Result<Slice>> SegmentDownloads::read(const SegmentRef& ref, Indexes indexes, tiering::BatchWalker& walker,
                                           std::uint64_t bytes, bool reads_ahead) {
  const tiering::Extent extent = walker.wanted(bytes);
  const tiering::ChunkIndex& layout = indexes->chunks;
  const std::string key = context_.stem(ref) + std::string(tiering::kLogObject);
  const std::size_t first = extent.position / layout.chunk_size;
  const std::size_t end = ((extent.end() - 1) / layout.chunk_size) + 1;
  std::vector<Task<Result<Chunk>>> loads;
  for (std::size_t number = first; number < end; ++number) loads.push_back(chunk(ref.segment.id, key, indexes, number));
  auto loading = runtime::start_all(std::move(loads));

  if (reads_ahead) {
    const std::size_t ahead = static_cast<std::size_t>(context_.tiered.config.prefetch_bytes) / layout.chunk_size;
    const std::size_t ahead_end = std::min({layout.count(), end + ahead, first + window_chunks(layout.chunk_size)});
    // Unread chunks must outlast those that have been read. Read-ahead uses only idle connections, so it never delays
    // a read that somebody waits for.
    for (std::size_t number = end; number < ahead_end; ++number) {
      if (chunks_.touch({ref.segment.id, number}) || !slots_.has_free()) continue;
      runtime::spawn(prefetch(ref.segment.id, key, indexes, number));
    }
    if (end == layout.count()) recent_reads_.erase(ref.segment.id);
  }

  const auto chunks = co_await loading;
  // A chunk that cannot be read hides only its own records.
  const auto failed = std::ranges::find_if(chunks, [](const Result<Chunk>& each) { return !each; });
  if (failed == chunks.begin()) co_return fail(failed->error());
  const std::size_t loaded_end = first + static_cast<std::size_t>(failed - chunks.begin());
  const std::size_t size = std::min(extent.end(), layout.original(loaded_end - 1).end()) - extent.position;
  if (failed != chunks.end() && size < walker.wanted(0).size) co_return fail(failed->error());
  const std::pair<Slice, MutableBytes> window = Slice::allocate(size);
  // Off the shard: for a MiB, the copy and the checksums take longer than several produce requests.
  const auto copy_and_verify = [&] {
    MutableBytes rest = window.second;
    for (std::size_t number = first; number < loaded_end; ++number) {
      const Bytes whole = as_bytes(**chunks[number - first]);
      const Bytes piece = whole.subspan(number == first ? extent.position % layout.chunk_size : 0);
      const std::size_t copied = std::min(piece.size(), rest.size());
      std::copy_n(piece.begin(), copied, rest.begin());
      rest = rest.subspan(copied);
    }
    return walker.advance(window.second);
  };
  const Result<Bytes> batches = co_await runtime::run_on(*context_.resources.decoder, copy_and_verify);
  if (!batches) co_return fail(Errc::kCorrupt, fmt::format("{}: {}", key, batches.error().message));
  co_return window.first.sub(*batches);
}

}  // namespace dohle::broker
