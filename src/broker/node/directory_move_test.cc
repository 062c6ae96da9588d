// Replicas that move between the log directories of a node, while clients go on.
#include <gtest/gtest.h>

#include <protocol/messages/alter_replica_log_dirs_request.h>
#include <protocol/messages/describe_log_dirs_request.h>
#include <protocol/messages/incremental_alter_configs_request.h>

#include "node_world.h"

namespace dohle::broker {
namespace {

using protocol::ErrorCode;
using std::chrono::seconds;

class DirectoryMove : public testing::TestWithParam<std::size_t> {
 protected:
  NodeWorld world{GetParam(), {{"log.dirs", "/data,/more"}, {"metadata.log.dir", "/data"}}};

  ErrorCode move(const std::string& topic, std::int32_t partition, const std::string& to) {
    protocol::AlterReplicaLogDirsRequest request;
    auto& directory = request.dirs.emplace_back();
    directory.path = to;
    auto& named = directory.topics.emplace_back();
    named.name = topic;
    named.partitions = {partition};
    const auto answer = world.call(request, 2);
    return protocol::error_code_from(answer.results.at(0).partitions.at(0).error_code);
  }
  // Of moves between directories, in bytes a second.
  ErrorCode set_rate(const std::string& rate) {
    constexpr std::int8_t kBroker = 4;
    protocol::IncrementalAlterConfigsRequest request;
    auto& resource = request.resources.emplace_back();
    resource.resource_type = kBroker;
    auto& config = resource.configs.emplace_back();
    config.name = "replica.alter.log.dirs.io.max.bytes.per.second";
    config.value = Text(rate);
    return protocol::error_code_from(world.call(request, 1).responses.at(0).error_code);
  }
  // "/data /more*": where the partition has a replica; with a star one that is on its way there.
  std::string places(const std::string& topic, std::int32_t partition) {
    protocol::DescribeLogDirsRequest request;
    request.topics = std::nullopt;
    std::string out;
    for (const auto& directory : world.call(request, 4).results) {
      for (const auto& one : directory.topics) {
        for (const auto& row : one.partitions) {
          if (one.name.get() != topic || row.partition_index != partition) continue;
          out += (out.empty() ? "" : " ") + directory.log_dir.str() + (row.is_future_key ? "*" : "");
        }
      }
    }
    return out;
  }
  void run_until_at(const std::string& topic, std::int32_t partition, const std::string& place) {
    for (int i = 0; i < 200 && places(topic, partition) != place; ++i)
      world.shards.advance(std::chrono::milliseconds(50));
    ASSERT_EQ(places(topic, partition), place);
  }
  std::int64_t count_batches(const std::string& topic, std::int32_t partition) {
    std::int64_t next = 0;
    for (;;) {
      const auto read = world.fetch(topic, partition, next);
      EXPECT_EQ(read.error, ErrorCode::kNone);
      if (read.base_offsets.empty()) return next;
      for (const std::int64_t base : read.base_offsets) EXPECT_EQ(base, next++);
    }
  }
};
INSTANTIATE_TEST_SUITE_P(Shards, DirectoryMove, testing::Values(1, 4));

TEST_P(DirectoryMove, TakesEverythingAlong) {
  world.start();
  ASSERT_EQ(world.create_topic("t", 2, {{"segment.bytes", "1048576"}}), ErrorCode::kNone);
  const std::int32_t partition = world.partition_in("t", "/data");
  std::int64_t written = 0;
  const auto write = [&](int count) {
    for (int i = 0; i < count; ++i) {
      const auto done = world.produce(
          "t", partition, {.value_bytes = 20'000, .producer_id = 5, .base_sequence = static_cast<int>(written)});
      ASSERT_EQ(done.error, ErrorCode::kNone);
      ASSERT_EQ(done.base_offset, written++);
    }
  };
  write(200);
  EXPECT_EQ(move("t", partition, "/data"), ErrorCode::kNone);
  EXPECT_EQ(places("t", partition), "/data") << "where it is already";
  ASSERT_EQ(move("t", partition, "/more/"), ErrorCode::kNone);
  write(50);
  run_until_at("t", partition, "/more");
  write(50);
  EXPECT_EQ(count_batches("t", partition), written);
  ASSERT_EQ(move("t", partition, "/data"), ErrorCode::kNone);
  run_until_at("t", partition, "/data");
  write(10);
  world.stop();
  world.start();
  EXPECT_EQ(places("t", partition), "/data");
  EXPECT_EQ(count_batches("t", partition), written);
  write(10);
  world.stop();
}

TEST_P(DirectoryMove, WaitsForItsThrottleAndCanBeCalledOff) {
  world.start();
  ASSERT_EQ(world.create_topic("t", 2), ErrorCode::kNone);
  const std::int32_t partition = world.partition_in("t", "/data");
  for (int i = 0; i < 40; ++i)
    ASSERT_EQ(world.produce("t", partition, {.value_bytes = 100'000}).error, ErrorCode::kNone);
  ASSERT_EQ(set_rate("100000"), ErrorCode::kNone);
  ASSERT_EQ(move("t", partition, "/more"), ErrorCode::kNone);
  world.shards.advance(seconds(10));
  EXPECT_EQ(places("t", partition), "/data /more*");
  ASSERT_EQ(move("t", partition, "/data"), ErrorCode::kNone);
  EXPECT_EQ(places("t", partition), "/data");

  ASSERT_EQ(move("t", partition, "/more"), ErrorCode::kNone);
  world.shards.advance(seconds(5));
  world.stop();
  world.start();
  EXPECT_EQ(places("t", partition), "/data /more*") << "a stop only interrupts it";
  ASSERT_EQ(set_rate("100000000"), ErrorCode::kNone);
  run_until_at("t", partition, "/more");
  EXPECT_EQ(count_batches("t", partition), 40);
  world.stop();
}

TEST_P(DirectoryMove, RefusesWhatIsNotThere) {
  world.start();
  ASSERT_EQ(world.create_topic("t", 1), ErrorCode::kNone);
  EXPECT_EQ(move("t", 0, "/nowhere"), ErrorCode::kLogDirNotFound);
  EXPECT_EQ(move("t", 7, "/more"), ErrorCode::kUnknownTopicOrPartition);
  EXPECT_EQ(move("nothing", 0, "/more"), ErrorCode::kUnknownTopicOrPartition);
  world.stop();
}

TEST_P(DirectoryMove, EndsWithItsTopic) {
  world.start();
  ASSERT_EQ(world.create_topic("t", 2), ErrorCode::kNone);
  const std::int32_t partition = world.partition_in("t", "/data");
  for (int i = 0; i < 20; ++i)
    ASSERT_EQ(world.produce("t", partition, {.value_bytes = 100'000}).error, ErrorCode::kNone);
  ASSERT_EQ(set_rate("1000"), ErrorCode::kNone);
  ASSERT_EQ(move("t", partition, "/more"), ErrorCode::kNone);
  world.shards.advance(seconds(2));
  ASSERT_EQ(world.delete_topic("t"), ErrorCode::kNone);
  ASSERT_EQ(world.create_topic("t", 2), ErrorCode::kNone);
  world.shards.advance(seconds(100));
  EXPECT_EQ(places("t", partition).find('*'), std::string::npos);
  EXPECT_EQ(count_batches("t", partition), 0);
  world.stop();
}

}  // namespace
}  // namespace dohle::broker
