// What a group shall look like: its epoch, the target assignment of that epoch, and a member's next step towards it.
#include <map>
#include <memory>
#include <tuple>
#include <utility>

#include <base/log.h>

#include "group/consumer/assignor.h"
#include "group/consumer/consumer_groups.h"
#include "group/consumer/reconciliation.h"

namespace dohle::coordinator {
namespace {

Subscriptions subscriptions_with(const ConsumerGroup& group, const ConsumerMember& before, const ConsumerMember& now) {
  Subscriptions out = group.subscriptions();
  out.count(before, -1);
  out.count(now, 1);
  const ResolvedPattern* resolved = before.pattern.empty() ? nullptr : group.find_pattern(before.pattern);
  if (resolved != nullptr && out.members_with(before.pattern) == 0) out.count(*resolved, -1);
  return out;
}

}  // namespace

std::int32_t ConsumerGroups::next_epoch(Turn& turn, Change& change, bool changed) {
  ConsumerGroup& group = *change.group;
  const std::int64_t version = metadata_.topics_changed_at();
  if (!changed && group.checked_at() == version) return group.epoch();
  const std::int64_t hash = metadata_hash(subscriptions_with(group, *change.before, *change.after), metadata_);
  if (change.made == nullptr) group.set_checked_at(version, turn.undo());
  if (group.has_partition_metadata()) change.records.push_back(partition_metadata_tombstone(group.id()));
  if (!changed && hash == group.metadata_hash()) return group.epoch();
  const std::int32_t epoch = epoch_after(group.epoch());
  log::info("coordinator", "group {}: epoch {}", group.id(), epoch);
  change.records.push_back(epoch_record(group.id(), epoch, hash));
  ++rebalances_;
  return epoch;
}

std::set<Uuid> ConsumerGroups::topics_of(const ConsumerGroup& group, const ConsumerMember& member) const {
  std::set<Uuid> out = topic_ids(member.topics.get(), metadata_);
  const ResolvedPattern* resolved = member.pattern.empty() ? nullptr : group.find_pattern(member.pattern);
  if (resolved != nullptr) out.merge(topic_ids(resolved->topics, metadata_));
  return out;
}

ConsumerGroups::Target ConsumerGroups::update_target(const Turn& turn, Change& change, std::int32_t epoch) const {
  const ConsumerGroup& group = *change.group;
  const ConsumerMember& changed = *change.after;
  const std::int64_t now = turn.wall_ms();
  const std::int32_t interval =
      metadata_.overrides(group.id()).consumer_assignment_interval_ms.value_or(config_.consumer.assignment_interval_ms);
  const bool too_soon = group.was_assigned_within(interval, now);
  if (group.assignment_epoch() >= epoch || too_soon) return {group.assignment_epoch(), group.target_of(changed)};

  ConsumerGroup::Members members = group.members();
  const MemberRef previous = changed.instance_id ? group.find_static(*changed.instance_id) : nullptr;
  if (previous != nullptr) members.erase(previous->id);
  members[changed.id] = change.after;
  AssignorInput input;
  input.uniform = subscriptions_with(group, *change.before, changed).are_uniform(members.size());
  std::vector<ConsumerGroup::TargetRef> targets;
  using Subscription = decltype(std::tie(changed.pattern, changed.topics));
  std::map<Subscription, std::shared_ptr<const std::set<Uuid>>> resolved;  // most groups have one
  for (const auto& [id, member] : members) {
    auto& topics = resolved[std::tie(member->pattern, member->topics)];
    if (topics == nullptr) {
      topics = std::make_shared<const std::set<Uuid>>(topics_of(group, *member));
      for (const Uuid& topic : *topics) input.partitions.try_emplace(topic, 0);
    }
    const auto& target = targets.emplace_back(group.target_of(*member));
    input.members.push_back({id, member->instance_id, topics, target.get()});
  }
  for (auto& [topic, count] : input.partitions) count = metadata_.find_topic(topic)->partitions;

  const auto wanted = group.wanted_assignor(change.before.get(), &changed).value_or(config_.consumer.assignors.front());
  const Assignment assigned = wanted == kRangeAssignor ? assign_ranges(input) : assign_uniformly(input);
  Target result{epoch, nullptr};
  for (std::size_t i = 0; i < assigned.size(); ++i) {
    const std::string_view id = input.members[i].id;
    if (id == changed.id) result.partitions = std::make_shared<const Partitions>(assigned[i]);
    // Who takes somebody's place has that one's target already.
    const bool has_target = group.targets().contains(id) || (id == changed.id && previous != nullptr);
    if (!has_target || *targets[i] != assigned[i]) {
      change.records.push_back(target_record(group.id(), id, assigned[i]));
    }
  }
  change.records.push_back(assignment_epoch_record(group.id(), epoch, now));
  log::info("coordinator", "group {}: epoch {} is assigned to {} members by the {} assignor", group.id(), epoch,
            assigned.size(), wanted);
  return result;
}

GroupResult<> ConsumerGroups::reconcile(Turn& turn, Change& change, const Target& target, bool subscription_changed,
                                        const std::optional<Partitions>& owned) {
  const ConsumerMember& member = *change.after;
  if (!subscription_changed && member.has_reached(target.epoch)) return {};
  const Reconciliation step{.group = *change.group,
                            .target_epoch = target.epoch,
                            .target = *target.partitions,
                            .subscribed = topics_of(*change.group, member),
                            .subscription_changed = subscription_changed,
                            .owned = owned};
  DOHLE_ASSIGN(auto next, step.apply(member));
  if (next == member) return {};
  const std::string& group_id = change.group->id();
  change.records.push_back(current_assignment_record(group_id, next));
  change.after = std::make_shared<const ConsumerMember>(std::move(next));
  // Classic members have their own time-out: that of their next JoinGroup.
  if (change.after->classic) return {};
  cancel_revocation(turn, group_id, change.after->id);
  if (change.after->is_revoking()) start_revocation(turn, group_id, *change.after);
  return {};
}

}  // namespace dohle::coordinator
