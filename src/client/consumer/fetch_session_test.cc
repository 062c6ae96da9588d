#include "consumer/fetch_session.h"

#include <gtest/gtest.h>

namespace dohle::client {
namespace {

using protocol::ErrorCode;
using protocol::FetchRequest;

class ClientFetchSession : public testing::Test {
 protected:
  // Of one topic: partitions and where to read them.
  FetchRequest ask(const std::map<std::int32_t, std::int64_t>& offsets, const char* topic = "t") {
    FetchRequest request;
    auto& asked = request.topics.emplace_back();
    asked.topic = topic;
    for (const auto& [partition, offset] : offsets) {
      auto& one = asked.partitions.emplace_back();
      one.partition = partition;
      one.fetch_offset = offset;
    }
    session_.shorten(request);
    return request;
  }
  void answer(std::int32_t session, ErrorCode code = ErrorCode::kNone) {
    protocol::FetchResponse response;
    response.session_id = session;
    response.error_code = number(code);
    session_.take_answer(response);
  }
  static std::size_t named(const FetchRequest& request) {
    return request.topics.empty() ? 0 : request.topics.at(0).partitions.size();
  }

  FetchSession session_;
};

TEST_F(ClientFetchSession, NamesOnlyWhatHasChanged) {
  const auto first = ask({{0, 5}, {1, 5}, {2, 5}});
  EXPECT_EQ(first.session_id, 0);
  EXPECT_EQ(first.session_epoch, 0);
  EXPECT_EQ(named(first), 3U);
  answer(77);

  const auto second = ask({{0, 5}, {1, 6}, {3, 0}});
  EXPECT_EQ(second.session_id, 77);
  EXPECT_EQ(second.session_epoch, 1);
  ASSERT_EQ(named(second), 2U);
  EXPECT_EQ(second.topics[0].partitions[0].fetch_offset, 6);
  EXPECT_EQ(second.topics[0].partitions[1].partition, 3);
  ASSERT_EQ(second.forgotten_topics_data.size(), 1U);
  EXPECT_EQ(second.forgotten_topics_data[0].partitions, std::vector{2});
  answer(77);

  const auto third = ask({{0, 5}, {1, 6}, {3, 0}});
  EXPECT_EQ(third.session_epoch, 2);
  EXPECT_TRUE(third.topics.empty());
  EXPECT_TRUE(third.forgotten_topics_data.empty());
}

TEST_F(ClientFetchSession, WithoutASessionEverythingIsNamedEachTime) {
  EXPECT_EQ(named(ask({{0, 5}})), 1U);
  answer(0);
  const auto second = ask({{0, 5}});
  EXPECT_EQ(second.session_epoch, 0);
  EXPECT_EQ(named(second), 1U);
}

TEST_F(ClientFetchSession, ALostAnswerAndAnErrorBeginAnew) {
  (void)ask({{0, 5}, {1, 5}});
  answer(77);
  (void)ask({{0, 5}});
  session_.lose_answer();
  const auto after_loss = ask({{0, 5}});
  EXPECT_EQ(after_loss.session_id, 77) << "so that the node can end it";
  EXPECT_EQ(after_loss.session_epoch, 0);
  EXPECT_EQ(named(after_loss), 1U);
  EXPECT_TRUE(after_loss.forgotten_topics_data.empty());
  answer(78);

  (void)ask({{0, 5}});
  answer(0, ErrorCode::kFetchSessionIdNotFound);
  const auto after_error = ask({{0, 5}});
  EXPECT_EQ(after_error.session_id, 0);
  EXPECT_EQ(after_error.session_epoch, 0);
  EXPECT_EQ(named(after_error), 1U);
}

TEST_F(ClientFetchSession, AnotherWayToNameATopicIsAnotherPartition) {
  (void)ask({{0, 5}});
  answer(77);
  const auto renamed = ask({{0, 5}}, "u");
  EXPECT_EQ(named(renamed), 1U);
  EXPECT_EQ(renamed.forgotten_topics_data.size(), 1U);
}

}  // namespace
}  // namespace dohle::client
