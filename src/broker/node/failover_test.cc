// How clients learn of new leaders: Metadata requests during a failover, and leader hints.
#include <gtest/gtest.h>

#include <array>

#include <protocol/messages/api_versions_request.h>
#include <protocol/messages/broker_heartbeat_request.h>
#include <protocol/messages/broker_registration_request.h>
#include <protocol/messages/create_topics_request.h>
#include <protocol/messages/metadata_request.h>
#include <protocol/messages/produce_response.h>

#include "node_world.h"
#include "replica_world.h"

namespace dohle::broker {
namespace {

using std::chrono::milliseconds;

// A node, and a broker 2 that only responds to ApiVersions when the test accepts a connection.
class Failover : public ::testing::TestWithParam<std::size_t> {
 protected:
  static constexpr std::uint16_t kOtherPort = 7;

  Failover() {
    world.start();
    {
      const auto scope = world.shards.enter(0);
      listener = std::move(world.shards.at(0).network().listen({"127.0.0.1", kOtherPort}, 8).value());
    }
    register_other_broker();
    accept();
    create_topic("here", 1);
    create_topic("there", 2);
  }
  ~Failover() override {
    const auto scope = world.shards.enter(0);
    connection.reset();
    listener.reset();
  }

  void register_other_broker() {
    constexpr std::size_t kToController = 9;
    world.connection(kToController, "CONTROLLER");
    protocol::BrokerRegistrationRequest registration;
    registration.broker_id = 2;
    registration.cluster_id = world.call(protocol::MetadataRequest(), 12).cluster_id.value_or(Text());
    registration.listeners.push_back({.name = "PLAINTEXT", .host = "127.0.0.1", .port = kOtherPort});
    protocol::ApiVersionsRequest versions;
    versions.client_software_name = versions.client_software_version = "1";
    const auto supported = world.call(versions, 4);
    for (const auto& feature : supported.supported_features) {
      registration.features.push_back({.name = feature.name,
                                       .min_supported_version = feature.min_version,
                                       .max_supported_version = feature.max_version});
    }
    registration.incarnation_id = Uuid{7, 7};
    registration.log_dirs = {Uuid{8, 8}};
    protocol::BrokerHeartbeatRequest heartbeat;
    heartbeat.broker_id = 2;
    heartbeat.broker_epoch = heartbeat.current_metadata_offset =
        world.call(registration, 4, kToController).broker_epoch;
    EXPECT_FALSE(world.call(heartbeat, 1, kToController).is_fenced);
  }

  void create_topic(const char* name, std::int32_t leader) {
    protocol::CreateTopicsRequest request;
    auto& topic = request.topics.emplace_back();
    topic.name = name;
    topic.num_partitions = topic.replication_factor = -1;
    topic.assignments.push_back({0, {leader}, {}});
    EXPECT_EQ(world.call(request, 7).topics.at(0).error_code, 0);
  }

  static protocol::MetadataRequest metadata_of(const char* topic) {
    protocol::MetadataRequest request;
    request.topics.emplace().emplace_back().name = Text(topic);
    return request;
  }

  runtime::Task<void> respond_to_api_versions() {
    auto peer = co_await listener->accept();
    connection = std::move(world.shards.at(0).network().attach(std::move(peer.value())).value());
    std::array<std::uint8_t, 12> header{};
    for (std::size_t size = 0; size < header.size();) {
      size += (co_await connection->read_some(MutableBytes(header).subspan(size))).value();
    }
    // The size, the correlation id, no error, no APIs, no throttle time and no tags.
    const std::array<std::uint8_t, 16> frame{0, 0, 0, 12, header[8], header[9], header[10], header[11], 0, 0, 1};
    runtime::Fragments response;
    response.emplace_back(Slice::copy_of(frame));
    EXPECT_TRUE((co_await connection->write(std::move(response))).has_value());
  }

  void accept() {
    world.shards.run(0, [this] { return respond_to_api_versions(); });
    world.shards.advance(milliseconds(10));
  }

  void close(auto& socket) {
    const auto scope = world.shards.enter(0);
    socket->close();
  }

  // Loses the connection, and sends a Metadata request from each of two clients, which have not been answered on
  // return.
  void lose_connection_and_ask() {
    close(connection);
    world.shards.advance(milliseconds(10));
    for (const std::size_t client : {0U, 1U}) {
      world.start_call(metadata_of("there"), 12, client,
                       [this](const auto& response) { broker_counts.push_back(response.brokers.size()); });
    }
    world.shards.advance(milliseconds(100));
    EXPECT_TRUE(broker_counts.empty());
  }

  NodeWorld world{GetParam()};
  std::unique_ptr<runtime::Listener> listener;
  std::unique_ptr<runtime::Connection> connection;
  std::vector<std::size_t> broker_counts;  // of the responses
};
INSTANTIATE_TEST_SUITE_P(Shards, Failover, ::testing::Values(1, 4));

TEST_P(Failover, MetadataWaitsUntilADeadBrokerIsFenced) {
  lose_connection_and_ask();
  close(listener);
  world.shards.advance(milliseconds(100));
  EXPECT_EQ(broker_counts, (std::vector<std::size_t>{1, 1}));
}

TEST_P(Failover, MetadataWaitsUntilALiveBrokerIsConnectedAgain) {
  lose_connection_and_ask();
  accept();
  EXPECT_EQ(broker_counts, (std::vector<std::size_t>{2, 2}));
}

TEST_P(Failover, MetadataOfOtherLeadersDoesNotWait) {
  close(connection);
  world.shards.advance(milliseconds(10));
  const auto asked_at = world.now();
  EXPECT_EQ(world.call(metadata_of("here"), 12).topics.size(), 1U);
  EXPECT_EQ(world.call(protocol::MetadataRequest(), 12).brokers.size(), 2U);
  EXPECT_LT(world.now() - asked_at, milliseconds(10));
}

TEST_P(Failover, MetadataWaitsAtMostASecondForASilentBrokerWhichIsNotFenced) {
  lose_connection_and_ask();
  world.shards.advance(milliseconds(900));
  EXPECT_EQ(broker_counts, (std::vector<std::size_t>{2, 2}));
  const auto asked_at = world.now();
  EXPECT_EQ(world.call(metadata_of("there"), 12).brokers.size(), 2U);
  EXPECT_LT(world.now() - asked_at, milliseconds(10));
}

TEST(LeaderHint, AFormerLeaderNamesTheNewOneInAProduceResponse) {
  NodeWorld other(1);  // owns the records of the request
  ReplicaWorld world(2, 1);
  world.create_topic("t", {1, 2});
  world.elect("t", 2);
  world.advance(milliseconds(100));
  const auto request = other.produce_request("t", 0, {});
  const auto response = world.call(1, request, 10);
  const auto& row = response.responses.at(0).partition_responses.at(0);
  EXPECT_EQ(protocol::error_code_from(row.error_code), protocol::ErrorCode::kNotLeaderOrFollower);
  EXPECT_EQ(row.current_leader.leader_id, 2);
  EXPECT_EQ(row.current_leader.leader_epoch, world.partition("t").leader_epoch);
  ASSERT_EQ(response.node_endpoints.size(), 1U);
  EXPECT_EQ(response.node_endpoints[0].node_id, 2);
  EXPECT_EQ(world.call(1, request, 9).responses.at(0).partition_responses.at(0).error_code, row.error_code);
}

}  // namespace
}  // namespace dohle::broker
