// collect_groups(): one request of each kind for a few hundred groups at a time.
#include <algorithm>
#include <functional>
#include <map>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include <base/ascii.h>
#include <base/collections.h>
#include <client/assignor.h>
#include <fmt/format.h>
#include <protocol/messages/consumer_group_describe_request.h>
#include <protocol/messages/describe_acls_request.h>
#include <protocol/messages/describe_groups_request.h>
#include <protocol/messages/describe_share_group_offsets_request.h>
#include <protocol/messages/list_groups_request.h>
#include <protocol/messages/offset_fetch_request.h>
#include <protocol/messages/share_group_describe_request.h>
#include <protocol/messages/streams_group_describe_request.h>

#include "monitor/collector.h"

namespace dohle::console {
namespace {

using client::Answer;
using client::Cluster;
using runtime::Task;

constexpr std::size_t kGroupsPerRequest = 250;
constexpr std::int16_t kGroupDenied = protocol::number(protocol::ErrorCode::kGroupAuthorizationFailed);

// One group in the response to a Request.
template <typename Request>
using GroupIn = decltype(Request::Response::groups)::value_type;

// For the description of the groups, or for their offsets in all topics.
template <typename Request>
Request request_for(const std::vector<Text>& ids) {
  Request request;
  if constexpr (requires { request.group_ids; }) {
    request.group_ids = ids;
  } else if constexpr (requires { request.groups = ids; }) {
    request.groups = ids;
  } else {
    for (const Text& id : ids) request.groups.push_back({.group_id = id, .topics = std::nullopt});
  }
  return request;
}

// Calls `send` with the request that describes groups of this type.
auto with_describe_request(std::string_view type, const std::vector<Text>& ids, const auto& send) {
  if (type == "consumer") return send(request_for<protocol::ConsumerGroupDescribeRequest>(ids));
  if (type == "share") return send(request_for<protocol::ShareGroupDescribeRequest>(ids));
  if (type == "streams") return send(request_for<protocol::StreamsGroupDescribeRequest>(ids));
  return send(request_for<protocol::DescribeGroupsRequest>(ids));
}

std::optional<std::string> optional_string(const std::optional<Text>& text) {
  return text ? std::optional(text->str()) : std::nullopt;
}

GroupMemberState& add_member(GroupState& group, const auto& member) {
  return group.members.emplace_back(
      GroupMemberState{member.member_id.str(), {}, member.client_id.str(), member.client_host.str()});
}

void read_group(const GroupIn<protocol::DescribeGroupsRequest>& described, GroupState& group) {
  group.state = described.group_state.str();
  group.assignor = described.protocol_data.str();
  for (const auto& from : described.members) {
    GroupMemberState& member = add_member(group, from);
    member.instance_id = optional_string(from.group_instance_id);
    if (group.protocol_type != "consumer") continue;
    if (auto partitions = client::decode_assignment(from.member_assignment.get())) {
      member.partitions = std::move(*partitions);
    }
  }
}

// Consumer groups and share groups are described alike.
void read_group(const auto& described, GroupState& group) {
  group.assignor = described.assignor_name.str();
  for (const auto& from : described.members) {
    GroupMemberState& member = add_member(group, from);
    if constexpr (requires { from.instance_id; }) member.instance_id = optional_string(from.instance_id);
    for (const auto& topic : from.assignment.topic_partitions) {
      for (const std::int32_t index : topic.partitions) member.partitions.push_back({topic.topic_name.str(), index});
    }
  }
}

std::vector<std::string> task_names(const auto& tasks) {
  std::vector<std::string> names;
  for (const auto& task : tasks) {
    for (const std::int32_t index : task.partitions) {
      names.push_back(fmt::format("{}_{}", task.subtopology_id.get(), index));
    }
  }
  return names;
}

std::vector<TopicPartition> input_partitions(const auto& tasks, const auto& subtopologies) {
  std::vector<TopicPartition> partitions;
  for (const auto& task : tasks) {
    for (const auto& subtopology : subtopologies) {
      if (subtopology.subtopology_id != task.subtopology_id) continue;
      for (const std::int32_t index : task.partitions) {
        for (const Text& topic : subtopology.source_topics) partitions.push_back({topic.str(), index});
        for (const auto& topic : subtopology.repartition_source_topics) partitions.push_back({topic.name.str(), index});
      }
    }
  }
  return partitions;
}

void read_group(const GroupIn<protocol::StreamsGroupDescribeRequest>& described, GroupState& group) {
  group.assignor = optional_string(described.assignor_name).value_or("");
  for (const auto& from : described.members) {
    GroupMemberState& member = add_member(group, from);
    member.instance_id = optional_string(from.instance_id);
    member.active_tasks = task_names(from.assignment.active_tasks);
    member.standby_tasks = task_names(from.assignment.standby_tasks);
    if (described.topology && described.topology->subtopologies) {
      member.partitions = input_partitions(from.assignment.active_tasks, *described.topology->subtopologies);
    }
  }
}

void read_group(const GroupIn<protocol::OffsetFetchRequest>& fetched, GroupState& group) {
  for (const auto& topic : fetched.topics) {
    for (const auto& partition : topic.partitions) {
      if (partition.error_code != 0 || partition.committed_offset < 0) continue;
      GroupOffset& offset = group.offsets[{topic.name.str(), partition.partition_index}];
      offset.committed = partition.committed_offset;
      if (partition.metadata) offset.late = StreamsLateRecords::parse(partition.metadata->get());
    }
  }
}

void read_group(const GroupIn<protocol::DescribeShareGroupOffsetsRequest>& fetched, GroupState& group) {
  for (const auto& topic : fetched.topics) {
    for (const auto& partition : topic.partitions) {
      if (partition.error_code != 0 || partition.start_offset < 0) continue;
      group.offsets[{topic.topic_name.str(), partition.partition_index}] = {partition.start_offset, partition.lag};
    }
  }
}

// The groups of one coordinator.
struct GroupCollection {
  Cluster& cluster;
  std::int32_t broker;
  std::size_t acls;  // see GroupState::denied_by_acls
  std::map<std::string, GroupState, std::less<>> groups;
  std::int16_t group_error = 0;  // the last error for a single group

