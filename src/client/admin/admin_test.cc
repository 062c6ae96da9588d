#include <client/admin.h>

#include <gtest/gtest.h>

#include <protocol/messages/alter_partition_reassignments_request.h>
#include <protocol/messages/describe_cluster_request.h>
#include <protocol/messages/describe_log_dirs_request.h>
#include <protocol/messages/describe_quorum_request.h>
#include <protocol/messages/elect_leaders_request.h>
#include <protocol/messages/metadata_request.h>
#include <runtime/memory/memory_shards.h>

#include "scripted_broker.h"
#include "scripted_cluster.h"

namespace dohle::client {
namespace {

using protocol::ErrorCode;
using runtime::Task;

constexpr std::uint16_t kPort = 9092;

// One node, 1, a broker or a controller as the test has it.
class AdminTest : public testing::Test {
 protected:
  AdminTest() : node_(shards_.at(0), kPort) {
    node_.on<protocol::MetadataRequest>([](const auto&) {
      protocol::MetadataResponse response;
      response.cluster_id = Text("old");
      response.brokers.push_back({1, Text("host"), kPort, {}, {}});
      return std::optional(response);
    });
    config_.bootstrap_servers = {{"host", kPort}};
  }
  ~AdminTest() override {
    shards_.run(0, [&] { return node_.stop(); });
  }
  void describe_cluster() {
    node_.on<protocol::DescribeClusterRequest>([](const auto& request) {
      protocol::DescribeClusterResponse response;
      response.cluster_id = Text("new");
      response.endpoint_type = request.endpoint_type;
      response.controller_id = 1;
      response.brokers.push_back({1, Text("host"), kPort, {}, false, {}});
      return std::optional(response);
    });
  }
  template <typename F>
  void with_admin(F body) {
    shards_.run(0, [&]() -> Task<void> {
      Cluster cluster(shards_.at(0), config_);
      Admin admin(cluster);
      co_await body(admin);
      co_await cluster.close();
    });
  }

