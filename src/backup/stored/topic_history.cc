#include <backup/stored/topic_history.h>

#include <algorithm>
#include <map>
#include <tuple>
#include <utility>

#include <base/collections.h>

#include "stored/chunk_batches.h"
#include "stored/chunk_reader.h"

namespace dohle::backup {
namespace {

using runtime::Task;

// Consecutive points share most of their indexes and chunks, so it remembers those of the last one.
class RecordCounter {
 public:
  explicit RecordCounter(Archive& archive) : archive_(archive) {}

  Task<Result<std::int64_t>> count(const Manifest& manifest, const Topic& topic) {
    WantedOffsets wanted;
    want_topic(topic, wanted);
    auto known = std::exchange(indexes_, {});
    if (std::exchange(logs_, map_keys(wanted)) != map_keys(wanted)) known.clear();
    std::int64_t total = 0;
    for (const std::string& key : manifest.all_indexes()) {
      if (!known.contains(key)) {
        DOHLE_CO_ASSIGN(known[key], co_await archive_.read_index(key));
      }
      for (Pack& pack : indexes_[key] = std::move(known[key])) {
        std::erase_if(pack.chunks, [&wanted](const Chunk& chunk) { return !wanted.contains(chunk.log); });
        pack.chunks.shrink_to_fit();
        DOHLE_CO_ASSIGN(const std::int64_t in_pack, co_await count_pack(pack, wanted));
        total += in_pack;
      }
    }
    co_return total;
  }

 private:
  using Part = std::tuple<std::string, std::int64_t, std::int64_t, std::int64_t>;  // pack, log and offsets

  Task<Result<std::int64_t>> count_pack(const Pack& pack, const WantedOffsets& wanted) {
    std::optional<LoadedPack> loaded;
    std::string buffer;
    std::int64_t total = 0;
    for (Chunk chunk : pack.chunks) {
      const std::int64_t from = std::max(chunk.from, wanted.at(chunk.log).start);
      const std::int64_t to = std::min(chunk.to, wanted.at(chunk.log).end);
      if (from >= to) continue;
      if (from == chunk.from && to == chunk.to && chunk.records >= 0) {
        total += chunk.records;
        continue;
      }
      const Part part{pack.key, chunk.log, from, to};
      if (!counted_.contains(part)) {
        if (!loaded) {
          DOHLE_CO_ASSIGN(loaded, co_await archive_.read_chunks(pack));
        }
        DOHLE_CO_ASSIGN(const Bytes batches, archive_.batches_of(*loaded, chunk, buffer));
        const Bytes narrowed = narrow_chunk(chunk, batches, from, to);
        counted_[part] = count_records(chunk, narrowed);
      }
      total += counted_.at(part);
    }
    co_return total;
  }

  Archive& archive_;
  std::vector<std::int64_t> logs_;
  std::map<std::string, Index> indexes_;  // with the chunks of `logs_` only
  std::map<Part, std::int64_t> counted_;
};

}  // namespace

Task<Result<std::vector<TopicVersion>>> topic_history(Archive& archive, std::string topic) {
  DOHLE_CO_ASSIGN(const auto names, co_await list_points(archive));
  RecordCounter counter(archive);
  std::vector<TopicVersion> history;
  for (const ManifestName& name : names) {
    const auto manifest = co_await archive.read_manifest(name.key);
    if (!manifest && manifest.error().code == Errc::kNotFound) continue;
    TopicVersion version{name.time_ms};
    if (!manifest) {
      version.records = fail(manifest.error());
    } else if (const Topic* stored = find_or_null(manifest->topics, topic)) {
      version.id = stored->id;
      version.partitions = std::ssize(stored->logs);
      version.records = co_await counter.count(*manifest, *stored);
    } else {
      version.is_selected = !manifest->unselected_topics.contains(topic);
    }
    if (!version.records && !is_damage(version.records.error())) co_return fail(version.records.error());
    history.push_back(std::move(version));
  }
  co_return history;
}

Task<Result<std::optional<std::int64_t>>> last_point_with(Archive& archive,
                                                          std::function<bool(std::string_view)> matches) {
  DOHLE_CO_ASSIGN(auto names, co_await list_points(archive));
  for (; !names.empty(); names.pop_back()) {
    const auto manifest = co_await archive.read_manifest(names.back().key);
    if (!manifest && !is_damage(manifest.error())) co_return fail(manifest.error());
    if (manifest && std::ranges::any_of(map_keys(manifest->topics), matches)) co_return names.back().time_ms;
  }
  co_return std::nullopt;
}

}  // namespace dohle::backup