  void hide(GroupState& group, std::int16_t error) {
    group_error = error;
    group.is_hidden = true;
    if (error == kGroupDenied) group.denied_by_acls = acls;
  }

  Task<Answer<>> read(auto request, client::CallOptions options = {}) {
    options.timeout_ms = collect_timeout_ms(cluster);
    DOHLE_CO_ASSIGN(const auto reply, co_await cluster.send(broker, std::move(request), options));
    for (const auto& entry : reply->groups) {
      GroupState* state = find_or_null(groups, entry.group_id.get());
      if (state == nullptr || entry.error_code == protocol::number(protocol::ErrorCode::kGroupIdNotFound)) continue;
      if (entry.error_code == 0) {
        read_group(entry, *state);
      } else {
        hide(*state, entry.error_code);
      }
    }
    co_return Answer<>{};
  }

  Task<Answer<>> read_batch(std::string_view type, std::vector<Text> ids) {
    DOHLE_CO_TRY(co_await with_describe_request(type, ids, [this](auto request) { return read(std::move(request)); }));
    std::erase_if(ids, [this](const Text& id) { return groups.at(id.str()).denied_by_acls.has_value(); });
    if (ids.empty()) co_return Answer<>{};
    if (type == "share") co_return co_await read(request_for<protocol::DescribeShareGroupOffsetsRequest>(ids));
    // Version 8 is the first for several groups, and 9 the last with topic names.
    co_return co_await read(request_for<protocol::OffsetFetchRequest>(ids), {.min_version = 8, .max_version = 9});
  }

