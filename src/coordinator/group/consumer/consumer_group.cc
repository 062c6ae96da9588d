#include "group/consumer/consumer_group.h"

#include <algorithm>
#include <utility>

namespace dohle::coordinator {
namespace {

void add(std::map<std::string, std::size_t, std::less<>>& counts, const std::string& name, bool up) {
  std::size_t& count = counts[name];
  count += up ? 1 : -1;
  if (count == 0) counts.erase(name);
}

// A name counts once per member: peers may repeat themselves.
std::set<std::string> names_of(const std::vector<MemberProtocol>& protocols) {
  std::set<std::string> names;
  for (const auto& protocol : protocols) names.insert(protocol.name);
  return names;
}

}  // namespace

std::string_view to_string(ConsumerGroupState state) {
  switch (state) {
    case ConsumerGroupState::kEmpty:
      return "Empty";
    case ConsumerGroupState::kAssigning:
      return "Assigning";
    case ConsumerGroupState::kReconciling:
      return "Reconciling";
    case ConsumerGroupState::kStable:
      return "Stable";
    case ConsumerGroupState::kDead:
      break;
  }
  return "Dead";
}

ConsumerGroupState ConsumerGroup::state() const {
  if (is_empty()) return ConsumerGroupState::kEmpty;
  if (epoch() > assignment_epoch()) return ConsumerGroupState::kAssigning;
  return is_reconciled() ? ConsumerGroupState::kStable : ConsumerGroupState::kReconciling;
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

const ResolvedPattern* ConsumerGroup::find_pattern(std::string_view pattern) const {
  const auto at = patterns_.find(pattern);
  return at == patterns_.end() ? nullptr : &at->second;
}

std::optional<std::string> ConsumerGroup::wanted_assignor(const ConsumerMember* before,
                                                          const ConsumerMember* after) const {
  auto counts = assignors_;
  if (before != nullptr && before->assignor && counts.contains(*before->assignor))
    add(counts, *before->assignor, false);
  if (after != nullptr && after->assignor) add(counts, *after->assignor, true);
  std::optional<std::string> most;
  std::size_t votes = 0;
  // Of equals the last by name: Kafka's hash order puts "uniform" before "range".
  for (const auto& [name, count] : counts) {
    if (count < votes) continue;
    most = name;
    votes = count;
  }
  return most;
}

bool ConsumerGroup::supports(std::string_view protocol_type, const std::vector<MemberProtocol>& protocols) const {
  if (protocol_type != kConsumerProtocolType) return false;
  if (is_empty()) return !protocols.empty();
  return std::ranges::any_of(protocols, [this](const MemberProtocol& protocol) {
    const auto at = classic_protocols_.find(protocol.name);
    return (at == classic_protocols_.end() ? 0 : at->second) == classic_members_;
  });
}

void ConsumerGroup::reindex(const ConsumerMember* before, const ConsumerMember* after) {
  if (before != nullptr) {
    subscriptions_.count(*before, -1);
    release(*before, before->assigned);
    release(*before, before->revoking);
    if (before->assignor) add(assignors_, *before->assignor, false);
    if (before->classic) count_classic(*before, false);
  }
  if (after == nullptr) return;
  subscriptions_.count(*after, 1);
  for (const auto* partitions : {&after->assigned, &after->revoking}) {
    for (const auto& [topic, epochs] : *partitions) {
      auto& owners = owned_[topic];
      for (const auto& [partition, epoch] : epochs) owners[partition] = after->epoch;
    }
  }
  if (after->assignor) add(assignors_, *after->assignor, true);
  if (after->classic) count_classic(*after, true);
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

void ConsumerGroup::count_classic(const ConsumerMember& member, bool joins) {
  classic_members_ += joins ? 1 : -1;
  for (const auto& name : names_of(member.classic->protocols)) add(classic_protocols_, name, joins);
}

void ConsumerGroup::exchange_pattern(const std::string& pattern, std::optional<ResolvedPattern> after) {
  if (const auto at = patterns_.find(pattern); at != patterns_.end()) {
    subscriptions_.count(at->second, -1);
    patterns_.erase(at);
  }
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
