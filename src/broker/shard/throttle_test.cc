// Replicas that are throttled (KIP-73), between brokers in memory.
#include <gtest/gtest.h>

#include <algorithm>
#include <set>
#include <string>

#include "replica_world.h"

namespace dohle::broker {
namespace {

using protocol::ErrorCode;
using runtime::Duration;
using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr int kRecords = 20;
constexpr std::size_t kRecordBytes = 50'000;  // 1 MB together, and ten seconds at the rate below
constexpr const char* kRate = "100000";

class Throttle : public ::testing::TestWithParam<std::size_t> {
 protected:
  ReplicaWorld world{3, GetParam(), {{"replica.fetch.max.bytes", "60000"}}};

  void create_filled(const std::string& topic, const std::map<std::string, std::string>& configs) {
    world.create_topic(topic, {1}, configs);
    for (int i = 0; i < kRecords; ++i) {
      ASSERT_EQ(world.produce(1, topic, std::string(kRecordBytes, 'a')).error, ErrorCode::kNone);
    }
  }
  // Until a second replica is in sync.
  Duration copy(const std::string& topic, std::int32_t to = 2) {
    const auto began = world.now();
    world.assign(topic, {1, to});
    world.run_until([&] { return world.partition(topic).isr.size() == 2; });
    return world.now() - began;
  }
};
INSTANTIATE_TEST_SUITE_P(Shards, Throttle, ::testing::Values(1, 4));

TEST_P(Throttle, OfALeaderHoldsBackItsNewFollowers) {
  world.configure_brokers("leader.replication.throttled.rate", kRate);
  create_filled("slow", {{"leader.replication.throttled.replicas", "0:1"}});
  create_filled("other", {{"leader.replication.throttled.replicas", "1:1,0:2"}});
  EXPECT_LT(copy("other"), seconds(1)) << "it names other replicas";
  const auto took = copy("slow");
  EXPECT_GE(took, seconds(8));
  EXPECT_LE(took, seconds(12));
}

TEST_P(Throttle, OfAFollowerHoldsBackWhatItLacks) {
  world.configure_brokers("follower.replication.throttled.rate", kRate);
  create_filled("slow", {{"follower.replication.throttled.replicas", "0:2"}});
  const auto took = copy("slow");
  EXPECT_GE(took, seconds(8));
  EXPECT_LE(took, seconds(12));
  world.assign("slow", {1});
  EXPECT_LT(copy("slow", 3), seconds(1)) << "which is another one";
}

TEST_P(Throttle, DoesNotHoldBackWhoIsInSync) {
  for (const std::string side : {"leader", "follower"}) {
    world.configure_brokers(side + ".replication.throttled.rate", "1000");
  }
  world.create_topic(
      "t", {1, 2, 3},
      {{"leader.replication.throttled.replicas", "*"}, {"follower.replication.throttled.replicas", "*"}});
  const auto began = world.now();
  for (int i = 0; i < kRecords; ++i) {
    ASSERT_EQ(world.produce(1, "t", std::string(kRecordBytes, 'a')).error, ErrorCode::kNone);
  }
  EXPECT_LT(world.now() - began, seconds(1));
}

TEST_P(Throttle, EndsWhenItIsTakenBack) {
  world.configure_brokers("leader.replication.throttled.rate", "100");
  create_filled("t", {{"leader.replication.throttled.replicas", "*"}});
  world.assign("t", {1, 2});
  world.advance(seconds(60));
  EXPECT_EQ(world.partition("t").isr.size(), 1U);
  world.configure_brokers("leader.replication.throttled.rate", "9223372036854775807");
  world.advance(seconds(1));
  EXPECT_EQ(world.partition("t").isr.size(), 2U);
}

// With the default replica.fetch.max.bytes, and after an idle time in which quota went unused.
TEST(ThrottledCopy, IsSmoothAndKeepsItsRate) {
  for (const std::string side : {"leader", "follower"}) {
    ReplicaWorld world(2, 1);
    world.configure_brokers(side + ".replication.throttled.rate", "1000000");
    world.create_topic("t", {1});
    for (int i = 0; i < 300; ++i) ASSERT_EQ(world.produce(1, "t", std::string(10'000, 'a')).error, ErrorCode::kNone);
    world.advance(seconds(5));
    world.configure_topic("t", {{side + ".replication.throttled.replicas", "*"}});
    world.assign("t", {1, 2});
    // A follower's first fetch is not limited, because it does not know yet that it lags.
    world.advance(milliseconds(1100));
    for (int tenth = 0; tenth < 15; ++tenth) {
      const Offset before = world.replica(2, "t").log().log_end();
      world.advance(milliseconds(100));
      const std::int64_t records = world.replica(2, "t").log().log_end() - before;
      EXPECT_GE(records, 5) << side << " " << tenth;
      EXPECT_LE(records, 15) << side << " " << tenth;
    }
  }
}

}  // namespace
}  // namespace dohle::broker
