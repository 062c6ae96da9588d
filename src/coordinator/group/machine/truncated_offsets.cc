#include "group/machine/truncated_offsets.h"

#include <optional>

#include <base/collections.h>
#include <base/log.h>

namespace dohle::coordinator {

template <typename Predicate>
void TruncatedOffsets::mark(Predicate is_affected) {
  for (const auto& [group, by_topic] : offsets_.all()) {
    for (const auto& [name, by_partition] : by_topic) {
      const auto topic = metadata_.find_topic(name);
      if (!topic) continue;
      for (const auto& [partition, committed] : by_partition) {
        const TopicIdPartition id{TopicId{topic->id}, partition};
        // A sink of Connect detects the truncation by the leader epoch (KIP-320), and stops, because it has delivered
        // the lost records. Other groups are not exempt: librdkafka commits an epoch, but does not check it later.
        if (committed.leader_epoch >= 0 && std::string_view(group).starts_with("connect-")) continue;
        if (!is_of_topic(committed, topic->id) || !is_affected(id, committed)) continue;
        unverified_[id][group] = committed.record_offset;
      }
    }
  }
}

void TruncatedOffsets::on_truncation(const std::set<TopicIdPartition>& partitions) {
  mark([&](const TopicIdPartition& id, const CommittedOffset& /*committed*/) { return partitions.contains(id); });
}

void TruncatedOffsets::on_loaded() {
  mark([this](const TopicIdPartition& id, const CommittedOffset& committed) {
    const auto truncation = metadata_.truncation(id);
    return truncation && committed.commit_timestamp_ms <= truncation->at_ms &&
           committed.leader_epoch < truncation->leader_epoch;
  });
}

bool TruncatedOffsets::is_unverified(std::string_view group, std::string_view topic, std::int32_t partition) const {
  const auto found = unverified_.empty() ? std::nullopt : metadata_.find_topic(topic);
  const Commits* commits = found ? find_or_null(unverified_, {TopicId{found->id}, partition}) : nullptr;
  const std::int64_t* record_offset = commits == nullptr ? nullptr : find_or_null(*commits, group);
  if (record_offset == nullptr) return false;
  const CommittedOffset* committed = offsets_.find(group, topic, partition);
  return committed != nullptr && committed->record_offset == *record_offset;
}

void TruncatedOffsets::add_unverified(std::set<TopicIdPartition>& partitions) const {
  for (const auto& [id, commits] : unverified_) {
    if (metadata_.find_topic(id.topic.uuid)) partitions.insert(id);
  }
}

void TruncatedOffsets::verify(Turn& turn, const std::map<TopicIdPartition, std::int64_t>& ends) {
  turn.may_split();
  for (const auto& [id, end] : ends) {
    const Commits* commits = find_or_null(unverified_, id);
    const auto topic = metadata_.find_topic(id.topic.uuid);
    if (commits == nullptr || !topic) continue;
    for (const auto& [group, record_offset] : *commits) {
      const CommittedOffset* committed = offsets_.find(group, topic->name, id.partition);
      if (committed == nullptr || committed->record_offset != record_offset || committed->offset <= end) continue;
      log::warn("coordinator", "Partition {}-{} has lost records; moving group {} back from offset {} to {}",
                topic->name, id.partition, group, committed->offset, end);
      CommittedOffset lowered = *committed;
      lowered.offset = end;
      lowered.leader_epoch = -1;
      turn.add(offset_record(group, topic->name, id.partition, lowered));
    }
    turn.undo().put(unverified_, id, std::nullopt);
  }
}

}  // namespace dohle::coordinator
