#include <backup/stored/maintenance.h>

#include <algorithm>
#include <cstdlib>
#include <map>
#include <set>
#include <string>
#include <utility>

#include <backup/stored/succession.h>
#include <base/collections.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <runtime/start_all.h>

#include "stored/chunk_reader.h"

namespace dohle::backup {
namespace {

using runtime::Task;

constexpr std::size_t kConcurrentRequests = 16;

// What the manifests of an archive need.
struct References {
  std::set<std::string> manifests;
  std::map<std::string, bool> indexes;  // true if a restore point has it
  LogStarts starts;
  std::set<std::string> unfinished_runs;
};

// A run replaces its progress by a newer manifest at any time, and a listing is not atomic. So this lists until two
// listings in a row show no run whose manifest has gone unread.
Task<Result<References>> find_references(Archive& archive, std::set<std::string> ignored) {
  References found;
  for (int complete_listings = 0; complete_listings < 2;) {
    ++complete_listings;
    DOHLE_CO_ASSIGN(const auto names, co_await archive.list_manifests());
    for (const ManifestName& name : names) {
      if (ignored.contains(name.key)) continue;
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

// Returns how many were removed. A locked manifest still counts in find_references(), so it stays restorable.
Task<Result<std::int64_t>> remove_objects(Archive& archive, const std::set<std::string>& keys, Pruned& pruned) {
  std::int64_t locked = 0;
  std::vector<Task<Result<>>> removals;
  for (std::size_t left = keys.size(); const std::string& key : keys) {
    removals.push_back(archive.remove(key));
    if (--left % kConcurrentRequests != 0) continue;
    for (const auto results = co_await runtime::start_all(std::exchange(removals, {}));
         const Result<>& removed : results) {
      if (removed) continue;
      if (removed.error().code != Errc::kPermissionDenied) co_return fail(removed.error());
      ++locked;
      pruned.denial = removed.error().message;
    }
  }
  pruned.locked += locked;
  co_return std::ssize(keys) - locked;
}

// A run with a narrower selection must not cause the removal of the only copy of the other topics, whether or
// not the source still has them. Once a loss has been reported, retained_points() decides.
Task<Result<>> keep_last_copies(Archive& archive, std::vector<ManifestName> last_points, PointOrder accepted,
                                std::set<std::string>& kept, Pruned& pruned) {
  std::set<std::string> covered;
  std::map<std::string, std::int64_t> lost_after_ms;
  for (const ManifestName& name : last_points) {
    if (last_points.size() == 1 || name.order() < accepted) break;
    const auto manifest = co_await archive.read_manifest(name.key);
    if (!manifest && is_damage(manifest.error())) continue;
    if (!manifest) co_return fail(manifest.error());
    for (const auto& [topic, stored] : manifest->topics) {
      if (covered.insert(topic).second && name.time_ms > find_or(lost_after_ms, topic, INT64_MIN) &&
          kept.insert(name.key).second)
        pruned.last_copies[name.time_ms] = topic;
    }
    for (const TopicLoss& loss : manifest->known_losses) lost_after_ms.try_emplace(loss.topic, loss.last_point_ms);
  }
  co_return Result<>{};
}

// Format 1 does not record the selection. Its points join this series, unless they have a topic that it leaves out.
Task<Result<>> adopt_format_1_points(Archive& archive, std::string selection, std::vector<ListedPoint>& points) {
  std::string newest_key;
  for (const ListedPoint& point : points) {
    if (point.summary && point.summary->selection == selection) newest_key = point.name.key;
  }
  if (selection.empty() || newest_key.empty()) co_return Result<>{};
  const auto newest = co_await archive.read_manifest(newest_key);
  if (!newest && is_damage(newest.error())) co_return Result<>{};
  if (!newest) co_return fail(newest.error());
  const auto is_left_out = [&newest](const auto& entry) {
    return newest->unselected_topics.contains(entry.first) || newest->other_topics.contains(entry.first);
  };
  for (ListedPoint& point : points) {
    if (!point.summary || !point.summary->selection.empty()) continue;
    const auto manifest = co_await archive.read_manifest(point.name.key);
    if (!manifest && is_damage(manifest.error())) continue;
    if (!manifest) co_return fail(manifest.error());
    // Only format 1 has neither time, and its points are the oldest.
    if (manifest->reclaimed_ms != 0 || manifest->purged_ms != 0) break;
    if (std::ranges::none_of(manifest->topics, is_left_out)) point.summary->selection = selection;
  }
  co_return Result<>{};
}

Task<Result<Pruned>> choose_points(Archive& archive, std::int64_t now_ms, Retention retention) {
  DOHLE_CO_ASSIGN(auto points, co_await list_summaries(archive));
  // After the points, because a loss is recorded before the point that has it.
  DOHLE_CO_ASSIGN(const LossState losses, co_await read_loss_state(archive));
  Pruned pruned{.suspended_by = losses.unaccepted};
  if (pruned.suspended_by) co_return pruned;
  DOHLE_CO_TRY(co_await adopt_format_1_points(archive, retention.selection.value_or(""), points));
  std::vector<ListedPoint> dated = points;
  if (retention.trusts_clock) redate_future_points(dated, now_ms);
  std::set<std::string> kept = retained_points(dated, retention, now_ms);
  DOHLE_CO_TRY(co_await keep_last_copies(archive, last_of_each_series(points), losses.accepted, kept, pruned));
  if (!retention.trusts_clock) pruned.jump = retain_before_jumps(std::move(dated), retention, now_ms, kept);
  for (const ListedPoint& point : points) {
    (kept.contains(point.name.key) ? pruned.kept : pruned.expired).push_back(point.name);
    if (!point.is_subject_to(retention)) ++pruned.other_points;
  }
  co_return pruned;
}

Task<Result<std::set<std::string>>> find_dead_runs(Archive& archive, std::int64_t now_ms) {
  constexpr std::int64_t kDeadRunMs = std::int64_t{24} * 3600 * 1000;
  DOHLE_CO_ASSIGN(const auto names, co_await archive.list_manifests());
  std::set<std::string> dead_runs;
  for (const ManifestName& name : names) {
    if (!name.is_point && std::abs(now_ms - name.time_ms) > kDeadRunMs) dead_runs.insert(name.key);
  }
  co_return dead_runs;
}

Task<ListedPoint> read_listed_point(Archive& archive, ManifestName name) {
  auto summary = co_await archive.read_summary(name.key);
  co_return ListedPoint{std::move(name), std::move(summary)};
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
  const ManifestName* name = point_at(names, at_ms);
  if (name == nullptr) {
    const std::int64_t oldest_ms = std::ranges::min_element(names, {}, &ManifestName::time_ms)->time_ms;
    co_return fail(Errc::kNotFound,
                   fmt::format("The oldest restore point in {} is from {}", archive.name_of(), time_text(oldest_ms)));
  }
  DOHLE_CO_ASSIGN(Manifest manifest, co_await archive.read_manifest(name->key));
  co_return RestorePoint{*name, std::move(manifest)};
}

Task<Result<std::vector<ListedPoint>>> list_summaries(Archive& archive) {
  DOHLE_CO_ASSIGN(const auto names, co_await list_points(archive));
  std::vector<ListedPoint> points;
  std::vector<Task<ListedPoint>> reads;
  for (std::size_t left = names.size(); const ManifestName& name : names) {
    reads.push_back(read_listed_point(archive, name));
    if (--left % kConcurrentRequests != 0) continue;
    for (auto results = co_await runtime::start_all(std::exchange(reads, {})); ListedPoint& point : results) {
      if (!point.summary && !is_damage(point.summary.error())) co_return fail(point.summary.error());
      if (point.summary || point.summary.error().code == Errc::kCorrupt) points.push_back(std::move(point));
    }
  }
  co_return points;
}

Task<Result<std::optional<ManifestName>>> find_newest(Archive& archive, std::vector<ManifestName> names,
                                                      std::function<bool(const Summary&)> matches) {
  for (; !names.empty(); names.pop_back()) {
    const auto summary = co_await archive.read_summary(names.back().key);
    if (summary && matches(*summary)) co_return names.back();
    if (!summary && !is_damage(summary.error())) co_return fail(summary.error());
  }
  co_return std::nullopt;
}

Task<Result<std::optional<std::int64_t>>> newest_good_ms(Archive& archive, std::string selection) {
  DOHLE_CO_ASSIGN(auto names, co_await list_points(archive));
  DOHLE_CO_ASSIGN(const LossState losses, co_await read_loss_state(archive));
  std::erase_if(names, [&losses](const ManifestName& name) { return losses.affects(name); });
  const auto is_good = [&](const Summary& summary) {
    return summary.is_consistent() && summary.selection == selection;
  };
  DOHLE_CO_ASSIGN(const auto found, co_await find_newest(archive, std::move(names), is_good));
  co_return found ? std::optional(found->time_ms) : std::nullopt;
}

std::vector<std::string> damage_sentences(const Damage& damage) {
  if (damage.ranges.empty()) return {};
  std::vector<std::string> sentences = to_vector(damage.causes);
  for (const auto& [partition, from, to] : damage.ranges)
    sentences.push_back(
        fmt::format("Offsets {} to {} of {}-{} are lost", from, to - 1, partition.topic, partition.partition));
  return sentences;
}

Task<Result<>> verify_point(Archive& archive, const Manifest& manifest, Meter& meter) {
  WantedOffsets wanted;
  for (const auto& [name, topic] : manifest.topics) want_topic(topic, wanted);
  Damage damage;
  DOHLE_CO_TRY(
      co_await read_packs(archive, manifest, std::move(wanted), meter, {.phase = "Verifying", .damage = &damage}));
  if (damage.ranges.empty()) co_return Result<>{};
  co_return fail(Errc::kCorrupt, fmt::format("{}", fmt::join(damage_sentences(damage), "\n")));
}

Task<Result<>> read_records(Archive& archive, const Manifest& manifest, std::vector<std::string> topics, Meter& meter,
                            std::function<bool(const client::ConsumerRecord&)> visit) {
  constexpr std::size_t kRecordsAtOnce = 2'048;
  WantedOffsets wanted;
  std::map<std::int64_t, TopicPartition> partitions;
  for (const std::string& name : topics) {
    want_topic(manifest.topics.at(name), wanted);
    for (std::int32_t index = 0; const Log& log : manifest.topics.at(name).logs) partitions[log.id] = {name, index++};
  }
  bool is_stopped = false;
  const auto visit_chunk = [&](const Chunk& chunk, Bytes batches) -> Result<> {
    const Slice frame = Slice::copy_of(batches);
    client::FetchedRecords fetched(partitions.at(chunk.log), frame, frame.bytes(), chunk.from, chunk.hidden,
                                   client::IsolationLevel::kReadCommitted, false);
    while (!fetched.exhausted()) {
      client::ConsumerRecords taken;
      if (const auto read = fetched.take(kRecordsAtOnce, taken); !read)
        return fail(Errc::kCorrupt, read.error().message);
      is_stopped = !std::all_of(taken.begin(), taken.end(), visit);
      if (is_stopped) return fail(Errc::kCancelled);
    }
    return {};
  };
  Damage damage;
  const ChunkReading reading{.phase = "Checking", .visit = visit_chunk, .damage = &damage};
  const Result<> read = co_await read_packs(archive, manifest, std::move(wanted), meter, reading);
  co_return is_stopped ? Result<>{} : read;
}

Task<Result<Pruned>> prune(Archive& archive, std::int64_t now_ms, Retention retention, bool only_plans) {
  // Before the manifests, so that the run of each of these objects has one.
  DOHLE_CO_ASSIGN(const ObjectSizes sizes, co_await archive.list_data());
  DOHLE_CO_ASSIGN(Pruned pruned, co_await choose_points(archive, now_ms, std::move(retention)));
  if (pruned.suspended_by) co_return pruned;
  std::set<std::string> expired;
  for (const ManifestName& name : pruned.expired) expired.insert(name.key);
  DOHLE_CO_ASSIGN(auto dead_runs, co_await find_dead_runs(archive, now_ms));
  std::set<std::string> ignored;
  if (only_plans) {
    pruned.points = std::ssize(expired);
    ignored.merge(expired);
    ignored.merge(dead_runs);
  } else {
    DOHLE_CO_ASSIGN(pruned.points, co_await remove_objects(archive, expired, pruned));
    DOHLE_CO_TRY(co_await remove_objects(archive, dead_runs, pruned));
  }
  DOHLE_CO_ASSIGN(const References references, co_await find_references(archive, std::move(ignored)));
  std::set<std::string> unneeded;
  for (const auto& [key, size] : sizes) {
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
  for (const std::string& key : unneeded) pruned.bytes += sizes.at(key);
  pruned.objects = std::ssize(unneeded);
  if (only_plans) co_return pruned;
  DOHLE_CO_ASSIGN(pruned.objects, co_await remove_objects(archive, unneeded, pruned));
  co_return pruned;
}

}  // namespace dohle::backup
