#include <backup/stored/archive.h>

#include <algorithm>
#include <chrono>
#include <tuple>
#include <type_traits>

#include <absl/time/time.h>
#include <base/ascii.h>
#include <base/collections.h>
#include <base/crc32c.h>
#include <base/log_text.h>
#include <fmt/format.h>
#include <runtime/sync.h>

namespace dohle::backup {
namespace {

using runtime::Task;

constexpr const char* kKeyTimeFormat = "%E4Y%m%dT%H%M%E3SZ";
constexpr std::size_t kKeyTimeBytes = 20;
constexpr std::size_t kRunBytes = 16;

template <typename Attempt>
std::invoke_result_t<Attempt&> with_retries(Attempt attempt) {
  constexpr int kMaxRetries = 8;
  // Bytes that stay wrong were not damaged in transit.
  constexpr int kMaxRetriesOfDamage = 4;
  for (int retries = 0, damaged = 0;; ++retries) {
    auto result = co_await attempt();
    if (result || !objects::is_transient(result.error()) || retries == kMaxRetries) co_return result;
    if (result.error().code == Errc::kCorrupt && damaged++ == kMaxRetriesOfDamage) co_return result;
    co_await runtime::sleep_for(std::chrono::milliseconds(25 << retries));
  }
}

// Removes the id of a run from the start of `text`.
std::optional<std::string> take_run(std::string_view& text) {
  if (text.find_first_not_of("0123456789abcdef") != kRunBytes) return std::nullopt;
  return std::string(std::exchange(text, text.substr(kRunBytes)).substr(0, kRunBytes));
}

// Fewer bytes if the pack is truncated.
Bytes stored_bytes(const LoadedPack& loaded, const Chunk& chunk) {
  const std::string_view bytes = *loaded.bytes;
  const auto at = static_cast<std::size_t>(chunk.position - loaded.pack.chunks.front().position);
  return as_bytes(bytes.substr(std::min(at, bytes.size()), static_cast<std::size_t>(chunk.size)));
}

}  // namespace

std::string epoch_text(std::int64_t epoch) { return epoch == 0 ? "" : fmt::format(".e{}", epoch); }

std::int64_t take_epoch(std::string_view& text) {
  if (!text.starts_with(".e")) return 0;
  const std::size_t end = std::min(text.find_first_not_of("0123456789", 2), text.size());
  const auto epoch = parse_number<std::int32_t>(text.substr(2, end - 2));
  if (epoch) text.remove_prefix(end);
  return epoch.value_or(0);
}

bool lacks_chunk(const ObjectSizes& sizes, const Pack& pack, const Chunk& chunk) {
  return chunk.position + chunk.size > find_or(sizes, pack.key);
}

std::string manifest_key(std::int64_t time_ms, std::string_view run, std::optional<std::int64_t> sequence,
                         std::int64_t epoch) {
  return fmt::format("{}{}-{}{}{}", kManifestFolder,
                     absl::FormatTime(kKeyTimeFormat, absl::FromUnixMillis(time_ms), absl::UTCTimeZone()), run,
                     epoch_text(epoch), sequence ? fmt::format("-{:08}.progress", *sequence) : ".point");
}

std::optional<ManifestName> parse_manifest_key(std::string_view key) {
  if (!key.starts_with(kManifestFolder) || key.size() <= kManifestFolder.size() + kKeyTimeBytes) return std::nullopt;
  const std::string time_part(key.substr(kManifestFolder.size(), kKeyTimeBytes));
  std::string_view rest = key.substr(kManifestFolder.size() + kKeyTimeBytes + 1);
  const auto run = take_run(rest);
  const std::int64_t epoch = take_epoch(rest);
  absl::Time time;
  if (!run || !absl::ParseTime(kKeyTimeFormat, time_part, &time, nullptr)) return std::nullopt;
  if (rest != ".point" && !rest.ends_with(".progress")) return std::nullopt;
  return ManifestName{std::string(key), absl::ToUnixMillis(time), *run, rest == ".point", epoch};
}

std::string data_key(std::string_view run, std::int64_t sequence, std::string_view suffix) {
  return fmt::format("{}{}-{:08}.{}", kDataFolder, run, sequence, suffix);
}

std::optional<std::string> run_of_data_key(std::string_view key) {
  if (!key.starts_with(kDataFolder) || !(key.ends_with(".pack") || key.ends_with(".index"))) return std::nullopt;
  key.remove_prefix(kDataFolder.size());
  return take_run(key);
}

std::string time_text(std::int64_t time_ms) {
  return absl::FormatTime("%Y-%m-%dT%H:%M:%E3SZ", absl::FromUnixMillis(time_ms), absl::UTCTimeZone());
}

std::string Archive::name_of(std::string_view key) const {
  return log::single_line(fmt::format("{}/{}{}", store_.location(), prefix_, key));
}

Task<Result<>> Archive::write_once(std::string key, std::string_view bytes, bool reads_back) {
  DOHLE_CO_TRY(co_await store_.put(prefix_ + key, bytes, {}));
  Result<bool> is_stored;
  if (reads_back) {
    const auto stored = co_await store_.get(prefix_ + key, {0, bytes.size() + 1});
    is_stored = stored ? Result<bool>(*stored == bytes) : fail(stored.error());
  } else {
    const auto stored = co_await store_.head(prefix_ + key);
    is_stored = stored ? Result<bool>(stored->size == bytes.size()) : fail(stored.error());
  }
  if (!is_stored && is_stored.error().code != Errc::kNotFound) co_return fail(is_stored.error());
  if (is_stored.value_or(false)) co_return Result<>{};
  co_return fail(Errc::kIo, fmt::format("The store confirmed {}, but does not have these bytes", name_of(key)));
}

Task<Result<Pack>> Archive::write_pack(Pack pack, std::string batches) {
  const auto encode = [&] { return codec_.encode_pack(pack, std::move(batches)); };
  Result<std::string> bytes;
  if (encoders_.empty() || codec_.is_identity()) {
    bytes = encode();
  } else {
    bytes = co_await runtime::run_on(*encoders_[encoded_packs_++ % encoders_.size()], encode);
  }
  if (!bytes) co_return fail(bytes.error());
  if (!bytes->empty()) DOHLE_CO_TRY(co_await with_retries([&] { return write_once(pack.key, *bytes, false); }));
  co_return pack;
}

Task<Result<>> Archive::write(std::string key, std::string frames) {
  DOHLE_CO_ASSIGN(const std::string bytes, codec_.encrypt_frames(key, std::move(frames)));
  if (bytes.size() > kMaxEncodedBytes) {
    co_return fail(Errc::kUnsupported, fmt::format("{} would exceed {} MiB; divide the topics among several backups",
                                                   name_of(key), kMaxEncodedBytes >> 20U));
  }
  co_return co_await with_retries([&] { return write_once(key, bytes, true); });
}

Task<Result<>> Archive::remove(std::string key) {
  co_return co_await with_retries([&] { return store_.remove(prefix_ + key); });
}

Task<Result<bool>> Archive::exists(std::string key) {
  const auto found = co_await with_retries([&] { return store_.head(prefix_ + key); });
  if (!found && found.error().code != Errc::kNotFound) co_return fail(found.error());
  co_return found.has_value();
}

Error Archive::error_in(std::string_view key, const Error& cause) const {
  return {cause.code, fmt::format("The object {} {}: {}", name_of(key),
                                  cause.code == Errc::kCorrupt ? "is damaged" : "cannot be read", cause.message)};
}

template <typename T>
Task<Result<T>> Archive::with_fallback(std::function<Task<Result<T>>(objects::ObjectStore&)> read) {
  Result<T> current = co_await read(store_);
  if (current || versions_.store == nullptr) co_return current;
  if (!is_damage(current.error()) && objects::is_transient(current.error())) co_return current;
  Result<T> first = co_await read(*versions_.store);
  if (first && versions_.on_first_read) std::exchange(versions_.on_first_read, {})();
  co_return first;
}

Task<Result<std::string>> Archive::get_once(objects::ObjectStore& store, std::string key, objects::ByteRange range) {
  auto bytes = co_await store.get(prefix_ + key, range);
  if (bytes) co_return bytes;
  if (bytes.error().code == Errc::kOffsetOutOfRange) co_return std::string();
  if (bytes.error().code == Errc::kNotFound)
    bytes.error().message = fmt::format("The object {} is missing", name_of(key));
  // Damage in transit says nothing about the object.
  if (bytes.error().code == Errc::kCorrupt) bytes.error().code = Errc::kClosed;
  co_return bytes;
}

template <typename T>
Task<Result<T>> Archive::read_once(objects::ObjectStore& store, std::string key,
                                   Result<T> (*decode)(std::string_view)) {
  constexpr bool kIsSummary = std::is_same_v<T, Summary>;
  auto bytes = co_await get_once(store, key, {0, kIsSummary ? kMaxSummaryBytes : kMaxEncodedBytes + 1});
  if (!bytes) co_return fail(bytes.error());
  bytes = codec_.decrypt_frames(key, *bytes, kIsSummary ? 1 : SIZE_MAX);
  Result<T> value = bytes ? decode(*bytes) : fail(bytes.error());
  if (!value) co_return fail(error_in(key, value.error()));
  co_return value;
}

template <typename T>
Task<Result<T>> Archive::read(std::string key, Result<T> (*decode)(std::string_view)) {
  const auto read_from = [&](objects::ObjectStore& store) { return read_once(store, key, decode); };
  co_return co_await with_retries([&] { return with_fallback<T>(read_from); });
}

Task<Result<Summary>> Archive::read_summary(std::string key) { return read(std::move(key), decode_summary); }

Task<Result<Manifest>> Archive::read_manifest(std::string key) { return read(std::move(key), decode_manifest); }

Task<Result<Index>> Archive::read_index(std::string key) { return read(std::move(key), decode_index); }

Task<Result<>> Archive::load_once(objects::ObjectStore& store, LoadedPack& loaded) {
  const std::vector<Chunk>& chunks = loaded.pack.chunks;
  const auto from = static_cast<std::uint64_t>(chunks.front().position);
  const auto to = static_cast<std::uint64_t>(chunks.back().position + chunks.back().size);
  if (from < to) loaded.bytes = co_await get_once(store, loaded.pack.key, {from, to - from});
  if (!loaded.bytes) co_return fail(loaded.bytes.error());
  for (const Chunk& chunk : chunks) {
    if (crc32c(stored_bytes(loaded, chunk)) != chunk.crc32c) co_return fail(Errc::kCorrupt);
  }
  co_return Result<>{};
}

Task<Result<LoadedPack>> Archive::read_chunks(Pack pack) {
  LoadedPack loaded{std::move(pack), {}};
  const auto load_from = [&](objects::ObjectStore& store) { return load_once(store, loaded); };
  const Result<> read = co_await with_retries([&] { return with_fallback<void>(load_from); });
  if (!read && !is_damage(read.error())) co_return fail(read.error());
  co_return loaded;
}

Result<Bytes> Archive::batches_of(const LoadedPack& loaded, const Chunk& chunk, std::string& buffer) const {
  if (!loaded.bytes) return fail(loaded.bytes.error());
  const auto batches = codec_.decode_chunk(loaded.pack.key, chunk, stored_bytes(loaded, chunk), buffer);
  return batches ? batches : fail(error_in(loaded.pack.key, batches.error()));
}

Task<Result<std::vector<objects::ObjectInfo>>> Archive::list(std::string_view folder) {
  std::vector<objects::ObjectInfo> listed;
  const bool lists_versions =
      versions_.store != nullptr && (folder != kManifestFolder || versions_.lists_deleted_points);
  objects::ObjectStore& store = lists_versions ? *versions_.store : store_;
  objects::ListRequest request{.prefix = prefix_ + std::string(folder)};
  do {
    DOHLE_CO_ASSIGN(objects::ListPage page, co_await with_retries([&] { return store.list(request); }));
    for (const objects::ObjectInfo& object : page.objects) {
      if (!object.key.starts_with(prefix_)) continue;
      std::string key = object.key.substr(prefix_.size());
      if (listed.empty() || listed.back().key != key) listed.push_back({std::move(key), 0});
      // A truncated version does not hide a whole one.
      listed.back().size = std::max(listed.back().size, object.size);
    }
    request.page_token = std::move(page.next_page_token);
  } while (!request.page_token.empty());
  co_return listed;
}

Task<Result<ObjectSizes>> Archive::list_data() {
  DOHLE_CO_ASSIGN(auto listed, co_await list(kDataFolder));
  ObjectSizes sizes;
  for (objects::ObjectInfo& object : listed) sizes.emplace_hint(sizes.end(), std::move(object.key), object.size);
  co_return sizes;
}

Task<Result<std::vector<ManifestName>>> Archive::list_manifests() {
  DOHLE_CO_ASSIGN(const auto listed, co_await list(kManifestFolder));
  std::vector<ManifestName> names;
  for (const objects::ObjectInfo& object : listed) {
    const std::string& key = object.key;
    auto name = parse_manifest_key(key);
    // A prune would remove its objects.
    if (!name && key.ends_with(".point"))
      co_return fail(Errc::kUnsupportedFormat, fmt::format("{} is not named like a restore point", name_of(key)));
    if (name) names.push_back(std::move(*name));
  }
  std::ranges::sort(names, {}, [](const ManifestName& name) { return std::tie(name.epoch, name.key); });
  co_return names;
}

}  // namespace dohle::backup
