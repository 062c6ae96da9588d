#include <backup/backup.h>

#include <algorithm>
#include <chrono>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <backup/stored/losses.h>
#include <base/collections.h>

#include "cluster/kafka_result.h"
#include "source/cluster_state.h"
#include "source/stable_copier.h"
#include "source/window.h"

namespace dohle::backup {
namespace {

using runtime::Task;

// No group may be ahead of its log, or it would skip the first records that are written after a restore.
void limit_groups_to_logs(BackupRun& run) {
  for (auto& [name, group] : run.manifest.groups) {
    std::erase_if(group.offsets,
                  [&run](const auto& entry) { return entry.second.offset < 0 || run.log_of(entry.first) == nullptr; });
    for (auto& [partition, committed] : group.offsets)
      committed.offset = std::min(committed.offset, run.log_of(partition)->end);
  }
  std::erase_if(run.manifest.groups, [](const auto& entry) { return entry.second.offsets.empty(); });
}

// A run that had begun to copy the partition again has less of it than the baseline.
std::string unreadable_text(BackupRun& run, const LogRange& range) {
  const auto& [topic, index] = range.partition;
  std::string text = error_of(range.error.value(), fmt::format("read {}-{}", topic, index)).message;
  const Log* log = run.log_of(range.partition);
  const Log* before = log == nullptr ? nullptr : run.previous_log_of(range.partition);
  if (before != nullptr && log->stable < before->stable) {
    text += fmt::format("; its copy is incomplete and ends at offset {}, while the point {} reaches {}", log->stable,
                        time_text(run.baseline.copies.at(topic).point_ms), before->end);
  }
  return text;
}

// Sets the summary's doubts to those that another attempt would have too.
Task<Result<Window>> attempt_point(BackupRun& run, StableCopier& copier, WindowHints& hints) {
  Summary& summary = run.manifest.summary;
  DOHLE_CO_ASSIGN(LogRanges ranges, co_await copier.catch_up_and_reclaim());
  summary.doubts.clear();
  DOHLE_CO_TRY(co_await read_groups(run));
  summary.lacks.clear();
  LogRanges schemas;
  LogRanges others;
  for (LogRange& range : ranges) {
    const auto& [topic, index] = range.partition;
    Log* const log = run.log_of(range.partition);
    if (log != nullptr) log->end = log->stable;
    if (log != nullptr && log->may_lack_tombstones) {
      add_sentence(summary.doubts,
                   fmt::format("Copying {}-{} took longer than its delete.retention.ms, so deleted keys may be back",
                               topic, index));
    }
    if (range.error) {
      add_sentence(summary.doubts, unreadable_text(run, range));
    } else {
      (topic == run.options.schemas_topic ? schemas : others).push_back(std::move(range));
    }
  }
  DOHLE_CO_ASSIGN(Window window, co_await take_window(run, std::move(others), hints));
  DOHLE_CO_TRY(co_await copier.copy_to_end(std::move(schemas)));
  limit_groups_to_logs(run);
  DOHLE_CO_TRY(co_await read_access(run));
  co_return window;
}

Task<Result<Window>> take_point(BackupRun& run) {
  constexpr int kMaxAttempts = 7;
  // Losing the race with a deletion is chance, and no sign of trouble that a pause would help with.
  constexpr int kMaxOvertakenAttempts = 30;
  StableCopier copier(run);
  WindowHints hints;
  for (int attempts = 0, overtaken = 0;;) {
    Result<Window> window = co_await attempt_point(run, copier, hints);
    if (window && window->was_overtaken && ++overtaken < kMaxOvertakenAttempts) continue;
    const bool is_final = window ? window->doubts.empty() : window.error().code != kClusterChanged;
    if (is_final || ++attempts == kMaxAttempts) co_return window;
    if (!co_await runtime::sleep_for(std::chrono::milliseconds(25 << attempts), &run.cluster.stop())) co_return window;
  }
}

// Fails with kNotFound if a point is pruned meanwhile. Skips damaged manifests, which RunWriter reports.
Task<Result<Baseline>> read_baseline(BackupRun& run) {
  DOHLE_CO_ASSIGN(auto names, co_await list_points(run.archive));
  Baseline baseline;
  for (const ManifestName& name : names) baseline.points.insert(name.time_ms);
  const auto selects = [&run](std::string_view topic) { return run.copies_topic(topic); };
  for (std::set<std::string> series; !names.empty() && !baseline.has_own_point; names.pop_back()) {
    if (!series.empty()) {
      const auto summary = co_await run.archive.read_summary(names.back().key);
      if (summary && series.contains(summary->selection)) continue;
    }
    auto point = co_await run.archive.read_manifest(names.back().key);
    if (!point && point.error().code != Errc::kCorrupt) co_return fail(point.error());
    if (!point || !series.insert(point->summary.selection).second) continue;
    baseline.add(std::move(*point), series.contains(run.options.selection), selects);
  }
  co_return baseline;
}

Task<Result<Baseline>> load_baseline(BackupRun& run) {
  constexpr int kMaxListings = 10;
  for (int listings = 1;; ++listings) {
    auto baseline = co_await read_baseline(run);
    if (baseline || baseline.error().code != Errc::kNotFound || listings == kMaxListings) co_return baseline;
  }
}

Task<Result<>> record_losses(BackupRun& run, PointOrder point) {
  for (const auto& [name, info] : run.cluster.metadata().topics) run.changes.topic_ids[name] = info.id;
  LossState state;
  if (!run.baseline.losses.empty()) {
    DOHLE_CO_ASSIGN(state, co_await read_loss_state(run.archive));
  }
  const std::int64_t accepted_ms = state.accepted.time_ms <= point.time_ms ? state.accepted.time_ms : 0;
  const auto point_ms = compare_with_baseline(run.baseline, run.changes, accepted_ms, run.manifest);
  if (!point_ms) co_return Result<>{};
  co_return co_await record_major_loss(run.archive, {point, *point_ms});
}

Task<Result<Summary>> complete_run(BackupRun& run) {
  DOHLE_CO_TRY(result_of(co_await run.admin.refresh_metadata(), "reach the source"));
  DOHLE_CO_ASSIGN(run.baseline, co_await load_baseline(run));
  DOHLE_CO_TRY(check_selection(run));
  DOHLE_CO_ASSIGN(run.manifest, co_await run.writer.begin(run.cluster.metadata().cluster_id, run.options.selection,
                                                          run.options.is_full));
  DOHLE_CO_ASSIGN(Window window, co_await take_point(run));
  Manifest& manifest = run.manifest;
  for (const std::string& doubt : window.doubts) add_sentence(manifest.summary.doubts, doubt);
  manifest.schemas_topic = run.options.schemas_topic;
  manifest.summary.topics = std::ssize(manifest.topics);
  manifest.summary.groups = std::ssize(manifest.groups);
  DOHLE_CO_ASSIGN(const PointOrder point, co_await run.writer.place_point(manifest.summary, run.options.every_ms));
  DOHLE_CO_TRY(co_await record_losses(run, point));
  DOHLE_CO_TRY(co_await run.writer.publish(manifest, std::move(window.tail)));
  co_return std::move(manifest.summary);
}

}  // namespace

Task<Result<Summary>> take_backup(client::Cluster& source, Archive& archive, Meter& meter, BackupOptions options) {
  BackupRun run{source, archive, meter, std::move(options)};
  auto summary = co_await complete_run(run);
  if (!summary && summary.error().code == Errc::kNoSpace && run.options.yields_to_prune && run.baseline.has_own_point)
    co_await run.writer.abandon();
  co_return summary;
}

}  // namespace dohle::backup
