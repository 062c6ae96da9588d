// Groups of every type: list, describe, reset offsets, delete; and the topology of a Streams group.
#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include <base/collections.h>
#include <client/share_admin.h>
#include <fmt/format.h>
#include <protocol/messages/delete_groups_request.h>
#include <protocol/messages/offset_delete_request.h>
#include <protocol/messages/streams_group_describe_request.h>

#include "api/api.h"
#include "api/json_fields.h"
#include "core/requests.h"
#include "monitor/mark_topic.h"

namespace dohle::console {
namespace {

using client::Answer;
using client::CoordinatorType;
using protocol::ErrorCode;

// The percentage of the partitions of its topics that have an owner.
std::int64_t coverage(const Snapshot& snapshot, const GroupState& group, const std::set<std::string>& topics) {
  std::set<TopicPartition> owned;
  for (const GroupMemberState& member : group.members) owned.insert(member.partitions.begin(), member.partitions.end());
  std::int64_t partitions = 0;
  for (const std::string& name : topics) {
    if (const TopicState* topic = find_or_null(snapshot.topics, name)) partitions += std::ssize(topic->partitions);
  }
  return partitions == 0 ? 0 : std::min<std::int64_t>(100 * std::ssize(owned) / partitions, 100);
}

Json group_json(const Snapshot& snapshot, const History& history, const std::string& id, const GroupState& group) {
  const auto topics = group.topics();
  return object({{"id", id},
                 {"type", group.type},
                 {"protocolType", group.protocol_type},
                 {"state", group.state},
                 {"assignor", group.assignor},
                 {"coordinator", group.coordinator},
                 {"members", lower_bound_json(std::ssize(group.members), !group.is_hidden)},
                 {"topics", Json::array_of(topics)},
                 {"coverage", group.is_hidden ? Json() : Json(coverage(snapshot, group, topics))},
                 {"lag", exact(group.lag())},
                 {"lagMs", known(group.lag_ms())},
                 {"mark", group.mark ? Json(group.mark->name()) : Json()},
                 {"maxLagMs", group.mark && !group.mark->is_retired ? Json(group.mark->max_lag_ms) : Json()},
                 {"lagTrend", decimal(history.lag_trend(id))}});
}

Reply list_groups(Call& call) {
  DOHLE_CO_ASSIGN(const auto snapshot, co_await call.snapshot());
  Rows rows;
  for (const auto& [id, group] : snapshot->groups) rows.add(group_json(*snapshot, call.monitor.history(), id, group));
  co_return Body(rows.finish("groups", object({{"gaps", gaps_json(*snapshot, {"groups", "offsets", "group_marks"})}})));
}

Json member_json(const GroupMemberState& member) {
  Json partitions = Json::array_of(member.partitions, [](const TopicPartition& one) { return partition_row(one); });
  return object({{"id", member.id},
                 {"instanceId", nullable(member.instance_id)},
                 {"clientId", member.client_id},
                 {"host", member.host},
                 {"partitions", std::move(partitions)},
                 {"activeTasks", Json::array_of(member.active_tasks)},
                 {"standbyTasks", Json::array_of(member.standby_tasks)}});
}

Reply get_group(Call& call) {
  DOHLE_CO_ASSIGN(const auto snapshot, co_await call.snapshot());
  const std::string& id = call.parameter("group");
  DOHLE_CO_ASSIGN(GroupState group, find_group(*snapshot, id));
  co_await call.monitor.lag_probe().measure(*snapshot, group);
  std::map<TopicPartition, std::vector<std::string>> owners;
  for (const GroupMemberState& member : group.members) {
    for (const TopicPartition& partition : member.partitions) {
      owners[partition].push_back(member.id);
      group.offsets.try_emplace(partition);
    }
  }
  Rows offsets;
  for (const auto& [partition, offset] : group.offsets) {
    const PartitionState* state = snapshot->partition(partition);
    offsets.add(partition_row(partition, {{"committed", exact(offset.committed)},
                                          {"startOffset", exact(state == nullptr ? kUnknown : state->start_offset)},
                                          {"endOffset", exact(state == nullptr ? kUnknown : state->end_offset)},
                                          {"lag", exact(offset.lag)},
                                          {"lagMs", known(offset.lag_ms)},
                                          {"owners", Json::array_of(owners[partition])}}));
  }
  const History& history = call.monitor.history();
  Json gaps =
      group.has_hidden_offsets ? gaps_json(*snapshot, {"offsets", "topics"}) : gaps_json(*snapshot, {"offsets"});
  Json graphs = object({{"times", Json::array_of(history.times())}, {"lag", series_json(history, history.lag(id))}});
  co_return Body(offsets.finish("offsets", object({{"group", group_json(*snapshot, history, id, group)},
                                                   {"members", Json::array_of(group.members, member_json)},
                                                   {"graphs", std::move(graphs)},
                                                   {"gaps", std::move(gaps)}})));
}

// The coordinator also deletes the offsets in topics that the user may not see.
PreviewTask preview_group_deletion(Call& call) {
  apply::DeclaredState declared;
  declared.edit.emplace().owners[apply::group_owner(call.parameter("group"))] = apply::Edit::Intent::kDelete;
  DOHLE_CO_ASSIGN(Preview preview, co_await preview_edit(call, std::move(declared)));
  const auto is_hidden = [&call](const apply::ValueChange& offset) {
    return !call.rights.may_see(security::kTopicType, offset.name.substr(0, offset.name.rfind('-')));
  };
  for (apply::Change& change : preview.changes) {
    if (std::erase_if(change.values, is_hidden) > 0)
      change.consequence = {"also drops offsets in topics that you may not see"};
  }
  co_return preview;
}

Reply delete_group(Call& call) {
  const std::string& id = call.parameter("group");
  const protocol::DeleteGroupsRequest request{.groups_names = {id}};
  const auto error_of = [](const auto& body) {
    return body.results.empty() ? std::int16_t{0} : body.results.front().error_code;
  };
  DOHLE_CO_ASSIGN(const auto reply,
                  co_await call.admin().call_coordinator(CoordinatorType::kGroup, id, request, error_of));
  for (const auto& result : reply->results) DOHLE_CO_TRY(outcome_of(result));
  co_return Json::object();
}

// Those of `topics`, or of all topics that the group has offsets for; only the `partitions`, if there are any.
Answer<std::vector<TopicPartition>> partitions_to_reset(const Json& body, const Snapshot& snapshot,
                                                        const GroupState& group) {
  DOHLE_ASSIGN(const auto named, read_names(body, "topics"));
  DOHLE_ASSIGN(const auto indexes, read_ids(body, "partitions"));
  std::vector<TopicPartition> partitions;
  for (const std::string& name : named.empty() ? group.topics() : std::set(named.begin(), named.end())) {
    const auto topic = snapshot.topics.find(name);
    if (topic == snapshot.topics.end()) return bad_request(fmt::format("There is no topic {}.", name));
    for (std::int32_t index = 0; index < std::ssize(topic->second.partitions); ++index) {
      if (indexes.empty() || std::ranges::count(indexes, index) > 0) partitions.push_back({name, index});
    }
  }
  for (const std::int32_t index : indexes) {
    if (std::ranges::count(partitions, index, &TopicPartition::partition) == 0) {
      return bad_request(fmt::format("None of the topics has a partition {}.", index));
    }
  }
  return partitions;
}

// `to` is "earliest", "latest", "time", "offset" or "shift". Changes nothing.
Reply preview_reset(Call& call) {
  const std::string to = call.body.text_of("to");
  const bool has_value = to == "time" || to == "offset" || to == "shift";
  if (!has_value && to != "earliest" && to != "latest")
    co_return bad_request("to must be earliest, latest, time, offset or shift.");
  if (!has_value && has(call.body, "value")) co_return bad_request("value applies only to time, offset and shift.");
  DOHLE_CO_ASSIGN(const auto value,
                  has_value ? read_integer(call.body, "value", to == "shift" ? -INT64_MAX : 0, INT64_MAX) : 0);
  call.monitor.invalidate();
  DOHLE_CO_ASSIGN(const auto snapshot, co_await call.snapshot());
  DOHLE_CO_ASSIGN(GroupState group, find_group(*snapshot, call.parameter("group")));
  if (group.type == "share") co_return bad_request("Reset the offsets of a share group with kafka-share-groups.sh.");
  DOHLE_CO_ASSIGN(const auto partitions, partitions_to_reset(call.body, *snapshot, group));
  std::map<TopicPartition, std::int64_t> times;
  for (const TopicPartition& partition : partitions) {
    const PartitionState& state = *snapshot->partition(partition);
    if (state.start_offset < 0 || state.end_offset < state.start_offset) {
      co_return client::failure(ErrorCode::kLeaderNotAvailable, fmt::format("The offsets of {}-{} cannot be read.",
                                                                            partition.topic, partition.partition));
    }
    if (to == "time") times[partition] = value;
  }
  client::PerPartition<client::ListedOffset> at_time;
  if (!times.empty()) at_time = co_await call.admin().list_offsets(std::move(times));
  Rows rows;
  for (const TopicPartition& partition : partitions) {
    const PartitionState& state = *snapshot->partition(partition);
    const std::int64_t current = group.offsets[partition].committed;
    if (to == "shift" && current < 0) continue;
    std::int64_t target = to == "earliest" ? state.start_offset : state.end_offset;
    if (to == "offset" || to == "shift") target = to == "offset" ? value : saturating_sum(current, value);
    if (to == "time") {
      DOHLE_CO_ASSIGN(const client::ListedOffset listed, at_time.at(partition));
      if (listed.offset >= 0) target = listed.offset;
    }
    target = std::clamp(target, state.start_offset, state.end_offset);
    rows.add(partition_row(
        partition,
        {{"committed", exact(current)}, {"offset", exact(target)}, {"lag", exact(state.end_offset - target)}}));
  }
  co_return Body(rows.finish("offsets", object({{"members", std::ssize(group.members)}})));
}

Answer<std::map<TopicPartition, std::int64_t>> read_new_offsets(const Json& body) {
  DOHLE_ASSIGN(const auto rows, read_array(body, "offsets"));
  if (rows.empty()) return bad_request("offsets is empty.");
  std::map<TopicPartition, std::int64_t> offsets;
  for (const Json& row : rows) {
    DOHLE_ASSIGN(const TopicPartition partition, read_partition(row));
    DOHLE_ASSIGN(offsets[partition], read_integer(row, "offset", 0, INT64_MAX));
  }
  return offsets;
}

PreviewTask preview_offsets(Call& call) {
  const std::string& id = call.parameter("group");
  apply::DeclaredState declared;
  apply::Edit& edit = declared.edit.emplace();
  edit.owners[apply::group_owner(id)] = apply::Edit::Intent::kAlter;
  DOHLE_CO_ASSIGN(edit.resets[id].offsets, read_new_offsets(call.body));
  co_return co_await preview_edit(call, std::move(declared));
}

Reply set_offsets(Call& call) {
  DOHLE_CO_ASSIGN(const auto wanted, read_new_offsets(call.body));
  client::Offsets offsets;
  for (const auto& [partition, offset] : wanted) {
    offsets[partition].offset = offset;
    call.details += fmt::format("{}-{}={} ", partition.topic, partition.partition, offset);
  }
  DOHLE_CO_ASSIGN(const auto results,
                  co_await call.admin().alter_group_offsets(call.parameter("group"), std::move(offsets)));
  for (const auto& [partition, result] : results) {
    if (result || result.error().code != ErrorCode::kUnknownMemberId) continue;
    co_return client::failure(ErrorCode::kNonEmptyGroup, "The group has members. Stop its consumers first.");
  }
  co_return partitions_response(call, results);
}

PreviewTask preview_offset_deletion(Call& call) {
  DOHLE_CO_ASSIGN(const std::string topic, read_name(call.body, "topic"));
  call.monitor.invalidate();
  DOHLE_CO_ASSIGN(const auto snapshot, co_await call.snapshot());
  DOHLE_CO_ASSIGN(const GroupState group, find_group(*snapshot, call.parameter("group")));
  apply::Change change{.owner = apply::group_owner(call.parameter("group")),
                       .text = "delete the offsets for " + topic,
                       .harm = "its clients start again where auto.offset.reset says"};
  for (const auto& [partition, offset] : group.offsets) {
    if (partition.topic != topic || offset.committed < 0) continue;
    change.values.push_back({fmt::format("{}-{}", topic, partition.partition), std::to_string(offset.committed), {}});
  }
  if (change.values.empty()) co_return Preview{};
  // Its offsets keep moving, so no preview could be confirmed.
  for (const GroupMemberState& member : group.members) {
    if (std::ranges::count(member.partitions, topic, &TopicPartition::topic) > 0)
      co_return client::failure(ErrorCode::kGroupSubscribedToTopic);
  }
  co_return Preview{{std::move(change)}};
}

Reply delete_offsets(Call& call) {
  const std::string& id = call.parameter("group");
  DOHLE_CO_ASSIGN(const std::string topic, read_name(call.body, "topic"));
  call.details = call.body.dump();
  call.monitor.invalidate();
  DOHLE_CO_ASSIGN(const auto snapshot, co_await call.snapshot());
  DOHLE_CO_ASSIGN(const GroupState group, find_group(*snapshot, id));
  protocol::OffsetDeleteRequest request{.group_id = id, .topics = {{.name = topic}}};
  for (const auto& [partition, offset] : group.offsets) {
    if (partition.topic != topic || offset.committed < 0) continue;
    request.topics.back().partitions.push_back({partition.partition});
    call.details += fmt::format(" was[{}]={}", partition.partition, offset.committed);
  }
  if (request.topics.back().partitions.empty()) {
    co_return client::failure(ErrorCode::kResourceNotFound,
                              fmt::format("The group has no offsets for the topic {}.", topic));
  }
  if (group.type == "share") {
    DOHLE_CO_ASSIGN(const auto results, co_await client::delete_share_group_offsets(call.admin(), id, {topic}));
    for (const auto& [name, result] : results) DOHLE_CO_TRY(result);
    co_return Json::object();
  }
  const auto error_of = [](const auto& body) { return body.error_code; };
  DOHLE_CO_ASSIGN(const auto reply,
                  co_await call.admin().call_coordinator(CoordinatorType::kGroup, id, std::move(request), error_of));
  DOHLE_CO_TRY(outcome_of(reply->error_code));
  client::PerPartition<void> results;
  for (const auto& deleted : reply->topics) {
    for (const auto& partition : deleted.partitions)
      results[{topic, partition.partition_index}] = outcome_of(partition.error_code);
  }
  co_return partitions_response(call, results);
}

Reply set_mark(Call& call) {
  MarkRequest request{.group = call.parameter("group"), .mark = call.body.text_of("mark")};
  if (has(call.body, "maxLagMs")) {
    DOHLE_CO_ASSIGN(request.max_lag_ms, read_integer(call.body, "maxLagMs", 1, INT64_MAX));
  }
  call.details = call.body.dump();
  call.monitor.invalidate();
  DOHLE_CO_ASSIGN(const auto snapshot, co_await call.monitor.snapshot());
  DOHLE_CO_TRY(co_await write_group_mark(call.admin(), *snapshot, std::move(request)));
  co_return Json::object();
}

Json names_json(const std::vector<Text>& names) { return Json::array_of(names, &Text::get); }

Json names_json(const auto& topics) {
  return Json::array_of(topics, [](const auto& topic) { return topic.name.get(); });
}

// The processors of a sub-topology, if the application has sent their description to the broker.
Json nodes_json(const auto& group, const Text& subtopology_id) {
  Json nodes = Json::array();
  if (!group.topology_description) return nodes;
  for (const auto& subtopology : group.topology_description->subtopologies) {
    if (subtopology.subtopology_id != subtopology_id) continue;
    for (const auto& node : subtopology.nodes) {
      nodes.add(object({{"name", node.name.get()},
                        {"sourceTopics", names_json(node.source_topics)},
                        {"sinkTopic", nullable(node.sink_topic)},
                        {"stores", names_json(node.stores)},
                        {"successors", names_json(node.successors)}}));
    }
  }
  return nodes;
}

Reply get_topology(Call& call) {
  const std::string& id = call.parameter("group");
  protocol::StreamsGroupDescribeRequest request{.group_ids = {id}, .include_topology_description = true};
  const auto error_of = [](const auto& body) {
    return body.groups.empty() ? std::int16_t{0} : body.groups.front().error_code;
  };
  auto reply =
      co_await call.admin().call_coordinator(CoordinatorType::kGroup, id, request, error_of, {.min_version = 1});
  if (!reply && reply.error().code == ErrorCode::kUnsupportedVersion) {
    request.include_topology_description = false;
    reply = co_await call.admin().call_coordinator(CoordinatorType::kGroup, id, request, error_of);
  }
  if (!reply) co_return std::unexpected(reply.error());
  Json subtopologies = Json::array();
  for (const auto& group : reply->body.groups) {
    DOHLE_CO_TRY(outcome_of(group));
    if (!group.topology || !group.topology->subtopologies) continue;
    for (const auto& subtopology : *group.topology->subtopologies) {
      subtopologies.add(object({{"id", subtopology.subtopology_id.get()},
                                {"sourceTopics", names_json(subtopology.source_topics)},
                                {"repartitionSourceTopics", names_json(subtopology.repartition_source_topics)},
                                {"repartitionSinkTopics", names_json(subtopology.repartition_sink_topics)},
                                {"changelogTopics", names_json(subtopology.state_changelog_topics)},
                                {"nodes", nodes_json(group, subtopology.subtopology_id)}}));
    }
  }
  co_return object({{"subtopologies", std::move(subtopologies)}});
}

}  // namespace

void add_group_routes(Api& api) {
  api.add("GET", "/groups", Effect::kReads, list_groups);
  api.add("GET", "/groups/{group}", Effect::kReads, get_group);
  api.add("DELETE", "/groups/{group}", preview_group_deletion, delete_group);
  api.add("POST", "/groups/{group}/offsets/preview", Effect::kReads, preview_reset,
          R"({"to":"","value":0,"topics":[""],"partitions":[0]})");
  api.add("PUT", "/groups/{group}/offsets", preview_offsets, set_offsets,
          R"({"offsets":[{"topic":"","partition":0,"offset":0}]})");
  api.add("POST", "/groups/{group}/offsets/delete", preview_offset_deletion, delete_offsets, R"({"topic":""})");
  api.add("GET", "/groups/{group}/topology", Effect::kReads, get_topology);
  api.add("PUT", "/groups/{group}/mark", Effect::kChanges, set_mark, R"({"mark":"","maxLagMs":0})");
}

}  // namespace dohle::console
