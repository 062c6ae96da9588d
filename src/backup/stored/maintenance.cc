#include <backup/stored/maintenance.h>

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>

#include <fmt/format.h>
#include <runtime/start_all.h>

#include "stored/chunk_reader.h"

namespace dohle::backup {
namespace {

using runtime::Task;

// What the manifests of an archive need.
struct References {
  std::set<std::string> manifests;
  std::map<std::string, bool> indexes;  // true if a restore point has it
  LogStarts starts;
  std::set<std::string> unfinished_runs;
};

// A run replaces its progress by a newer manifest at any time, and a listing is not atomic. So this lists until two
// listings in a row show no run whose manifest has gone unread.
Task<Result<References>> find_references(Archive& archive) {
  References found;
  for (int complete_listings = 0; complete_listings < 2;) {
    ++complete_listings;
    DOHLE_CO_ASSIGN(const auto names, co_await archive.list_manifests());
    for (const ManifestName& name : names) {
      if (!name.is_point) found.unfinished_runs.insert(name.run);
      if (!found.manifests.insert(name.key).second) continue;
      const auto manifest = co_await archive.read_manifest(name.key);
      if (!manifest && manifest.error().code != Errc::kNotFound) co_return fail(manifest.error());
      if (!manifest) {
        complete_listings = 0;
        continue;
      }
      for (const std::string& key : manifest->all_indexes()) found.indexes[key] |= name.is_point;
      add_log_starts(*manifest, found.starts);
    }
  }
  co_return found;
}

Task<Result<>> remove_objects(Archive& archive, const std::set<std::string>& keys) {
  constexpr std::size_t kMaxRemovals = 16;
  std::vector<Task<Result<>>> removals;
  for (std::size_t left = keys.size(); const std::string& key : keys) {
    removals.push_back(archive.remove(key));
    if (--left % kMaxRemovals != 0) continue;
    for (const Result<>& removed : co_await runtime::start_all(std::exchange(removals, {}))) DOHLE_CO_TRY(removed);
  }
  co_return Result<>{};
}

Task<Result<std::int64_t>> remove_old_manifests(Archive& archive, std::int64_t now_ms, std::int64_t keep_ms) {
  constexpr std::int64_t kDeadRunMs = std::int64_t{24} * 3600 * 1000;
  DOHLE_CO_ASSIGN(const auto names, co_await archive.list_manifests());
  DOHLE_CO_ASSIGN(const auto consistent_ms, co_await newest_consistent_ms(archive));
  std::int64_t newest_ms = 0;
  for (const ManifestName& name : names) newest_ms = name.is_point ? name.time_ms : newest_ms;
  std::set<std::string> old;
  std::int64_t points = 0;
  for (const ManifestName& name : names) {
    if (now_ms - name.time_ms <= (name.is_point ? keep_ms : kDeadRunMs)) continue;
    if (name.is_point && (name.time_ms == newest_ms || name.time_ms == consistent_ms)) continue;
    old.insert(name.key);
    points += name.is_point ? 1 : 0;
  }
  DOHLE_CO_TRY(co_await remove_objects(archive, old));
  co_return points;
}

}  // namespace

Task<Result<std::vector<ManifestName>>> list_points(Archive& archive) {
  DOHLE_CO_ASSIGN(auto names, co_await archive.list_manifests());
  std::erase_if(names, [](const ManifestName& name) { return !name.is_point; });
  co_return names;
}

Task<Result<RestorePoint>> load_point(Archive& archive, std::int64_t at_ms) {
  DOHLE_CO_ASSIGN(const auto names, co_await list_points(archive));
  if (names.empty()) co_return fail(Errc::kNotFound, fmt::format("{} has no restore point", archive.name_of()));
  const auto later = std::ranges::upper_bound(names, at_ms, {}, &ManifestName::time_ms);
  if (later == names.begin()) {
    co_return fail(Errc::kNotFound, fmt::format("The oldest restore point in {} is from {}", archive.name_of(),
                                                time_text(later->time_ms)));
  }
  DOHLE_CO_ASSIGN(Manifest manifest, co_await archive.read_manifest((later - 1)->key));
  co_return RestorePoint{*(later - 1), std::move(manifest)};
}

Task<Result<std::optional<std::int64_t>>> newest_consistent_ms(Archive& archive) {
  DOHLE_CO_ASSIGN(auto names, co_await list_points(archive));
  for (; !names.empty(); names.pop_back()) {
    const auto summary = co_await archive.read_summary(names.back().key);
    if (summary && summary->is_consistent()) co_return names.back().time_ms;
    if (!summary && summary.error().code != Errc::kNotFound && summary.error().code != Errc::kCorrupt)
      co_return fail(summary.error());
  }
  co_return std::nullopt;
}

Task<Result<>> verify_point(Archive& archive, const Manifest& manifest, Meter& meter) {
  WantedOffsets wanted;
  for (const auto& [name, topic] : manifest.topics) {
    for (const Log& log : topic.logs) wanted[log.id] = {log.start, log.end};
  }
  return read_packs(archive, manifest, std::move(wanted), meter, "Verifying");
}

Task<Result<Pruned>> prune(Archive& archive, std::int64_t now_ms, std::int64_t keep_ms) {
  // Before the manifests, so that the run of each of these objects has one.
  DOHLE_CO_ASSIGN(const auto objects, co_await archive.list(kDataFolder));
  DOHLE_CO_ASSIGN(const std::int64_t points, co_await remove_old_manifests(archive, now_ms, keep_ms));
  DOHLE_CO_ASSIGN(const References references, co_await find_references(archive));
  std::set<std::string> unneeded;
  for (const std::string& key : objects) {
    const auto run = run_of_data_key(key);
    if (run && !references.unfinished_runs.contains(*run)) unneeded.insert(key);
  }
  for (const auto& [key, is_of_point] : references.indexes) {
    unneeded.erase(key);
    const auto index = co_await archive.read_index(key);
    // A write that timed out can bring back outdated progress.
    if (!index && index.error().code == Errc::kNotFound && !is_of_point) continue;
    if (!index) co_return fail(index.error());
    for (const Pack& pack : *index) {
      if (is_needed(pack, references.starts)) unneeded.erase(pack.key);
    }
  }
  DOHLE_CO_TRY(co_await remove_objects(archive, unneeded));
  co_return Pruned{points, std::ssize(unneeded)};
}

}  // namespace dohle::backup
