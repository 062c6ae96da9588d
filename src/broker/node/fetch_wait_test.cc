// When a Fetch that wants much, fetch.min.bytes, is answered.
#include <gtest/gtest.h>
#include <protocol/messages/fetch_request.h>

#include "node_world.h"

namespace dohle::broker {
namespace {

using protocol::ErrorCode;

constexpr std::int32_t kMostBytes = 1 << 20;
constexpr std::int32_t kMaxWaitMs = 5000;

class FetchWait : public ::testing::TestWithParam<std::size_t> {
 protected:
  FetchWait() : world(GetParam(), {{"metrics.listener", "127.0.0.1:0"}}) {
    world.start();
    EXPECT_EQ(world.create_topic("t", 1, {{"segment.bytes", "1048576"}}), ErrorCode::kNone);
  }
  // How long a reader waited that wants as many bytes as it may have.
  runtime::Duration wait_for_all(std::int64_t offset) {
    protocol::FetchRequest request;
    request.min_bytes = kMostBytes;
    request.max_wait_ms = kMaxWaitMs;
    auto& topic = request.topics.emplace_back();
    topic.topic = "t";
    auto& part = topic.partitions.emplace_back();
    part.fetch_offset = offset;
    part.partition_max_bytes = kMostBytes;
    const auto before = world.now();
    const auto answer = world.call(request, NodeWorld::kFetchVersion);
    EXPECT_GT(answer.responses.at(0).partitions.at(0).records->size(), 0U);
    return world.now() - before;
  }
  void produce(int batches) {
    for (int i = 0; i < batches; ++i) {
      ASSERT_EQ(world.produce("t", 0, {.value_bytes = 400'000}).error, ErrorCode::kNone);
    }
  }

  NodeWorld world;
};
INSTANTIATE_TEST_SUITE_P(Shards, FetchWait, ::testing::Values(1, 4));

// Of 1 MiB at most two of these batches come whole, and a segment holds two.
TEST_P(FetchWait, NobodyWaitsForMoreThanFits) {
  produce(8);
  for (std::int64_t offset = 0; offset < 6; ++offset) {
    EXPECT_LT(wait_for_all(offset), std::chrono::milliseconds(100)) << "from the file, " << offset;
  }
  produce(8);
  for (std::int64_t offset = 8; offset < 14; ++offset) {
    EXPECT_LT(wait_for_all(offset), std::chrono::milliseconds(100)) << "from memory, " << offset;
  }
  EXPECT_GE(wait_for_all(15), std::chrono::milliseconds(kMaxWaitMs));
}

TEST_P(FetchWait, NobodyWaitsForAClientThatHasGone) {
  const auto served = [&] { return world.scrape()["kafka_network_requestmetrics_requests_total{request=\"Fetch\"}"]; };
  constexpr std::size_t kConnection = 1;
  protocol::FetchRequest request;
  request.min_bytes = 1;
  request.max_wait_ms = 3'600'000;
  auto& topic = request.topics.emplace_back();
  topic.topic = "t";
  topic.partitions.emplace_back().partition_max_bytes = kMostBytes;
  world.start_call(request, NodeWorld::kFetchVersion, kConnection, [](const auto&) { FAIL(); });
  world.shards.advance(std::chrono::seconds(1));
  EXPECT_EQ(served(), 0);
  world.shards.run(0, [&] { return world.connection(kConnection).close(); });
  world.shards.advance(std::chrono::seconds(1));
  EXPECT_EQ(served(), 1);
}

}  // namespace
}  // namespace dohle::broker
