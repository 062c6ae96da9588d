// Dynamic broker settings through a whole node: each test observes the behavior that a setting controls.
#include <chrono>
#include <deque>
#include <optional>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include <protocol/messages/consumer_group_heartbeat_request.h>
#include <protocol/messages/find_coordinator_request.h>
#include <protocol/messages/incremental_alter_configs_request.h>
#include <protocol/messages/produce_response.h>
#include <protocol/messages/share_group_heartbeat_request.h>
#include <protocol/messages/streams_group_heartbeat_request.h>
#include <records/builder.h>

#include "node_world.h"

namespace dohle::broker {
namespace {

class DynamicConfigTest : public ::testing::TestWithParam<std::size_t> {
 protected:
  using ErrorCode = protocol::ErrorCode;
  static constexpr const char* kCluster = "";
  static constexpr const char* kThisBroker = "1";

  void start() {
    world_.start();
    ASSERT_EQ(world_.create_topic("t", 1), ErrorCode::kNone);
  }
  void restart() {
    world_.stop();
    world_.start();
  }
  void wait(int seconds) { world_.shards.advance(std::chrono::seconds(seconds)); }

  // Deletes the setting if `value` is null.
  void alter(const char* broker, const std::string& name, const char* value) {
    protocol::IncrementalAlterConfigsRequest request;
    auto& resource = request.resources.emplace_back();
    resource.resource_type = 4;
    resource.resource_name = Text(broker);
    auto& entry = resource.configs.emplace_back();
    entry.name = name;
    entry.config_operation = value == nullptr ? 1 : 0;
    entry.value = value == nullptr ? std::nullopt : std::optional(Text(value));
    ASSERT_EQ(world_.call(request, 1).responses.at(0).error_code, 0) << name;
    wait(1);
  }

  // Version 11 is the last one with which a partition only verifies a transaction.
  ErrorCode produce(const std::string& topic, records::BatchBuilder& builder, bool is_transactional = false) {
    builder.build_onto(batches_.emplace_back());
    auto request = world_.produce_request(topic, 0, {});
    if (is_transactional) request.transactional_id = Text("unknown");
    request.topic_data[0].partition_data[0].records = protocol::Records::view(batches_.back());
    return protocol::error_code_from(world_.call(request, 11).responses.at(0).partition_responses.at(0).error_code);
  }
  bool accepts_unknown_transaction() {
    records::BatchBuilder builder(
        {.producer_id = ProducerId(++serial_), .producer_epoch = 0, .base_sequence = 0, .transactional = true});
    builder.append(runtime::ManualClock::kStartWallMs, std::nullopt, as_bytes("value"));
    return produce("t", builder, true) == ErrorCode::kNone;
  }

  // Writes 3000 distinct keys to a new compacted topic, in about ten segments.
  void fill_compacted_topic() {
    const std::string topic = "c" + std::to_string(++serial_);
    ASSERT_EQ(world_.create_topic(topic, 1, {{"cleanup.policy", "compact"}, {"internal.segment.bytes", "4096"}}),
              ErrorCode::kNone);
    for (int batch = 0; batch < 30; ++batch) {
      records::BatchBuilder builder({});
      for (int i = 0; i < 100; ++i) {
        builder.append(runtime::ManualClock::kStartWallMs, as_bytes(std::to_string(batch * 100 + i)), as_bytes("v"));
      }
      ASSERT_EQ(produce(topic, builder), ErrorCode::kNone);
    }
  }
  double cleaner_buffer_percent() { return world_.scrape().at("kafka_log_logcleaner_max_buffer_utilization_percent"); }

