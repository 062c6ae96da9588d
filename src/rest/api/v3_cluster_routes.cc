// v3: the cluster, its brokers, and the partitions of its topics.
#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include <base/collections.h>
#include <fmt/format.h>

#include "api/cluster_queries.h"
#include "api/v3_resource.h"

namespace dohle::rest {
namespace {

Json node_or_null(std::int32_t node) { return node < 0 ? Json() : Json(node); }

Json partition_item(const Json& topic, std::int32_t partition) {
  return Json::object({{"topic_name", topic}, {"partition_id", partition}});
}

Items list_clusters(const Call& call) {
  DOHLE_CO_TRY(co_await call.admin().brokers());
  co_return std::vector{Json::object({{"_controller", node_or_null(call.admin().cluster().metadata().controller)}})};
}

Items list_brokers(const Call& call) {
  DOHLE_CO_TRY(co_await call.admin().brokers());
  std::vector<Json> items;
  for (const auto& [id, node] : call.admin().cluster().metadata().nodes) {
    items.push_back(Json::object({{"broker_id", id},
                                  {"host", node.endpoint.host},
                                  {"port", int{node.endpoint.port}},
                                  {"rack", node.rack ? Json(*node.rack) : Json()}}));
  }
  co_return items;
}

Items list_partitions(const Call& call) {
  DOHLE_CO_ASSIGN(const auto metadata, co_await describe_topics(call, kUnknownTopicOrPartition));
  co_return to_vector(metadata->topics.front().partitions, [&call](const auto& partition) -> Json {
    return partition_item(call.topic, partition.partition_index).add("_leader", node_or_null(partition.leader_id));
  });
}

Items list_partition_offsets(const Call& call) {
  DOHLE_CO_TRY(co_await describe_topics(call, kUnknownTopicOrPartition));
  DOHLE_CO_ASSIGN(Json item, co_await partition_offsets(call, "earliest_offset", "latest_offset"));
  co_return std::vector{item.add("topic_name", call.topic).add("partition_id", call.partition)};
}

Items list_replicas(const Call& call) {
  DOHLE_CO_ASSIGN(const auto metadata, co_await describe_topics(call, kUnknownTopicOrPartition));
  std::vector<Json> items;
  for (const auto& topic : metadata->topics) {
    for (const auto& partition : topic.partitions) {
      for (const std::int32_t broker : partition.replica_nodes) {
        if (call.broker >= 0 && broker != call.broker) continue;
        Json& item = items.emplace_back(partition_item(nullable_text(topic.name), partition.partition_index));
        item.add("broker_id", broker).add("is_leader", broker == partition.leader_id);
        item.add("is_in_sync", std::ranges::count(partition.isr_nodes, broker) > 0);
      }
    }
  }
  const auto is_wanted = [&call](const auto& broker) { return broker.node_id == call.broker; };
  if (call.broker >= 0 && items.empty() && std::ranges::none_of(metadata->brokers, is_wanted)) {
    co_return reject(kNotFound, fmt::format("There is no broker {}", call.broker));
  }
  co_return items;
}

Items list_reassignments(const Call& call) {
  DOHLE_CO_ASSIGN(const auto reassignments, co_await call.admin().list_reassignments());
  std::vector<Json> items;
  for (const auto& [partition, change] : reassignments) {
    Json& item = items.emplace_back(partition_item(partition.topic, partition.partition));
    item.add("adding_replicas", Json::array({change.adding.begin(), change.adding.end()}));
    item.add("removing_replicas", Json::array({change.removing.begin(), change.removing.end()}));
  }
  co_return items;
}

RouteTable cluster_and_broker_routes() {
  static const Resource cluster{"KafkaCluster",
                                each_item<list_clusters>,
                                "",
                                "",
                                "",
                                {{"controller", "/brokers/{_controller}"},
                                 {"acls", "/acls"},
                                 {"brokers", "/brokers"},
                                 {"broker_configs", "/broker-configs"},
                                 {"consumer_groups", "/consumer-groups"},
                                 {"topics", "/topics"},
                                 {"partition_reassignments", "/topics/-/partitions/-/reassignment"}}};
  static const Resource broker{
      "KafkaBroker",
      each_item<list_brokers>,
      "/brokers/{broker_id}",
      "/broker={broker_id}",
      R"("broker_id": "int32", "host": "string", "port": "int32", "rack?": "string")",
      {{"configs", "/brokers/{broker_id}/configs"}, {"partition_replicas", "/brokers/{broker_id}/partition-replicas"}}};
  Route clusters = list_route("", "api.v3.clusters.list", "List the cluster", cluster);
  clusters.path = "/v3/clusters";
  return {std::move(clusters), item_route("", "api.v3.clusters.get", "Get the cluster", cluster),
          list_route("/brokers", "api.v3.brokers.list", "List brokers", broker),
          item_route("/brokers/{broker}", "api.v3.brokers.get", "Get a broker", broker)};
}

}  // namespace

RouteTable v3_cluster_routes() {
  const std::string ids = R"("topic_name": "string", "partition_id": "int32")";
  static const Resource partition{"KafkaPartition",
                                  each_item<list_partitions>,
                                  "/topics/{topic_name}/partitions/{partition_id}",
                                  "/topic={topic_name}/partition={partition_id}",
                                  ids,
                                  {{"leader", "/topics/{topic_name}/partitions/{partition_id}/replicas/{_leader}"},
                                   {"replicas", "/topics/{topic_name}/partitions/{partition_id}/replicas"},
                                   {"reassignment", "/topics/{topic_name}/partitions/{partition_id}/reassignment"}}};
  static const Resource offsets{"KafkaPartitionWithOffsets", each_item<list_partition_offsets>,
                                "/topics/{topic_name}/partitions/{partition_id}/offset",
                                "/topic={topic_name}/partition={partition_id}/offset",
                                ids + R"(, "earliest_offset": "int64", "latest_offset": "int64")"};
  static const Resource replica{"KafkaReplica",
                                each_item<list_replicas>,
                                "/topics/{topic_name}/partitions/{partition_id}/replicas/{broker_id}",
                                "/topic={topic_name}/partition={partition_id}/replica={broker_id}",
                                ids + R"(, "broker_id": "int32", "is_leader": "boolean", "is_in_sync": "boolean")",
                                {{"broker", "/brokers/{broker_id}"}}};
  static const Resource reassignment{"KafkaReassignment",
                                     each_item<list_reassignments>,
                                     "/topics/{topic_name}/partitions/{partition_id}/reassignment",
                                     "/topic={topic_name}/partition={partition_id}/reassignment",
                                     ids + R"(, "adding_replicas": ["int32"], "removing_replicas": ["int32"])",
                                     {{"replicas", "/topics/{topic_name}/partitions/{partition_id}/replicas"}}};
  const std::string at = "/topics/{topic}/partitions/{partition}";
  RouteTable routes = cluster_and_broker_routes();
  routes.insert(
      routes.end(),
      {list_route("/topics/{topic}/partitions", "api.v3.partitions.list", "List a topic's partitions", partition),
       item_route(at, "api.v3.partitions.get", "Get a partition", partition),
       item_route(at + "/offset", "api.v3.partitions.list.offsets", "Get a partition's offsets", offsets),
       list_route(at + "/replicas", "api.v3.replicas.list", "List a partition's replicas", replica),
       item_route(at + "/replicas/{broker}", "api.v3.replicas.get", "Get a replica", replica),
       list_route("/brokers/{broker}/partition-replicas", "api.v3.replicas.search-by-broker",
                  "List a broker's replicas", replica),
       list_route("/topics/-/partitions/-/reassignment", "api.v3.partition-reassignments.list", "List reassignments",
                  reassignment),
       list_route("/topics/{topic}/partitions/-/reassignment", "api.v3.partition-reassignments.search-by-topic",
                  "List a topic's reassignments", reassignment),
       item_route(at + "/reassignment", "api.v3.partition-reassignments.get", "Get a reassignment", reassignment)});
  return routes;
}

}  // namespace dohle::rest
