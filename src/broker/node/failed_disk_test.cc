// A disk that fails under the metadata log: the node ends, and does not wait for a controller that cannot write.
#include <gtest/gtest.h>

#include <protocol/messages/create_topics_request.h>

#include "node_world.h"

namespace dohle::broker {
namespace {

class FailedDisk : public ::testing::TestWithParam<std::size_t> {};
INSTANTIATE_TEST_SUITE_P(Shards, FailedDisk, ::testing::Values(1, 4));

TEST_P(FailedDisk, OfTheMetadataEndsTheNodeAtOnce) {
  NodeWorld world(GetParam(), {{"log.dirs", "/data"}, {"metadata.log.dir", "/meta"}});
  world.start();
  ASSERT_EQ(world.create_topic("t", 2), protocol::ErrorCode::kNone);
  ASSERT_EQ(world.produce("t", 0).error, protocol::ErrorCode::kNone);
  world.files().inject({.operation = runtime::FileOperation::kSync, .path_part = "/meta"});
  protocol::CreateTopicsRequest request;
  auto& topic = request.topics.emplace_back();
  topic.name = "never";
  topic.num_partitions = 1;
  topic.replication_factor = 1;
  world.start_call(request, 7, 0, [](const protocol::CreateTopicsResponse&) {});
  world.shards.run_until_idle();
  const auto begin = world.now();
  world.stop();
  EXPECT_LT(world.now() - begin, runtime::Duration(std::chrono::seconds(1)));
}

TEST_P(FailedDisk, OfTheLastLogDirectoryLeavesAControllerRunning) {
  NodeWorld world(GetParam(), {{"log.dirs", "/data"}, {"metadata.log.dir", "/meta"}});
  world.start();
  ASSERT_EQ(world.create_topic("t", 1), protocol::ErrorCode::kNone);
  world.files().inject({.operation = runtime::FileOperation::kSync, .path_part = "/data"});
  EXPECT_NE(world.produce("t", 0).error, protocol::ErrorCode::kNone);
  world.shards.run_until_idle();
  EXPECT_TRUE(world.fatal_error.empty()) << world.fatal_error;
}

}  // namespace
}  // namespace dohle::broker
