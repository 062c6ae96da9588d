#include "group/consumer/consumer_records.h"

#include <algorithm>

#include <base/collections.h>
#include <protocol/group_records.h>

#include "group/record_bytes.h"
#include "group/request_text.h"

namespace dohle::coordinator {
namespace {

using MetadataKey = protocol::ConsumerGroupMemberMetadataKey;
using MetadataValue = protocol::ConsumerGroupMemberMetadataValue;
using EpochKey = protocol::ConsumerGroupMetadataKey;
using EpochValue = protocol::ConsumerGroupMetadataValue;
using TargetEpochKey = protocol::ConsumerGroupTargetAssignmentMetadataKey;
using TargetEpochValue = protocol::ConsumerGroupTargetAssignmentMetadataValue;
using TargetKey = protocol::ConsumerGroupTargetAssignmentMemberKey;
using TargetValue = protocol::ConsumerGroupTargetAssignmentMemberValue;
using AssignmentKey = protocol::ConsumerGroupCurrentMemberAssignmentKey;
using AssignmentValue = protocol::ConsumerGroupCurrentMemberAssignmentValue;
using PatternKey = protocol::ConsumerGroupRegularExpressionKey;
using PatternValue = protocol::ConsumerGroupRegularExpressionValue;

std::vector<AssignmentValue::TopicPartitions> rows_of(const PartitionEpochs& partitions) {
  std::vector<AssignmentValue::TopicPartitions> rows;
  for (const auto& [topic, epochs] : partitions) {
    auto& row = rows.emplace_back();
    row.topic_id = topic;
    auto& since = row.assignment_epochs.emplace();
    for (const auto& [partition, epoch] : epochs) {
      row.partitions.push_back(partition);
      since.push_back(epoch);
    }
  }
  return rows;
}

PartitionEpochs epochs_of(const std::vector<AssignmentValue::TopicPartitions>& rows, std::int32_t member_epoch) {
  PartitionEpochs out;
  for (const auto& row : rows) {
    auto& epochs = out[row.topic_id];
    // Before Kafka 4.3 nobody wrote them down.
    const bool known = row.assignment_epochs && row.assignment_epochs->size() == row.partitions.size();
    for (std::size_t i = 0; i < row.partitions.size(); ++i) {
      epochs[row.partitions[i]] = known ? (*row.assignment_epochs)[i] : std::max(member_epoch, 0);
    }
  }
  return out;
}

MemberState state_of(std::int8_t number) {
  const auto state = static_cast<MemberState>(number);
  return state >= MemberState::kStable && state <= MemberState::kUnreleasedPartitions ? state : MemberState::kUnknown;
}

// Shares the names with a member that has the same.
SharedTopicNames share_topics(const ConsumerGroup& group, TopicNames names) {
  for (const auto& [id, member] : group.members()) {
    if (member->topics.get() == names) return member->topics;
  }
  return SharedTopicNames(std::move(names));
}

void apply_member(ConsumerGroup& group, const MetadataKey& key, const MetadataValue* value, UndoLog& undo) {
  if (value == nullptr) return group.remove_member(key.member_id, undo);
  ConsumerMember member = group.copy_of(key.member_id);
  member.instance_id = optional_string(value->instance_id);
  member.rack_id = optional_string(value->rack_id);
  member.client_id = value->client_id.str();
  member.client_host = value->client_host.str();
  member.topics = share_topics(group, topic_names(value->subscribed_topic_names));
  member.pattern = optional_string(value->subscribed_topic_regex).value_or("");
  member.rebalance_timeout_ms = value->rebalance_timeout_ms;
  member.assignor = optional_string(value->server_assignor);
  member.classic.reset();
  if (value->classic_member_metadata && !value->classic_member_metadata->supported_protocols.empty()) {
    const auto& classic = *value->classic_member_metadata;
    member.classic = ClassicSide{classic.session_timeout_ms, protocols_of(classic.supported_protocols)};
  }
  group.put_member(std::move(member), undo);
}

void apply_current(ConsumerGroup& group, const AssignmentKey& key, const AssignmentValue* value, UndoLog& undo) {
  if (value == nullptr && group.find(key.member_id) == nullptr) return;
  ConsumerMember member = group.copy_of(key.member_id);
  if (value == nullptr) {
    member.epoch = member.previous_epoch = kLeavingEpoch;
    member.assigned.clear();
    member.revoking.clear();
  } else {
    member.epoch = value->member_epoch;
    member.previous_epoch = value->previous_member_epoch;
    member.state = state_of(value->state);
    member.assigned = epochs_of(value->assigned_partitions, value->member_epoch);
    member.revoking = epochs_of(value->partitions_pending_revocation, value->member_epoch);
  }
  group.put_member(std::move(member), undo);
}

void apply_pattern(ConsumerGroup& group, const PatternKey& key, const PatternValue* value, UndoLog& undo) {
  if (value == nullptr) return group.set_pattern(key.regular_expression.str(), std::nullopt, undo);
  ResolvedPattern resolved{topic_names(value->topics), value->version, value->timestamp};
  group.set_pattern(key.regular_expression.str(), std::move(resolved), undo);
}

// Only the presence of this record matters, so its value is not decoded.
Result<> replay_partition_metadata(const GroupReplay& record) {
  DOHLE_ASSIGN(const auto key, protocol::ConsumerGroupPartitionMetadataKey::decode(record.key_reader, 0));
  auto* group = record.groups.find_as<ConsumerGroup>(key.group_id);
  if (group == nullptr && !record.value_bytes) return {};
  if (group == nullptr) group = &record.groups.put(std::make_unique<ConsumerGroup>(key.group_id.str()), record.undo);
  group->set_has_partition_metadata(record.value_bytes.has_value(), record.undo);
  return {};
}

}  // namespace

CoordinatorRecord member_record(std::string_view group, const ConsumerMember& member) {
  MetadataValue value;
  value.instance_id = member.instance_id;
  value.rack_id = member.rack_id;
  value.client_id = Text::view(member.client_id);
  value.client_host = Text::view(member.client_host);
  for (const auto& topic : member.topics.get()) value.subscribed_topic_names.push_back(Text::view(topic));
  value.subscribed_topic_regex = Text::view(member.pattern);
  value.rebalance_timeout_ms = member.rebalance_timeout_ms;
  value.server_assignor = member.assignor;
  value.classic_member_metadata.reset();
  if (member.classic) {
    auto& classic = value.classic_member_metadata.emplace();
    classic.session_timeout_ms = member.classic->session_timeout_ms;
    for (const auto& protocol : member.classic->protocols) {
      classic.supported_protocols.push_back({.name = protocol.name, .metadata = Blob::view(protocol.metadata)});
    }
  }
  return make_record(MetadataKey{group, member.id}, value);
}

CoordinatorRecord current_assignment_record(std::string_view group, const ConsumerMember& member) {
  AssignmentValue value;
  value.member_epoch = member.epoch;
  value.previous_member_epoch = member.previous_epoch;
  value.state = static_cast<std::int8_t>(member.state);
  value.assigned_partitions = rows_of(member.assigned);
  value.partitions_pending_revocation = rows_of(member.revoking);
  return make_record(AssignmentKey{group, member.id}, value);
}

CoordinatorRecord target_record(std::string_view group, std::string_view member, const Partitions& target) {
  TargetValue value;
  add_partition_rows(target, value.topic_partitions);
  return make_record(TargetKey{group, member}, value);
}

CoordinatorRecord epoch_record(std::string_view group, std::int32_t epoch, std::int64_t metadata_hash) {
  const EpochValue value{.epoch = epoch, .metadata_hash = metadata_hash};
  return make_record(EpochKey{group}, value);
}

CoordinatorRecord assignment_epoch_record(std::string_view group, std::int32_t epoch, std::int64_t at_ms) {
  const TargetEpochValue value{.assignment_epoch = epoch, .assignment_timestamp = at_ms};
  return make_record(TargetEpochKey{group}, value);
}

CoordinatorRecord pattern_record(std::string_view group, std::string_view pattern, const ResolvedPattern& resolved) {
  PatternValue value;
  for (const auto& topic : resolved.topics) value.topics.push_back(Text::view(topic));
  value.version = resolved.version;
  value.timestamp = resolved.timestamp_ms;
  return make_record(PatternKey{group, pattern}, value);
}

CoordinatorRecord pattern_tombstone(std::string_view group, std::string_view pattern) {
  return tombstone(PatternKey{group, pattern});
}

CoordinatorRecord partition_metadata_tombstone(std::string_view group) {
  return tombstone(protocol::ConsumerGroupPartitionMetadataKey{group});
}

void add_member_tombstones(std::string_view group, std::string_view member, Records& records) {
  records.push_back(tombstone(AssignmentKey{group, member}));
  records.push_back(tombstone(TargetKey{group, member}));
  records.push_back(tombstone(MetadataKey{group, member}));
}

void add_group_tombstones(const ConsumerGroup& group, const std::vector<std::string>& members, Records& records) {
  const std::string& id = group.id();
  for (const std::string& member : members) records.push_back(tombstone(AssignmentKey{id, member}));
  for (const std::string& member : members) records.push_back(tombstone(TargetKey{id, member}));
  records.push_back(tombstone(TargetEpochKey{id}));
  for (const std::string& member : members) records.push_back(tombstone(MetadataKey{id, member}));
  for (const auto& [pattern, resolved] : group.patterns()) records.push_back(pattern_tombstone(id, pattern));
  records.push_back(partition_metadata_tombstone(id));
  records.push_back(tombstone(EpochKey{id}));
}

void ConsumerGroup::add_tombstones(Records& out) const { add_group_tombstones(*this, map_keys(members()), out); }

void add_group_records(const ConsumerGroup& group, Records& records) {
  const std::string& id = group.id();
  for (const auto& [name, member] : group.members()) records.push_back(member_record(id, *member));
  records.push_back(epoch_record(id, group.epoch(), group.metadata_hash()));
  for (const auto& [name, target] : group.targets()) records.push_back(target_record(id, name, *target));
  records.push_back(assignment_epoch_record(id, group.assignment_epoch(), group.assigned_at_ms()));
  for (const auto& [name, member] : group.members()) records.push_back(current_assignment_record(id, *member));
}

Result<> replay_consumer_group(const GroupReplay& record) {
  if (record.type == protocol::ConsumerGroupPartitionMetadataKey::kType) return replay_partition_metadata(record);
  DOHLE_TRY(record.with(apply_epoch<ConsumerGroup, EpochKey, EpochValue>, /*defines_group=*/true));
  DOHLE_TRY(record.with(apply_target_epoch<ConsumerGroup, TargetEpochKey, TargetEpochValue>));
  DOHLE_TRY(record.with(apply_member));
  DOHLE_TRY(record.with(apply_target_partitions<ConsumerGroup, TargetKey, TargetValue>));
  DOHLE_TRY(record.with(apply_current));
  return record.with(apply_pattern);
}

}  // namespace dohle::coordinator
