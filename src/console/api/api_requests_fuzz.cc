// Requests to the console's API, one on each line: the method, the path below the cluster, and the body, separated by
// spaces. The console and a scripted broker run in memory. The routes that forward to Connect and the registry are left
// out, because their HTTP client uses the real network.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <base/bytes.h>
#include <base/check.h>
#include <base/log.h>
#include <base/tokens.h>
#include <protocol/messages/describe_cluster_request.h>
#include <protocol/messages/list_groups_request.h>
#include <protocol/messages/list_partition_reassignments_request.h>
#include <runtime/memory/memory_shards.h>

#include "api/api.h"
#include "scripted_cluster.h"

namespace dohle::console {
namespace {

using client::ScriptedCluster;

template <typename Response>
Response response_with_broker() {
  Response response;
  auto& broker = response.brokers.emplace_back();
  broker.host = "host";
  broker.port = ScriptedCluster::kPort + 1;
  return response;
}

// Adds what handlers look up before they read all members: a live broker, a partition's replicas, and the group "g".
// Other administrative requests fail as unsupported.
void script_responses(ScriptedCluster& cluster) {
  client::ScriptedBroker& broker = cluster.broker(1);
  broker.on<protocol::MetadataRequest>([&cluster](const auto& /*request*/) {
    auto response = response_with_broker<protocol::MetadataResponse>();
    response.brokers.front().node_id = 1;
    auto& topic = response.topics.emplace_back();
    topic.name = std::string(ScriptedCluster::kTopic);
    topic.topic_id = cluster.topic_id;
    auto& partition = topic.partitions.emplace_back();
    partition.leader_id = 1;
    partition.replica_nodes = partition.isr_nodes = {1};
    return std::optional(response);
  });
  broker.on<protocol::DescribeClusterRequest>([](const auto& /*request*/) {
    auto response = response_with_broker<protocol::DescribeClusterResponse>();
    response.brokers.front().broker_id = 1;
    return std::optional(response);
  });
  broker.on<protocol::ListGroupsRequest>([](const auto& /*request*/) {
    protocol::ListGroupsResponse response;
    response.groups.emplace_back().group_id = "g";
    return std::optional(response);
  });
  broker.on<protocol::ListPartitionReassignmentsRequest>(
      [](const auto& /*request*/) { return std::optional(protocol::ListPartitionReassignmentsResponse()); });
}

// Every response is JSON, and every error has a code.
runtime::Task<void> send_request(const http::Routes& routes, std::string_view line) {
  http::Request request{.headers = {{"Content-Type", "application/json"}}};
  request.method = take_until(line, ' ');
  request.path = "/api/v1/clusters/local" + std::string(take_until(line, ' '));
  request.body = line;
  const http::Response response = co_await routes.answer(request);
  std::string text;
  for (const Slice& part : response.body) text += as_text(part.bytes());
  const auto body = parse_json(text);
  DOHLE_CHECK(body && (response.status < 400 || !body->text_of("error").empty()));
}

runtime::Task<void> send_requests(runtime::Shards& shards, std::string_view text) {
  ScriptedCluster cluster(shards.at(0), 1, 1);
  cluster.add(0, {R"({"id":1})", "text"});
  script_responses(cluster);
  const ConsoleConfig config = ConsoleConfig::from({{"bootstrap.servers", "host:9093"}}).value();
  const auto planner = shards.make_io_thread("planner");
  Sessions sessions(shards.at(0), config);
  http::Routes routes;
  routes.refuse = [](int status, std::string_view why) { return error_response(status, "INVALID_REQUEST", why); };
  Api api(routes, config, sessions);
  for (const auto add : {add_cluster_routes, add_config_routes, add_flow_routes, add_group_routes, add_record_routes,
                         add_rights_routes, add_security_routes, add_topic_routes}) {
    add(api);
  }
  add_balancer_routes(api, *planner);
  add_reassignment_routes(api, *planner);
  DOHLE_CHECK(sessions.start().has_value());
  while (!text.empty()) co_await send_request(routes, take_until(text, '\n'));
  co_await sessions.close();
  co_await cluster.stop();
}

}  // namespace
}  // namespace dohle::console

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  dohle::log::configure(dohle::log::Level::kOff, dohle::log::Format::kText);
  dohle::runtime::MemoryShards shards(1);
  shards.run(0, [&] { return dohle::console::send_requests(shards, dohle::as_text({data, size})); });
  return 0;
}
