// Replaying the records of consumer groups. Kafka stops where a tombstone comes before its time; here the last word on
// a key counts, whatever was lost before it.
#include <algorithm>
#include <utility>

#include <protocol/group_records.h>

#include "group/consumer/consumer_records.h"
#include "group/request_text.h"

namespace dohle::coordinator {
namespace {

using CurrentAssignment = protocol::ConsumerGroupCurrentMemberAssignmentValue;

PartitionEpochs epochs_of(const std::vector<CurrentAssignment::TopicPartitions>& rows, std::int32_t member_epoch) {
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
  switch (const auto state = static_cast<MemberState>(number)) {
    case MemberState::kStable:
    case MemberState::kUnrevokedPartitions:
    case MemberState::kUnreleasedPartitions:
      return state;
    case MemberState::kUnknown:
      break;
  }
  return MemberState::kUnknown;
}

void apply_member(ConsumerGroup& group, const protocol::ConsumerGroupMemberMetadataKey& key,
                  const protocol::ConsumerGroupMemberMetadataValue* value, UndoLog& undo) {
  if (value == nullptr) return group.remove_member(key.member_id, undo);
  ConsumerMember member = group.copy_of(key.member_id);
  member.instance_id = optional_string(value->instance_id);
  member.rack_id = optional_string(value->rack_id);
  member.client_id = value->client_id.str();
  member.client_host = value->client_host.str();
  member.topics.clear();
  for (const auto& topic : value->subscribed_topic_names) member.topics.insert(topic.str());
  member.pattern = optional_string(value->subscribed_topic_regex).value_or("");
  member.rebalance_timeout_ms = value->rebalance_timeout_ms;
  member.assignor = optional_string(value->server_assignor);
  member.classic.reset();
  if (value->classic_member_metadata && !value->classic_member_metadata->supported_protocols.empty()) {
    const auto& classic = *value->classic_member_metadata;
    member.classic = ClassicSide{classic.session_timeout_ms, protocols_of(classic.supported_protocols)};
  }
  group.put_member(std::make_shared<const ConsumerMember>(std::move(member)), undo);
}

void apply_current(ConsumerGroup& group, const protocol::ConsumerGroupCurrentMemberAssignmentKey& key,
                   const protocol::ConsumerGroupCurrentMemberAssignmentValue* value, UndoLog& undo) {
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
  group.put_member(std::make_shared<const ConsumerMember>(std::move(member)), undo);
}

void apply_consumer_target(ConsumerGroup& group, const protocol::ConsumerGroupTargetAssignmentMemberKey& key,
                           const protocol::ConsumerGroupTargetAssignmentMemberValue* value, UndoLog& undo) {
  if (value == nullptr) return group.remove_target(key.member_id, undo);
  group.put_target(key.member_id, std::make_shared<const Partitions>(partitions_of(value->topic_partitions)), undo);
}

void apply_pattern(ConsumerGroup& group, const protocol::ConsumerGroupRegularExpressionKey& key,
                   const protocol::ConsumerGroupRegularExpressionValue* value, UndoLog& undo) {
  if (value == nullptr) return group.set_pattern(key.regular_expression.str(), std::nullopt, undo);
  ResolvedPattern resolved{.topics = {}, .version = value->version, .timestamp_ms = value->timestamp};
  for (const auto& topic : value->topics) resolved.topics.insert(topic.str());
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

Result<> replay_consumer_group(const GroupReplay& record) {
  using EpochKey = protocol::ConsumerGroupMetadataKey;
  using EpochValue = protocol::ConsumerGroupMetadataValue;
  using TargetEpochKey = protocol::ConsumerGroupTargetAssignmentMetadataKey;
  using TargetEpochValue = protocol::ConsumerGroupTargetAssignmentMetadataValue;
  if (record.type == protocol::ConsumerGroupPartitionMetadataKey::kType) return replay_partition_metadata(record);
  DOHLE_TRY(record.with(apply_epoch<ConsumerGroup, EpochKey, EpochValue>, /*defines_group=*/true));
  DOHLE_TRY(record.with(apply_target_epoch<ConsumerGroup, TargetEpochKey, TargetEpochValue>));
  DOHLE_TRY(record.with(apply_member));
  DOHLE_TRY(record.with(apply_consumer_target));
  DOHLE_TRY(record.with(apply_current));
  return record.with(apply_pattern);
}

}  // namespace dohle::coordinator
