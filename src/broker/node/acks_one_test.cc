// A record that was acknowledged with acks=1 is visible to the next request, although its flush takes time.
#include <gtest/gtest.h>

#include <chrono>

#include <protocol/messages/delete_records_request.h>
#include <protocol/messages/list_offsets_request.h>

#include "node_world.h"

namespace dohle::broker {
namespace {

class AcksOne : public ::testing::TestWithParam<std::size_t> {
 protected:
  static constexpr std::chrono::milliseconds kSync{200};
  static constexpr std::int32_t kPartitions = 4;

  AcksOne() : world(GetParam()) {
    world.start();
    EXPECT_EQ(world.create_topic("t", kPartitions), protocol::ErrorCode::kNone);
    world.files().slow_down({runtime::FileOperation::kSync, "/data", kSync});
  }
  // Two records, which need a flush each.
  void produce_without_waiting(std::int32_t partition) {
    const auto began = world.now();
    EXPECT_EQ(world.produce("t", partition, {}, 1).base_offset, 0);
    EXPECT_EQ(world.produce("t", partition, {}, 1).base_offset, 1);
    EXPECT_LT(world.now() - began, kSync);
  }
  NodeWorld world;
};
INSTANTIATE_TEST_SUITE_P(Shards, AcksOne, ::testing::Values(1, 4));

TEST_P(AcksOne, ListOffsetsSeesIt) {
  for (std::int32_t partition = 0; partition < kPartitions; ++partition) {
    produce_without_waiting(partition);
    protocol::ListOffsetsRequest request;
    request.replica_id = -1;
    request.isolation_level = static_cast<std::int8_t>(partition % 2);
    auto& topic = request.topics.emplace_back();
    topic.name = "t";
    auto& row = topic.partitions.emplace_back();
    row.partition_index = partition;
    row.timestamp = -1;
    EXPECT_EQ(world.call(request, 7).topics.at(0).partitions.at(0).offset, 2);
  }
}

TEST_P(AcksOne, DeleteRecordsSeesIt) {
  for (std::int32_t partition = 0; partition < kPartitions; ++partition) {
    produce_without_waiting(partition);
    protocol::DeleteRecordsRequest request;
    request.timeout_ms = 30'000;
    auto& topic = request.topics.emplace_back();
    topic.name = "t";
    auto& row = topic.partitions.emplace_back();
    row.partition_index = partition;
    row.offset = partition % 2 == 0 ? 2 : -1;
    EXPECT_EQ(world.call(request, 2).topics.at(0).partitions.at(0).low_watermark, 2);
  }
}

TEST_P(AcksOne, FetchSeesItOnceItIsDurable) {
  for (std::int32_t partition = 0; partition < kPartitions; ++partition) {
    const auto began = world.now();
    produce_without_waiting(partition);
    const Fetched fetched = world.fetch("t", partition, 0);
    EXPECT_EQ(fetched.high_watermark, 2);
    EXPECT_EQ(fetched.base_offsets.size(), 2U);
    EXPECT_GE(world.now() - began, kSync);
  }
}

TEST_P(AcksOne, FetchDoesNotWaitForUnacknowledgedRecords) {
  const auto began = world.now();
  const auto pending = world.start_produce("t", 0, {}, -1, 1);
  world.shards.run_until_idle();
  EXPECT_EQ(world.fetch("t", 0, 0).high_watermark, 0);
  EXPECT_LT(world.now() - began, kSync);
  world.shards.run_until([&] { return pending->has_value(); });
}

}  // namespace
}  // namespace dohle::broker
