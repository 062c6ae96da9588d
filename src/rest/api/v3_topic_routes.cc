// v3: topics.
#include <utility>
#include <vector>

#include <base/ascii.h>
#include <protocol/messages/create_partitions_request.h>
#include <protocol/messages/create_topics_request.h>
#include <protocol/messages/delete_topics_request.h>
#include <security/acl.h>

#include "api/cluster_queries.h"
#include "api/v3_resource.h"

namespace dohle::rest {
namespace {

// `operations` has a bit for each authorized operation.
Json topic_item(const Json& name, bool is_internal, std::int64_t replicas, std::int64_t partitions,
                std::int32_t operations) {
  Json authorized = Json::array();
  for (std::int8_t bit = 0; operations > 0 && bit < 31; ++bit) {
    if ((operations >> bit & 1) != 0) authorized.add(acl_name(static_cast<security::AclOperation>(bit)));
  }
  return Json::object({{"topic_name", name},
                       {"is_internal", is_internal},
                       {"replication_factor", replicas},
                       {"partitions_count", partitions},
                       {"authorized_operations", std::move(authorized)}});
}

Items list_topics(const Call& call) {
  DOHLE_CO_ASSIGN(const auto metadata, co_await describe_topics(call, kUnknownTopicOrPartition));
  const bool has_operations = call.query.member("include_authorized_operations").as_bool() ||
                              call.query.member("includeAuthorizedOperations").as_bool();
  std::vector<Json> items;
  for (const auto& topic : metadata->topics) {
    if (topic.is_internal && call.topic.empty()) continue;
    const std::int64_t replicas = topic.partitions.empty() ? 0 : std::ssize(topic.partitions.front().replica_nodes);
    items.push_back(topic_item(nullable_text(topic.name), topic.is_internal, replicas, std::ssize(topic.partitions),
                               has_operations ? topic.topic_authorized_operations : 0));
  }
  co_return items;
}

const Resource& topic_resource() {
  static const Resource topic{
      "KafkaTopic",
      each_item<list_topics>,
      "/topics/{topic_name}",
      "/topic={topic_name}",
      R"("topic_name": "string", "is_internal": "boolean", "replication_factor": "int32", "partitions_count": "int32",
      "authorized_operations": ["string"])",
      {{"partitions", "/topics/{topic_name}/partitions"},
       {"configs", "/topics/{topic_name}/configs"},
       {"partition_reassignments", "/topics/{topic_name}/partitions/-/reassignment"}}};
  return topic;
}

// Sends a request about one topic, and returns the response if that topic has succeeded.
template <typename Request, typename Result>
runtime::Task<Outcome<client::Reply<typename Request::Response>>> change_topic(
    const Call& call, Request request, std::vector<Result> Request::Response::* results) {
  // The controller should give up before the proxy does.
  request.timeout_ms = static_cast<std::int32_t>(call.admin().cluster().config().request_timeout_ms * 9 / 10);
  DOHLE_CO_ASSIGN(auto reply, co_await call.admin().call(std::move(request)));
  if ((reply.body.*results).empty()) co_return reject(kKafkaError, "The broker's response has no topic");
  const Result& result = (reply.body.*results).front();
  DOHLE_CO_TRY(outcome_of(result));
  co_return reply;
}

// Confluent's proxy takes an object with a member for each partition, and its Go client sends a list. Returns the list.
Outcome<Json> replica_assignments(const Json& body) {
  const Json& given = body.member("replicas_assignments");
  Json list = given.is_null() || given.is_object() ? Json::array() : given;
  for (const auto& [partition, brokers] : given.members()) {
    list.add(
        Json::object({{"partition_id", parse_number<std::int32_t>(partition).value_or(-1)}, {"broker_ids", brokers}}));
  }
  const Json shape = parse_shape(R"([{"partition_id": "int32", "broker_ids": ["int32"]}])");
  list = coerce_integers(list, shape);
  DOHLE_TRY(check_shape(list, shape, "body.replicas_assignments", kBadRequest));
  return list;
}

Handled create_topic(Call& call) {
  protocol::CreateTopicsRequest request;
  request.validate_only = call.body.member("validate_only").as_bool();
  auto& topic = request.topics.emplace_back();
  topic.name = call.body.text_of("topic_name");
  topic.num_partitions = static_cast<std::int32_t>(call.body.integer_of("partitions_count", -1));
  topic.replication_factor = static_cast<std::int16_t>(call.body.integer_of("replication_factor", -1));
  DOHLE_CO_ASSIGN(const Json assignments, replica_assignments(call.body));
  for (const Json& given : assignments.items()) {
    auto& assignment = topic.assignments.emplace_back();
    assignment.partition_index = static_cast<std::int32_t>(given.integer_of("partition_id", -1));
    for (const Json& broker : given.member("broker_ids").items())
      assignment.broker_ids.push_back(static_cast<std::int32_t>(broker.as_integer()));
  }
  for (const auto& change : config_changes(call)) topic.configs.push_back({.name = change.key, .value = change.value});
  const int status = request.validate_only ? 200 : 201;
  DOHLE_CO_ASSIGN(const auto reply,
                  co_await change_topic(call, std::move(request), &protocol::CreateTopicsResponse::topics));
  const auto& created = reply->topics.front();
  const Json item = topic_item(created.name.get(), false, created.replication_factor, created.num_partitions, 0);
  co_return Payload(status, resource_json(call, topic_resource(), item).dump());
}

Handled add_partitions(Call& call) {
  DOHLE_CO_ASSIGN(const std::vector<Json> before, co_await list_topics(call));
  const auto count = static_cast<std::int32_t>(call.body.integer_of("partitions_count", 0));
  protocol::CreatePartitionsRequest request;
  request.topics.push_back({.name = call.topic, .count = count, .assignments = std::nullopt});
  DOHLE_CO_TRY(co_await change_topic(call, std::move(request), &protocol::CreatePartitionsResponse::results));
  const Json& old = before.front();
  const Json item =
      topic_item(call.topic, old.member("is_internal").as_bool(), old.integer_of("replication_factor", 0), count, 0);
  co_return resource_json(call, topic_resource(), item);
}

Handled delete_topic(Call& call) {
  protocol::DeleteTopicsRequest request{.topics = {{.name = call.topic}}, .topic_names = {call.topic}};
  DOHLE_CO_TRY(co_await change_topic(call, std::move(request), &protocol::DeleteTopicsResponse::responses));
  call.identity->forget_topic(call.topic);
  co_return Payload();
}

}  // namespace

RouteTable v3_topic_routes() {
  // Confluent's list takes the second spelling.
  constexpr std::string_view kQuery =
      R"({"include_authorized_operations?": "boolean", "includeAuthorizedOperations?": "boolean"})";
  const Resource& topic = topic_resource();
  return {list_route("/topics", "api.v3.topics.list", "List topics", topic, kQuery),
          item_route("/topics/{topic}", "api.v3.topics.get", "Get a topic", topic, kQuery),
          change_route("POST", "/topics", "api.v3.topics.create", "Create a topic; 200 with validate_only",
                       create_topic, 201,
                       R"({"topic_name": "string", "partitions_count?": "int32", "replication_factor?": "int16",
                       "replicas_assignments?": "any", "configs?": [{"name": "string", "value?": "scalar"}],
                       "validate_only?": "boolean"})",
                       resource_shape(topic)),
          change_route("PATCH", "/topics/{topic}", "api.v3.topics.partitions", "Increase the number of partitions",
                       add_partitions, 200, R"({"partitions_count": "int32"})", resource_shape(topic)),
          change_route("DELETE", "/topics/{topic}", "api.v3.topics.delete", "Delete a topic", delete_topic, 204)};
}

}  // namespace dohle::rest
