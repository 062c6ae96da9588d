// v3: consumer groups, their members and their lag.
#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <base/ascii.h>
#include <base/collections.h>
#include <base/tokens.h>
#include <client/assignor.h>
#include <fmt/format.h>
#include <protocol/messages/consumer_group_describe_request.h>
#include <protocol/messages/describe_groups_request.h>
#include <runtime/start_all.h>

#include "api/cluster_queries.h"
#include "api/v3_resource.h"

namespace dohle::rest {
namespace {

using runtime::Task;

struct GroupMember {
  Json item;
  std::vector<TopicPartition> partitions;
};

struct DescribedGroup {
  Json item;
  std::vector<GroupMember> members;
};

Json group_item(const auto& group, std::int32_t coordinator, std::string_view type, const Text& assignor) {
  return Json::object({{"consumer_group_id", group.group_id.get()},
                       {"partition_assignor", assignor.get()},
                       {"state", ascii_upper(underscore_words(group.group_state))},
                       {"type", type},
                       {"_coordinator", client::Cluster::node_of(coordinator)}});
}

Json member_item(const Text& group, const auto& member, const std::optional<Text>& instance_id) {
  return Json::object({{"consumer_group_id", group.get()},
                       {"consumer_id", member.member_id.get()},
                       {"instance_id", nullable_text(instance_id)},
                       {"client_id", member.client_id.get()}});
}

template <typename Request>
Task<Outcome<client::Reply<typename Request::Response>>> ask_coordinator(const Call& call, const std::string& id,
                                                                         Request request) {
  const auto error_of = [](const auto& response) {
    return response.groups.empty() ? number(protocol::ErrorCode::kGroupIdNotFound) : response.groups.front().error_code;
  };
  DOHLE_CO_ASSIGN(auto reply, co_await call.admin().call_coordinator(client::CoordinatorType::kGroup, id,
                                                                     std::move(request), error_of));
  DOHLE_CO_TRY(outcome_of(error_of(*reply)));
  co_return reply;
}

Task<Outcome<DescribedGroup>> describe_classic_group(const Call& call, const std::string& id) {
  protocol::DescribeGroupsRequest request{.groups = {id}};
  DOHLE_CO_ASSIGN(const auto reply, co_await ask_coordinator(call, id, std::move(request)));
  const auto& group = reply->groups.front();
  const bool is_simple = group.protocol_type.empty();
  if (group.group_state.get() == "Dead" || (!is_simple && group.protocol_type.get() != "consumer")) {
    co_return reject(kGroupNotFound, fmt::format("There is no consumer group {}", id));
  }
  DescribedGroup out{group_item(group, reply.node, "CLASSIC", group.protocol_data), {}};
  out.item.add("is_simple", is_simple).add("is_mixed_consumer_group", false);
  for (const auto& member : group.members) {
    out.members.push_back(
        {member_item(group.group_id, member, member.group_instance_id),
         client::decode_assignment(member.member_assignment.get()).value_or(std::vector<TopicPartition>())});
  }
  co_return out;
}

Task<Outcome<DescribedGroup>> describe_group(const Call& call, std::string id) {
  protocol::ConsumerGroupDescribeRequest request{.group_ids = {id}};
  const auto reply = co_await ask_coordinator(call, id, std::move(request));
  // The group is not of this protocol, or the brokers do not support it.
  if (!reply && (reply.error().code == kGroupNotFound || reply.error().code == kRejectedByKafka)) {
    co_return co_await describe_classic_group(call, id);
  }
  if (!reply) co_return std::unexpected(reply.error());
  const auto& group = reply->body.groups.front();
  DescribedGroup out{group_item(group, reply->node, "CONSUMER", group.assignor_name), {}};
  const bool is_mixed = std::ranges::any_of(group.members, [](const auto& member) { return member.member_type == 0; });
  out.item.add("is_simple", false).add("is_mixed_consumer_group", is_mixed);
  for (const auto& member : group.members) {
    GroupMember& added =
        out.members.emplace_back(GroupMember{member_item(group.group_id, member, member.instance_id), {}});
    for (const auto& topic : member.assignment.topic_partitions) {
      for (const std::int32_t partition : topic.partitions)
        added.partitions.push_back({topic.topic_name.str(), partition});
    }
  }
  co_return out;
}

Items list_groups(const Call& call) {
  std::set<std::string> ids;
  const std::string wanted = call.parameter("group");
  if (wanted.empty()) {
    for (const auto answers = co_await call.admin().list_groups({}); const auto& [broker, reply] : answers) {
      if (!reply) co_return std::unexpected(reply.error());
      for (const auto& group : reply->body.groups) {
        if (group.protocol_type.empty() || group.protocol_type.get() == "consumer") ids.insert(group.group_id.str());
      }
    }
  } else {
    ids.insert(wanted);
  }
  constexpr std::size_t kGroupsAtOnce = 50;
  std::vector<Json> items;
  while (!ids.empty()) {
    std::vector<Task<Outcome<DescribedGroup>>> tasks;
    while (!ids.empty() && tasks.size() < kGroupsAtOnce)
      tasks.push_back(describe_group(call, ids.extract(ids.begin()).value()));
    for (auto results = co_await runtime::start_all(std::move(tasks)); Outcome<DescribedGroup>& group : results) {
      if (group) items.push_back(std::move(group->item));
      // A listed group may have been deleted since.
      if (!group && (!wanted.empty() || group.error().code != kGroupNotFound)) co_return std::unexpected(group.error());
    }
  }
  co_return items;
}

Items list_consumers(const Call& call) {
  DOHLE_CO_ASSIGN(const DescribedGroup group, co_await describe_group(call, call.parameter("group")));
  co_return to_vector(group.members, &GroupMember::item);
}

Items list_assignments(const Call& call) {
  const std::string id = call.parameter("group");
  DOHLE_CO_ASSIGN(const DescribedGroup group, co_await describe_group(call, id));
  for (const GroupMember& member : group.members) {
    if (member.item.text_of("consumer_id") != call.parameter("consumer")) continue;
    co_return to_vector(member.partitions, [&](const TopicPartition& partition) {
      return Json::object({{"consumer_group_id", id},
                           {"consumer_id", call.parameter("consumer")},
                           {"topic_name", partition.topic},
                           {"partition_id", partition.partition}});
    });
  }
  co_return reject(kNotFound, "The group has no such consumer");
}

// Of the partitions with a committed offset.
Items list_lags(const Call& call) {
  const std::string id = call.parameter("group");
  DOHLE_CO_ASSIGN(const DescribedGroup group, co_await describe_group(call, id));
  DOHLE_CO_ASSIGN(auto committed, co_await call.admin().list_group_offsets(id, std::nullopt));
  std::map<TopicPartition, std::int64_t> wanted;
  for (const auto& [partition, offset] : committed) {
    if (!offset) co_return std::unexpected(offset.error());
    if (offset->offset >= 0) wanted[partition] = client::kLatestTimestamp;
  }
  std::map<TopicPartition, const Json*> owners;
  for (const GroupMember& member : group.members) {
    for (const TopicPartition& partition : member.partitions) owners[partition] = &member.item;
  }
  const Json nobody =
      Json::object({{"consumer_group_id", id}, {"consumer_id", ""}, {"instance_id", Json()}, {"client_id", ""}});
  std::vector<Json> items;
  for (const auto answers = co_await call.admin().list_offsets(wanted, client::IsolationLevel::kReadCommitted);
       const auto& [partition, end] : answers) {
    if (!end) co_return std::unexpected(end.error());
    const std::int64_t current = committed[partition]->offset;
    Json& item = items.emplace_back(owners.contains(partition) ? *owners[partition] : nobody);
    item.add("topic_name", partition.topic).add("partition_id", partition.partition).add("current_offset", current);
    item.add("log_end_offset", end->offset).add("lag", std::max<std::int64_t>(end->offset - current, 0));
  }
  co_return items;
}

Items list_lag_summary(const Call& call) {
  DOHLE_CO_ASSIGN(const std::vector<Json> lags, co_await list_lags(call));
  if (lags.empty()) co_return reject(kNotFound, "The group has no committed offsets");
  const Json& largest = *std::ranges::max_element(lags, {}, [](const Json& lag) { return lag.integer_of("lag", 0); });
  std::int64_t total = 0;
  for (const Json& lag : lags) total += lag.integer_of("lag", 0);
  Json item = Json::object(
      {{"consumer_group_id", call.parameter("group")}, {"max_lag", largest.member("lag")}, {"total_lag", total}});
  for (const std::string name : {"consumer_id", "instance_id", "client_id", "topic_name", "partition_id"}) {
    item.add("max_lag_" + name, largest.member(name));
  }
  co_return std::vector{std::move(item)};
}

RouteTable lag_routes() {
  static const Resource lag{
      "KafkaConsumerLag", each_item<list_lags>,
      "/consumer-groups/{consumer_group_id}/lags/{topic_name}/partitions/{partition_id}",
      "/consumer-group={consumer_group_id}/lag={topic_name}/partition={partition_id}",
      R"("consumer_group_id": "string", "consumer_id": "string", "instance_id?": "string", "client_id": "string",
      "topic_name": "string", "partition_id": "int32", "current_offset": "int64", "log_end_offset": "int64",
      "lag": "int64")"};
  static const Resource summary{
      "KafkaConsumerGroupLagSummary",
      each_item<list_lag_summary>,
      "/consumer-groups/{consumer_group_id}/lag-summary",
      "/consumer-group={consumer_group_id}/lag-summary",
      R"("consumer_group_id": "string", "max_lag": "int64", "total_lag": "int64", "max_lag_consumer_id": "string",
      "max_lag_instance_id?": "string", "max_lag_client_id": "string", "max_lag_topic_name": "string",
      "max_lag_partition_id": "int32")",
      {{"max_lag_consumer", "/consumer-groups/{consumer_group_id}/consumers/{max_lag_consumer_id}"},
       {"max_lag_partition", "/topics/{max_lag_topic_name}/partitions/{max_lag_partition_id}"}}};
  const std::string at = "/consumer-groups/{group}";
  return {list_route(at + "/lags", "api.v3.consumer-lags.list", "List a group's lag by partition", lag),
          item_route(at + "/lags/{topic}/partitions/{partition}", "api.v3.consumer-lags.get", "Get a lag", lag),
          item_route(at + "/lag-summary", "api.v3.consumer-group-lag-summary.get", "Get the largest and total lag",
                     summary)};
}

}  // namespace

