// collect_groups(): one request of each kind for a few hundred groups at a time.
#include <algorithm>
#include <functional>
#include <map>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include <base/ascii.h>
#include <client/assignor.h>
#include <fmt/format.h>
#include <protocol/messages/consumer_group_describe_request.h>
#include <protocol/messages/consumer_group_describe_response.h>
#include <protocol/messages/describe_acls_request.h>
#include <protocol/messages/describe_acls_response.h>
#include <protocol/messages/describe_groups_request.h>
#include <protocol/messages/describe_groups_response.h>
#include <protocol/messages/describe_share_group_offsets_request.h>
#include <protocol/messages/describe_share_group_offsets_response.h>
#include <protocol/messages/list_groups_request.h>
#include <protocol/messages/list_groups_response.h>
#include <protocol/messages/offset_fetch_request.h>
#include <protocol/messages/offset_fetch_response.h>
#include <protocol/messages/share_group_describe_request.h>
#include <protocol/messages/share_group_describe_response.h>
#include <protocol/messages/streams_group_describe_request.h>
#include <protocol/messages/streams_group_describe_response.h>

#include "monitor/collector.h"

namespace dohle::console {
namespace {

using client::Answer;
using client::Cluster;
using runtime::Task;
using Groups = std::map<std::string, GroupState, std::less<>>;

constexpr std::size_t kGroupsPerRequest = 250;
constexpr std::int16_t kGroupDenied = protocol::number(protocol::ErrorCode::kGroupAuthorizationFailed);

// Groups of one type on one coordinator.
struct GroupBatch {
  Cluster& cluster;
  std::int32_t broker;
  std::vector<Text> ids;
  Groups& groups;
  std::int16_t& refusal;  // the last error for a single group
  std::size_t acls;       // see GroupState::denied_by_acls

  [[nodiscard]] std::int32_t timeout_ms() const { return collect_timeout_ms(cluster); }

