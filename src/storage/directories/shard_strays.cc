// Stray directories: logs that belong to no partition of this node. They are renamed to `-stray` and removed after
// log.stray.retention.ms, so that an operator has time to recover one. Those of an unknown topic are kept.
#include <algorithm>
#include <utility>

#include <base/log.h>
#include <fmt/format.h>

#include "directories/shard_logs.h"
#include "files/log_files.h"
#include "files/partition_metadata.h"

namespace dohle::storage {

namespace {

// An empty file whose modification time tells since when the directory is stray. Its name has the directory's unique
// suffix, so that a log that was restored and becomes stray again starts a new period.
std::string stray_marker_path(const std::string& path) {
  return runtime::join_path(path, fmt::format(".dohle-{}", path.substr(path.rfind('.') + 1)));
}

}  // namespace

Result<std::string> ShardLogsImpl::rename_to_stray(const LogDirectory& directory, const TopicPartition& partition) {
  const std::string from = runtime::join_path(directory.path(), partition_directory_name(partition));
  std::string to = name_for(directory, partition, DirectoryKind::kStray);
  log::warn("storage", "{} is not a partition of this node: renaming it to {}", from, to);
  DOHLE_TRY(shard_.files().rename(from, to));
  return to;
}

bool ShardLogsImpl::is_stray_removal_scheduled(const std::string& path) {
  return shard_.files().exists(stray_marker_path(path));
}

void ShardLogsImpl::schedule_stray_removal(LogDirectory& directory, std::string path) {
  const std::int64_t retention_ms = config_.stray_retention_ms;
  if (retention_ms < 0) {
    log::warn("storage", "{} is kept, because log.stray.retention.ms is -1", path);
    return;
  }
  const std::string marker = stray_marker_path(path);
  std::int64_t age_ms = 0;
  if (const auto since_ms = shard_.files().modified_ms(marker)) {
    age_ms = std::clamp<std::int64_t>(settled_clock_.wall_ms() - *since_ms, 0, retention_ms);
  } else if (const auto created = shard_.files().open(marker, runtime::OpenMode::kCreate); !created) {
    // The period then begins again at the next startup.
    log::warn("storage", "{}", created.error().message);
  }
  // Bounded, so that adding the present time cannot overflow.
  const std::int64_t left_ms = std::min(retention_ms - age_ms, kMaxLong / 2);
  log::warn("storage", "{} will be removed in {:.1f} hours (log.stray.retention.ms); move it elsewhere to keep it",
            path, static_cast<double>(left_ms) / 3'600'000);
  remove_later(directory, std::move(path), left_ms);
}

// A log that could not be opened has no replica that would remove it when its topic is deleted.
Result<bool> ShardLogsImpl::set_aside_other_topic(LogDirectory& directory, const TopicPartition& partition,
                                                  TopicId topic_id) {
  const auto found = read_partition_metadata(shard_.files(),
                                             runtime::join_path(directory.path(), partition_directory_name(partition)));
  if (!found || found->value_or(topic_id) == topic_id) return false;
  DOHLE_ASSIGN(std::string stray, rename_to_stray(directory, partition));
  schedule_stray_removal(directory, std::move(stray));
  return true;
}

}  // namespace dohle::storage
