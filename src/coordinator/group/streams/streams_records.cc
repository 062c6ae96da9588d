#include "group/streams/streams_records.h"

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include <protocol/group_records.h>

#include "group/record_bytes.h"
#include "group/request_text.h"

namespace dohle::coordinator::streams {
namespace {

using EpochKey = protocol::StreamsGroupMetadataKey;
using EpochValue = protocol::StreamsGroupMetadataValue;
using TopologyKey = protocol::StreamsGroupTopologyKey;
using TopologyValue = protocol::StreamsGroupTopologyValue;
using MetadataKey = protocol::StreamsGroupMemberMetadataKey;
using MetadataValue = protocol::StreamsGroupMemberMetadataValue;
using AssignmentKey = protocol::StreamsGroupCurrentMemberAssignmentKey;
using AssignmentValue = protocol::StreamsGroupCurrentMemberAssignmentValue;
using TargetKey = protocol::StreamsGroupTargetAssignmentMemberKey;
using TargetValue = protocol::StreamsGroupTargetAssignmentMemberValue;
using TargetEpochKey = protocol::StreamsGroupTargetAssignmentMetadataKey;
using TargetEpochValue = protocol::StreamsGroupTargetAssignmentMetadataValue;

// `default_epoch` applies to active tasks in records without assignment epochs, which older brokers wrote.
template <typename Row>
Tasks tasks_of(const std::vector<Row>& active, const std::vector<Row>& standby, const std::vector<Row>& warmup,
               std::int32_t default_epoch) {
  Tasks tasks;
  const auto add = [&](const std::vector<Row>& rows, Role role) {
    for (const Row& row : rows) {
      for (std::size_t i = 0; i < row.partitions.size(); ++i) {
        Holding holding{role, role == Role::kActive ? default_epoch : 0};
        if constexpr (requires { row.assignment_epochs; }) {
          const bool known = row.assignment_epochs && row.assignment_epochs->size() == row.partitions.size();
          if (known && role == Role::kActive) holding.since_epoch = (*row.assignment_epochs)[i];
        }
        tasks.try_emplace({row.subtopology_id.str(), row.partitions[i]}, holding);
      }
    }
  };
  add(active, Role::kActive);
  add(standby, Role::kStandby);
  add(warmup, Role::kWarmup);
  return tasks;
}

void apply_details(StreamsGroup& group, const EpochKey& /*key*/, const EpochValue* value, UndoLog& undo) {
  GroupDetails details{.validated_topology_epoch = value->validated_topology_epoch,
                       .stored_description_epoch = value->stored_description_topology_epoch,
                       .failed_description_epoch = value->failed_description_topology_epoch};
  if (value->last_assignment_configs) {
    for (const auto& row : *value->last_assignment_configs)
      details.assignment_settings[row.key.str()] = row.value.str();
  }
  group.set_epoch(value->epoch, value->metadata_hash, undo);
  group.set_details(std::move(details), undo);
}

void apply_topology(StreamsGroup& group, const TopologyKey& /*key*/, const TopologyValue* value, UndoLog& undo) {
  if (value == nullptr) return group.set_topology(nullptr, undo);
  group.set_topology(std::make_shared<const Topology>(value->epoch, subtopologies_of(*value)), undo);
}

void apply_metadata(StreamsGroup& group, const MetadataKey& key, const MetadataValue* value, UndoLog& undo) {
  if (value == nullptr) return group.remove_member(key.member_id, undo);
  Member member = group.copy_of(key.member_id);
  member.instance_id = optional_string(value->instance_id);
  member.rack_id = optional_string(value->rack_id);
  member.client_id = value->client_id.str();
  member.client_host = value->client_host.str();
  member.rebalance_timeout_ms = value->rebalance_timeout_ms;
  member.topology_epoch = value->topology_epoch;
  member.process_id = value->process_id.str();
  member.endpoint.reset();
  if (value->user_endpoint) member.endpoint = Endpoint{value->user_endpoint->host.str(), value->user_endpoint->port};
  member.tags.clear();
  for (const auto& tag : value->client_tags) member.tags[tag.key.str()] = tag.value.str();
  group.put_member(std::move(member), undo);
}

void apply_assignment(StreamsGroup& group, const AssignmentKey& key, const AssignmentValue* value, UndoLog& undo) {
  if (value == nullptr && group.find(key.member_id) == nullptr) return;
  Member member = group.copy_of(key.member_id);
  MemberAssignment& assignment = member;
  assignment = {.epoch = kLeavingEpoch, .previous_epoch = kLeavingEpoch};
  if (value != nullptr) {
    const auto state = static_cast<MemberState>(value->state);
    const std::int32_t since = std::max(value->member_epoch, 0);
    assignment = {.epoch = value->member_epoch,
                  .previous_epoch = value->previous_member_epoch,
                  .state = state >= MemberState::kStable && state <= MemberState::kUnreleasedTasks
                               ? state
                               : MemberState::kUnknown,
                  .assigned = tasks_of(value->active_tasks, value->standby_tasks, value->warmup_tasks, since),
                  .revoking = tasks_of(value->active_tasks_pending_revocation, value->standby_tasks_pending_revocation,
                                       value->warmup_tasks_pending_revocation, since)};
  }
  group.put_member(std::move(member), undo);
}

void apply_target(StreamsGroup& group, const TargetKey& key, const TargetValue* value, UndoLog& undo) {
  if (value == nullptr) return group.remove_target(key.member_id, undo);
  Tasks target = tasks_of(value->active_tasks, value->standby_tasks, value->warmup_tasks, 0);
  group.put_target(key.member_id, std::make_shared<const Tasks>(std::move(target)), undo);
}

}  // namespace

CoordinatorRecord epoch_record(std::string_view group, std::int32_t epoch, std::int64_t metadata_hash,
                               const GroupDetails& details) {
  EpochValue value;
  value.epoch = epoch;
  value.metadata_hash = metadata_hash;
  value.validated_topology_epoch = details.validated_topology_epoch;
  auto& rows = value.last_assignment_configs.emplace();
  for (const auto& [name, setting] : details.assignment_settings) rows.push_back({.key = name, .value = setting});
  value.stored_description_topology_epoch = details.stored_description_epoch;
  value.failed_description_topology_epoch = details.failed_description_epoch;
  return make_record(EpochKey{group}, value);
}

CoordinatorRecord topology_record(std::string_view group, const Topology& topology) {
  TopologyValue value;
  value.epoch = topology.epoch();
  for (const Subtopology& subtopology : topology.subtopologies()) {
    auto& row = value.subtopologies.emplace_back();
    to_row(subtopology, row);
    for (const CopartitionGroup& each : subtopology.copartition_groups) {
      row.copartition_groups.push_back({.source_topics = each.sources,
                                        .source_topic_regex = each.source_patterns,
                                        .repartition_source_topics = each.repartition_sources});
    }
  }
  return make_record(TopologyKey{group}, value);
}

CoordinatorRecord metadata_record(std::string_view group, const Member& member) {
  MetadataValue value;
  value.instance_id = member.instance_id;
  value.rack_id = member.rack_id;
  value.client_id = Text::view(member.client_id);
  value.client_host = Text::view(member.client_host);
  value.rebalance_timeout_ms = member.rebalance_timeout_ms;
  value.topology_epoch = member.topology_epoch;
  value.process_id = Text::view(member.process_id);
  if (member.endpoint) value.user_endpoint = {.host = member.endpoint->host, .port = member.endpoint->port};
  for (const auto& [name, tag] : member.tags) value.client_tags.push_back({.key = name, .value = tag});
  return make_record(MetadataKey{group, member.id}, value);
}

CoordinatorRecord assignment_record(std::string_view group, const Member& member) {
  AssignmentValue value;
  value.member_epoch = member.epoch;
  value.previous_member_epoch = member.previous_epoch;
  value.state = static_cast<std::int8_t>(member.state);
  to_message(member.assigned, value);
  to_rows(member.revoking, Role::kActive, value.active_tasks_pending_revocation);
  to_rows(member.revoking, Role::kStandby, value.standby_tasks_pending_revocation);
  to_rows(member.revoking, Role::kWarmup, value.warmup_tasks_pending_revocation);
  return make_record(AssignmentKey{group, member.id}, value);
}

CoordinatorRecord target_record(std::string_view group, std::string_view member, const Tasks& target) {
  TargetValue value;
  to_message(target, value);
  return make_record(TargetKey{group, member}, value);
}

CoordinatorRecord target_epoch_record(std::string_view group, std::int32_t epoch, std::int64_t at_ms) {
  const TargetEpochValue value{.assignment_epoch = epoch, .assignment_timestamp = at_ms};
  return make_record(TargetEpochKey{group}, value);
}

void add_removal_records(std::string_view group, std::string_view member, Records& records) {
  records.push_back(tombstone(AssignmentKey{group, member}));
  records.push_back(tombstone(TargetKey{group, member}));
  records.push_back(tombstone(MetadataKey{group, member}));
}

void StreamsGroup::add_tombstones(Records& records) const {
  for (const auto& [member_id, member] : members()) add_removal_records(id(), member_id, records);
  records.push_back(tombstone(TargetEpochKey{id()}));
  records.push_back(tombstone(EpochKey{id()}));
  records.push_back(tombstone(TopologyKey{id()}));
}

Result<> replay(const GroupReplay& record) {
  DOHLE_TRY(record.with(apply_details, /*defines_group=*/true));
  DOHLE_TRY(record.with(apply_target_epoch<StreamsGroup, TargetEpochKey, TargetEpochValue>));
  DOHLE_TRY(record.with(apply_metadata));
  DOHLE_TRY(record.with(apply_target));
  DOHLE_TRY(record.with(apply_assignment));
  return record.with(apply_topology);
}

}  // namespace dohle::coordinator::streams
