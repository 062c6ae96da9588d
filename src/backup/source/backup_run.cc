#include "source/backup_run.h"

#include <algorithm>

#include <base/collections.h>
#include <fmt/format.h>

namespace dohle::backup {

const Log* BackupRun::previous_log_of(const TopicPartition& partition) const {
  const Topic* topic = find_or_null(baseline.selected, partition.topic);
  const auto index = static_cast<std::size_t>(partition.partition);
  if (topic == nullptr || topic->id != manifest.topics.at(partition.topic).id || index >= topic->logs.size())
    return nullptr;
  return &topic->logs[index];
}

void BackupRun::skip_deleted(const TopicPartition& partition, std::int64_t start) {
  Log& log = *log_of(partition);
  const Log* before = previous_log_of(partition);
  const std::int64_t copied = std::max(log.stable, before == nullptr ? 0 : before->stable);
  if (copied < start && !is_repartition_topic(partition.topic)) {
    manifest.summary.missed_offsets += start - copied;
    add_sentence(manifest.summary.gaps,
                 fmt::format("The source deleted offsets {} to {} of {}-{} before they were copied", copied, start - 1,
                             partition.topic, partition.partition));
  }
  log = {.id = log.id,
         .start = start,
         .stable = start,
         .end = start,
         .caught_up_ms = wall_ms(),
         .compacted_since_ms = log.compacted_since_ms};
}

}  // namespace dohle::backup
