#include "consumer/member_state.h"

#include <gtest/gtest.h>

namespace dohle::client {
namespace {

using protocol::ErrorCode;
using Phase = MemberState::Phase;
using Partitions = MemberState::Partitions;

const Uuid kTopic{1, 2};

protocol::ConsumerGroupHeartbeatResponse answer(std::int32_t epoch, std::optional<Partitions> assignment = {}) {
  protocol::ConsumerGroupHeartbeatResponse response;
  response.member_epoch = epoch;
  if (!assignment) return response;
  response.assignment.emplace();
  for (const auto& [topic, partitions] : *assignment) {
    auto& one = response.assignment->topic_partitions.emplace_back();
    one.topic_id = topic;
    one.partitions.assign(partitions.begin(), partitions.end());
  }
  return response;
}

class MemberStateTest : public testing::Test {
 protected:
  // A member with partition 0, of which the coordinator knows.
  void join() {
    member_.subscribe({"t"}, std::nullopt);
    (void)member_.heartbeat();
    member_.take(answer(1, Partitions{{kTopic, {0}}}));
    ASSERT_EQ(member_.phase(), Phase::kReconciling);
    member_.reconciled(*member_.target());
    (void)member_.heartbeat();
    member_.take(answer(1));
    ASSERT_EQ(member_.phase(), Phase::kStable);
  }

  MemberState member_{{.group_id = "g", .server_assignor = "range"}, "m"};
};

TEST_F(MemberStateTest, TellsAllWhenItJoinsAndOnlyNewsAfterThat) {
  EXPECT_FALSE(member_.beats());
  member_.subscribe({"t"}, std::nullopt);
  EXPECT_TRUE(member_.has_news());
  const auto joins = member_.heartbeat();
  EXPECT_EQ(joins.member_epoch, 0);
  EXPECT_EQ(joins.member_id.get(), "m");
  EXPECT_EQ(joins.subscribed_topic_names->size(), 1U);
  EXPECT_EQ(joins.server_assignor->get(), "range");
  EXPECT_TRUE(joins.topic_partitions.has_value());
  EXPECT_FALSE(joins.subscribed_topic_regex.has_value());
  EXPECT_EQ(joins.rebalance_timeout_ms, 300'000);
  member_.take(answer(3, Partitions{}));
  EXPECT_EQ(member_.phase(), Phase::kStable);
  EXPECT_FALSE(member_.has_news());
  const auto next = member_.heartbeat();
  EXPECT_EQ(next.member_epoch, 3);
  EXPECT_EQ(next.rebalance_timeout_ms, -1);
  EXPECT_FALSE(next.subscribed_topic_names || next.topic_partitions || next.server_assignor);
}

TEST_F(MemberStateTest, TellsWhatItHasOnceItHasChangedIt) {
  join();
  member_.take(answer(2, Partitions{{kTopic, {1, 2}}}));
  ASSERT_NE(member_.target(), nullptr);
  EXPECT_FALSE(member_.has_news());
  EXPECT_FALSE(member_.heartbeat().topic_partitions.has_value());  // it still has what it had
  member_.reconciled(*member_.target());
  EXPECT_TRUE(member_.has_news());
  const auto told = member_.heartbeat();
  ASSERT_TRUE(told.topic_partitions.has_value());
  EXPECT_EQ(told.topic_partitions->at(0).partitions, (std::vector<std::int32_t>{1, 2}));
  EXPECT_EQ(member_.phase(), Phase::kStable);
}

// The coordinator has another wish while the member follows the first.
TEST_F(MemberStateTest, GoesOnToWhatIsWantedByNow) {
  join();
  member_.take(answer(2, Partitions{{kTopic, {1}}}));
  const Partitions first = *member_.target();
  member_.take(answer(3, Partitions{{kTopic, {2}}}));
  member_.reconciled(first);
  EXPECT_EQ(member_.heartbeat().topic_partitions->at(0).partitions, std::vector<std::int32_t>{1});
  EXPECT_EQ(member_.phase(), Phase::kReconciling);
  EXPECT_EQ(*member_.target(), (Partitions{{kTopic, {2}}}));
}

TEST_F(MemberStateTest, ChangesItsSubscriptionAsAMember) {
  join();
  member_.subscribe({}, "t.*");
  EXPECT_TRUE(member_.has_news());
  const auto changed = member_.heartbeat();
  EXPECT_EQ(changed.member_epoch, 1);
  EXPECT_TRUE(changed.subscribed_topic_names->empty());
  EXPECT_EQ(changed.subscribed_topic_regex->get(), "t.*");
  member_.subscribe({"t"}, std::nullopt);
  EXPECT_EQ(member_.heartbeat().subscribed_topic_regex->get(), "");  // takes it back
}

TEST_F(MemberStateTest, TellsAllAgainAfterALostAnswer) {
  join();
  EXPECT_EQ(member_.fail({ErrorCode::kNetworkException, ""}), MemberState::Next::kFindCoordinator);
  EXPECT_TRUE(member_.has_news());
  const auto again = member_.heartbeat();
  EXPECT_EQ(again.member_epoch, 1);
  EXPECT_EQ(again.topic_partitions->at(0).partitions, std::vector<std::int32_t>{0});
  EXPECT_TRUE(again.subscribed_topic_names.has_value());
}

TEST_F(MemberStateTest, JoinsAnewAfterItWasFenced) {
  for (const ErrorCode code : {ErrorCode::kFencedMemberEpoch, ErrorCode::kUnknownMemberId}) {
    member_ = MemberState({.group_id = "g"}, "m");
    join();
    EXPECT_EQ(member_.fail({code, ""}), MemberState::Next::kStop);
    EXPECT_FALSE(member_.beats());  // until the consumer knows that its partitions are gone
    EXPECT_EQ(member_.epoch(), 1);  // which commits nothing any more
    EXPECT_TRUE(member_.take_lost());
    EXPECT_FALSE(member_.take_lost());
    member_.rejoin();
    const auto joins = member_.heartbeat();
    EXPECT_EQ(joins.member_epoch, 0);
    EXPECT_TRUE(joins.topic_partitions->empty());
  }
}

TEST_F(MemberStateTest, EndsWithWhatTryingAgainDoesNotMend) {
  for (const ErrorCode code :
       {ErrorCode::kUnsupportedVersion, ErrorCode::kUnsupportedAssignor, ErrorCode::kInvalidRegularExpression,
        ErrorCode::kUnreleasedInstanceId, ErrorCode::kGroupAuthorizationFailed, ErrorCode::kGroupMaxSizeReached}) {
    SCOPED_TRACE(protocol::name(code));
    member_ = MemberState({.group_id = "g"}, "m");
    join();
    EXPECT_EQ(member_.fail({code, "why"}), MemberState::Next::kStop);
    const auto error = member_.take_error();
    ASSERT_TRUE(error.has_value());
    EXPECT_EQ(error->code, code);
    EXPECT_NE(error->message.find("why"), std::string::npos);
    EXPECT_TRUE(member_.take_lost());
    member_.rejoin();
    EXPECT_FALSE(member_.beats());
  }
}

TEST_F(MemberStateTest, SaysFarewell) {
  join();
  EXPECT_EQ(member_.farewell().member_epoch, -1);
  const MemberState with_name({.group_id = "g", .group_instance_id = "one"}, "m");
  EXPECT_EQ(with_name.farewell().member_epoch, -2);
  const std::uint64_t life = member_.life();
  member_.left();
  EXPECT_NE(member_.life(), life);
  EXPECT_FALSE(member_.beats());
}

}  // namespace
}  // namespace dohle::client