  Task<Answer<>> collect(const Snapshot* previous);
};

// Of the ACLs that `broker` applies to groups, in any order; 0 if they cannot be read.
Task<std::size_t> hash_group_acls(Cluster& cluster, std::int32_t broker) {
  constexpr std::int8_t kAny = 1;
  constexpr std::int8_t kGroupResource = 3;
  protocol::DescribeAclsRequest request;
  request.resource_type_filter = kGroupResource;
  request.pattern_type_filter = request.operation = request.permission_type = kAny;
  request.resource_name_filter = request.principal_filter = request.host_filter = std::nullopt;
  const auto reply = co_await cluster.send(broker, std::move(request), {collect_timeout_ms(cluster)});
  if (!reply || reply->body.error_code != 0) co_return 0;
  std::size_t sum = 1;
  for (const auto& resource : reply->body.resources) {
    for (const auto& acl : resource.acls) {
      sum += std::hash<std::string>()(fmt::format("{} {} {} {} {} {}", resource.resource_name.get(),
                                                  resource.pattern_type, acl.principal.get(), acl.host.get(),
                                                  acl.operation, acl.permission_type));
    }
  }
  co_return sum;
}

bool was_denied(const Snapshot* previous, std::string_view id, std::size_t acls) {
  if (previous == nullptr || acls == 0) return false;
  const auto found = previous->groups.find(id);
  return found != previous->groups.end() && found->second.denied_by_acls == acls;
}

Task<Answer<>> GroupCollection::collect(const Snapshot* previous) {
  DOHLE_CO_ASSIGN(const auto listed,
                  co_await cluster.send(broker, protocol::ListGroupsRequest{}, {collect_timeout_ms(cluster)}));
  std::map<std::string, std::vector<Text>> by_type;
  for (const auto& group : listed->groups) {
    const std::string type = group.group_type.empty() ? "classic" : ascii_lower(group.group_type);
    GroupState& state = groups[group.group_id.str()];
    state = {broker, type, group.protocol_type.str(), group.group_state.str()};
    if (was_denied(previous, group.group_id.get(), acls)) {
      hide(state, kGroupDenied);
    } else {
      by_type[type].push_back(group.group_id);
    }
  }
  for (const auto& [type, ids] : by_type) {
    for (std::span<const Text> left = ids; !left.empty();) {
      const auto some = left.first(std::min(left.size(), kGroupsPerRequest));
      left = left.subspan(some.size());
      DOHLE_CO_TRY(co_await read_batch(type, to_vector(some)));
    }
  }
  co_return outcome_of(listed->error_code);
}

Task<std::int32_t> described_operations(Cluster& cluster, std::int32_t coordinator, auto request) {
  constexpr std::int32_t kAll = -1;
  request.include_authorized_operations = true;
  const auto reply = co_await cluster.send(coordinator, std::move(request));
  if (!reply || reply->body.groups.empty()) co_return kAll;
  const auto& group = reply->body.groups.front();
  if (group.error_code == kGroupDenied) co_return 0;
  co_return group.error_code == 0 ? group.authorized_operations : kAll;
}

}  // namespace

Task<std::int32_t> group_operations(Cluster& cluster, const std::string& id, const GroupState& group) {
  const auto send = [&](auto request) { return described_operations(cluster, group.coordinator, std::move(request)); };
  return with_describe_request(group.type, {id}, send);
}

Task<runtime::Unit> collect_groups(Cluster& cluster, std::int32_t broker, const Snapshot* previous, bool avoids_denials,
                                   Snapshot& snapshot) {
  const auto is_denied = [](const auto& entry) { return entry.second.denied_by_acls.has_value(); };
  std::size_t acls = 0;
  // Only a principal that may describe the cluster is given the groups that it may not describe.
  if (avoids_denials && snapshot.allows(AclOperation::kDescribe) &&
      (previous == nullptr || std::ranges::any_of(previous->groups, is_denied))) {
    acls = co_await hash_group_acls(cluster, broker);
  }
  GroupCollection found{cluster, broker, acls};
  const auto collected = co_await found.collect(previous);
  if (!collected) snapshot.add_gap("groups", broker, collected.error());
  if (found.group_error != 0) snapshot.add_gap("groups", broker, client::failure(found.group_error).error());
  snapshot.groups.merge(found.groups);
  co_return runtime::Unit{};
}

}  // namespace dohle::console
