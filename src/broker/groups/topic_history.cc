#include "groups/topic_history.h"

#include <base/collections.h>
#include <metadata/restore.h>

namespace dohle::broker {
namespace {

// The leader epoch of the first unclean election that `update` contains for the partition.
std::optional<std::int32_t> unclean_epoch(const metadata::MetadataUpdate& update, const TopicIdPartition& id) {
  const auto* before = update.previous->topics().find(id);
  const auto* after = update.image->topics().find(id);
  if (before == nullptr || after == nullptr) return std::nullopt;
  const auto is_unclean = [before](const metadata::PartitionRegistration& state) {
    return state.has_leader() && state.leader_epoch > before->leader_epoch &&
           state.leader_recovery_state == metadata::LeaderRecoveryState::kRecovering;
  };
  if (const auto* superseded = find_or_null(update.changes->superseded, id)) {
    for (const auto& state : *superseded) {
      if (is_unclean(*state)) return state->leader_epoch;
    }
  }
  return is_unclean(*after) ? std::optional(after->leader_epoch) : std::nullopt;
}

std::optional<coordinator::LogTruncation> truncation_by_restore(const metadata::MetadataImage& image,
                                                                const TopicIdPartition& partition) {
  const auto restored_at_ms = metadata::last_restore_ms(image);
  const auto* registration = restored_at_ms ? image.topics().find(partition) : nullptr;
  if (!restored_at_ms || registration == nullptr) return std::nullopt;
  // A partition with a lower epoch was created after the restore.
  const std::int32_t epoch = metadata::epoch_floor(*restored_at_ms);
  if (registration->leader_epoch < epoch) return std::nullopt;
  return coordinator::LogTruncation{epoch, *restored_at_ms};
}

}  // namespace

TopicHistory::Changes TopicHistory::record(const metadata::MetadataUpdate& update, bool is_replay) {
  if (!is_enabled_) return {};
  const std::int64_t at_ms = update.image->provenance().last_append_ms;
  Changes changes;
  bool has_deletion = false;
  for (const auto& [topic, partitions] : update.changes->topics) {
    const auto* before = update.previous->topics().find(topic);
    const auto* after = update.image->topics().find(topic);
    has_deletion |= after == nullptr;
    if (before == nullptr || after == nullptr) continue;
    const auto first = static_cast<std::int32_t>(before->partitions.size());
    const auto end = static_cast<std::int32_t>(after->partitions.size());
    if (end > first && !is_replay)
      changes.growths.push_back(growths_.emplace_back(coordinator::TopicGrowth{topic.uuid, first, end, at_ms}));
    for (const std::int32_t partition : partitions) {
      const auto epoch = unclean_epoch(update, {topic, partition});
      if (!epoch) continue;
      unclean_elections_[{topic, partition}] = {*epoch, at_ms};
      changes.truncated.insert({topic, partition});
    }
  }
  if (!has_deletion) return changes;
  const auto is_deleted = [&](const TopicId& topic) { return update.image->topics().find(topic) == nullptr; };
  std::erase_if(growths_, [&](const auto& growth) { return is_deleted(TopicId{growth.topic_id}); });
  std::erase_if(unclean_elections_, [&](const auto& election) { return is_deleted(election.first.topic); });
  return changes;
}

std::optional<coordinator::LogTruncation> TopicHistory::truncation(const metadata::MetadataImage& image,
                                                                   const TopicIdPartition& partition) const {
  const auto restore = is_enabled_ ? truncation_by_restore(image, partition) : std::nullopt;
  const auto* election = find_or_null(unclean_elections_, partition);
  if (election == nullptr || (restore && election->leader_epoch < restore->leader_epoch)) return restore;
  return *election;
}

bool TopicHistory::may_have_truncations(const metadata::MetadataImage& image) const {
  return !unclean_elections_.empty() || (is_enabled_ && metadata::last_restore_ms(image).has_value());
}

}  // namespace dohle::broker
