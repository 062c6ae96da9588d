#include "group/share/share_records.h"

#include <utility>
#include <vector>

#include <protocol/group_records.h>

#include "group/record_bytes.h"
#include "group/request_text.h"

namespace dohle::coordinator::share {
namespace {

using MetadataKey = protocol::ShareGroupMemberMetadataKey;
using MetadataValue = protocol::ShareGroupMemberMetadataValue;
using EpochKey = protocol::ShareGroupMetadataKey;
using EpochValue = protocol::ShareGroupMetadataValue;
using TargetEpochKey = protocol::ShareGroupTargetAssignmentMetadataKey;
using TargetEpochValue = protocol::ShareGroupTargetAssignmentMetadataValue;
using TargetKey = protocol::ShareGroupTargetAssignmentMemberKey;
using TargetValue = protocol::ShareGroupTargetAssignmentMemberValue;
using AssignmentKey = protocol::ShareGroupCurrentMemberAssignmentKey;
using AssignmentValue = protocol::ShareGroupCurrentMemberAssignmentValue;
using StateKey = protocol::ShareGroupStatePartitionMetadataKey;
using StateValue = protocol::ShareGroupStatePartitionMetadataValue;

void add_rows(const StatePartitions::Topics& topics, std::vector<StateValue::TopicPartitionsInfo>& rows) {
  for (const auto& [id, topic] : topics) {
    rows.push_back({.topic_id = id,
                    .topic_name = Text::view(topic.name),
                    .partitions = {topic.partitions.begin(), topic.partitions.end()}});
  }
}

// Kafka may write a topic without partitions.
StatePartitions::Topics topics_of(const std::vector<StateValue::TopicPartitionsInfo>& rows) {
  StatePartitions::Topics topics;
  for (const auto& row : rows) {
    if (row.partitions.empty()) continue;
    topics[row.topic_id] = {row.topic_name.str(), {row.partitions.begin(), row.partitions.end()}};
  }
  return topics;
}

void apply_metadata(ShareGroup& group, const MetadataKey& key, const MetadataValue* value, UndoLog& undo) {
  if (value == nullptr) return group.remove_member(key.member_id, undo);
  Member member = group.copy_of(key.member_id);
  member.rack_id = optional_string(value->rack_id);
  member.client_id = value->client_id.str();
  member.client_host = value->client_host.str();
  member.topics = topic_names(value->subscribed_topic_names);
  group.put_member(std::move(member), undo);
}

void apply_assignment(ShareGroup& group, const AssignmentKey& key, const AssignmentValue* value, UndoLog& undo) {
  if (value == nullptr && group.find(key.member_id) == nullptr) return;
  Member member = group.copy_of(key.member_id);
  member.epoch = value == nullptr ? kLeavingEpoch : value->member_epoch;
  member.previous_epoch = value == nullptr ? kLeavingEpoch : value->previous_member_epoch;
  member.assigned = value == nullptr ? Partitions{} : partitions_of(value->assigned_partitions);
  group.put_member(std::move(member), undo);
}

void apply_state(ShareGroup& group, const StateKey& /*key*/, const StateValue* value, UndoLog& undo) {
  if (value == nullptr) return group.set_state(std::nullopt, undo);
  StatePartitions state{topics_of(value->initializing_topics), topics_of(value->initialized_topics), {}};
  for (const auto& row : value->deleting_topics) state.deleting[row.topic_id] = row.topic_name.str();
  group.set_state(std::move(state), undo);
}

}  // namespace

CoordinatorRecord metadata_record(std::string_view group, const Member& member) {
  MetadataValue value;
  value.rack_id = member.rack_id;
  value.client_id = Text::view(member.client_id);
  value.client_host = Text::view(member.client_host);
  for (const std::string& topic : member.topics) value.subscribed_topic_names.push_back(Text::view(topic));
  return make_record(MetadataKey{group, member.id}, value);
}

CoordinatorRecord epoch_record(std::string_view group, std::int32_t epoch, std::int64_t metadata_hash) {
  const EpochValue value{.epoch = epoch, .metadata_hash = metadata_hash};
  return make_record(EpochKey{group}, value);
}

CoordinatorRecord target_epoch_record(std::string_view group, std::int32_t epoch, std::int64_t at_ms) {
  const TargetEpochValue value{.assignment_epoch = epoch, .assignment_timestamp = at_ms};
  return make_record(TargetEpochKey{group}, value);
}

CoordinatorRecord target_record(std::string_view group, std::string_view member, const Partitions& target) {
  TargetValue value;
  add_partition_rows(target, value.topic_partitions);
  return make_record(TargetKey{group, member}, value);
}

CoordinatorRecord assignment_record(std::string_view group, const Member& member) {
  AssignmentValue value;
  value.member_epoch = member.epoch;
  value.previous_member_epoch = member.previous_epoch;
  value.state = static_cast<std::int8_t>(MemberState::kStable);
  add_partition_rows(member.assigned, value.assigned_partitions);
  return make_record(AssignmentKey{group, member.id}, value);
}

CoordinatorRecord state_record(std::string_view group, const StatePartitions& state) {
  StateValue value;
  add_rows(state.initializing, value.initializing_topics);
  add_rows(state.initialized, value.initialized_topics);
  for (const auto& [id, name] : state.deleting) {
    value.deleting_topics.push_back({.topic_id = id, .topic_name = Text::view(name)});
  }
  return make_record(StateKey{group}, value);
}

void add_removal_records(std::string_view group, std::string_view member, Records& records) {
  records.push_back(tombstone(AssignmentKey{group, member}));
  records.push_back(tombstone(TargetKey{group, member}));
  records.push_back(tombstone(MetadataKey{group, member}));
}

void ShareGroup::add_tombstones(Records& records) const {
  for (const auto& [member_id, member] : members()) add_removal_records(id(), member_id, records);
  records.push_back(tombstone(TargetEpochKey{id()}));
  records.push_back(tombstone(StateKey{id()}));
  records.push_back(tombstone(EpochKey{id()}));
}

Result<> replay(const GroupReplay& record) {
  DOHLE_TRY(record.with(apply_epoch<ShareGroup, EpochKey, EpochValue>, /*defines_group=*/true));
  DOHLE_TRY(record.with(apply_target_epoch<ShareGroup, TargetEpochKey, TargetEpochValue>));
  DOHLE_TRY(record.with(apply_metadata));
  DOHLE_TRY(record.with(apply_target_partitions<ShareGroup, TargetKey, TargetValue>));
  DOHLE_TRY(record.with(apply_assignment));
  return record.with(apply_state);
}

}  // namespace dohle::coordinator::share
