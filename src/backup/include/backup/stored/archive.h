// Archive: the objects below one prefix of a store. Lives on the store's shard.
//
// Keys are relative to the prefix, and no key is written twice. Every call retries transient errors for some seconds,
// and its error names the object.
#pragma once

#include <compare>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <backup/stored/codec.h>
#include <backup/stored/format.h>
#include <objects/object_store.h>
#include <runtime/io_thread.h>

namespace dohle::backup {

inline constexpr std::string_view kManifestFolder = "manifests/";
inline constexpr std::string_view kDataFolder = "data/";

// Orders restore points by succession. The epoch rises whenever a run's clock is behind the newest manifest.
struct PointOrder {
  std::int64_t epoch = 0;
  std::int64_t time_ms = 0;

  friend auto operator<=>(const PointOrder&, const PointOrder&) = default;
};
// The part of a key that has the epoch; empty for 0.
[[nodiscard]] std::string epoch_text(std::int64_t epoch);
// Removes that from the start of `text`.
[[nodiscard]] std::int64_t take_epoch(std::string_view& text);

// The fields of a manifest's key.
struct ManifestName {
  std::string key;
  std::int64_t time_ms = 0;
  std::string run;
  bool is_point = false;  // otherwise the progress of a run, which may have been killed
  std::int64_t epoch = 0;

  [[nodiscard]] PointOrder order() const { return {epoch, time_ms}; }
};
// `sequence` numbers the progress of a run; a restore point has none.
[[nodiscard]] std::string manifest_key(std::int64_t time_ms, std::string_view run, std::optional<std::int64_t> sequence,
                                       std::int64_t epoch = 0);
[[nodiscard]] std::optional<ManifestName> parse_manifest_key(std::string_view key);
[[nodiscard]] std::string data_key(std::string_view run, std::int64_t sequence, std::string_view suffix);
// Nothing for an object that no backup has written.
[[nodiscard]] std::optional<std::string> run_of_data_key(std::string_view key);
// In ISO 8601, in UTC.
[[nodiscard]] std::string time_text(std::int64_t time_ms);

// Whether a read has failed because the object is missing or damaged.
[[nodiscard]] inline bool is_damage(const Error& error) {
  return error.code == Errc::kNotFound || error.code == Errc::kCorrupt;
}

using ObjectSizes = std::map<std::string, std::int64_t>;
// Whether the listing lacks bytes of this chunk of the pack.
[[nodiscard]] bool lacks_chunk(const ObjectSizes& sizes, const Pack& pack, const Chunk& chunk);

// Some chunks of a pack, as they are stored.
struct LoadedPack {
  Pack pack;
  Result<std::string> bytes;  // from the first of the chunks on; an error if the pack is missing
};

// The noncurrent versions that a bucket with versioning or Object Lock keeps. Since no key is written twice, the first
// version of an object is the one that the backup wrote.
struct Versions {
  objects::ObjectStore* store = nullptr;  // with S3Options::reads_first_versions
  bool lists_deleted_points = false;
  std::function<void()> on_first_read = {};
};

class Archive {
 public:
  // `prefix` is empty or ends with a slash. The store outlives this object. Packs are compressed and encrypted on the
  // `encoders`, or on the shard if there are none.
  Archive(objects::ObjectStore& store, std::string prefix, Codec codec = {},
          std::vector<std::unique_ptr<runtime::IoThread>> encoders = {})
      : store_(store), prefix_(std::move(prefix)), codec_(std::move(codec)), encoders_(std::move(encoders)) {}

  // From now on, an object that is missing or cannot be decoded is read from its first version, and listings include
  // deleted objects. For an archive that is only read. The store outlives this object.
  void fall_back_to(Versions versions) { versions_ = std::move(versions); }

  // The URL of an object, or of the archive.
  [[nodiscard]] std::string name_of(std::string_view key = {}) const;

  // Encodes the pack (Codec::encode_pack), and returns it as stored. Confirms the write by its size.
  [[nodiscard]] runtime::Task<Result<Pack>> write_pack(Pack pack, std::string batches);
  // Confirms the write by reading it.
  [[nodiscard]] runtime::Task<Result<>> write(std::string key, std::string frames);
  [[nodiscard]] runtime::Task<Result<>> remove(std::string key);
  [[nodiscard]] runtime::Task<Result<bool>> exists(std::string key);

  // These fail with kNotFound for a missing object, and with kCorrupt for a damaged one.
  [[nodiscard]] runtime::Task<Result<Summary>> read_summary(std::string key);
  [[nodiscard]] runtime::Task<Result<Manifest>> read_manifest(std::string key);
  [[nodiscard]] runtime::Task<Result<Index>> read_index(std::string key);
  // There is at least one chunk. Damage is not an error here, but in batches_of() for the chunks that it affects.
  [[nodiscard]] runtime::Task<Result<LoadedPack>> read_chunks(Pack pack);
  // Valid as long as `loaded` and `buffer` are.
  [[nodiscard]] Result<Bytes> batches_of(const LoadedPack& loaded, const Chunk& chunk, std::string& buffer) const;

  // Ascending.
  [[nodiscard]] runtime::Task<Result<std::vector<objects::ObjectInfo>>> list(std::string_view folder);
  // The same for kDataFolder, as sizes by key.
  [[nodiscard]] runtime::Task<Result<ObjectSizes>> list_data();
  // In the order of their succession.
  [[nodiscard]] runtime::Task<Result<std::vector<ManifestName>>> list_manifests();

 private:
  [[nodiscard]] Error error_in(std::string_view key, const Error& cause) const;
  template <typename T>
  runtime::Task<Result<T>> with_fallback(std::function<runtime::Task<Result<T>>(objects::ObjectStore&)> read);
  runtime::Task<Result<std::string>> get_once(objects::ObjectStore& store, std::string key, objects::ByteRange range);
  runtime::Task<Result<>> load_once(objects::ObjectStore& store, LoadedPack& loaded);
  template <typename T>
  runtime::Task<Result<T>> read_once(objects::ObjectStore& store, std::string key,
                                     Result<T> (*decode)(std::string_view));
  template <typename T>
  runtime::Task<Result<T>> read(std::string key, Result<T> (*decode)(std::string_view));
  runtime::Task<Result<>> write_once(std::string key, std::string_view bytes, bool reads_back);

  objects::ObjectStore& store_;
  Versions versions_;
  std::string prefix_;
  Codec codec_;
  std::vector<std::unique_ptr<runtime::IoThread>> encoders_;
  std::size_t encoded_packs_ = 0;
};

}  // namespace dohle::backup
