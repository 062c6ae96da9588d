#include "group/consumer/reconciliation.h"

#include <algorithm>

#include "group/consumer/consumer_group.h"

namespace dohle::coordinator {
namespace {

void enter_epoch(ConsumerMember& member, std::int32_t epoch) {
  member.previous_epoch = member.epoch;
  member.epoch = epoch;
}

}  // namespace

GroupResult<ConsumerMember> Reconciliation::apply(const ConsumerMember& member) const {
  switch (member.state) {
    case MemberState::kStable:
      if (member.epoch != target_epoch) return next(member, member.epoch);
      return subscription_changed ? without_unsubscribed(member) : member;
    case MemberState::kUnrevokedPartitions:
      if (!has_any_of(member.revoking)) return next(member, member.epoch);
      return subscription_changed ? without_unsubscribed(member) : member;
    case MemberState::kUnreleasedPartitions:
      return next(member, member.epoch);
    case MemberState::kUnknown:
      break;
  }
  if (!owned || !owned->empty()) {
    return refuse(protocol::ErrorCode::kFencedMemberEpoch,
                  "The consumer group member is in a unknown state. The member must abandon all its partitions and "
                  "rejoin.");
  }
  return next(member, target_epoch);
}

bool Reconciliation::has_any_of(const PartitionEpochs& partitions) const {
  if (!owned) return true;
  return std::ranges::any_of(*owned, [&](const auto& topic) {
    return std::ranges::any_of(topic.second,
                               [&](std::int32_t partition) { return holds(partitions, topic.first, partition); });
  });
}

ConsumerMember Reconciliation::next(const ConsumerMember& member, std::int32_t epoch) const {
  PartitionEpochs kept;
  PartitionEpochs lost;
  for (const auto& [topic, epochs] : member.assigned) {
    const auto wanted = subscribed.contains(topic) ? target.find(topic) : target.end();
    for (const auto& [partition, since] : epochs) {
      const bool stays = wanted != target.end() && wanted->second.contains(partition);
      (stays ? kept : lost)[topic].emplace(partition, since);
    }
  }
  ConsumerMember after = member;
  if (!lost.empty() && has_any_of(lost)) {
    after.state = MemberState::kUnrevokedPartitions;
    enter_epoch(after, epoch);
    after.assigned = std::move(kept);
    after.revoking = std::move(lost);
    return after;
  }
  bool awaits_others = false;
  for (const auto& [topic, partitions] : target) {
    if (!subscribed.contains(topic)) continue;
    for (const std::int32_t partition : partitions) {
      if (holds(kept, topic, partition)) continue;
      // What it was itself about to give up is free for it.
      if (group.is_owned(topic, partition) && !holds(member.revoking, topic, partition)) {
        awaits_others = true;
      } else {
        kept[topic].emplace(partition, target_epoch);
      }
    }
  }
  after.state = awaits_others ? MemberState::kUnreleasedPartitions : MemberState::kStable;
  enter_epoch(after, target_epoch);
  after.assigned = std::move(kept);
  after.revoking.clear();
  return after;
}

ConsumerMember Reconciliation::without_unsubscribed(const ConsumerMember& member) const {
  ConsumerMember after = member;
  std::erase_if(after.assigned, [&](const auto& topic) {
    if (subscribed.contains(topic.first)) return false;
    after.revoking[topic.first].insert(topic.second.begin(), topic.second.end());
    return true;
  });
  if (after.assigned.size() == member.assigned.size()) return member;
  enter_epoch(after, member.epoch);
  if (has_any_of(after.revoking)) {
    after.state = MemberState::kUnrevokedPartitions;
  } else {
    after.revoking = member.revoking;
  }
  return after;
}

}  // namespace dohle::coordinator