  // Sends the first heartbeat of a new member until the coordinator is ready. Returns the member's epoch.
  template <typename Request>
  std::int32_t join(Request request, std::int16_t version, const std::string& group) {
    const std::string member = "m" + std::to_string(++serial_);
    request.group_id = Text(group);
    request.member_id = Text(member);
    protocol::FindCoordinatorRequest find;
    find.coordinator_keys.emplace_back(group);
    std::int16_t error = 0;
    for (int i = 0; i < 100; ++i) {
      (void)world_.call(find, 4);
      const auto response = world_.call(request, version);
      error = response.error_code;
      if (error == 0) return response.member_epoch;
      world_.shards.advance(std::chrono::milliseconds(20));
    }
    ADD_FAILURE() << "cannot join " << group << ": error " << error;
    return -1;
  }
  template <typename Request>
  void check_assignment_interval(const std::string& setting, const Request& request, std::int16_t version) {
    const auto reassigns_after_two_seconds = [&] {
      const std::string group = "g" + std::to_string(++serial_);
      const std::int32_t first = join(request, version, group);
      wait(2);
      return join(request, version, group) > first;
    };
    start();
    EXPECT_TRUE(reassigns_after_two_seconds());
    alter(kCluster, setting, "15000");
    EXPECT_FALSE(reassigns_after_two_seconds());
    restart();
    EXPECT_FALSE(reassigns_after_two_seconds());
    alter(kCluster, setting, nullptr);
    EXPECT_TRUE(reassigns_after_two_seconds());
  }

  // Sends ApiVersions, version 0.
  static runtime::Task<bool> gets_response(runtime::Connection* connection) {
    const std::vector<std::uint8_t> frame{0, 0, 0, 10, 0, 18, 0, 0, 0, 0, 0, 1, 0, 0};
    runtime::Fragments request;
    request.emplace_back(Slice::copy_of(frame));
    const auto written = co_await connection->write(std::move(request));
    if (!written) co_return false;
    std::vector<std::uint8_t> response(4096);
    const auto received = co_await connection->read_some(response);
    co_return received && *received > 0;
  }
  bool accepts_connection() {
    auto connection = world_.raw_connection();
    const bool is_served = world_.shards.run(0, [&] { return gets_response(connection.get()); });
    const auto scope = world_.shards.enter(0);
    connection.reset();
    return is_served;
  }

