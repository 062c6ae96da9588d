// The latency of commits between distant brokers with slow disks, in simulated time.
#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "replica_world.h"

namespace dohle::broker {
namespace {

constexpr std::chrono::milliseconds kRoundTrip{30};
constexpr std::chrono::milliseconds kFlush{2};

// Produces a record every 7 ms. Returns the longest commit once the pipeline is full, without the client's round trip.
runtime::Duration longest_commit(std::size_t shards, const std::string& depth) {
  constexpr std::size_t kRecords = 600;
  ReplicaWorld world(3, shards, {{"replica.fetch.max.in.flight", depth}, {"replica.lag.time.max.ms", "1000"}});
  world.create_topic("t", {1, 2, 3}, {{"min.insync.replicas", "3"}});
  EXPECT_EQ(world.produce(1, "t", "first").error, protocol::ErrorCode::kNone);
  world.world().fabric().set_latency(kRoundTrip / 2, kRoundTrip / 2);
  for (const int broker : {1, 2, 3}) {
    world.disk(broker).slow_down({.operation = runtime::FileOperation::kSync, .takes = kFlush});
  }
  std::vector<std::pair<runtime::MonotonicTime, std::shared_ptr<std::optional<Produced>>>> sent;
  for (std::size_t record = 0; record < kRecords; ++record) {
    sent.emplace_back(world.now(), world.start_produce(1, "t", "record"));
    world.advance(std::chrono::milliseconds(7));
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

TEST(ReplicationPipeline, CommitUnderLoadTakesOneRoundTripAndOneFlush) {
  for (const std::size_t shards : {1, 4}) EXPECT_LE(longest_commit(shards, "16"), kRoundTrip + kFlush) << shards;
}

TEST(ReplicationPipeline, AtDepthOneACommitWaitsForThePreviousRound) {
  EXPECT_GT(longest_commit(1, "1"), kRoundTrip * 3 / 2);
}

}  // namespace
}  // namespace dohle::broker
