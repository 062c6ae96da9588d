// Archive: the objects below one prefix of a store. Lives on the store's shard.
//
// Keys are relative to the prefix, and no key is written twice. Every call retries transient errors for some seconds,
// and its error names the object.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <backup/stored/format.h>
#include <objects/object_store.h>

namespace dohle::backup {

inline constexpr std::string_view kManifestFolder = "manifests/";
inline constexpr std::string_view kDataFolder = "data/";

// The fields of a manifest's key.
struct ManifestName {
  std::string key;
  std::int64_t time_ms = 0;
  std::string run;
  bool is_point = false;  // otherwise the progress of a run, which may have been killed
};
// `sequence` numbers the progress of a run; a restore point has none.
[[nodiscard]] std::string manifest_key(std::int64_t time_ms, std::string_view run,
                                       std::optional<std::int64_t> sequence);
[[nodiscard]] std::optional<ManifestName> parse_manifest_key(std::string_view key);
[[nodiscard]] std::string data_key(std::string_view run, std::int64_t sequence, std::string_view suffix);
// Nothing for an object that no backup has written.
[[nodiscard]] std::optional<std::string> run_of_data_key(std::string_view key);
// In ISO 8601, in UTC.
[[nodiscard]] std::string time_text(std::int64_t time_ms);

class Archive {
 public:
  // `prefix` is empty or ends with a slash. The store outlives this object.
  Archive(objects::ObjectStore& store, std::string prefix) : store_(store), prefix_(std::move(prefix)) {}

  // The URL of an object, or of the archive.
  [[nodiscard]] std::string name_of(std::string_view key = {}) const;

  // Both confirm the write: a pack by its size, anything else by reading it.
  [[nodiscard]] runtime::Task<Result<>> write_pack(std::string key, std::string bytes);
  [[nodiscard]] runtime::Task<Result<>> write(std::string key, std::string bytes);
  [[nodiscard]] runtime::Task<Result<>> remove(std::string key);
  [[nodiscard]] runtime::Task<Result<bool>> exists(std::string key);

  // These fail with kNotFound for a missing object, and with kCorrupt for a damaged one.
  [[nodiscard]] runtime::Task<Result<Summary>> read_summary(std::string key);
  [[nodiscard]] runtime::Task<Result<Manifest>> read_manifest(std::string key);
  [[nodiscard]] runtime::Task<Result<Index>> read_index(std::string key);
  // The bytes from the first of the chunks to the end of the last. There is at least one, and `pack` outlives the call.
  [[nodiscard]] runtime::Task<Result<std::string>> read_chunks(const Pack& pack);

  // Ascending.
  [[nodiscard]] runtime::Task<Result<std::vector<std::string>>> list(std::string_view folder);
  // Oldest first.
  [[nodiscard]] runtime::Task<Result<std::vector<ManifestName>>> list_manifests();

 private:
  template <typename T>
  runtime::Task<Result<T>> read_once(std::string key, objects::ByteRange range,
                                     std::function<Result<T>(std::string)> decode);
  runtime::Task<Result<>> write_once(std::string key, std::string_view bytes, bool reads_back);

  objects::ObjectStore& store_;
  std::string prefix_;
};

}  // namespace dohle::backup