  runtime::MemoryShards shards_{1, 5};
  ScriptedBroker node_;
  ClientConfig config_;
};

TEST_F(AdminTest, AsksForTheQuorumUntilItHasALeader) {
  int left = 2;
  node_.on<protocol::DescribeQuorumRequest>([&left](const auto&) {
    protocol::DescribeQuorumResponse response;
    auto& partition = response.topics.emplace_back().partitions.emplace_back();
    partition.leader_id = 1;
    if (left-- > 0) partition.error_code = number(ErrorCode::kNotLeaderOrFollower);
    return std::optional(response);
  });
  with_admin([&](Admin& admin) -> Task<void> {
    const auto quorum = co_await admin.describe_quorum();
    EXPECT_TRUE(quorum.has_value());
    EXPECT_EQ(node_.count(protocol::DescribeQuorumRequest::kApiKey), 3U);
  });
}

TEST_F(AdminTest, ABrokerWithoutDescribeClusterTellsByItsMetadata) {
  with_admin([&](Admin& admin) -> Task<void> {
    const auto cluster = co_await admin.describe_cluster();
    EXPECT_TRUE(cluster.has_value());
    if (!cluster) co_return;
    EXPECT_EQ(cluster->body.cluster_id.get(), "old");
    EXPECT_EQ(cluster->body.brokers.size(), 1U);
    // It could not say which brokers are fenced.
    const auto fenced = co_await admin.describe_cluster(true);
    EXPECT_EQ(fenced.error().code, ErrorCode::kUnsupportedVersion);
  });
}

TEST_F(AdminTest, SettingsOfBrokersGoToTheControllerWhenOnlyControllersAreSpokenTo) {
  describe_cluster();
  std::vector<std::string> changed;
  node_.on<protocol::IncrementalAlterConfigsRequest>([&changed](const auto& request) {
    for (const auto& resource : request.resources) changed.push_back(resource.resource_name.str());
    return std::optional(protocol::IncrementalAlterConfigsResponse());
  });
  config_.bootstrap_controllers = true;
  with_admin([&](Admin& admin) -> Task<void> {
    protocol::IncrementalAlterConfigsRequest request;
    for (const char* broker : {"5", "6"}) {
      auto& resource = request.resources.emplace_back();
      resource.resource_type = 4;
      resource.resource_name = Text(broker);
    }
    EXPECT_TRUE((co_await admin.incremental_alter_configs(std::move(request))).has_value());
  });
  EXPECT_EQ(changed, (std::vector<std::string>{"5", "6"}));
}

TEST_F(AdminTest, FindsTheControllerThatTookOver) {
  ScriptedBroker successor(shards_.at(0), kPort + 1);
  std::int32_t active = 1;
  const auto describe = [&active](const auto&) {
    protocol::DescribeClusterResponse response;
    response.endpoint_type = 2;
    response.controller_id = active;
    response.brokers.push_back({1, Text("host"), kPort, {}, false, {}});
    response.brokers.push_back({2, Text("host"), kPort + 1, {}, false, {}});
    return std::optional(response);
  };
  const auto elect = [&active](std::int32_t id) {
    return [&active, id](const auto&) {
      protocol::ElectLeadersResponse response;
      active = 2;  // while the first request was on its way
      if (id != active) response.error_code = number(ErrorCode::kNotController);
      return std::optional(response);
    };
  };
  node_.on<protocol::DescribeClusterRequest>(describe);
  node_.on<protocol::ElectLeadersRequest>(elect(1));
  successor.on<protocol::DescribeClusterRequest>(describe);
  successor.on<protocol::ElectLeadersRequest>(elect(2));
  config_.bootstrap_controllers = true;
  with_admin([&](Admin& admin) -> Task<void> {
    const auto answer = co_await admin.call(protocol::ElectLeadersRequest());
    EXPECT_TRUE(answer.has_value());
    if (answer) EXPECT_EQ(answer->node, 2);
  });
  shards_.run(0, [&] { return successor.stop(); });
}

TEST_F(AdminTest, EveryPartitionOfAReassignmentHasAnAnswer) {
  node_.on<protocol::AlterPartitionReassignmentsRequest>([](const auto& request) {
    EXPECT_EQ(request.topics.size(), 1U);
    protocol::AlterPartitionReassignmentsResponse response;
    auto& topic = response.responses.emplace_back();
    topic.name = request.topics.at(0).name.str();
    topic.partitions.push_back({0, 0, {}, {}});
    topic.partitions.push_back({1, number(ErrorCode::kInvalidReplicaAssignment), Text("No."), {}});
    return std::optional(response);
  });
  with_admin([&](Admin& admin) -> Task<void> {
    const std::vector<std::int32_t> replicas{1};
    const auto results =
        co_await admin.alter_reassignments({{{"t", 0}, replicas}, {{"t", 1}, replicas}, {{"t", 2}, replicas}});
    EXPECT_TRUE(results.has_value());
    if (!results) co_return;
    EXPECT_TRUE(results->at({"t", 0}).has_value());
    EXPECT_EQ(results->at({"t", 1}).error().message, "No.");
    EXPECT_EQ(results->at({"t", 2}).error().code, ErrorCode::kUnknownServerError);
  });
}

TEST_F(AdminTest, AsksForTheNodesAgainWhenOneIsNotKnown) {
  int asked = 0;
  node_.on<protocol::MetadataRequest>([&asked](const auto&) {
    protocol::MetadataResponse response;
    response.brokers.push_back({1, Text("host"), kPort, {}, {}});
    if (++asked > 1) response.brokers.push_back({2, Text("host"), kPort, {}, {}});
    return std::optional(response);
  });
  node_.on<protocol::DescribeLogDirsRequest>(
      [](const auto&) { return std::optional(protocol::DescribeLogDirsResponse()); });
  with_admin([&](Admin& admin) -> Task<void> {
    EXPECT_TRUE(co_await admin.replica_directories({{1, {"t", 0}}}));
    const auto unknown = co_await admin.replica_directories({{2, {"t", 0}}});
    EXPECT_EQ(unknown.error().code, ErrorCode::kBrokerNotAvailable);
    EXPECT_TRUE(co_await admin.replica_directories({{2, {"t", 0}}})) << "it has come meanwhile";
  });
}

TEST_F(AdminTest, FindsTheDirectoriesOfReplicas) {
  node_.on<protocol::DescribeLogDirsRequest>([](const auto&) {
    protocol::DescribeLogDirsResponse response;
    for (const char* path : {"/a", "/b", "/offline"}) {
      auto& directory = response.results.emplace_back();
      directory.log_dir = Text(path);
      auto& topic = directory.topics.emplace_back();
      topic.name = "t";
      auto& partition = topic.partitions.emplace_back();
      partition.is_future_key = directory.log_dir.get() == "/b";
      if (directory.log_dir.get() == "/offline") directory.error_code = number(ErrorCode::kKafkaStorageError);
    }
    return std::optional(response);
  });
  with_admin([&](Admin& admin) -> Task<void> {
    const auto found = co_await admin.replica_directories({{1, {"t", 0}}, {1, {"t", 1}}});
    EXPECT_TRUE(found.has_value());
    if (!found) co_return;
    EXPECT_EQ(found->at({1, {"t", 0}}).current, "/a");
    EXPECT_EQ(found->at({1, {"t", 0}}).future, "/b");
    EXPECT_EQ(found->at({1, {"t", 1}}).current, "");
  });
}

TEST(AdminFaults, ALeaderThatDoesNotAnswerHoldsUpNoOther) {
  runtime::MemoryShards shards(1, 5);
  shards.run(0, [&]() -> Task<void> {
    ScriptedCluster brokers(shards.at(0), 2, 2);
    brokers.add(0, {"a", "b"});
    brokers.broker(2).on<protocol::ListOffsetsRequest>(
        [](const auto&) { return std::optional<protocol::ListOffsetsResponse>(); });
    ClientConfig config = brokers.client_config();
    config.default_api_timeout_ms = 5'000;
    Cluster cluster(shards.at(0), config);
    Admin admin(cluster);
    const std::int64_t before_ms = shards.clock().now().ms();
    const auto listed = co_await admin.list_offsets({{{"t", 0}, kLatestTimestamp}, {{"t", 1}, kLatestTimestamp}});
    EXPECT_LE(shards.clock().now().ms() - before_ms, 5'500);
    EXPECT_EQ(listed.at({"t", 0})->offset, 2);
    EXPECT_EQ(listed.at({"t", 1}).error().code, ErrorCode::kRequestTimedOut);
    co_await cluster.close();
    co_await brokers.stop();
  });
}

}  // namespace
}  // namespace dohle::client