RouteTable v3_group_routes() {
  static const Resource group{
      "KafkaConsumerGroup",
      each_item<list_groups>,
      "/consumer-groups/{consumer_group_id}",
      "/consumer-group={consumer_group_id}",
      R"("consumer_group_id": "string", "partition_assignor": "string", "state": "string", "type": "string",
      "is_simple": "boolean", "is_mixed_consumer_group": "boolean")",
      {{"coordinator", "/brokers/{_coordinator}"},
       {"consumers", "/consumer-groups/{consumer_group_id}/consumers"},
       {"lag_summary", "/consumer-groups/{consumer_group_id}/lag-summary"}}};
  static const Resource consumer{
      "KafkaConsumer",
      each_item<list_consumers>,
      "/consumer-groups/{consumer_group_id}/consumers/{consumer_id}",
      "/consumer-group={consumer_group_id}/consumer={consumer_id}",
      R"("consumer_group_id": "string", "consumer_id": "string", "instance_id?": "string", "client_id": "string")",
      {{"assignments", "/consumer-groups/{consumer_group_id}/consumers/{consumer_id}/assignments"}}};
  static const Resource assignment{
      "KafkaConsumerAssignment",
      each_item<list_assignments>,
      "/consumer-groups/{consumer_group_id}/consumers/{consumer_id}/assignments/{topic_name}/partitions/{partition_id}",
      "/consumer-group={consumer_group_id}/consumer={consumer_id}/assignment={topic_name}/partition={partition_id}",
      R"("consumer_group_id": "string", "consumer_id": "string", "topic_name": "string", "partition_id": "int32")",
      {{"partition", "/topics/{topic_name}/partitions/{partition_id}"},
       {"lag", "/consumer-groups/{consumer_group_id}/lags/{topic_name}/partitions/{partition_id}"}}};
  const std::string at = "/consumer-groups/{group}/consumers/{consumer}";
  RouteTable routes = lag_routes();
  routes.insert(
      routes.end(),
      {list_route("/consumer-groups", "api.v3.consumer-groups.list", "List consumer groups", group),
       item_route("/consumer-groups/{group}", "api.v3.consumer-groups.get", "Get a consumer group", group),
       list_route("/consumer-groups/{group}/consumers", "api.v3.consumers.list", "List a group's members", consumer),
       item_route(at, "api.v3.consumers.get", "Get a member", consumer),
       list_route(at + "/assignments", "api.v3.consumer-assignments.list", "List a member's partitions", assignment),
       item_route(at + "/assignments/{topic}/partitions/{partition}", "api.v3.consumer-assignments.get",
                  "Get a member's partition", assignment)});
  return routes;
}

}  // namespace dohle::rest
