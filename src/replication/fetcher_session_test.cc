#include "fetcher_session.h"

#include <gtest/gtest.h>

#include <string>

#include <replication/push_protocol.h>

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
  FetcherSession session(1000);
  session.want(id(1, 0), at(5));
  session.want(id(1, 1), at(6));
  session.want(id(2, 0), at(7));
  auto request = session.next_request();
  EXPECT_EQ(text(request), "1-0@5 1-1@6 2-0@7 ");
  EXPECT_EQ(request.topics.size(), 2U);
  EXPECT_EQ(request.session_epoch, 0);
  EXPECT_EQ(request.topics[0].partitions[0].partition_max_bytes, 1000);

  const auto first = answer(42, {id(1, 1)});
  const auto given = session.take(first);
  ASSERT_EQ(given.size(), 1U);
  EXPECT_EQ(given[0].asked, at(6));
  session.want(id(1, 1), at(9));
  request = session.next_request();
  EXPECT_EQ(text(request), "1-1@9 ");
  EXPECT_EQ(request.session_id, 42);
  EXPECT_EQ(request.session_epoch, 1);

  EXPECT_TRUE(session.take(answer(42)).empty());
  session.leave(id(1, 1));
  session.leave(id(2, 0));
  session.want(id(2, 0), at(7));
  EXPECT_EQ(session.wanted(), 2U);
  EXPECT_EQ(text(session.next_request()), "2-0@7 -1-1 ") << "a partition that returns is named again";
}

TEST(FetcherSession, WhatWasAskedForElsewhereIsNotForUs) {
  FetcherSession session(1000);
  session.want(id(1, 0), at(5));
  session.want(id(1, 1), at(5));
  session.want(id(1, 2), at(5));
  static_cast<void>(session.next_request());
  session.want(id(1, 0), at(5, 2));
  session.leave(id(1, 1));
  const auto all = answer(42, {id(1, 0), id(1, 1), id(1, 2), id(9, 9)});
  const auto given = session.take(all);
  ASSERT_EQ(given.size(), 1U);
  EXPECT_EQ(given[0].id, id(1, 2));
  EXPECT_EQ(text(session.next_request()), "1-0@5 -1-1 ");
}

TEST(FetcherSession, AfterAnErrorASessionBeginsAnew) {
  FetcherSession session(1000);
  session.want(id(1, 0), at(5));
  session.want(id(1, 1), at(5));
  static_cast<void>(session.next_request());
  static_cast<void>(session.take(answer(42)));
  static_cast<void>(session.next_request());
  auto refused = answer(0, {id(1, 0)});
  refused.error_code = protocol::number(ErrorCode::kInvalidFetchSessionEpoch);
  EXPECT_TRUE(session.take(refused).empty());
  session.leave(id(1, 1));
  auto request = session.next_request();
  EXPECT_EQ(text(request), "1-0@5 ") << "all that is wanted, and nothing to forget";
  EXPECT_EQ(request.session_id, 42) << "so that the leader can let it go";
  EXPECT_EQ(request.session_epoch, 0);
  refused.error_code = protocol::number(ErrorCode::kFetchSessionIdNotFound);
  EXPECT_TRUE(session.take(refused).empty());
  EXPECT_EQ(session.next_request().session_id, 0);
  static_cast<void>(session.take(answer(43)));
  static_cast<void>(session.next_request());
  session.lose();
  EXPECT_EQ(text(session.next_request()), "1-0@5 ");
}

TEST(FetcherSession, TokenBelongsToOnePosition) {
  FetcherSession session(1000);
  const auto token = [&session] {
    return find_push_token(session.next_request().topics.at(0).partitions.at(0).unknown_tags);
  };
  session.want(id(1, 0), at(5));
  EXPECT_EQ(token(), kNoPushToken);
  session.offer(id(1, 0), PushToken{3});
  EXPECT_EQ(session.take(answer(42, {id(1, 0)})).size(), 1U) << "the offer does not discard the response";
  EXPECT_EQ(token(), PushToken{3});
  session.lose();
  EXPECT_EQ(token(), PushToken{3});
  session.want(id(1, 0), at(3));
  EXPECT_TRUE(session.take(answer(42, {id(1, 0)})).empty());
  EXPECT_EQ(token(), kNoPushToken);
}

// Else those at the end would starve behind the limit of an answer.
TEST(FetcherSession, WithoutSessionsWhoWasServedComesLast) {
  FetcherSession session(1000);
  for (int i = 0; i < 4; ++i) session.want(id(1, i), at(5));
  EXPECT_EQ(text(session.next_request()), "1-0@5 1-1@5 1-2@5 1-3@5 ");
  static_cast<void>(session.take(answer(0, {id(1, 0), id(1, 1)})));
  for (int i = 0; i < 2; ++i) session.want(id(1, i), at(5));
  const auto request = session.next_request();
  EXPECT_EQ(text(request), "1-2@5 1-3@5 1-0@5 1-1@5 ");
  EXPECT_EQ(request.session_epoch, 0);
}

}  // namespace
}  // namespace dohle::replication
