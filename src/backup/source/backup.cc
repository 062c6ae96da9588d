#include <backup/backup.h>

#include <algorithm>
#include <chrono>
#include <set>
#include <utility>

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
Task<Result<Window>> attempt_point(BackupRun& run, StableCopier& copier, std::set<std::string>& watched) {
  Summary& summary = run.manifest.summary;
  DOHLE_CO_ASSIGN(LogRanges ranges, co_await copier.catch_up());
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
  DOHLE_CO_ASSIGN(Window window, co_await take_window(run, std::move(others), watched));
  DOHLE_CO_TRY(co_await copier.copy_to_end(std::move(schemas)));
  limit_groups_to_logs(run);
  DOHLE_CO_TRY(co_await read_access(run));
  co_return window;
}

}  // namespace

Task<Result<Summary>> take_backup(client::Cluster& source, Archive& archive, Meter& meter, BackupOptions options) {
  constexpr int kMaxAttempts = 7;
  BackupRun run{source, meter, std::move(options), RunWriter(archive, source.shard())};
  DOHLE_CO_TRY(result_of(co_await run.admin.refresh_metadata(), "reach the source"));
  DOHLE_CO_TRY(check_selection(run));
  DOHLE_CO_ASSIGN(run.manifest, co_await run.writer.begin(source.metadata().cluster_id, run.options.is_full));
  StableCopier copier(run);
  std::set<std::string> watched;
  Result<Window> window;
  for (int attempt = 1;; ++attempt) {
    window = co_await attempt_point(run, copier, watched);
    const bool is_final = window ? window->doubts.empty() : window.error().code != kClusterChanged;
    if (is_final || attempt == kMaxAttempts) break;
    if (!co_await runtime::sleep_for(std::chrono::milliseconds(25 << attempt), &source.stop())) break;
  }
  if (!window) co_return fail(window.error());
  Manifest& manifest = run.manifest;
  for (const std::string& doubt : window->doubts) add_sentence(manifest.summary.doubts, doubt);
  manifest.schemas_topic = run.options.schemas_topic;
  manifest.summary.topics = std::ssize(manifest.topics);
  manifest.summary.groups = std::ssize(manifest.groups);
  DOHLE_CO_TRY(co_await run.writer.publish(manifest, std::move(window->tail)));
  co_return std::move(manifest.summary);
}

}  // namespace dohle::backup
