#include "group/consumer/consumer_records.h"

#include <protocol/group_records.h>

#include "group/record_bytes.h"
#include "group/request_text.h"

namespace dohle::coordinator {
namespace {

using CurrentAssignment = protocol::ConsumerGroupCurrentMemberAssignmentValue;

constexpr std::int16_t kVersion = 0;  // of all these values

ByteVector key_of_pattern(std::string_view group, std::string_view pattern) {
  protocol::ConsumerGroupRegularExpressionKey key;
  key.group_id = Text::view(group);
  key.regular_expression = Text::view(pattern);
  return encode_key(key);
}

std::vector<CurrentAssignment::TopicPartitions> rows_of(const PartitionEpochs& partitions) {
  std::vector<CurrentAssignment::TopicPartitions> rows;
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

}  // namespace

CoordinatorRecord member_record(std::string_view group, const ConsumerMember& member) {
  protocol::ConsumerGroupMemberMetadataValue value;
  value.instance_id = optional_text(member.instance_id);
  value.rack_id = optional_text(member.rack_id);
  value.client_id = Text::view(member.client_id);
  value.client_host = Text::view(member.client_host);
  for (const auto& topic : member.topics) value.subscribed_topic_names.push_back(Text::view(topic));
  value.subscribed_topic_regex = Text::view(member.pattern);
  value.rebalance_timeout_ms = member.rebalance_timeout_ms;
  value.server_assignor = optional_text(member.assignor);
  value.classic_member_metadata.reset();
  if (member.classic) {
    auto& classic = value.classic_member_metadata.emplace();
    classic.session_timeout_ms = member.classic->session_timeout_ms;
    for (const auto& protocol : member.classic->protocols) {
      auto& row = classic.supported_protocols.emplace_back();
      row.name = Text::view(protocol.name);
      row.metadata = Blob::view(protocol.metadata);
    }
  }
  return {key_of_member<protocol::ConsumerGroupMemberMetadataKey>(group, member.id), encode_value(value, kVersion)};
}

CoordinatorRecord current_assignment_record(std::string_view group, const ConsumerMember& member) {
  CurrentAssignment value;
  value.member_epoch = member.epoch;
  value.previous_member_epoch = member.previous_epoch;
  value.state = static_cast<std::int8_t>(member.state);
  value.assigned_partitions = rows_of(member.assigned);
  value.partitions_pending_revocation = rows_of(member.revoking);
  return {key_of_member<protocol::ConsumerGroupCurrentMemberAssignmentKey>(group, member.id),
          encode_value(value, kVersion)};
}

CoordinatorRecord target_record(std::string_view group, std::string_view member, const Partitions& target) {
  protocol::ConsumerGroupTargetAssignmentMemberValue value;
  add_partition_rows(target, value.topic_partitions);
  return {key_of_member<protocol::ConsumerGroupTargetAssignmentMemberKey>(group, member),
          encode_value(value, kVersion)};
}

CoordinatorRecord epoch_record(std::string_view group, std::int32_t epoch, std::int64_t metadata_hash) {
  protocol::ConsumerGroupMetadataValue value;
  value.epoch = epoch;
  value.metadata_hash = metadata_hash;
  return {key_of_group<protocol::ConsumerGroupMetadataKey>(group), encode_value(value, kVersion)};
}

CoordinatorRecord assignment_epoch_record(std::string_view group, std::int32_t epoch, std::int64_t at_ms) {
  protocol::ConsumerGroupTargetAssignmentMetadataValue value;
  value.assignment_epoch = epoch;
  value.assignment_timestamp = at_ms;
  return {key_of_group<protocol::ConsumerGroupTargetAssignmentMetadataKey>(group), encode_value(value, kVersion)};
}

CoordinatorRecord pattern_record(std::string_view group, std::string_view pattern, const ResolvedPattern& resolved) {
  protocol::ConsumerGroupRegularExpressionValue value;
  for (const auto& topic : resolved.topics) value.topics.push_back(Text::view(topic));
  value.version = resolved.version;
  value.timestamp = resolved.timestamp_ms;
  return {key_of_pattern(group, pattern), encode_value(value, kVersion)};
}

CoordinatorRecord pattern_tombstone(std::string_view group, std::string_view pattern) {
  return {key_of_pattern(group, pattern), std::nullopt};
}

CoordinatorRecord partition_metadata_tombstone(std::string_view group) {
  return {key_of_group<protocol::ConsumerGroupPartitionMetadataKey>(group), std::nullopt};
}

void add_member_tombstones(std::string_view group, std::string_view member, Records& records) {
  records.push_back({key_of_member<protocol::ConsumerGroupCurrentMemberAssignmentKey>(group, member), std::nullopt});
  records.push_back({key_of_member<protocol::ConsumerGroupTargetAssignmentMemberKey>(group, member), std::nullopt});
  records.push_back({key_of_member<protocol::ConsumerGroupMemberMetadataKey>(group, member), std::nullopt});
}

void add_group_tombstones(const ConsumerGroup& group, const std::optional<Replacement>& replacement, Records& records) {
  const auto written_as = [&](const std::string& member) -> std::string_view {
    return replacement && member == replacement->replaced ? replacement->successor : std::string_view(member);
  };
  const std::string& id = group.id();
  for (const auto& [member, ref] : group.members()) {
    records.push_back(
        {key_of_member<protocol::ConsumerGroupCurrentMemberAssignmentKey>(id, written_as(member)), std::nullopt});
  }
  for (const auto& [member, ref] : group.members()) {
    records.push_back(
        {key_of_member<protocol::ConsumerGroupTargetAssignmentMemberKey>(id, written_as(member)), std::nullopt});
  }
  records.push_back({key_of_group<protocol::ConsumerGroupTargetAssignmentMetadataKey>(id), std::nullopt});
  for (const auto& [member, ref] : group.members()) {
    records.push_back({key_of_member<protocol::ConsumerGroupMemberMetadataKey>(id, written_as(member)), std::nullopt});
  }
  for (const auto& [pattern, resolved] : group.patterns()) records.push_back(pattern_tombstone(id, pattern));
  records.push_back(partition_metadata_tombstone(id));
  records.push_back({key_of_group<protocol::ConsumerGroupMetadataKey>(id), std::nullopt});
}

void ConsumerGroup::add_tombstones(Records& records) const { add_group_tombstones(*this, std::nullopt, records); }

void add_group_records(const ConsumerGroup& group, Records& records) {
  const std::string& id = group.id();
  for (const auto& [name, member] : group.members()) records.push_back(member_record(id, *member));
  records.push_back(epoch_record(id, group.epoch(), group.metadata_hash()));
  for (const auto& [name, target] : group.targets()) records.push_back(target_record(id, name, *target));
  records.push_back(assignment_epoch_record(id, group.assignment_epoch(), group.assigned_at_ms()));
  for (const auto& [name, member] : group.members()) records.push_back(current_assignment_record(id, *member));
}

}  // namespace dohle::coordinator