  std::deque<std::vector<std::uint8_t>> batches_;
  int serial_ = 0;
  NodeWorld world_{GetParam(),
                   {{"metrics.listener", "127.0.0.1:0"},
                    {"group.streams.initial.rebalance.delay.ms", "0"},
                    {"share.coordinator.state.topic.num.partitions", "1"},
                    {"share.coordinator.state.topic.replication.factor", "1"},
                    {"share.coordinator.state.topic.min.isr", "1"},
                    {"producer.id.expiration.check.interval.ms", "1000"}}};
};
INSTANTIATE_TEST_SUITE_P(Shards, DynamicConfigTest, ::testing::Values(1, 4));

TEST_P(DynamicConfigTest, TransactionVerificationFollowsBrokerThenClusterThenFile) {
  const std::string setting = "transaction.partition.verification.enable";
  start();
  EXPECT_FALSE(accepts_unknown_transaction());
  alter(kCluster, setting, "false");
  EXPECT_TRUE(accepts_unknown_transaction());
  alter(kThisBroker, setting, "true");
  EXPECT_FALSE(accepts_unknown_transaction());
  alter(kThisBroker, setting, nullptr);
  EXPECT_TRUE(accepts_unknown_transaction());
  restart();
  EXPECT_TRUE(accepts_unknown_transaction());
  alter(kCluster, setting, nullptr);
  EXPECT_FALSE(accepts_unknown_transaction());
}

TEST_P(DynamicConfigTest, ProducerIdExpirationAppliesToOpenLogsAndAtStartup) {
  const std::string setting = "producer.id.expiration.ms";
  const auto write = [&](std::int32_t sequence) {
    return world_.produce("t", 0, {.producer_id = 7, .base_sequence = sequence}).error;
  };
  world_.set(setting, "5000");
  start();
  alter(kCluster, setting, "1000");
  alter(kThisBroker, setting, "86400000");
  ASSERT_EQ(write(0), ErrorCode::kNone);
  wait(10);
  EXPECT_EQ(write(5), ErrorCode::kOutOfOrderSequenceNumber);
  restart();
  EXPECT_EQ(write(5), ErrorCode::kOutOfOrderSequenceNumber);
  alter(kCluster, setting, nullptr);
  alter(kThisBroker, setting, nullptr);
  wait(10);
  EXPECT_EQ(write(5), ErrorCode::kNone);
}

TEST_P(DynamicConfigTest, ShorterBackoffWakesTheCleaner) {
  world_.set("log.cleaner.backoff.ms", "3600000");
  start();
  fill_compacted_topic();
  alter(kCluster, "log.cleaner.dedupe.buffer.size", "2097152");
  wait(20);
  EXPECT_EQ(cleaner_buffer_percent(), 0);
  alter(kCluster, "log.cleaner.backoff.ms", "500");
  wait(5);
  EXPECT_GT(cleaner_buffer_percent(), 1);  // below 0.3 with the default buffer
}

TEST_P(DynamicConfigTest, CleanerUsesStoredSettingsAfterRestart) {
  world_.set("log.cleaner.backoff.ms", "3600000");
  start();
  alter(kCluster, "log.cleaner.backoff.ms", "500");
  alter(kThisBroker, "log.cleaner.dedupe.buffer.size", "2097152");
  alter(kThisBroker, "log.cleaner.io.buffer.load.factor", "0.01");
  restart();
  fill_compacted_topic();
  wait(5);
  EXPECT_GT(cleaner_buffer_percent(), 0);
  EXPECT_LE(cleaner_buffer_percent(), 1.001);
}

TEST_P(DynamicConfigTest, ThrottlesTheCleaner) {
  world_.set("log.cleaner.backoff.ms", "3600000");
  start();
  ASSERT_EQ(world_.create_topic("c", 1, {{"cleanup.policy", "compact"}, {"internal.segment.bytes", "1000000"}}),
            ErrorCode::kNone);
  const std::string value(900'000, 'v');
  for (int i = 0; i < 8; ++i) {  // more than one step of the cleaner
    records::BatchBuilder builder({});
    builder.append(runtime::ManualClock::kStartWallMs, as_bytes("key"), as_bytes(value));
    ASSERT_EQ(produce("c", builder), ErrorCode::kNone);
  }
  alter(kCluster, "log.cleaner.io.max.bytes.per.second", "4000000");
  alter(kCluster, "log.cleaner.backoff.ms", "500");
  wait(30);
  EXPECT_GT(world_.scrape().at("kafka_log_logcleaner_max_clean_time_secs"), 1);
}

TEST_P(DynamicConfigTest, SurvivesExtremeCleanerSettings) {
  start();
  alter(kCluster, "log.cleaner.threads", "0");
  alter(kCluster, "log.cleaner.io.buffer.load.factor", "1e-15");
  alter(kCluster, "log.cleaner.backoff.ms", "9223372036854775807");
  restart();
  fill_compacted_topic();
  alter(kCluster, "log.cleaner.backoff.ms", "500");
  wait(5);
  EXPECT_EQ(world_.produce("t", 0).error, ErrorCode::kNone);
}

TEST_P(DynamicConfigTest, AppliesConsumerAssignmentInterval) {
  protocol::ConsumerGroupHeartbeatRequest request;
  request.rebalance_timeout_ms = 60'000;
  request.subscribed_topic_names = std::vector<Text>{Text("t")};
  request.topic_partitions.emplace();
  check_assignment_interval("group.consumer.assignment.interval.ms", request, 1);
}

TEST_P(DynamicConfigTest, AppliesShareAssignmentInterval) {
  protocol::ShareGroupHeartbeatRequest request;
  request.subscribed_topic_names = std::vector<Text>{Text("t")};
  check_assignment_interval("group.share.assignment.interval.ms", request, 1);
}

TEST_P(DynamicConfigTest, AppliesStreamsAssignmentInterval) {
  protocol::StreamsGroupHeartbeatRequest request;
  request.rebalance_timeout_ms = 60'000;
  request.process_id = Text("process");
  request.active_tasks.emplace();
  request.standby_tasks.emplace();
  request.warmup_tasks.emplace();
  auto& subtopology = request.topology.emplace().subtopologies.emplace_back();
  subtopology.subtopology_id = "0";
  subtopology.source_topics.emplace_back("t");
  check_assignment_interval("group.streams.assignment.interval.ms", request, 0);
}

TEST_P(DynamicConfigTest, GroupCoordinatorFollowsMessageMaxBytes) {
  const std::string long_name(20'000, 'r');
  protocol::ConsumerGroupHeartbeatRequest request;
  request.rebalance_timeout_ms = 60'000;
  request.subscribed_topic_names = std::vector<Text>{Text("t")};
  request.topic_partitions.emplace();
  request.rack_id = Text(long_name);
  world_.set("message.max.bytes", "10000");
  start();
  alter(kCluster, "message.max.bytes", "100000");
  EXPECT_GT(join(request, 1, "g"), 0);
}

TEST_P(DynamicConfigTest, ConnectionLimitRejectsClientsButDoesNotStopTheNode) {
  start();
  alter(kCluster, "max.connections.per.ip", "1");  // the connection of alter() is open
  EXPECT_FALSE(accepts_connection());
  alter(kCluster, "max.connections.per.ip", nullptr);
  EXPECT_TRUE(accepts_connection());
  alter(kCluster, "max.connections.per.ip.overrides", "192.0.2.1:1");
  alter(kCluster, "max.connections.per.ip", "0");
  restart();
  EXPECT_FALSE(accepts_connection());
}

TEST_P(DynamicConfigTest, ConnectionCreationRateDelaysClients) {
  start();
  const auto time_to_connect = [this](int count) {
    const auto before = world_.now();
    for (int i = 0; i < count; ++i) EXPECT_TRUE(accepts_connection());
    return std::chrono::round<std::chrono::seconds>(world_.now() - before).count();
  };
  EXPECT_EQ(time_to_connect(50), 0);
  alter(kCluster, "max.connection.creation.rate", "2");
  EXPECT_EQ(time_to_connect(50), 15);  // the quota's window allows the first 20 at once
  alter(kCluster, "max.connection.creation.rate", nullptr);
  EXPECT_EQ(time_to_connect(50), 0);
  alter(kThisBroker, "listener.name.plaintext.max.connection.creation.rate", "0");
  EXPECT_EQ(time_to_connect(5), 5);
}

TEST_P(DynamicConfigTest, DecompressedRecordLimitAppliesToCompressedBatches) {
  using records::CompressionType;
  start();
  ASSERT_EQ(world_.create_topic("recompressed", 1, {{"compression.type", "snappy"}}), ErrorCode::kNone);
  // A record has 7 bytes besides a value of these sizes.
  const auto error_for = [this](const std::string& topic, CompressionType type, std::size_t record_bytes) {
    records::BatchBuilder builder({.compression = {type, std::nullopt}});
    for (const std::size_t size : {std::size_t{600}, record_bytes - 7, std::size_t{600}}) {
      builder.append(runtime::ManualClock::kStartWallMs, std::nullopt, as_bytes(std::string(size, 'v')));
    }
    return produce(topic, builder);
  };
  alter(kCluster, "max.decompressed.message.bytes", "1000");
  for (const char* topic : {"t", "recompressed"}) {
    EXPECT_EQ(error_for(topic, CompressionType::kNone, 1001), ErrorCode::kNone);
    for (const auto type : {CompressionType::kGzip, CompressionType::kSnappy, CompressionType::kLz4}) {
      EXPECT_EQ(error_for(topic, type, 1000), ErrorCode::kNone) << topic;
      EXPECT_EQ(error_for(topic, type, 1001), ErrorCode::kInvalidRecord) << topic;
    }
  }
  alter(kCluster, "max.decompressed.message.bytes", nullptr);
  EXPECT_EQ(error_for("t", CompressionType::kGzip, 1001), ErrorCode::kNone);
}

TEST_P(DynamicConfigTest, ListenerConnectionLimitDelaysClientsUntilItIsRaised) {
  start();
  alter(kThisBroker, "listener.name.plaintext.max.connections", "1");  // the connection of alter() is open
  const double open = world_.scrape().at("dohle_connections");
  auto waiting = world_.raw_connection();
  wait(1);
  EXPECT_EQ(world_.scrape().at("dohle_connections"), open);
  const std::string problem = R"(dohle_node_problem{condition="connections_full"})";
  EXPECT_EQ(world_.scrape().at(problem), 1);
  alter(kThisBroker, "listener.name.plaintext.max.connections", nullptr);
  EXPECT_EQ(world_.scrape().at(problem), 0);
  EXPECT_EQ(world_.scrape().at("dohle_connections"), open + 1);
  const auto scope = world_.shards.enter(0);
  waiting.reset();
}

}  // namespace
}  // namespace dohle::broker
