// Replaying the records of consumer groups. Kafka stops where a tombstone comes before its time; here the last word on
// a key counts, whatever was lost before it.
#include <algorithm>
#include <utility>

#include <base/reader.h>
#include <protocol/messages/consumer_group_current_member_assignment_key.h>
#include <protocol/messages/consumer_group_current_member_assignment_value.h>
#include <protocol/messages/consumer_group_member_metadata_key.h>
#include <protocol/messages/consumer_group_member_metadata_value.h>
#include <protocol/messages/consumer_group_metadata_key.h>
#include <protocol/messages/consumer_group_metadata_value.h>
#include <protocol/messages/consumer_group_partition_metadata_key.h>
#include <protocol/messages/consumer_group_regular_expression_key.h>
#include <protocol/messages/consumer_group_regular_expression_value.h>
#include <protocol/messages/consumer_group_target_assignment_member_key.h>
#include <protocol/messages/consumer_group_target_assignment_member_value.h>
#include <protocol/messages/consumer_group_target_assignment_metadata_key.h>
#include <protocol/messages/consumer_group_target_assignment_metadata_value.h>

#include "group/consumer/consumer_records.h"
#include "group/record_bytes.h"
#include "group/request_text.h"

namespace dohle::coordinator {
namespace {

using CurrentAssignment = protocol::ConsumerGroupCurrentMemberAssignmentValue;

// Where the record goes: a group that is made for it, or an existing one; a tombstone needs none.
ConsumerGroup* group_for(GroupMap& groups, const Text& id, bool make, UndoLog& undo) {
  if (ConsumerGroup* found = groups.find_as<ConsumerGroup>(id); found != nullptr || !make) return found;
  return &groups.put(std::make_unique<ConsumerGroup>(id.str()), undo);
}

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

ConsumerMember member_of(const ConsumerGroup& group, const Text& id) {
  if (const MemberRef found = group.find(id)) return *found;
  ConsumerMember member;
  member.id = id.str();
  return member;
}

Result<> replay_member(GroupMap& groups, Reader& reader, const std::optional<Bytes>& bytes, UndoLog& undo) {
  DOHLE_ASSIGN(const auto key, protocol::ConsumerGroupMemberMetadataKey::decode(reader, 0));
  if (!bytes) {
    if (ConsumerGroup* group = group_for(groups, key.group_id, false, undo)) group->remove_member(key.member_id, undo);
    return {};
  }
  DOHLE_ASSIGN(const auto value, decode_value<protocol::ConsumerGroupMemberMetadataValue>(*bytes));
  ConsumerGroup& group = *group_for(groups, key.group_id, true, undo);
  ConsumerMember member = member_of(group, key.member_id);
  member.instance_id = optional_string(value.instance_id);
  member.rack_id = optional_string(value.rack_id);
  member.client_id = value.client_id.str();
  member.client_host = value.client_host.str();
  member.topics.clear();
  for (const auto& topic : value.subscribed_topic_names) member.topics.insert(topic.str());
  member.pattern = optional_string(value.subscribed_topic_regex).value_or("");
  member.rebalance_timeout_ms = value.rebalance_timeout_ms;
  member.assignor = optional_string(value.server_assignor);
  member.classic.reset();
  if (value.classic_member_metadata && !value.classic_member_metadata->supported_protocols.empty()) {
    auto& classic = member.classic.emplace();
    classic.session_timeout_ms = value.classic_member_metadata->session_timeout_ms;
    for (const auto& protocol : value.classic_member_metadata->supported_protocols) {
      const Bytes metadata = protocol.metadata.get();
      classic.protocols.push_back({protocol.name.str(), ByteVector(metadata.begin(), metadata.end())});
    }
  }
  group.put_member(std::make_shared<const ConsumerMember>(std::move(member)), undo);
  return {};
}

Result<> replay_current(GroupMap& groups, Reader& reader, const std::optional<Bytes>& bytes, UndoLog& undo) {
  DOHLE_ASSIGN(const auto key, protocol::ConsumerGroupCurrentMemberAssignmentKey::decode(reader, 0));
  ConsumerGroup* group = group_for(groups, key.group_id, bytes.has_value(), undo);
  if (!bytes) {
    const MemberRef found = group == nullptr ? nullptr : group->find(key.member_id);
    if (found == nullptr) return {};
    ConsumerMember gone = *found;
    gone.epoch = gone.previous_epoch = kLeavingEpoch;
    gone.assigned.clear();
    gone.revoking.clear();
    group->put_member(std::make_shared<const ConsumerMember>(std::move(gone)), undo);
    return {};
  }
  DOHLE_ASSIGN(const auto value, decode_value<CurrentAssignment>(*bytes));
  ConsumerMember member = member_of(*group, key.member_id);
  member.epoch = value.member_epoch;
  member.previous_epoch = value.previous_member_epoch;
  member.state = state_of(value.state);
  member.assigned = epochs_of(value.assigned_partitions, value.member_epoch);
  member.revoking = epochs_of(value.partitions_pending_revocation, value.member_epoch);
  group->put_member(std::make_shared<const ConsumerMember>(std::move(member)), undo);
  return {};
}

Result<> replay_target(GroupMap& groups, Reader& reader, const std::optional<Bytes>& bytes, UndoLog& undo) {
  DOHLE_ASSIGN(const auto key, protocol::ConsumerGroupTargetAssignmentMemberKey::decode(reader, 0));
  if (!bytes) {
    if (ConsumerGroup* group = group_for(groups, key.group_id, false, undo)) group->remove_target(key.member_id, undo);
    return {};
  }
  DOHLE_ASSIGN(const auto value, decode_value<protocol::ConsumerGroupTargetAssignmentMemberValue>(*bytes));
  Partitions target;
  for (const auto& row : value.topic_partitions) {
    target[row.topic_id].insert(row.partitions.begin(), row.partitions.end());
  }
  group_for(groups, key.group_id, true, undo)
      ->put_target(key.member_id, std::make_shared<const Partitions>(std::move(target)), undo);
  return {};
}

Result<> replay_assignment_epoch(GroupMap& groups, Reader& reader, const std::optional<Bytes>& bytes, UndoLog& undo) {
  DOHLE_ASSIGN(const auto key, protocol::ConsumerGroupTargetAssignmentMetadataKey::decode(reader, 0));
  if (!bytes) {
    if (ConsumerGroup* group = group_for(groups, key.group_id, false, undo)) group->set_assignment_epoch(-1, 0, undo);
    return {};
  }
  DOHLE_ASSIGN(const auto value, decode_value<protocol::ConsumerGroupTargetAssignmentMetadataValue>(*bytes));
  group_for(groups, key.group_id, true, undo)
      ->set_assignment_epoch(value.assignment_epoch, value.assignment_timestamp, undo);
  return {};
}

Result<> replay_epoch(GroupMap& groups, Reader& reader, const std::optional<Bytes>& bytes, UndoLog& undo) {
  DOHLE_ASSIGN(const auto key, protocol::ConsumerGroupMetadataKey::decode(reader, 0));
  if (!bytes) {
    groups.remove(key.group_id, GroupType::kConsumer, undo);
    return {};
  }
  DOHLE_ASSIGN(const auto value, decode_value<protocol::ConsumerGroupMetadataValue>(*bytes));
  group_for(groups, key.group_id, true, undo)->set_epoch(value.epoch, value.metadata_hash, undo);
  return {};
}

Result<> replay_pattern(GroupMap& groups, Reader& reader, const std::optional<Bytes>& bytes, UndoLog& undo) {
  DOHLE_ASSIGN(const auto key, protocol::ConsumerGroupRegularExpressionKey::decode(reader, 0));
  if (!bytes) {
    if (ConsumerGroup* group = group_for(groups, key.group_id, false, undo)) {
      group->remove_pattern(key.regular_expression, undo);
    }
    return {};
  }
  DOHLE_ASSIGN(const auto value, decode_value<protocol::ConsumerGroupRegularExpressionValue>(*bytes));
  ResolvedPattern resolved{.topics = {}, .version = value.version, .timestamp_ms = value.timestamp};
  for (const auto& topic : value.topics) resolved.topics.insert(topic.str());
  group_for(groups, key.group_id, true, undo)->put_pattern(key.regular_expression, std::move(resolved), undo);
  return {};
}

Result<> replay_partition_metadata(GroupMap& groups, Reader& reader, bool exists, UndoLog& undo) {
  DOHLE_ASSIGN(const auto key, protocol::ConsumerGroupPartitionMetadataKey::decode(reader, 0));
  if (ConsumerGroup* group = group_for(groups, key.group_id, exists, undo)) {
    group->set_has_partition_metadata(exists, undo);
  }
  return {};
}

}  // namespace

bool is_consumer_group_record(std::int16_t type) {
  return (type >= protocol::ConsumerGroupMetadataKey::kType &&
          type <= protocol::ConsumerGroupCurrentMemberAssignmentKey::kType) ||
         type == protocol::ConsumerGroupRegularExpressionKey::kType;
}

Result<> replay_consumer_group(GroupMap& groups, std::int16_t type, Reader& key, const std::optional<Bytes>& value,
                               UndoLog& undo) {
  switch (type) {
    case protocol::ConsumerGroupMetadataKey::kType:
      return replay_epoch(groups, key, value, undo);
    case protocol::ConsumerGroupPartitionMetadataKey::kType:
      return replay_partition_metadata(groups, key, value.has_value(), undo);
    case protocol::ConsumerGroupMemberMetadataKey::kType:
      return replay_member(groups, key, value, undo);
    case protocol::ConsumerGroupTargetAssignmentMetadataKey::kType:
      return replay_assignment_epoch(groups, key, value, undo);
    case protocol::ConsumerGroupTargetAssignmentMemberKey::kType:
      return replay_target(groups, key, value, undo);
    case protocol::ConsumerGroupCurrentMemberAssignmentKey::kType:
      return replay_current(groups, key, value, undo);
    case protocol::ConsumerGroupRegularExpressionKey::kType:
      return replay_pattern(groups, key, value, undo);
    default:
      return {};
  }
}

}  // namespace dohle::coordinator
