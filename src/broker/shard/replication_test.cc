// Brokers that replicate, through real requests over a network in memory. The metadata is what the test says.
#include <gtest/gtest.h>

#include <algorithm>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include <protocol/messages/delete_records_request.h>
#include <protocol/messages/list_offsets_request.h>

#include "replica_world.h"

namespace dohle::broker {
namespace {

using protocol::ErrorCode;
using runtime::CrashLoss;
using std::chrono::milliseconds;
using std::chrono::seconds;
using Texts = std::vector<std::string>;

// Shards, and whether acknowledgements wait for the disk.
class Replication : public ::testing::TestWithParam<std::tuple<std::size_t, bool>> {
 protected:
  [[nodiscard]] static std::map<std::string, std::string> configs(int min_isr) {
    std::map<std::string, std::string> out{{"min.insync.replicas", std::to_string(min_isr)}};
    if (!std::get<1>(GetParam())) out["flush.messages"] = "9223372036854775807";
    return out;
  }
  [[nodiscard]] static std::size_t shards() { return std::get<0>(GetParam()); }
  // Until all of the in-sync set has the leader's log, and knows that the others have it.
  static void settle(ReplicaWorld& world, const std::string& topic) {
    world.run_until([&] {
      const auto& now = world.partition(topic);
      const Offset end = world.replica(now.leader, topic).log().log_end();
      return std::ranges::all_of(now.isr, [&](std::int32_t broker) {
        return world.replica(broker, topic).log().log_end() == end &&
               world.replica(broker, topic).high_watermark() == end;
      });
    });
  }
  static void run_until_in_sync(ReplicaWorld& world, const std::string& topic, std::set<std::int32_t> brokers) {
    world.run_until([&] {
      const auto& isr = world.partition(topic).isr;
      return std::set<std::int32_t>(isr.begin(), isr.end()) == brokers;
    });
  }
};
INSTANTIATE_TEST_SUITE_P(Ways, Replication, ::testing::Combine(::testing::Values(1, 4), ::testing::Bool()));

TEST_P(Replication, AcknowledgedIsOnAllReplicas) {
  ReplicaWorld world(3, shards());
  world.create_topic("t", {1, 2, 3}, configs(2));
  Texts written;
  for (int i = 0; i < 20; ++i) {
    written.push_back("record " + std::to_string(i));
    const auto began = world.now();
    const Produced done = world.produce(1, "t", written.back());
    ASSERT_EQ(done.error, ErrorCode::kNone);
    EXPECT_EQ(done.base_offset, i);
    if (i > 0) EXPECT_LT(done.at - began, milliseconds(20)) << "followers are woken, they do not come by";
    for (const std::int32_t follower : {2, 3}) {
      EXPECT_EQ(world.replica(follower, "t").log().log_end(), Offset(i + 1));
      if (std::get<1>(GetParam())) EXPECT_EQ(world.replica(follower, "t").log().flushed_end(), Offset(i + 1));
    }
  }
  settle(world, "t");
  for (const std::int32_t broker : {1, 2, 3}) EXPECT_EQ(world.read(broker, "t"), written) << broker;
}

// Followers wait for the records of one topic when another one is made.
TEST_P(Replication, ANewTopicTakesRecordsAtOnce) {
  ReplicaWorld world(3, shards());
  world.create_topic("old", {1, 2, 3}, configs(2));
  world.advance(seconds(2));
  for (int i = 0; i < 5; ++i) {
    const std::string topic = "new" + std::to_string(i);
    world.create_topic(topic, {1, 2, 3}, configs(2));
    const auto began = world.now();
    ASSERT_EQ(world.produce(1, topic, "first").error, ErrorCode::kNone);
    EXPECT_LT(world.now() - began, milliseconds(30));
    world.advance(milliseconds(130));
  }
}

// Followers name a partition once. Their fetch may still wait when the leader hears of it, and nobody writes to it.
TEST_P(Replication, AnIdleTopicThatItsLeaderHearsOfLastStaysInSync) {
  ReplicaWorld world(3, shards());
  for (int i = 0; i < 8; ++i) world.create_topic("old" + std::to_string(i), {1, 2, 3}, configs(2));
  for (int late_ms = 100; late_ms <= 1200; late_ms += 100) {
    const std::string topic = "new" + std::to_string(late_ms);
    world.cut_off(1, true);
    world.create_topic(topic, {1, 2, 3}, configs(2));
    world.advance(milliseconds(late_ms));
    world.cut_off(1, false);
    world.advance(seconds(60));
    EXPECT_EQ(world.partition(topic).isr.size(), 3U) << topic;
    EXPECT_EQ(world.produce(1, topic, "first").error, ErrorCode::kNone) << topic;
  }
}

TEST_P(Replication, NothingIsLostWithALeader) {
  ReplicaWorld world(3, shards());
  world.create_topic("t", {1, 2, 3}, configs(2));
  Texts written;
  const auto write = [&](std::int32_t leader, int count) {
    for (int i = 0; i < count; ++i) {
      written.push_back("record " + std::to_string(written.size()));
      ASSERT_EQ(world.produce(leader, "t", written.back()).error, ErrorCode::kNone);
    }
  };
  write(1, 10);
  // What nobody else has is not acknowledged, and goes.
  const auto lost = world.start_produce(1, "t", "never acknowledged");
  world.stop(1, CrashLoss::kUnsynced);
  world.give_up(1);
  ASSERT_EQ(world.partition("t").leader, 2);
  write(2, 10);
  EXPECT_EQ(world.read(2, "t"), written);
  EXPECT_FALSE(lost->has_value());

  world.start(1);
  run_until_in_sync(world, "t", {1, 2, 3});
  settle(world, "t");
  EXPECT_EQ(world.read(1, "t"), written);
  world.stop(2, CrashLoss::kUnsynced);
  world.give_up(2);
  write(world.partition("t").leader, 5);
  EXPECT_EQ(world.read(world.partition("t").leader, "t"), written);
}

// It believes that it leads, and nobody tells it otherwise.
TEST_P(Replication, ALeaderWithoutFollowersAcknowledgesNothing) {
  ReplicaWorld world(3, shards());
  world.create_topic("t", {1, 2, 3}, configs(1));
  ASSERT_EQ(world.produce(1, "t", "first").error, ErrorCode::kNone);
  world.cut_off(1, true);
  world.give_up(1);
  world.advance(milliseconds(100));
  const auto stale = world.start_produce(1, "t", "to the old leader");
  ASSERT_EQ(world.produce(2, "t", "second").error, ErrorCode::kNone);
  world.advance(seconds(29));
  EXPECT_FALSE(stale->has_value());
  world.advance(seconds(50));
  ASSERT_TRUE(stale->has_value()) << "in which time it would have liked to go on alone";
  EXPECT_EQ((**stale).error, ErrorCode::kRequestTimedOut);
  EXPECT_EQ(world.read(1, "t"), Texts({"first"}));
  EXPECT_EQ(world.read(2, "t"), Texts({"first", "second"}));

  world.cut_off(1, false);
  world.run_until([&] { return world.replica(1, "t").log().log_end() == Offset(2); });
  settle(world, "t");
  world.run_until([&] { return world.replica(1, "t").high_watermark() == Offset(2); });
  EXPECT_EQ(world.read(1, "t"), Texts({"first", "second"})) << "what only it had is cut";
}

TEST_P(Replication, TheInSyncSetFollowsWhoIsThere) {
  ReplicaWorld world(3, shards(), {{"replica.lag.time.max.ms", "10000"}});
  world.create_topic("t", {1, 2, 3}, configs(2));
  ASSERT_EQ(world.produce(1, "t", "a").error, ErrorCode::kNone);
  world.stop(3, CrashLoss::kNothing);
  const auto began = world.now();
  ASSERT_EQ(world.produce(1, "t", "b").error, ErrorCode::kNone);
  EXPECT_GE(world.now() - began, seconds(10)) << "it had its time";
  EXPECT_LE(world.now() - began, seconds(16));
  EXPECT_EQ(world.partition("t").isr, std::vector<std::int32_t>({1, 2}));
  world.stop(2, CrashLoss::kNothing);
  world.advance(seconds(60));
  EXPECT_EQ(world.partition("t").isr.size(), 2U) << "who has everything is in sync, however silent";
  EXPECT_EQ(world.produce(1, "t", "c", 1).error, ErrorCode::kNone);
  run_until_in_sync(world, "t", {1});
  EXPECT_EQ(world.produce(1, "t", "d").error, ErrorCode::kNotEnoughReplicas);
  EXPECT_EQ(world.read(1, "t"), Texts({"a", "b"})) << "with too few in sync clients read nothing new";
  world.start(2);
  world.start(3);
  run_until_in_sync(world, "t", {1, 2, 3});
  ASSERT_EQ(world.produce(1, "t", "e").error, ErrorCode::kNone);
  EXPECT_EQ(world.read(1, "t"), Texts({"a", "b", "c", "e"}));
}

TEST_P(Replication, ANewReplicaGetsEverything) {
  ReplicaWorld world(3, shards());
  world.create_topic("t", {1}, configs(1));
  for (int i = 0; i < 30; ++i) ASSERT_EQ(world.produce(1, "t", std::string(1000, 'a')).error, ErrorCode::kNone);
  world.assign("t", {1, 2, 3});
  run_until_in_sync(world, "t", {1, 2, 3});
  world.assign("t", {2, 3});
  world.elect("t", 3);
  ASSERT_EQ(world.produce(3, "t", "last").error, ErrorCode::kNone);
  EXPECT_EQ(world.read(3, "t").size(), 31U);
  EXPECT_EQ(world.fetch(1, "t", 0).error, ErrorCode::kNotLeaderOrFollower);
}

// What has rotted on the only one that had it holds up nobody.
TEST_P(Replication, ANewReplicaGoesOnBehindWhatIsDamaged) {
  ReplicaWorld world(3, shards());
  world.create_topic("t", {1}, {{"min.insync.replicas", "1"}});
  for (int i = 0; i < 21; ++i) ASSERT_EQ(world.produce(1, "t", std::string(1000, 'a')).error, ErrorCode::kNone);
  world.advance(seconds(6));  // a checkpoint says that they are durable
  world.stop(1, CrashLoss::kNothing);
  world.start(1);  // from here on the journal has no second copy
  world.advance(seconds(6));
  world.stop(1, CrashLoss::kNothing);
  world.rot(1, "t");
  world.start(1);
  world.assign("t", {1, 2, 3});
  run_until_in_sync(world, "t", {1, 2, 3});
  world.elect("t", 2);
  ASSERT_EQ(world.produce(2, "t", "last").error, ErrorCode::kNone);
  EXPECT_EQ(std::ranges::count(world.read(2, "t"), std::string(1000, 'a')), 20) << "all but one";
  EXPECT_EQ(world.replica(3, "t").log().log_end(), Offset(22));
}

TEST_P(Replication, AFollowerWithABrokenDiskLeavesItsLeaderAlone) {
  ReplicaWorld world(3, shards());
  const Texts topics{"a", "b", "c", "d"};
  // Only who waits for the disk notices at once.
  for (const auto& topic : topics) world.create_topic(topic, {1, 2, 3}, {{"min.insync.replicas", "2"}});
  world.break_disk(2);
  for (const auto& topic : topics) world.start_produce(1, topic, "a");
  world.advance(seconds(60));
  for (const auto& topic : topics) {
    EXPECT_EQ(world.produce(1, topic, "b").error, ErrorCode::kNone);
    EXPECT_EQ(world.partition(topic).isr, std::vector<std::int32_t>({1, 3}));
  }
}

// A consumer that takes it for the leader would reset its position, and skip or repeat records.
TEST_P(Replication, AFollowerDoesNotReportAnOffsetOutOfRange) {
  ReplicaWorld world(2, shards());
  world.create_topic("t", {1, 2}, configs(1));
  EXPECT_EQ(world.fetch(2, "t", 9).error, ErrorCode::kNotLeaderOrFollower);
  world.stop(2, runtime::CrashLoss::kNothing);
  world.give_up(2);
  ASSERT_EQ(world.produce(1, "t", "a").error, ErrorCode::kNone);
  world.stop(1, runtime::CrashLoss::kNothing);
  world.start(2);
  world.advance(seconds(1));
  EXPECT_EQ(world.fetch(2, "t", 1).error, ErrorCode::kNotLeaderOrFollower);
}

// It stood still, and others may lead by now. Where that is not so it goes on as if nothing had been.
TEST_P(Replication, ALeaderThatSleptDoesNotTakeClientsForMad) {
  ReplicaWorld world(2, shards());
  world.create_topic("t", {1, 2}, configs(1));
  ASSERT_EQ(world.produce_in_order(1, "t", 0), ErrorCode::kNone);
  world.session(1).heard(world.now(), world.now());
  EXPECT_EQ(world.produce_in_order(1, "t", 5), ErrorCode::kOutOfOrderSequenceNumber);
  EXPECT_EQ(world.fetch(1, "t", 9).error, ErrorCode::kOffsetOutOfRange);
  world.advance(seconds(10));
  EXPECT_EQ(world.produce_in_order(1, "t", 5), ErrorCode::kNotLeaderOrFollower);
  EXPECT_EQ(world.fetch(1, "t", 9).error, ErrorCode::kNotLeaderOrFollower);
  EXPECT_EQ(world.produce_in_order(1, "t", 1), ErrorCode::kNone);
  world.session(1).heard(world.now(), world.now());
  EXPECT_EQ(world.produce_in_order(1, "t", 5), ErrorCode::kNotLeaderOrFollower) << "the news may be on its way";
  for (int i = 0; i < 5; ++i) {
    world.advance(seconds(2));
    world.session(1).heard(world.now(), world.now());
  }
  EXPECT_EQ(world.produce_in_order(1, "t", 5), ErrorCode::kOutOfOrderSequenceNumber);
}

// KIP-392.
TEST_P(Replication, ReadersAreSentToTheirRack) {
  ReplicaWorld world(3, shards(),
                     {{"replica.selector.class", "org.apache.kafka.common.replica.RackAwareReplicaSelector"}});
  world.create_topic("t", {1, 2}, configs(1));
  ASSERT_EQ(world.produce(1, "t", "a").error, ErrorCode::kNone);
  world.advance(milliseconds(20));
  const Fetched sent_on = world.fetch(1, "t", 0, "b");
  EXPECT_EQ(sent_on.preferred_replica, 2);
  EXPECT_EQ(sent_on.bytes, 0U);
  EXPECT_GT(world.fetch(2, "t", 0, "b").bytes, 0U) << "which has heard of the high watermark at once";
  for (const std::string rack : {"a", "c", ""}) {
    EXPECT_EQ(world.fetch(1, "t", 0, rack).preferred_replica, -1) << rack;
    EXPECT_GT(world.fetch(1, "t", 0, rack).bytes, 0U) << rack;
  }
}

// Nothing else happens there that its followers would hear of.
TEST_P(Replication, RecordsOfARestingPartitionAreDeletedEverywhere) {
  ReplicaWorld world(3, shards());
  world.create_topic("t", {1, 2, 3}, configs(2));
  for (int i = 0; i < 10; ++i) ASSERT_EQ(world.produce(1, "t", "a").error, ErrorCode::kNone);
  world.advance(seconds(5));
  for (const std::int64_t before : {6, 7}) {
    protocol::DeleteRecordsRequest request;
    request.timeout_ms = 30'000;
    auto& topic = request.topics.emplace_back();
    topic.name = "t";
    topic.partitions.push_back({.partition_index = 0, .offset = before});
    const auto began = world.now();
    const auto answer = world.call(1, request, 2);
    EXPECT_EQ(answer.topics[0].partitions[0].error_code, 0);
    EXPECT_EQ(answer.topics[0].partitions[0].low_watermark, before);
    EXPECT_LT(world.now() - began, seconds(2));
    for (const std::int32_t broker : {1, 2, 3}) EXPECT_EQ(world.replica(broker, "t").log().log_start(), Offset(before));
  }
}

TEST_P(Replication, ANewLeaderDoesNotSayWhereThePartitionEndsTooEarly) {
  ReplicaWorld world(3, shards());
  world.create_topic("t", {1, 2, 3}, configs(1));
  world.advance(std::chrono::seconds(2));  // a partition that joins a stream gets the high watermark at once
  ASSERT_EQ(world.produce(1, "t", "a").error, ErrorCode::kNone);
  world.stop(1, CrashLoss::kNothing);
  world.cut_off(3, true);
  world.give_up(1);
  const auto ask = [&](std::int16_t version) {
    protocol::ListOffsetsRequest request;
    request.replica_id = -1;
    auto& topic = request.topics.emplace_back();
    topic.name = "t";
    topic.partitions.emplace_back().timestamp = -1;
    const auto answer = world.call(2, request, version);
    const auto& row = answer.topics.at(0).partitions.at(0);
    return std::pair(protocol::error_code_from(row.error_code), row.offset);
  };
  EXPECT_EQ(ask(5), std::pair(ErrorCode::kOffsetNotAvailable, std::int64_t{-1}));
  EXPECT_EQ(ask(4), std::pair(ErrorCode::kLeaderNotAvailable, std::int64_t{-1}));
  world.cut_off(3, false);
  world.run_until([&] { return ask(5).first == ErrorCode::kNone; });
  EXPECT_EQ(ask(5).second, 1);
}

}  // namespace
}  // namespace dohle::broker
