#include "group/consumer/consumer_group.h"

#include <utility>

namespace dohle::coordinator {

std::string_view ConsumerGroup::state_name() const {
  if (is_empty()) return "Empty";
  if (epoch() > assignment_epoch()) return "Assigning";
  return is_reconciled() ? "Stable" : "Reconciling";
}

ConsumerGroup::TargetRef ConsumerGroup::target_of(const ConsumerMember& member) const {
  if (!member.instance_id) return target(member.id);
  const MemberRef previous = find_static(*member.instance_id);
  return previous == nullptr ? empty_target() : target(previous->id);
}

std::optional<std::int32_t> ConsumerGroup::owned_since(const ConsumerMember& member, std::string_view /*topic*/,
                                                       const Uuid& topic_id, std::int32_t partition) const {
  for (const PartitionEpochs* partitions : {&member.assigned, &member.revoking}) {
    if (holds(*partitions, topic_id, partition)) return partitions->at(topic_id).at(partition);
  }
  return std::nullopt;
}

bool ConsumerGroup::is_owned(const Uuid& topic, std::int32_t partition) const {
  return holds(owned_, topic, partition);
}

std::optional<std::string> ConsumerGroup::wanted_assignor(const ConsumerMember* before,
                                                          const ConsumerMember* after) const {
  auto counts = assignors_;
  if (before != nullptr && before->assignor && counts.contains(*before->assignor))
    add_count(counts, *before->assignor, -1);
  if (after != nullptr && after->assignor) add_count(counts, *after->assignor, 1);
  std::optional<std::string> most;
  std::int32_t votes = 0;
  // Of equals the last by name: Kafka's hash order puts "uniform" before "range".
  for (const auto& [name, count] : counts) {
    if (count < votes) continue;
    most = name;
    votes = count;
  }
  return most;
}

bool ConsumerGroup::supports(std::string_view protocol_type, const std::vector<MemberProtocol>& protocols) const {
  return protocol_type == kConsumerProtocolType && classic_protocols_.first_common(protocols) != nullptr;
}

void ConsumerGroup::reindex(const ConsumerMember* before, const ConsumerMember* after) {
  const bool keeps_subscription =
      before != nullptr && after != nullptr && before->topics == after->topics && before->pattern == after->pattern;
  if (before != nullptr) {
    if (!keeps_subscription) subscriptions_.count(*before, -1);
    release(*before, before->assigned);
    release(*before, before->revoking);
    if (before->assignor) add_count(assignors_, *before->assignor, -1);
    if (before->classic) classic_protocols_.count(before->classic->protocols, -1);
  }
  if (after == nullptr) return;
  if (!keeps_subscription) subscriptions_.count(*after, 1);
  for (const auto* partitions : {&after->assigned, &after->revoking}) {
    for (const auto& [topic, epochs] : *partitions) {
      auto& owners = owned_[topic];
      for (const auto& [partition, epoch] : epochs) owners[partition] = after->epoch;
    }
  }
  if (after->assignor) add_count(assignors_, *after->assignor, 1);
  if (after->classic) classic_protocols_.count(after->classic->protocols, 1);
}

void ConsumerGroup::release(const ConsumerMember& member, const PartitionEpochs& partitions) {
  for (const auto& [topic, epochs] : partitions) {
    const auto owners = owned_.find(topic);
    if (owners == owned_.end()) continue;
    for (const auto& [partition, epoch] : epochs) {
      // In a log that was compacted its next owner may stand before the record in which this one gives it up.
      const auto at = owners->second.find(partition);
      if (at != owners->second.end() && at->second == member.epoch) owners->second.erase(at);
    }
    if (owners->second.empty()) owned_.erase(owners);
  }
}

void ConsumerGroup::exchange_pattern(const std::string& pattern, std::optional<ResolvedPattern> after) {
  if (const auto before = patterns_.extract(pattern)) subscriptions_.count(before.mapped(), -1);
  if (!after) return;
  subscriptions_.count(*after, 1);
  patterns_[pattern] = std::move(*after);
}

void ConsumerGroup::set_pattern(const std::string& pattern, std::optional<ResolvedPattern> resolved, UndoLog& undo) {
  std::optional<ResolvedPattern> before;
  if (const auto* found = find_pattern(pattern)) before = *found;
  exchange_pattern(pattern, std::move(resolved));
  undo.push([this, pattern, before = std::move(before)]() mutable { exchange_pattern(pattern, std::move(before)); });
}

}  // namespace dohle::coordinator
