#include "source/backup_run.h"

#include <algorithm>

#include <base/collections.h>
#include <fmt/format.h>
#include <records/reader.h>

namespace dohle::backup {

Result<> BackupRun::check_records(const std::string& topic, Bytes batches) const {
  if (!options.check_record || manifest.topics.at(topic).logs.size() > 1 || !is_compacted(topic)) return {};
  Result<> checked;
  const auto check = [&](const records::RecordView& record) {
    if (record.key && record.value) checked = options.check_record(topic, as_text(*record.key), as_text(*record.value));
    return checked;
  };
  records::BatchCursor cursor(batches);
  while (const auto batch = cursor.next().value_or(std::nullopt)) {
    // A record that cannot be decoded is stored nevertheless.
    if (!records::for_each(*batch, check) && !checked) break;
  }
  return checked;
}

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
