// A topic that comes into being because a client names it: who asked first may write at once.
#include <gtest/gtest.h>

#include <protocol/messages/metadata_request.h>

#include "node_world.h"

namespace dohle::broker {
namespace {

using protocol::ErrorCode;
constexpr std::int16_t kVersion = 9;

protocol::MetadataRequest about(const std::vector<std::string>& topics, bool may_create = true) {
  protocol::MetadataRequest request;
  request.allow_auto_topic_creation = may_create;
  for (const std::string& topic : topics) request.topics->emplace_back().name = Text(topic);
  return request;
}

class FirstUse : public ::testing::TestWithParam<std::size_t> {
 protected:
  FirstUse() : world(GetParam(), {{"num.partitions", "3"}}) { world.start(); }
  NodeWorld world;
};
INSTANTIATE_TEST_SUITE_P(Shards, FirstUse, ::testing::Values(1, 4));

TEST_P(FirstUse, AnswersWithThePartitions) {
  const auto answer = world.call(about({"fresh", "another"}), kVersion);
  ASSERT_EQ(answer.topics.size(), 2U);
  for (const auto& topic : answer.topics) {
    EXPECT_EQ(topic.error_code, 0);
    ASSERT_EQ(topic.partitions.size(), 3U);
    for (const auto& partition : topic.partitions) EXPECT_EQ(partition.leader_id, 1);
  }
  for (std::int32_t partition = 0; partition < 3; ++partition) {
    EXPECT_EQ(world.produce("fresh", partition).error, ErrorCode::kNone);
  }
}

TEST_P(FirstUse, AnswersEverybodyWhoAsksMeanwhile) {
  std::size_t answered = 0;
  constexpr std::size_t kClients = 5;
  for (std::size_t i = 0; i < kClients; ++i) {
    world.start_call(about({"shared"}), kVersion, i, [&answered](const protocol::MetadataResponse& answer) {
      EXPECT_EQ(answer.topics.at(0).partitions.size(), 3U);
      ++answered;
    });
  }
  world.shards.run_until([&answered] { return answered == kClients; });
}

TEST_P(FirstUse, KeepsTheErrorOfWhatIsNotCreated) {
  ASSERT_EQ(world.create_topic("a.b", 1), ErrorCode::kNone);
  const auto unknown = number(ErrorCode::kUnknownTopicOrPartition);
  EXPECT_EQ(world.call(about({"a_b"}), kVersion).topics.at(0).error_code, unknown);  // it collides
  EXPECT_EQ(world.call(about({"new"}, false), kVersion).topics.at(0).error_code, unknown);
  EXPECT_EQ(world.call(about({"new"}, false), kVersion).topics.at(0).error_code, unknown);
}

}  // namespace
}  // namespace dohle::broker
