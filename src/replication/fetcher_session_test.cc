#include "fetcher_session.h"

#include <gtest/gtest.h>

#include <string>

#include <replication/fetch_pipeline.h>

namespace dohle::replication {
namespace {

using protocol::ErrorCode;
using protocol::FetchRequest;
using protocol::FetchResponse;

TopicIdPartition id(std::uint64_t topic, std::int32_t partition) { return {{Uuid{7, topic}}, partition}; }
FetchPosition at(std::int64_t offset, std::int32_t epoch = 1) {
  return {.leader_epoch = LeaderEpoch(epoch), .from = Offset(offset), .last_epoch = LeaderEpoch(0)};
}

// "topic-partition@offset" of what is asked for, then "-topic-partition" of what is forgotten.
std::string text(const FetchRequest& request) {
  std::string out;
  for (const auto& topic : request.topics) {
    for (const auto& row : topic.partitions) {
      out += std::to_string(topic.topic_id.low) + "-" + std::to_string(row.partition) + "@" +
             std::to_string(row.fetch_offset) + " ";
    }
  }
  for (const auto& topic : request.forgotten_topics_data) {
    for (const auto partition : topic.partitions) {
      out += "-" + std::to_string(topic.topic_id.low) + "-" + std::to_string(partition) + " ";
    }
  }
  return out;
}

FetchResponse answer(std::int32_t session, std::initializer_list<TopicIdPartition> ids = {}) {
  static constexpr std::uint8_t kByte[1] = {0};
  FetchResponse out;
  out.session_id = session;
  for (const auto& each : ids) {
    auto& topic = out.responses.emplace_back();
    topic.topic_id = each.topic.uuid;
    auto& row = topic.partitions.emplace_back();
    row.partition_index = each.partition;
    row.records = protocol::Records::view(kByte);
  }
  return out;
}

TEST(FetcherSession, OnlyChangesAreToldAgain) {
  FetcherSession session(1000, true);
  session.want(id(1, 0), at(5));
  session.want(id(1, 1), at(6));
  session.want(id(2, 0), at(7));
  auto request = session.next_request();
  EXPECT_EQ(text(request), "1-0@5 1-1@6 2-0@7 ");
  EXPECT_EQ(request.topics.size(), 2U);
  EXPECT_EQ(request.session_epoch, 0);
  EXPECT_EQ(request.topics[0].partitions[0].partition_max_bytes, 1000);

  const auto first = answer(42, {id(1, 1)});
  const auto given = session.take(session.last_request(), first);
  ASSERT_EQ(given.size(), 1U);
  EXPECT_EQ(given[0].asked, at(6));
  session.want(id(1, 1), at(9));
  request = session.next_request();
  EXPECT_EQ(text(request), "1-1@9 ");
  EXPECT_EQ(request.session_id, 42);
  EXPECT_EQ(request.session_epoch, 1);

  EXPECT_TRUE(session.take(session.last_request(), answer(42)).empty());
  session.leave(id(1, 1));
  session.leave(id(2, 0));
  session.want(id(2, 0), at(7));
  EXPECT_EQ(session.wanted(), 2U);
  EXPECT_EQ(text(session.next_request()), "2-0@7 -1-1 ") << "a partition that returns sets its cursor again";
}

TEST(FetcherSession, WhatWasAskedForElsewhereIsNotForUs) {
  FetcherSession session(1000, true);
  session.want(id(1, 0), at(5));
  session.want(id(1, 1), at(5));
  session.want(id(1, 2), at(5));
  static_cast<void>(session.next_request());
  session.want(id(1, 0), at(5, 2));
  session.leave(id(1, 1));
  const auto all = answer(42, {id(1, 0), id(1, 1), id(1, 2), id(9, 9)});
  const auto given = session.take(session.last_request(), all);
  ASSERT_EQ(given.size(), 1U);
  EXPECT_EQ(given[0].id, id(1, 2));
  EXPECT_EQ(text(session.next_request()), "1-0@5 -1-1 -1-2 ");
}

TEST(FetcherSession, AfterAnErrorASessionBeginsAnew) {
  FetcherSession session(1000, true);
  session.want(id(1, 0), at(5));
  session.want(id(1, 1), at(5));
  static_cast<void>(session.next_request());
  static_cast<void>(session.take(session.last_request(), answer(42)));
  static_cast<void>(session.next_request());
  auto refused = answer(0, {id(1, 0)});
  refused.error_code = protocol::number(ErrorCode::kInvalidFetchSessionEpoch);
  EXPECT_TRUE(session.take(session.last_request(), refused).empty());
  session.leave(id(1, 1));
  auto request = session.next_request();
  EXPECT_EQ(text(request), "1-0@5 ") << "all that is wanted, and nothing to forget";
  EXPECT_EQ(request.session_id, 42) << "so that the leader can let it go";
  EXPECT_EQ(request.session_epoch, 0);
  refused.error_code = protocol::number(ErrorCode::kFetchSessionIdNotFound);
  EXPECT_TRUE(session.take(session.last_request(), refused).empty());
  EXPECT_EQ(session.next_request().session_id, 0);
  static_cast<void>(session.take(session.last_request(), answer(43)));
  static_cast<void>(session.next_request());
  session.lose(session.last_request());
  EXPECT_EQ(text(session.next_request()), "1-0@5 ");
}

// Partition 1-0 at offset 5, with the requests 2 to 4 waiting at the leader.
FetcherSession pipelined_session() {
  FetcherSession session(1000, true);
  session.want(id(1, 0), at(5));
  EXPECT_TRUE(has_pipeline_flag(session.next_request().unknown_tags, PipelineFlag::kOffered));
  FetchResponse accepted = answer(42);
  set_pipeline_flag(accepted.unknown_tags, PipelineFlag::kAccepted);
  EXPECT_TRUE(session.take(1, accepted).empty());
  for (int epoch = 1; epoch <= 3; ++epoch) EXPECT_EQ(session.next_request().session_epoch, epoch);
  return session;
}

FetchResponse records_between(std::int64_t from, std::int64_t next) {
  FetchResponse out = answer(42, {id(1, 0)});
  set_cursor_move(out.responses[0].partitions[0].unknown_tags, {Offset(from), Offset(next)});
  return out;
}

bool acknowledges(const FetchRequest& request) {
  return has_pipeline_flag(request.topics.at(0).partitions.at(0).unknown_tags, PipelineFlag::kAcknowledgement);
}

TEST(FetcherSession, AcknowledgesOnlyFlushedOffsetsBehindTheCursor) {
  FetcherSession session = pipelined_session();
  EXPECT_EQ(session.take(2, records_between(5, 8)).at(0).next, Offset(8));
  EXPECT_EQ(session.take(3, records_between(8, 9)).at(0).asked, at(8));
  EXPECT_EQ(text(session.next_request()), "");
  session.acknowledge(id(1, 0), at(8));
  session.acknowledge(id(1, 0), at(7));
  const auto request = session.next_request();
  EXPECT_EQ(text(request), "1-0@8 ");
  EXPECT_TRUE(acknowledges(request));
}

TEST(FetcherSession, TruncationDropsTheRowsOfEarlierRequests) {
  FetcherSession session = pipelined_session();
  session.want(id(1, 0), at(3));
  EXPECT_TRUE(session.take(2, records_between(5, 8)).empty());
  EXPECT_FALSE(acknowledges(session.next_request()));
  EXPECT_TRUE(session.take(3, records_between(8, 9)).empty());
  EXPECT_TRUE(session.take(4, answer(42)).empty());
  EXPECT_EQ(session.take(5, records_between(3, 9)).at(0).asked, at(3));
}

TEST(FetcherSession, MissingResponseEndsTheSession) {
  FetcherSession session = pipelined_session();
  EXPECT_TRUE(session.take(3, records_between(8, 9)).empty());
  EXPECT_FALSE(session.is_pipelined());
  EXPECT_FALSE(session.lose(4));
  const auto request = session.next_request();
  EXPECT_EQ(request.session_epoch, 0);
  EXPECT_EQ(text(request), "1-0@5 ");
}

TEST(FetcherSession, RowThatSkipsOffsetsIsNotTakenForAGap) {
  FetcherSession session = pipelined_session();
  const auto rows = session.take(2, records_between(8, 9));
  EXPECT_EQ(rows.at(0).asked, at(8));
  EXPECT_EQ(session.wanted(), 0U);
}

// Else those at the end would starve behind the limit of an answer.
TEST(FetcherSession, WithoutSessionsWhoWasServedComesLast) {
  FetcherSession session(1000, true);
  for (int i = 0; i < 4; ++i) session.want(id(1, i), at(5));
  EXPECT_EQ(text(session.next_request()), "1-0@5 1-1@5 1-2@5 1-3@5 ");
  static_cast<void>(session.take(session.last_request(), answer(0, {id(1, 0), id(1, 1)})));
  for (int i = 0; i < 2; ++i) session.want(id(1, i), at(5));
  const auto request = session.next_request();
  EXPECT_EQ(text(request), "1-2@5 1-3@5 1-0@5 1-1@5 ");
  EXPECT_EQ(request.session_epoch, 0);
}

}  // namespace
}  // namespace dohle::replication
