// DescribeGroups, ListGroups, DeleteGroups.
#include <algorithm>
#include <set>

#include <base/ascii.h>
#include <base/log.h>
#include <base/trim.h>

#include "group/machine/group_machine.h"

namespace dohle::coordinator {

using protocol::ErrorCode;

namespace {

protocol::DescribeGroupsResponse::DescribedGroup describe_classic(const ClassicGroup& group) {
  protocol::DescribeGroupsResponse::DescribedGroup out;
  out.group_id = Text(group.id());
  out.group_state = Text(to_string(group.state()));
  out.protocol_type = Text(group.protocol_type().value_or(""));
  const bool stable = group.is(GroupState::kStable) && group.protocol_name();
  if (stable) out.protocol_data = Text(*group.protocol_name());
  for (const auto& [id, member] : group.members()) {
    auto& member_out = out.members.emplace_back();
    member_out.member_id = Text(id);
    if (member.instance_id) member_out.group_instance_id = Text(*member.instance_id);
    member_out.client_id = Text(member.client_id);
    member_out.client_host = Text(member.client_host);
    member_out.member_assignment = Blob(member.assignment);
    const ByteVector* metadata = stable ? member.metadata(*group.protocol_name()) : nullptr;
    if (metadata != nullptr) member_out.member_metadata = Blob(*metadata);
  }
  return out;
}

}  // namespace

std::vector<protocol::DescribeGroupsResponse::DescribedGroup> GroupMachine::describe(
    const std::vector<std::string>& group_ids, std::int16_t api_version) {
  std::vector<protocol::DescribeGroupsResponse::DescribedGroup> all;
  for (const auto& group_id : group_ids) {
    if (const ClassicGroup* group = groups_.find(group_id)) {
      all.push_back(describe_classic(*group));
      continue;
    }
    auto& missing = all.emplace_back();
    missing.group_id = Text(group_id);
    missing.group_state = Text(to_string(GroupState::kDead));
    if (api_version >= 6) {
      missing.error_code = number(ErrorCode::kGroupIdNotFound);
      missing.error_message = Text(groups_.not_found_message(group_id, GroupType::kClassic));
    }
  }
  return all;
}

void GroupMachine::list(const protocol::ListGroupsRequest& filter,
                        std::vector<protocol::ListGroupsResponse::ListedGroup>& out) {
  std::set<std::string> states;
  for (const auto& state : filter.states_filter) states.insert(ascii_lower(trimmed(state)));
  const auto wants_type = [&](std::string_view type) {
    return filter.types_filter.empty() ||
           std::ranges::any_of(filter.types_filter, [&](const Text& each) { return ascii_lower(each) == type; });
  };
  if (states.contains("not_ready")) states.insert("notready");  // Kafka's spelling of this state in a filter
  for (const auto& [id, group] : groups_.all()) {
    if (!wants_type(to_string(group->type()))) continue;
    const std::string_view state = group->state_name();
    if (!states.empty() && !states.contains(ascii_lower(state))) continue;
    auto& listed = out.emplace_back();
    listed.group_id = Text(id);
    listed.protocol_type = Text(group->protocol_type_name());
    listed.group_state = Text(state);
    listed.group_type = Text(to_string(group->type()));
  }
}

ErrorCode GroupMachine::delete_group(Turn& turn, std::string_view group_id) {
  const Group* group = groups_.find_any(group_id);
  if (group == nullptr) return ErrorCode::kGroupIdNotFound;
  if (!group->is_empty()) return ErrorCode::kNonEmptyGroup;
  std::set<std::pair<std::string_view, std::int32_t>> partitions;
  const auto collect = [&](const OffsetStore::ByTopic& by_topic) {
    for (const auto& [topic, by_partition] : by_topic) {
      for (const auto& [partition, committed] : by_partition)
        partitions.emplace_hint(partitions.end(), topic, partition);
    }
  };
  if (const auto* by_topic = offsets_.find(group_id)) collect(*by_topic);
  for (const auto& [producer, offsets] : offsets_.pending()) {
    if (auto at = offsets.find(group_id); at != offsets.end()) collect(at->second);
  }
  // The group's own tombstones come last, so that a deletion that fails halfway can be repeated.
  turn.may_split();
  for (const auto& [topic, partition] : partitions) turn.add(offset_tombstone(group_id, topic, partition));
  group->add_tombstones(turn.records());
  log::info("coordinator", "group {} deleted with {} offsets", group_id, partitions.size());
  return ErrorCode::kNone;
}

}  // namespace dohle::coordinator
