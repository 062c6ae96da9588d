// Partitions of a fetch session that were read to their end cost its fetches nothing until they have news. Whatever
// news there is comes.
#include <gtest/gtest.h>
#include <protocol/messages/delete_records_request.h>
#include <protocol/messages/fetch_request.h>

#include "node_world.h"

namespace dohle::broker {
namespace {

using protocol::ErrorCode;
using protocol::FetchRequest;
using protocol::FetchResponse;

constexpr std::int32_t kPartitions = 6;
constexpr std::int32_t kShortMs = 1;  // a fetch that does not wait at all reads every partition
constexpr std::int32_t kLongMs = 600'000;

class FetchRest : public ::testing::TestWithParam<std::size_t> {
 protected:
  FetchRest() : world(GetParam()) {
    world.start();
    EXPECT_EQ(world.create_topic("t", kPartitions, {{"retention.ms", "60000"}}), ErrorCode::kNone);
    std::map<std::int32_t, std::int64_t> all;
    for (std::int32_t i = 0; i < kPartitions; ++i) all[i] = 0;
    const auto opened = world.call(next(all, 0), NodeWorld::kFetchVersion);
    EXPECT_EQ(opened.responses.at(0).partitions.size(), std::size_t{kPartitions});
    session = opened.session_id;
    EXPECT_NE(session, 0);
    EXPECT_TRUE(world.call(next({}, kShortMs), NodeWorld::kFetchVersion).responses.empty());
  }
  // The session's next fetch. `changed`: where partitions are to be read from now on.
  FetchRequest next(const std::map<std::int32_t, std::int64_t>& changed, std::int32_t max_wait_ms) {
    FetchRequest request;
    request.max_wait_ms = max_wait_ms;
    request.min_bytes = 1;
    request.session_id = session;
    request.session_epoch = epoch++;
    if (changed.empty()) return request;
    auto& topic = request.topics.emplace_back();
    topic.topic = "t";
    for (const auto& [partition, offset] : changed) {
      auto& one = topic.partitions.emplace_back();
      one.partition = partition;
      one.fetch_offset = offset;
      one.partition_max_bytes = 1 << 20;
    }
    return request;
  }
  FetchResponse ask(std::int32_t max_wait_ms, const std::map<std::int32_t, std::int64_t>& changed = {}) {
    return world.call(next(changed, max_wait_ms), NodeWorld::kFetchVersion);
  }
  // The one partition that an answer is about.
  static FetchResponse::PartitionData only(const FetchResponse& answer) {
    EXPECT_EQ(answer.responses.size(), 1U);
    if (answer.responses.size() != 1) return {};
    EXPECT_EQ(answer.responses[0].partitions.size(), 1U);
    return answer.responses[0].partitions.at(0);
  }
  void produce(std::int32_t partition) { ASSERT_EQ(world.produce("t", partition).error, ErrorCode::kNone); }

  NodeWorld world;
  std::int32_t session = 0;
  std::int32_t epoch = 0;
};
INSTANTIATE_TEST_SUITE_P(Shards, FetchRest, ::testing::Values(1, 4));

TEST_P(FetchRest, RecordsOfAnyPartitionEndALongPoll) {
  for (std::int64_t round = 0; round < 3; ++round) {
    for (std::int32_t partition = 0; partition < kPartitions; ++partition) {
      std::optional<FetchResponse> answer;
      world.start_call(next({}, kLongMs), NodeWorld::kFetchVersion, 1,
                       [&answer](FetchResponse came) { answer = std::move(came); });
      world.shards.run_until([&, until = world.now() + std::chrono::seconds(1)] { return world.now() >= until; });
      ASSERT_FALSE(answer);
      const auto before = world.now();
      produce(partition);
      world.shards.run_until([&answer] { return answer.has_value(); });
      EXPECT_LT(world.now() - before, std::chrono::seconds(1));
      const auto row = only(*answer);
      EXPECT_EQ(row.partition_index, partition);
      EXPECT_GT(row.records->size(), 0U);
      EXPECT_TRUE(ask(kShortMs, {{partition, round + 1}}).responses.empty());
    }
  }
}

TEST_P(FetchRest, RecordsThatCameBetweenTwoFetchesAreThere) {
  produce(4);
  const auto before = world.now();
  EXPECT_EQ(only(ask(kLongMs)).partition_index, 4);
  EXPECT_LT(world.now() - before, std::chrono::seconds(1));
  // Not taken yet, so they come again.
  EXPECT_EQ(only(ask(kLongMs)).partition_index, 4);
}

TEST_P(FetchRest, AnotherOffsetIsReadAtOnce) {
  produce(2);
  EXPECT_EQ(only(ask(kLongMs)).partition_index, 2);
  EXPECT_TRUE(ask(kShortMs, {{2, 1}}).responses.empty());
  EXPECT_TRUE(ask(kShortMs).responses.empty());
  EXPECT_GT(only(ask(kLongMs, {{2, 0}})).records->size(), 0U);
}

TEST_P(FetchRest, AStartThatMovedIsToldOnce) {
  produce(3);
  EXPECT_EQ(only(ask(kLongMs)).log_start_offset, 0);
  EXPECT_TRUE(ask(kShortMs, {{3, 1}}).responses.empty());
  protocol::DeleteRecordsRequest request;
  request.timeout_ms = 1000;
  auto& topic = request.topics.emplace_back();
  topic.name = "t";
  topic.partitions.push_back({.partition_index = 3, .offset = 1});
  EXPECT_EQ(world.call(request, 2).topics.at(0).partitions.at(0).error_code, 0);
  EXPECT_EQ(only(ask(100)).log_start_offset, 1);
  EXPECT_TRUE(ask(100).responses.empty());
}

TEST_P(FetchRest, WhatRetentionDeletesIsTold) {
  produce(5);
  EXPECT_EQ(only(ask(kLongMs)).log_start_offset, 0);
  EXPECT_TRUE(ask(kShortMs, {{5, 1}}).responses.empty());
  EXPECT_EQ(only(ask(kLongMs)).log_start_offset, 1);
  EXPECT_TRUE(ask(kLongMs).responses.empty());
}

TEST_P(FetchRest, ATopicThatGoesIsTold) {
  ASSERT_EQ(world.delete_topic("t"), ErrorCode::kNone);
  const auto answer = ask(kLongMs);
  ASSERT_EQ(answer.responses.size(), 1U);
  EXPECT_EQ(answer.responses[0].partitions.size(), std::size_t{kPartitions});
  for (const auto& row : answer.responses[0].partitions) {
    EXPECT_EQ(row.error_code, number(ErrorCode::kUnknownTopicOrPartition));
  }
}

TEST_P(FetchRest, SessionsThatHaveEndedDisturbNeitherTheNextNorAStop) {
  for (int i = 0; i < 3; ++i) {
    FetchRequest again = next({{0, 0}, {1, 0}}, 0);
    again.session_epoch = 0;
    session = world.call(again, NodeWorld::kFetchVersion).session_id;
    epoch = 1;
    EXPECT_TRUE(ask(kShortMs).responses.empty());
  }
  produce(1);
  EXPECT_EQ(only(ask(kLongMs)).partition_index, 1);
  world.stop();
}

}  // namespace
}  // namespace dohle::broker
