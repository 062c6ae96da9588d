#include <backup/stored/archive.h>

#include <chrono>
#include <type_traits>

#include <absl/time/time.h>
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

Result<std::string> check_chunks(const Pack& pack, std::string bytes) {
  for (const Chunk& chunk : pack.chunks) {
    const auto at = static_cast<std::size_t>(chunk.position - pack.chunks.front().position);
    const auto size = static_cast<std::size_t>(chunk.size);
    if (at + size > bytes.size()) return fail(Errc::kCorrupt, "it is truncated");
    if (crc32c(as_bytes(bytes).subspan(at, size)) != chunk.crc32c)
      return fail(Errc::kCorrupt, fmt::format("the checksum of the bytes from {} on does not match", chunk.position));
  }
  return bytes;
}

}  // namespace

std::string manifest_key(std::int64_t time_ms, std::string_view run, std::optional<std::int64_t> sequence) {
  return fmt::format("{}{}-{}{}", kManifestFolder,
                     absl::FormatTime(kKeyTimeFormat, absl::FromUnixMillis(time_ms), absl::UTCTimeZone()), run,
                     sequence ? fmt::format("-{:08}.progress", *sequence) : ".point");
}

std::optional<ManifestName> parse_manifest_key(std::string_view key) {
  if (!key.starts_with(kManifestFolder) || key.size() <= kManifestFolder.size() + kKeyTimeBytes) return std::nullopt;
  const std::string time_part(key.substr(kManifestFolder.size(), kKeyTimeBytes));
  std::string_view rest = key.substr(kManifestFolder.size() + kKeyTimeBytes + 1);
  const auto run = take_run(rest);
  absl::Time time;
  if (!run || !absl::ParseTime(kKeyTimeFormat, time_part, &time, nullptr)) return std::nullopt;
  if (rest != ".point" && !rest.ends_with(".progress")) return std::nullopt;
  return ManifestName{std::string(key), absl::ToUnixMillis(time), *run, rest == ".point"};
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

Task<Result<>> Archive::write_pack(std::string key, std::string bytes) {
  co_return co_await with_retries([&] { return write_once(key, bytes, false); });
}

Task<Result<>> Archive::write(std::string key, std::string bytes) {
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

template <typename T>
Task<Result<T>> Archive::read_once(std::string key, objects::ByteRange range,
                                   std::function<Result<T>(std::string)> decode) {
  auto bytes = co_await store_.get(prefix_ + key, range);
  if (!bytes && bytes.error().code == Errc::kNotFound)
    co_return fail(Errc::kNotFound, fmt::format("The object {} is missing", name_of(key)));
  if (!bytes && bytes.error().code != Errc::kOffsetOutOfRange) co_return fail(bytes.error());
  auto value = decode(bytes ? std::move(*bytes) : std::string());
  if (value) co_return value;
  const Error& error = value.error();
  co_return fail(error.code,
                 fmt::format("The object {} {}: {}", name_of(key),
                             error.code == Errc::kCorrupt ? "is damaged" : "cannot be read", error.message));
}

Task<Result<Summary>> Archive::read_summary(std::string key) {
  co_return co_await with_retries([&] { return read_once<Summary>(key, {0, kMaxSummaryBytes}, decode_summary); });
}

Task<Result<Manifest>> Archive::read_manifest(std::string key) {
  co_return co_await with_retries([&] { return read_once<Manifest>(key, {0, kMaxEncodedBytes + 1}, decode_manifest); });
}

Task<Result<Index>> Archive::read_index(std::string key) {
  co_return co_await with_retries([&] { return read_once<Index>(key, {0, kMaxEncodedBytes + 1}, decode_index); });
}

Task<Result<std::string>> Archive::read_chunks(const Pack& pack) {
  const auto from = static_cast<std::uint64_t>(pack.chunks.front().position);
  const auto to = static_cast<std::uint64_t>(pack.chunks.back().position + pack.chunks.back().size);
  if (from == to) co_return std::string();
  const auto check = [&pack](std::string bytes) { return check_chunks(pack, std::move(bytes)); };
  co_return co_await with_retries([&] { return read_once<std::string>(pack.key, {from, to - from}, check); });
}

Task<Result<std::vector<std::string>>> Archive::list(std::string_view folder) {
  std::vector<std::string> keys;
  objects::ListRequest request{.prefix = prefix_ + std::string(folder)};
  do {
    DOHLE_CO_ASSIGN(objects::ListPage page, co_await with_retries([&] { return store_.list(request); }));
    for (const objects::ObjectInfo& object : page.objects) {
      if (object.key.starts_with(prefix_)) keys.push_back(object.key.substr(prefix_.size()));
    }
    request.page_token = std::move(page.next_page_token);
  } while (!request.page_token.empty());
  co_return keys;
}

Task<Result<std::vector<ManifestName>>> Archive::list_manifests() {
  DOHLE_CO_ASSIGN(const auto keys, co_await list(kManifestFolder));
  std::vector<ManifestName> names;
  for (const std::string& key : keys) {
    auto name = parse_manifest_key(key);
    // A prune would remove its objects.
    if (!name && key.ends_with(".point"))
      co_return fail(Errc::kUnsupportedFormat, fmt::format("{} is not named like a restore point", name_of(key)));
    if (name) names.push_back(std::move(*name));
  }
  co_return names;
}

}  // namespace dohle::backup