  [[nodiscard]] GroupState* find(const auto& described) const {
    const auto found = groups.find(described.group_id.get());
    if (found == groups.end()) return nullptr;
    const bool is_gone = described.error_code == protocol::number(protocol::ErrorCode::kGroupIdNotFound);
    if (described.error_code != 0 && !is_gone) {
      refusal = described.error_code;
      found->second.is_hidden = true;
    }
    if (described.error_code == kGroupDenied) found->second.denied_by_acls = acls;
    return described.error_code == 0 ? &found->second : nullptr;
  }
};

std::optional<std::string> optional_string(const std::optional<Text>& text) {
  return text ? std::optional(text->str()) : std::nullopt;
}

GroupMemberState& add_member(GroupState& group, const auto& member) {
  return group.members.emplace_back(
      GroupMemberState{member.member_id.str(), {}, member.client_id.str(), member.client_host.str()});
}

Task<Answer<>> describe_classic(const GroupBatch& batch) {
  protocol::DescribeGroupsRequest request;
  request.groups = batch.ids;
  DOHLE_CO_ASSIGN(const auto reply, co_await batch.cluster.send(batch.broker, request, {batch.timeout_ms()}));
  for (const auto& described : reply->groups) {
    GroupState* group = batch.find(described);
    if (group == nullptr) continue;
    group->state = described.group_state.str();
    group->assignor = described.protocol_data.str();
    for (const auto& from : described.members) {
      GroupMemberState& member = add_member(*group, from);
      member.instance_id = optional_string(from.group_instance_id);
      if (group->protocol_type != "consumer") continue;
      if (auto partitions = client::decode_assignment(from.member_assignment.get())) {
        member.partitions = std::move(*partitions);
      }
    }
  }
  co_return Answer<>{};
}

// Consumer groups and share groups are described alike.
template <typename Request>
Task<Answer<>> describe_assigned(const GroupBatch& batch) {
  Request request;
  request.group_ids = batch.ids;
  DOHLE_CO_ASSIGN(const auto reply, co_await batch.cluster.send(batch.broker, request, {batch.timeout_ms()}));
  for (const auto& described : reply->groups) {
    GroupState* group = batch.find(described);
    if (group == nullptr) continue;
    group->assignor = described.assignor_name.str();
    for (const auto& from : described.members) {
      GroupMemberState& member = add_member(*group, from);
      if constexpr (requires { from.instance_id; }) member.instance_id = optional_string(from.instance_id);
      for (const auto& topic : from.assignment.topic_partitions) {
        for (const std::int32_t index : topic.partitions) member.partitions.push_back({topic.topic_name.str(), index});
      }
    }
  }
  co_return Answer<>{};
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

Task<Answer<>> describe_streams(const GroupBatch& batch) {
  protocol::StreamsGroupDescribeRequest request;
  request.group_ids = batch.ids;
  DOHLE_CO_ASSIGN(const auto reply, co_await batch.cluster.send(batch.broker, request, {batch.timeout_ms()}));
  for (const auto& described : reply->groups) {
    GroupState* group = batch.find(described);
    if (group == nullptr) continue;
    group->assignor = optional_string(described.assignor_name).value_or("");
    for (const auto& from : described.members) {
      GroupMemberState& member = add_member(*group, from);
      member.instance_id = optional_string(from.instance_id);
      member.active_tasks = task_names(from.assignment.active_tasks);
      member.standby_tasks = task_names(from.assignment.standby_tasks);
      if (described.topology && described.topology->subtopologies) {
        member.partitions = input_partitions(from.assignment.active_tasks, *described.topology->subtopologies);
      }
    }
  }
  co_return Answer<>{};
}

Task<Answer<>> fetch_committed_offsets(const GroupBatch& batch) {
  // Version 8 is the first for several groups, and 9 the last with topic names.
  const client::CallOptions options{.timeout_ms = batch.timeout_ms(), .min_version = 8, .max_version = 9};
  protocol::OffsetFetchRequest request;
  for (const Text& id : batch.ids) {
    request.groups.emplace_back().group_id = id;
    request.groups.back().topics.reset();
  }
  DOHLE_CO_ASSIGN(const auto reply, co_await batch.cluster.send(batch.broker, request, options));
  for (const auto& fetched : reply->groups) {
    GroupState* group = batch.find(fetched);
    if (group == nullptr) continue;
    for (const auto& topic : fetched.topics) {
      for (const auto& partition : topic.partitions) {
        if (partition.error_code != 0 || partition.committed_offset < 0) continue;
        group->offsets[{topic.name.str(), partition.partition_index}].committed = partition.committed_offset;
      }
    }
  }
  co_return Answer<>{};
}

Task<Answer<>> fetch_share_offsets(const GroupBatch& batch) {
  protocol::DescribeShareGroupOffsetsRequest request;
  for (const Text& id : batch.ids) {
    request.groups.emplace_back().group_id = id;
    request.groups.back().topics.reset();
  }
  DOHLE_CO_ASSIGN(const auto reply, co_await batch.cluster.send(batch.broker, request, {batch.timeout_ms()}));
  for (const auto& fetched : reply->groups) {
    GroupState* group = batch.find(fetched);
    if (group == nullptr) continue;
    for (const auto& topic : fetched.topics) {
      for (const auto& partition : topic.partitions) {
        if (partition.error_code != 0 || partition.start_offset < 0) continue;
        group->offsets[{topic.topic_name.str(), partition.partition_index}] = {partition.start_offset, partition.lag};
      }
    }
  }
  co_return Answer<>{};
}

Task<Answer<>> describe_members(std::string_view type, const GroupBatch& batch) {
  if (type == "consumer") return describe_assigned<protocol::ConsumerGroupDescribeRequest>(batch);
  if (type == "share") return describe_assigned<protocol::ShareGroupDescribeRequest>(batch);
  return type == "streams" ? describe_streams(batch) : describe_classic(batch);
}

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

Task<Answer<>> collect_coordinated_groups(Cluster& cluster, std::int32_t broker, const Snapshot* previous,
                                          std::size_t acls, Groups& groups, std::int16_t& refusal) {
  DOHLE_CO_ASSIGN(const auto listed,
                  co_await cluster.send(broker, protocol::ListGroupsRequest{}, {collect_timeout_ms(cluster)}));
  std::map<std::string, std::vector<Text>> by_type;
  for (const auto& group : listed->groups) {
    const std::string type = group.group_type.empty() ? "classic" : ascii_lower(group.group_type);
    GroupState& state = groups[group.group_id.str()];
    state = {broker, type, group.protocol_type.str(), group.group_state.str()};
    if (was_denied(previous, group.group_id.get(), acls)) {
      state.is_hidden = true;
      state.denied_by_acls = acls;
      refusal = kGroupDenied;
    } else {
      by_type[type].push_back(group.group_id);
    }
  }
  for (const auto& [type, ids] : by_type) {
    for (std::span<const Text> left = ids; !left.empty();) {
      const auto some = left.first(std::min(left.size(), kGroupsPerRequest));
      left = left.subspan(some.size());
      GroupBatch batch{cluster, broker, {some.begin(), some.end()}, groups, refusal, acls};
      DOHLE_CO_TRY(co_await describe_members(type, batch));
      std::erase_if(batch.ids, [&groups](const Text& id) { return groups.at(id.str()).denied_by_acls.has_value(); });
      if (batch.ids.empty()) continue;
      DOHLE_CO_TRY(co_await (type == "share" ? fetch_share_offsets(batch) : fetch_committed_offsets(batch)));
    }
  }
  if (listed->error_code != 0) co_return client::failure(listed->error_code);
  co_return Answer<>{};
}

}  // namespace

Task<runtime::Unit> collect_groups(Cluster& cluster, std::int32_t broker, const Snapshot* previous, bool avoids_denials,
                                   Snapshot& snapshot) {
  const auto is_denied = [](const auto& entry) { return entry.second.denied_by_acls.has_value(); };
  std::size_t acls = 0;
  // Only a principal that may describe the cluster is given the groups that it may not describe.
  if (avoids_denials && snapshot.allows(AclOperation::kDescribe) &&
      (previous == nullptr || std::ranges::any_of(previous->groups, is_denied))) {
    acls = co_await hash_group_acls(cluster, broker);
  }
  Groups groups;
  std::int16_t refusal = 0;
  const auto collected = co_await collect_coordinated_groups(cluster, broker, previous, acls, groups, refusal);
  if (!collected) snapshot.add_gap("groups", broker, collected.error());
  if (refusal != 0) snapshot.add_gap("groups", broker, client::failure(refusal).error());
  snapshot.groups.merge(groups);
  co_return runtime::Unit{};
}

}  // namespace dohle::console
