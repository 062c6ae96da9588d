// Clients that are ahead of a leader's log get an error that resets or stops them only if that broker still leads.
#include <gtest/gtest.h>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include <protocol/messages/fetch_request.h>
#include <protocol/messages/list_offsets_request.h>
#include <runtime/random.h>

#include "replica_world.h"

namespace dohle::broker {
namespace {

using protocol::ErrorCode;
using std::chrono::seconds;

// The parameter is the number of shards.
class LeadershipCheckTest : public ::testing::TestWithParam<std::size_t> {};
INSTANTIATE_TEST_SUITE_P(Shards, LeadershipCheckTest, ::testing::Values(1, 4));

// The errors, by topic, of one Fetch from broker 1.
std::map<std::string, ErrorCode> fetch_all_at(ReplicaWorld& world, const std::map<std::string, std::int64_t>& offsets) {
  protocol::FetchRequest request;
  request.max_wait_ms = 0;
  for (const auto& [name, offset] : offsets) {
    auto& topic = request.topics.emplace_back();
    topic.topic = name;
    auto& partition = topic.partitions.emplace_back();
    partition.fetch_offset = offset;
    partition.partition_max_bytes = 1000;
  }
  std::map<std::string, ErrorCode> errors;
  const auto response = world.call(1, request, NodeWorld::kFetchVersion);
  for (const auto& topic : response.responses) {
    errors[topic.topic.str()] = protocol::error_code_from(topic.partitions.at(0).error_code);
  }
  return errors;
}

TEST_P(LeadershipCheckTest, AReplacedLeaderRedirectsClientsWithinItsSession) {
  ReplicaWorld world(3, GetParam());
  world.create_topic("t", {1, 2, 3});
  ASSERT_EQ(world.produce_in_order(1, "t", 0), ErrorCode::kNone);
  world.session(1).heard(world.now(), world.now());
  world.cut_off(1, true);
  world.give_up(1);
  ASSERT_EQ(world.produce_in_order(2, "t", 1), ErrorCode::kNone);
  ASSERT_FALSE(world.session(1).may_be_over(world.now()));
  EXPECT_EQ(world.fetch(1, "t", 2).error, ErrorCode::kNotLeaderOrFollower);
  EXPECT_EQ(world.produce_in_order(1, "t", 2), ErrorCode::kNotLeaderOrFollower);
}

ErrorCode list_latest_offset(ReplicaWorld& world, std::int32_t broker) {
  protocol::ListOffsetsRequest request;
  request.replica_id = -1;
  auto& topic = request.topics.emplace_back();
  topic.name = "t";
  topic.partitions.emplace_back().timestamp = -1;
  return protocol::error_code_from(world.call(broker, request, 7).topics.at(0).partitions.at(0).error_code);
}

TEST_P(LeadershipCheckTest, WithoutAControllerOnlyAReplacedLeaderStopsListingOffsets) {
  ReplicaWorld world(3, GetParam());
  world.create_topic("t", {1, 2, 3});
  ASSERT_EQ(world.produce_in_order(1, "t", 0), ErrorCode::kNone);
  world.session(1).heard(world.now(), world.now());
  world.cut_off(1, true);
  world.advance(seconds(10));
  EXPECT_EQ(list_latest_offset(world, 1), ErrorCode::kNone);
  world.give_up(1);
  EXPECT_EQ(list_latest_offset(world, 1), ErrorCode::kNotLeaderOrFollower);
}

TEST_P(LeadershipCheckTest, AReplacedLeaderRedirectsClientsAfterItsFollowersWereReassigned) {
  for (const std::vector<std::int32_t>& target : {std::vector{2, 4}, std::vector{4}}) {
    ReplicaWorld world(4, GetParam());
    world.create_topic("t", {1, 2, 3}, {{"min.insync.replicas", "2"}});
    ASSERT_EQ(world.produce_in_order(1, "t", 0), ErrorCode::kNone);
    world.cut_off(1, true);
    world.give_up(1);
    world.assign("t", {2, 3, 4});
    world.run_until([&] { return world.partition("t").is_in_sync(4); });
    world.elect("t", target.front());
    world.assign("t", target);
    ASSERT_EQ(world.produce_in_order(target.front(), "t", 1), ErrorCode::kNone);
    EXPECT_EQ(world.fetch(1, "t", 2).error, ErrorCode::kNotLeaderOrFollower);
    EXPECT_EQ(world.produce_in_order(1, "t", 2), ErrorCode::kNotLeaderOrFollower);
  }
}

TEST_P(LeadershipCheckTest, AnUnreachableFollowerBlocksTheErrorsOnlyWhileItIsInTheIsr) {
  ReplicaWorld world(3, GetParam());
  world.create_topic("t", {1, 2, 3});
  ASSERT_EQ(world.produce_in_order(1, "t", 0), ErrorCode::kNone);
  EXPECT_EQ(world.fetch(1, "t", 9).error, ErrorCode::kOffsetOutOfRange);
  world.world().fabric().cut_link("broker-3", "broker-1", seconds(60));
  const auto began = world.now();
  EXPECT_EQ(world.fetch(1, "t", 9).error, ErrorCode::kNotLeaderOrFollower);
  EXPECT_LT(world.now() - began, seconds(3));
  EXPECT_EQ(world.produce_in_order(1, "t", 5), ErrorCode::kNotLeaderOrFollower);
  world.give_up(3);
  EXPECT_EQ(world.fetch(1, "t", 9).error, ErrorCode::kOffsetOutOfRange);
  EXPECT_EQ(world.produce_in_order(1, "t", 5), ErrorCode::kOutOfOrderSequenceNumber);
}

TEST_P(LeadershipCheckTest, OneUnreachableFollowerDoesNotBlockTheErrorsIfCommitsNeedTwoReplicas) {
  ReplicaWorld world(3, GetParam());
  world.create_topic("t", {1, 2, 3}, {{"min.insync.replicas", "2"}});
  ASSERT_EQ(world.produce_in_order(1, "t", 0), ErrorCode::kNone);
  world.world().fabric().cut_link("broker-3", "broker-1", seconds(60));
  EXPECT_EQ(world.fetch(1, "t", 9).error, ErrorCode::kOffsetOutOfRange);
  EXPECT_EQ(world.produce_in_order(1, "t", 5), ErrorCode::kOutOfOrderSequenceNumber);
  EXPECT_TRUE(world.partition("t").is_in_sync(3));
}

TEST_P(LeadershipCheckTest, BatchesBehindOneThatCameBeforeTheElectionAreNotOutOfOrder) {
  ReplicaWorld world(3, GetParam());
  world.create_topic("t", {1, 2, 3});
  ASSERT_EQ(world.produce_in_order(1, "t", 0), ErrorCode::kNone);
  ASSERT_EQ(world.produce_in_order(2, "t", 1), ErrorCode::kNotLeaderOrFollower);
  world.elect("t", 2);
  world.advance(seconds(1));
  EXPECT_EQ(world.produce_in_order(2, "t", 9), ErrorCode::kOutOfOrderSequenceNumber);
  EXPECT_EQ(world.produce_in_order(2, "t", 2), ErrorCode::kNotLeaderOrFollower);
  EXPECT_EQ(world.produce_in_order(2, "t", 3), ErrorCode::kNotLeaderOrFollower);
  EXPECT_EQ(world.produce_in_order(2, "t", 3), ErrorCode::kOutOfOrderSequenceNumber) << "a retry that skips batches";
  world.advance(seconds(30));
  EXPECT_EQ(world.produce_in_order(2, "t", 4), ErrorCode::kOutOfOrderSequenceNumber) << "no longer in flight";
  for (const std::int32_t sequence : {1, 2, 3, 4})
    EXPECT_EQ(world.produce_in_order(2, "t", sequence), ErrorCode::kNone);
}

TEST_P(LeadershipCheckTest, EachPartitionOfAFetchDependsOnlyOnItsOwnFollowers) {
  constexpr std::int32_t kSilentBroker = 4;
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    SCOPED_TRACE(seed);
    ReplicaWorld world(4, GetParam(), {}, seed);
    runtime::SeededRandom random(seed);
    std::map<std::string, std::int64_t> offsets;
    std::map<std::string, std::size_t> min_isrs;
    for (int i = 0; i < 20; ++i) {
      std::vector<std::int32_t> replicas{1};
      for (std::int32_t broker = 2; broker <= kSilentBroker; ++broker) {
        if (random.below(2) == 0) replicas.push_back(broker);
      }
      const std::string name = "t" + std::to_string(i);
      min_isrs[name] = 1 + random.below(3);
      world.create_topic(name, replicas, {{"min.insync.replicas", std::to_string(min_isrs[name])}});
      offsets[name] = random.below(4) == 0 ? 0 : 5;
    }
    world.cut_off(1, true);
    world.world().fabric().cut_link("broker-4", "broker-1", seconds(60));
    std::map<std::string, ErrorCode> expected;
    for (const auto& [name, offset] : offsets) {
      const metadata::PartitionRegistration before = world.partition(name);
      const bool is_replaced = before.replicas.size() > 1 && random.below(3) == 0;
      if (is_replaced) world.elect(name, before.replicas.back());
      const bool needs_silent_broker = min_isrs[name] == 1 || before.replicas.size() == 2;
      const bool is_in_doubt = is_replaced || (before.is_replica(kSilentBroker) && needs_silent_broker);
      const ErrorCode when_ahead = is_in_doubt ? ErrorCode::kNotLeaderOrFollower : ErrorCode::kOffsetOutOfRange;
      expected[name] = offset == 0 ? ErrorCode::kNone : when_ahead;
    }
    EXPECT_EQ(fetch_all_at(world, offsets), expected);
  }
}

}  // namespace
}  // namespace dohle::broker
