// Clients that use more than their quota wait, on whichever shard they are (KIP-13, KIP-219).
#include <array>

#include <gtest/gtest.h>

#include <protocol/messages/alter_client_quotas_request.h>
#include <protocol/messages/metadata_request.h>
#include <protocol/messages/produce_response.h>

#include "node_world.h"

namespace dohle::broker {
namespace {

using protocol::ErrorCode;
using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr std::size_t kRecordBytes = 10'000;

class Quotas : public ::testing::TestWithParam<std::size_t> {
 protected:
  Quotas() : world(GetParam(), {{"metrics.listener", "127.0.0.1:9404"}}) {
    world.start();
    EXPECT_EQ(world.create_topic("t", 4), ErrorCode::kNone);
  }
  // The default of all users, or of all addresses.
  void set(const std::string& key, double value, const std::string& type = "user") {
    protocol::AlterClientQuotasRequest request;
    auto& entry = request.entries.emplace_back();
    entry.entity.push_back({Text(type), std::nullopt, {}});
    entry.ops.push_back({Text(key), value, false, {}});
    ASSERT_EQ(world.call(request, 1).entries.at(0).error_code, 0);
  }
  // From connections that lie on different shards.
  std::int32_t produce(std::size_t connection) {
    const auto request =
        world.produce_request("t", static_cast<std::int32_t>(connection % 4), {.value_bytes = kRecordBytes});
    return world.call(request, NodeWorld::kProduceVersion, connection).throttle_time_ms;
  }
  NodeWorld world;
};
INSTANTIATE_TEST_SUITE_P(Shards, Quotas, ::testing::Values(1, 4));

TEST_P(Quotas, OfProducersHoldForAllShardsTogether) {
  EXPECT_EQ(produce(0), 0);
  set("producer_byte_rate", 10'000);
  const auto began = world.now();
  for (std::size_t i = 0; i < 9; ++i) EXPECT_EQ(produce(i % 4), 0) << "in a burst of ten seconds";
  std::int32_t longest = 0;
  for (std::size_t i = 0; i < 20; ++i) longest = std::max(longest, produce(i % 4));
  EXPECT_GT(longest, 0);
  // 29 records of 10 kB are 29 s at the rate; 10 of them are free, and the last few are still to be waited for.
  EXPECT_GE(world.now() - began, seconds(12));
  EXPECT_LE(world.now() - began, seconds(22));
  const auto metrics = world.scrape();
  EXPECT_GT(metrics.at(R"(kafka_server_produce_byte_rate{user="ANONYMOUS",client_id=""})"), 5'000);
  EXPECT_GT(metrics.at(R"(kafka_server_produce_throttle_time{user="ANONYMOUS",client_id=""})"), 0);
}

TEST_P(Quotas, ShortLivedProducersReachKafkasThrottle) {
  set("producer_byte_rate", 10'000);
  std::int32_t throttle_ms = 0;
  for (std::size_t connection = 1; connection <= 200; ++connection) {
    throttle_ms = produce(connection);
    world.shards.advance(milliseconds(500));
  }
  EXPECT_NEAR(throttle_ms, 10'000, 1'500) << "one window, at twice the quota";
}

TEST_P(Quotas, OfConsumersHold) {
  for (std::size_t i = 0; i < 20; ++i) EXPECT_EQ(produce(0), 0);
  set("consumer_byte_rate", 5'000);
  const auto began = world.now();
  std::int64_t offset = 0;
  while (offset < 20) {
    const auto fetched = world.fetch("t", 0, offset, 0, 10'000);
    ASSERT_EQ(fetched.error, ErrorCode::kNone);
    offset += static_cast<std::int64_t>(fetched.base_offsets.size());
  }
  // 200 kB are 40 s at the rate, of which 10 are free.
  EXPECT_GE(world.now() - began, seconds(25));
  EXPECT_LE(world.now() - began, seconds(40));
}

TEST_P(Quotas, ManyConsumersShareOneBurstAndLeaveNoDebt) {
  for (std::size_t i = 0; i < 4; ++i) EXPECT_EQ(produce(0), 0);
  set("consumer_byte_rate", 10'000);
  const auto fetch = [this](std::size_t connection) {
    return world.fetch("t", 0, 0, 0, 1 << 20, connection).base_offsets.size();
  };
  const auto began = world.now();
  std::size_t records = 0;
  for (std::size_t connection = 1; connection <= 30; ++connection) records += fetch(connection);
  EXPECT_EQ(records, 12U) << "the third response crosses the burst of ten records";
  EXPECT_EQ(fetch(30), 4U);
  EXPECT_GE(world.now() - began, seconds(2));
  EXPECT_LE(world.now() - began, seconds(3));
}

TEST_P(Quotas, OfConnectionsCloseWhatIsTooMuch) {
  set("connection_creation_rate", 1, "ip");
  std::vector<std::unique_ptr<runtime::Connection>> connections;
  for (int i = 0; i < 12; ++i) connections.push_back(world.raw_connection());
  const auto began = world.now();
  std::array<std::uint8_t, 1> nothing{};
  const auto read = world.shards.run(0, [&] { return connections.back()->read_some(nothing); });
  EXPECT_EQ(read.value_or(0), 0U);
  EXPECT_GE(world.now() - began, milliseconds(900)) << "its client would be back at once";
  EXPECT_LE(world.now() - began, seconds(2));
  EXPECT_EQ(produce(0), 0) << "who is connected stays so";
}

TEST_P(Quotas, HoldUpNoOtherRequestWithoutOne) {
  set("producer_byte_rate", 1);
  EXPECT_GT(produce(1), 1'000'000);
  const auto began = world.now();
  protocol::MetadataRequest request;
  EXPECT_EQ(world.call(request, 9, 2).throttle_time_ms, 0);
  EXPECT_LT(world.now() - began, seconds(1));
}

}  // namespace
}  // namespace dohle::broker
