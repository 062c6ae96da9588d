#include <backup/backup.h>

#include <algorithm>
#include <chrono>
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
      add_sentence(summary.doubts, error_of(*range.error, fmt::format("read {}-{}", topic, index)).message);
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

// Keeps what a comparison needs. Its `earlier_losses` become those of the next point.
Manifest comparable_part(const BackupRun& run, Manifest point, const std::vector<ManifestName>& points) {
  std::erase_if(point.topics, [&run](const auto& entry) { return !run.copies_topic(entry.first); });
  std::vector<TopicLoss> losses = point.summary.losses;
  losses.insert(losses.end(), point.earlier_losses.begin(), point.earlier_losses.end());
  std::erase_if(losses, [&](const TopicLoss& loss) {
    return !run.copies_topic(loss.topic) || find_by(points, &ManifestName::time_ms, loss.last_point_ms) == nullptr;
  });
  return {.summary = std::move(point.summary), .topics = std::move(point.topics), .earlier_losses = std::move(losses)};
}

Task<Result<>> load_previous(BackupRun& run) {
  // Another process may prune a point between the listing and the read.
  constexpr int kMaxListings = 10;
  for (int listings = 1;; ++listings) {
    DOHLE_CO_ASSIGN(const auto points, co_await list_points(run.archive));
    std::vector<std::string> damage;  // RunWriter reports it
    auto loaded = co_await load_predecessor(run.archive, points, run.options.selection, damage);
    if (!loaded && loaded.error().code == Errc::kNotFound && listings < kMaxListings) continue;
    DOHLE_CO_ASSIGN(auto point, std::move(loaded));
    if (point) run.previous = comparable_part(run, std::move(point->manifest), points);
    co_return Result<>{};
  }
}

}  // namespace

Task<Result<Summary>> take_backup(client::Cluster& source, Archive& archive, Meter& meter, BackupOptions options) {
  BackupRun run{source, archive, meter, std::move(options)};
  DOHLE_CO_TRY(result_of(co_await run.admin.refresh_metadata(), "reach the source"));
  DOHLE_CO_TRY(check_selection(run));
  DOHLE_CO_TRY(co_await load_previous(run));
  DOHLE_CO_ASSIGN(run.manifest,
                  co_await run.writer.begin(source.metadata().cluster_id, run.options.selection, run.options.is_full));
  DOHLE_CO_ASSIGN(Window window, co_await take_point(run));
  Manifest& manifest = run.manifest;
  for (const std::string& doubt : window.doubts) add_sentence(manifest.summary.doubts, doubt);
  manifest.schemas_topic = run.options.schemas_topic;
  manifest.summary.topics = std::ssize(manifest.topics);
  manifest.summary.groups = std::ssize(manifest.groups);
  if (run.previous) {
    compare_points(*run.previous, manifest);
    manifest.earlier_losses = std::move(run.previous->earlier_losses);
  }
  DOHLE_CO_TRY(co_await run.writer.publish(manifest, std::move(window.tail)));
  co_return std::move(manifest.summary);
}

}  // namespace dohle::backup
