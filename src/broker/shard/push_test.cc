// Pushed replication between brokers in memory: its latency, and when partitions join and leave the stream.
#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include <protocol/messages/delete_records_request.h>
#include <replication/push_protocol.h>

#include "replica_world.h"

namespace dohle::broker {
namespace {

constexpr std::chrono::milliseconds kRoundTrip{30};
constexpr std::chrono::milliseconds kFlush{2};
constexpr std::chrono::milliseconds kLoadInterval{7};

// Produces a record at each interval. Returns the longest commit once the stream is in use, without the client's round
// trip.
runtime::Duration longest_commit(std::size_t shards, const std::string& depth, runtime::Duration interval) {
  constexpr std::size_t kRecords = 300;
  ReplicaWorld world(3, shards, {{"replica.fetch.max.in.flight", depth}, {"replica.lag.time.max.ms", "1000"}});
  world.create_topic("t", {1, 2, 3}, {{"min.insync.replicas", "3"}});
  EXPECT_EQ(world.produce(1, "t", "first").error, protocol::ErrorCode::kNone);
  world.world().fabric().set_latency(kRoundTrip / 2, kRoundTrip / 2);
  for (const int broker : {1, 2, 3}) world.machine(broker).set_io_delay(kFlush);
  std::vector<std::pair<runtime::MonotonicTime, std::shared_ptr<std::optional<Produced>>>> sent;
  for (std::size_t record = 0; record < kRecords; ++record) {
    sent.emplace_back(world.now(), world.start_produce(1, "t", "record"));
    world.advance(interval);
  }
  world.run_until([&] { return sent.back().second->has_value(); });
  runtime::Duration longest{0};
  for (std::size_t record = kRecords / 2; record < kRecords; ++record) {
    const Produced& produced = sent[record].second->value();
    EXPECT_EQ(produced.error, protocol::ErrorCode::kNone);
    longest = std::max(longest, produced.at - sent[record].first - kRoundTrip);
  }
  for (const int broker : {1, 2, 3}) EXPECT_EQ(world.replica(broker, "t").log().flushed_end(), Offset(kRecords + 1));
  return longest;
}

TEST(PushedReplication, CommitUnderLoadTakesNoLongerThanALoneOne) {
  const runtime::Duration alone = longest_commit(1, "16", 3 * kRoundTrip);
  EXPECT_LT(alone, kRoundTrip + (3 * kFlush));
  for (const std::size_t shards : {1, 4}) EXPECT_LE(longest_commit(shards, "16", kLoadInterval), alone) << shards;
}

TEST(PushedReplication, WithAWindowOfOneACommitWaitsForThePreviousFetch) {
  EXPECT_GT(longest_commit(1, "1", kLoadInterval), kRoundTrip * 3 / 2);
}

// Long enough for a stream to time out and to open again, and for its partitions to join.
constexpr std::chrono::seconds kRejoinTime{5};

int pushed_followers(ReplicaWorld& world, const std::string& topic) {
  const replication::InSyncSet& replicas = world.replica(world.partition(topic).leader, topic).in_sync();
  return static_cast<int>(std::ranges::count_if(world.partition(topic).replicas, [&](std::int32_t broker) {
    return replicas.push_token_of(BrokerId(broker)) != replication::kNoPushToken;
  }));
}

runtime::Duration commit_time(ReplicaWorld& world, const std::string& topic, const std::string& value = "record") {
  const runtime::MonotonicTime began = world.now();
  EXPECT_EQ(world.produce(world.partition(topic).leader, topic, value).error, protocol::ErrorCode::kNone);
  return world.now() - began;
}

TEST(PushedReplication, IdlePartitionJoinsAndStaysInSyncWithoutFrames) {
  ReplicaWorld world(3, 2, {{"replica.lag.time.max.ms", "1000"}});
  world.create_topic("t", {1, 2, 3}, {{"min.insync.replicas", "3"}});
  world.advance(kRejoinTime);
  EXPECT_EQ(pushed_followers(world, "t"), 2);
  commit_time(world, "t");
  world.advance(std::chrono::seconds(1));
  EXPECT_EQ(world.replica(3, "t").high_watermark(), Offset(1));
  const std::uint64_t frames = world.replica_traffic(1).pushed_frames;
  world.advance(std::chrono::minutes(5));
  EXPECT_EQ(world.replica_traffic(1).pushed_frames, frames);
  EXPECT_LT(commit_time(world, "t"), std::chrono::milliseconds(10));
  EXPECT_EQ(world.replica_traffic(1).pushed_frames, frames + 2);
}

TEST(PushedReplication, FollowersFetchWhileTheStreamIsSilent) {
  ReplicaWorld world(2, 1);
  world.create_topic("t", {1, 2});
  world.advance(kRejoinTime);
  world.world().fabric().hold_requests(protocol::kPushApiKey, std::chrono::seconds(20), 1);
  EXPECT_LE(commit_time(world, "t"), replication::kStreamTimeout + kRoundTrip);
  EXPECT_EQ(pushed_followers(world, "t"), 0);
  EXPECT_LT(commit_time(world, "t"), std::chrono::milliseconds(10));
  world.advance(std::chrono::seconds(20) + kRejoinTime);
  EXPECT_EQ(pushed_followers(world, "t"), 1);
  EXPECT_EQ(world.replica(2, "t").log().log_end(), Offset(2));
}

TEST(PushedReplication, ResetConnectionsDelayACommitOnlyBriefly) {
  ReplicaWorld world(2, 4);
  world.create_topic("t", {1, 2});
  world.advance(kRejoinTime);
  world.world().fabric().reset_link("broker-1", "broker-2");
  EXPECT_LT(commit_time(world, "t"), std::chrono::milliseconds(50));
  EXPECT_EQ(pushed_followers(world, "t"), 1);
}

TEST(PushedReplication, BatchAboveTheFrameLimitIsFetched) {
  ReplicaWorld world(2, 1);
  world.create_topic("t", {1, 2}, {{"max.message.bytes", "3000000"}});
  world.advance(kRejoinTime);
  EXPECT_LT(commit_time(world, "t", std::string(2'000'000, 'x')), std::chrono::milliseconds(50));
  world.advance(kRejoinTime);
  EXPECT_EQ(pushed_followers(world, "t"), 1);
}

TEST(PushedReplication, SlowDiskDoesNotHoldUpTheOtherDisk) {
  ReplicaWorld world(2, 1, {{"log.dirs", "/data/one,/data/two"}});
  world.create_topic("slow", {1, 2});
  world.create_topic("fast", {1, 2});
  world.advance(kRejoinTime);
  const std::string slow_directory = world.replica(2, "slow").log().path().substr(0, std::string("/data/one").size());
  ASSERT_FALSE(world.replica(2, "fast").log().path().starts_with(slow_directory));
  int delayed = 0;
  for (int record = 0; record < 200; ++record) {
    if (record % 6 == 0) world.machine(2).process().hang_io(slow_directory, std::chrono::milliseconds(250));
    static_cast<void>(world.start_produce(1, "slow", "record", 1));
    const runtime::Duration took = commit_time(world, "fast");
    EXPECT_LE(took, std::chrono::milliseconds(60));
    delayed += took > std::chrono::milliseconds(10) ? 1 : 0;
    world.advance(std::chrono::milliseconds(50));
  }
  EXPECT_EQ(delayed, 1);
  EXPECT_EQ(pushed_followers(world, "slow"), 0);
  EXPECT_EQ(pushed_followers(world, "fast"), 1);
}

TEST(PushedReplication, DeleteRecordsWaitsForThePushedFollowers) {
  ReplicaWorld world(3, 1);
  world.create_topic("t", {1, 2, 3});
  world.advance(kRejoinTime);
  for (int record = 0; record < 3; ++record) commit_time(world, "t");
  protocol::DeleteRecordsRequest request;
  request.timeout_ms = 200;
  request.topics.push_back({.name = Text("t"), .partitions = {{.partition_index = 0, .offset = 2}}});
  EXPECT_EQ(world.call(1, request, 2).topics.at(0).partitions.at(0).error_code, 0);
  for (const int broker : {2, 3}) EXPECT_EQ(world.replica(broker, "t").log().stored_log_start(), Offset(2));
  EXPECT_EQ(pushed_followers(world, "t"), 2);
}

void disturb_streams(ReplicaWorld& world, const std::string& topic, std::mt19937& random) {
  runtime::MemoryFabric& fabric = world.world().fabric();
  const auto broker = static_cast<std::int32_t>(1 + (random() % 3));
  const std::string name = "broker-" + std::to_string(broker);
  const std::string next_name = "broker-" + std::to_string(1 + (broker % 3));
  const std::chrono::milliseconds time(random() % 3000);
  switch (random() % 8) {
    case 0:
      return fabric.hold_requests(protocol::kPushApiKey, time, 1);
    case 1:
      return fabric.hold_requests(protocol::FetchRequest::kApiKey, time, 1);
    case 2:
      return fabric.reset_link(name, next_name);
    case 3:
      return fabric.cut_link(name, next_name, time);
    case 4:
      if (world.partition(topic).is_in_sync(broker)) world.elect(topic, broker);
      return;
    default:
      return;
  }
}

// A partition that one side believes to be pushed, and the other does not, would never commit again.
TEST(PushedReplication, EveryPartitionReturnsToTheStreamAfterRandomFaults) {
  const std::vector<std::string> topics{"a", "b", "c"};
  for (std::uint32_t seed = 1; seed <= 20; ++seed) {
    SCOPED_TRACE(seed);
    std::mt19937 random(seed);
    ReplicaWorld world(3, 1 + (seed % 4), {{"replica.lag.time.max.ms", "600000"}}, seed);
    for (const std::string& topic : topics) world.create_topic(topic, {1, 2, 3}, {{"min.insync.replicas", "3"}});
    world.world().fabric().set_latency(std::chrono::milliseconds(1), std::chrono::milliseconds(1 + (random() % 20)));
    for (int step = 0; step < 150; ++step) {
      const std::string& topic = topics[random() % topics.size()];
      static_cast<void>(world.start_produce(world.partition(topic).leader, topic, std::to_string(step), 1));
      disturb_streams(world, topic, random);
      world.advance(std::chrono::milliseconds(random() % (step % 10 == 0 ? 3000 : 40)));
    }
    world.world().fabric().clear_holds();
    world.advance(4 * kRejoinTime);
    for (const std::string& topic : topics) {
      EXPECT_EQ(pushed_followers(world, topic), 2) << topic;
      const Offset end = world.replica(world.partition(topic).leader, topic).log().log_end();
      for (const int broker : {1, 2, 3}) {
        EXPECT_EQ(world.replica(broker, topic).high_watermark(), end) << topic << " on " << broker;
        EXPECT_EQ(world.read(broker, topic), world.read(1, topic)) << topic << " on " << broker;
      }
      EXPECT_LT(commit_time(world, topic), std::chrono::milliseconds(200)) << topic;
    }
  }
}

}  // namespace
}  // namespace dohle::broker
