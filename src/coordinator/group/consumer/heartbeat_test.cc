#include <gtest/gtest.h>

#include "test_consumer.h"

namespace dohle::coordinator {
namespace {

class ConsumerHeartbeat : public testing::Test {
 protected:
  ConsumerHeartbeat() : orders(tester.topics.set("orders", 6)) {}
  [[nodiscard]] ConsumerGroup& group() { return *tester.machine->groups().find_as<ConsumerGroup>("group"); }
  [[nodiscard]] std::string_view state() { return group().state_name(); }

  GroupTester tester;
  Uuid orders;
  TestConsumer a{tester, "a"};
  TestConsumer b{tester, "b"};
  TestConsumer c{tester, "c"};
};

TEST_F(ConsumerHeartbeat, TheFirstMemberGetsAll) {
  EXPECT_EQ(a.beat(), ErrorCode::kNone);
  EXPECT_EQ(a.epoch, 2);
  EXPECT_EQ(a.owned, (Partitions{{orders, {0, 1, 2, 3, 4, 5}}}));
  EXPECT_EQ(state(), "Stable");
}

TEST_F(ConsumerHeartbeat, PartitionsMoveOnceTheyAreGivenUp) {
  a.beat();
  a.beat();
  tester.advance(2'000);
  b.beat();
  EXPECT_EQ(b.epoch, 3);
  EXPECT_EQ(b.count(), 0U) << "a has them still";
  EXPECT_EQ(state(), "Reconciling");
  a.beat();
  EXPECT_EQ(a.epoch, 2) << "it is told what it may keep, in its old epoch";
  EXPECT_EQ(a.count(), 3U);
  b.beat();
  EXPECT_EQ(b.count(), 0U) << "a has not said yet that it has given them up";
  a.beat();
  EXPECT_EQ(a.epoch, 3);
  b.beat();
  EXPECT_EQ(b.count(), 3U);
  EXPECT_EQ(state(), "Stable");
}

TEST_F(ConsumerHeartbeat, MembersThatComeTogetherShareAnAssignment) {
  a.beat();
  b.beat();
  EXPECT_EQ(group().epoch(), 3);
  EXPECT_EQ(group().assignment_epoch(), 2) << "the last one is not a second old";
  EXPECT_EQ(state(), "Assigning");
  tester.advance(1'000);
  c.beat();
  EXPECT_EQ(group().assignment_epoch(), 4);
}

TEST_F(ConsumerHeartbeat, WhoIsSilentIsOut) {
  settle(tester, {&a, &b});
  EXPECT_EQ(b.count(), 3U);
  for (int i = 0; i < 10; ++i) {
    a.beat();
    tester.advance(5'000);
  }
  EXPECT_EQ(group().members().size(), 1U);
  settle(tester, {&a});
  EXPECT_EQ(a.count(), 6U);
  EXPECT_EQ(b.commit("orders", 1, 7), ErrorCode::kUnknownMemberId);
  EXPECT_EQ(b.beat(), ErrorCode::kUnknownMemberId);
  EXPECT_EQ(b.message, "Member b is not a member of group group.");
  EXPECT_EQ(b.beat(), ErrorCode::kNone) << "it joins again";
}

TEST_F(ConsumerHeartbeat, WhoKeepsWhatItShallGiveUpIsOut) {
  settle(tester, {&a});
  a.rebalance_timeout_ms = 60'000;
  a.clings = true;
  b.beat();
  for (int i = 0; i < 13; ++i) {
    (void)a.beat();
    b.beat();
    tester.advance(5'000);
  }
  settle(tester, {&b});
  EXPECT_EQ(b.count(), 6U);
  EXPECT_EQ(a.epoch, 0);
}

TEST_F(ConsumerHeartbeat, RetriesASessionExpiryThatCannotBeWritten) {
  settle(tester, {&a});
  tester.fail_writes = ErrorCode::kNotEnoughReplicas;
  tester.advance(100'000);
  ASSERT_EQ(group().members().size(), 1U);
  tester.fail_writes.reset();
  tester.advance(1'000);
  EXPECT_TRUE(group().members().empty());
}

TEST_F(ConsumerHeartbeat, AHeartbeatEndsTheRetriesOfASessionExpiry) {
  settle(tester, {&a});
  tester.fail_writes = ErrorCode::kNotEnoughReplicas;
  tester.advance(100'000);
  tester.fail_writes.reset();
  ASSERT_EQ(a.beat(), ErrorCode::kNone);
  tester.advance(5'000);
  EXPECT_EQ(group().members().size(), 1U);
}

TEST_F(ConsumerHeartbeat, AMemberWhoseLeaveCannotBeWrittenExpires) {
  settle(tester, {&a});
  tester.fail_writes = ErrorCode::kNotEnoughReplicas;
  (void)a.leave();
  tester.fail_writes.reset();
  ASSERT_EQ(group().members().size(), 1U);
  tester.advance(100'000);
  EXPECT_TRUE(group().members().empty());
}

TEST_F(ConsumerHeartbeat, RetriesARevocationTimeoutThatCannotBeWritten) {
  a.rebalance_timeout_ms = 10'000;
  settle(tester, {&a});
  a.clings = true;
  tester.advance(2'000);
  b.beat();
  a.beat();
  tester.fail_writes = ErrorCode::kNotEnoughReplicas;
  tester.advance(15'000);
  ASSERT_NE(group().find("a"), nullptr);
  tester.fail_writes.reset();
  tester.advance(1'000);
  EXPECT_EQ(group().find("a"), nullptr);
  EXPECT_NE(group().find("b"), nullptr) << "no session has expired";
}

TEST_F(ConsumerHeartbeat, AnAnswerThatWasLostIsSaidAgain) {
  settle(tester, {&a});
  tester.advance(2'000);
  b.beat();
  TestConsumer before = a;
  settle(tester, {&a, &b});
  ASSERT_GT(a.epoch, before.epoch);
  EXPECT_EQ(before.beat(), ErrorCode::kFencedMemberEpoch) << "it still says that it has what b got";
  EXPECT_EQ(
      before.message,
      "The consumer group member has a smaller member epoch (2) than the one known by the group coordinator (3). The "
      "member must abandon all its partitions and rejoin.");
  TestConsumer ahead = a;
  ahead.epoch = 9;
  EXPECT_EQ(ahead.beat(), ErrorCode::kFencedMemberEpoch);
}

TEST_F(ConsumerHeartbeat, ALeavingMemberLeavesAtOnce) {
  settle(tester, {&a, &b});
  EXPECT_EQ(a.leave(), ErrorCode::kNone);
  settle(tester, {&b}, 3);
  EXPECT_EQ(b.count(), 6U);
  EXPECT_EQ(b.leave(), ErrorCode::kNone);
  EXPECT_EQ(state(), "Empty");
  EXPECT_EQ(b.leave(), ErrorCode::kUnknownMemberId);
}

TEST_F(ConsumerHeartbeat, AStaticMemberComesBackToItsPartitions) {
  a.instance = "one";
  settle(tester, {&a, &b});
  const Partitions own = a.owned;
  TestConsumer next(tester, "a2");
  next.instance = "one";
  EXPECT_EQ(next.beat(), ErrorCode::kUnreleasedInstanceId);
  EXPECT_EQ(
      next.message,
      "Static member a2 with instance id one cannot join the group because the instance id is owned by a member.");
  const std::int32_t epoch = group().epoch();
  EXPECT_EQ(a.leave(kStaticLeavingEpoch), ErrorCode::kNone);
  EXPECT_EQ(next.beat(), ErrorCode::kNone);
  EXPECT_EQ(next.owned, own);
  EXPECT_EQ(group().epoch(), epoch) << "nobody else has to move";
  EXPECT_EQ(group().members().size(), 2U);
  a.epoch = 3;
  EXPECT_EQ(a.beat(), ErrorCode::kFencedInstanceId);
  EXPECT_EQ(a.message, "Static member a with instance id one was fenced by member a2.");
}

TEST_F(ConsumerHeartbeat, NewPartitionsAreSharedOut) {
  settle(tester, {&a, &b});
  tester.topics.set("orders", 8);
  settle(tester, {&a, &b});
  EXPECT_EQ(a.count(), 4U);
  EXPECT_EQ(b.count(), 4U);
}

TEST_F(ConsumerHeartbeat, AnotherSubscriptionGivesOtherTopics) {
  const Uuid bills = tester.topics.set("bills", 2);
  settle(tester, {&a, &b});
  a.subscribe({"bills"});
  settle(tester, {&a, &b});
  EXPECT_EQ(a.owned, (Partitions{{bills, {0, 1}}}));
  EXPECT_EQ(b.owned, (Partitions{{orders, {0, 1, 2, 3, 4, 5}}}));
}

TEST_F(ConsumerHeartbeat, AnExpressionStandsForTopicsThatComeToo) {
  a.topics.clear();
  a.pattern = "or(?<rest>.*)";
  EXPECT_EQ(a.beat(), ErrorCode::kNone);
  EXPECT_EQ(a.count(), 0U) << "it is held against the topics after the answer";
  settle(tester, {&a});
  EXPECT_EQ(a.count(), 6U);
  tester.topics.set("orchids", 2);
  tester.topics.set("bills", 2);
  settle(tester, {&a});
  EXPECT_EQ(a.count(), 8U);
  TestConsumer bad(tester, "bad");
  bad.pattern = "a(b";
  EXPECT_EQ(bad.beat(), ErrorCode::kInvalidRegularExpression);
  EXPECT_EQ(bad.message, "SubscribedTopicRegex `a(b` is not a valid regular expression: missing closing ).");
}

TEST_F(ConsumerHeartbeat, AMemberCommitsWhatItHadInItsEpoch) {
  settle(tester, {&a});
  const std::int32_t old = a.epoch;
  EXPECT_EQ(a.commit("orders", 5, 10), ErrorCode::kNone);
  settle(tester, {&a, &b});
  ASSERT_EQ(a.owned.at(orders), (std::set<std::int32_t>{0, 1, 2}));
  EXPECT_EQ(a.commit("orders", 1, 11, old), ErrorCode::kNone) << "its own all the time";
  EXPECT_EQ(a.commit("orders", 5, 12, old), ErrorCode::kStaleMemberEpoch);
  EXPECT_EQ(b.commit("orders", 5, 13), ErrorCode::kNone);
  EXPECT_EQ(b.commit("orders", 5, 14, b.epoch + 1), ErrorCode::kStaleMemberEpoch);
  EXPECT_EQ(tester.committed("orders", 5), 13);
}

TEST_F(ConsumerHeartbeat, ARestartChangesNothing) {
  a.instance = "one";
  b.pattern = "or.*";
  settle(tester, {&a, &b});
  const auto before = tester.machine->consumer().describe(group());
  tester.restart();
  EXPECT_EQ(tester.machine->consumer().describe(group()), before);
  const auto owned = a.owned;
  settle(tester, {&a, &b}, 2);
  EXPECT_EQ(a.owned, owned);
}

TEST_F(ConsumerHeartbeat, WhatCouldNotBeWrittenDidNotHappen) {
  settle(tester, {&a});
  const auto before = tester.machine->consumer().describe(group());
  tester.fail_writes = ErrorCode::kCoordinatorNotAvailable;
  (void)b.beat();
  EXPECT_EQ(tester.machine->consumer().describe(group()), before);
  (void)a.leave();
  EXPECT_EQ(tester.machine->consumer().describe(group()), before);
  TestConsumer first(tester, "first");
  first.group = "other";
  (void)first.beat();
  EXPECT_EQ(tester.machine->groups().find_as<ConsumerGroup>("other"), nullptr);
}

TEST_F(ConsumerHeartbeat, AFullGroupTakesNobody) {
  tester.config.consumer.max_size = 1;
  a.beat();
  EXPECT_EQ(b.beat(), ErrorCode::kGroupMaxSizeReached);
  EXPECT_EQ(b.message, "The consumer group has reached its maximum capacity of 1 members.");
  EXPECT_EQ(a.beat(), ErrorCode::kNone);
}

TEST_F(ConsumerHeartbeat, AnEmptyGroupIsDeletedWithAllItsRecords) {
  b.pattern = "or.*";
  settle(tester, {&a, &b});
  const auto deletes = [this] {
    return number(tester.turn([this](Turn& now) { return tester.machine->delete_group(now, "group"); }));
  };
  EXPECT_EQ(deletes(), number(ErrorCode::kNonEmptyGroup));
  a.leave();
  b.leave();
  EXPECT_EQ(deletes(), 0);
  std::map<std::vector<std::uint8_t>, bool> left;
  for (const auto& each : tester.log) left[each.key] = each.value.has_value();
  for (const auto& [key, exists] : left) EXPECT_FALSE(exists) << int{key.at(1)};
}

// Computed by Kafka's own hash (hash4j's XXH3_64) over the same topic.
TEST(MetadataHash, IsKafkas) {
  class OneTopic final : public MetadataView {
   public:
    std::optional<GroupTopic> find_topic(std::string_view) const override { return topic; }
    std::optional<GroupTopic> find_topic(const Uuid&) const override { return topic; }
    void for_each_topic(const std::function<void(std::string_view)>&) const override {}
    std::vector<std::string> racks(const Uuid&, std::int32_t) const override { return {"r1"}; }
    std::int64_t version() const override { return 0; }
    std::int64_t topics_created_at() const override { return 0; }
    std::int64_t topics_changed_at() const override { return 0; }
    GroupOverrides overrides(std::string_view) const override { return {}; }
    std::span<const TopicGrowth> growths() const override { return {}; }
    std::optional<LogTruncation> truncation(const TopicIdPartition&) const override { return {}; }
    GroupTopic topic{{0x0102030405060708, 0x1112131415161718}, "orders", 4};
  } view;
  Subscriptions subscriptions;
  EXPECT_EQ(metadata_hash(subscriptions, view), 0);
  subscriptions.topics["orders"].by_name = 1;
  EXPECT_EQ(metadata_hash(subscriptions, view), 2045025118214554926);
}

}  // namespace
}  // namespace dohle::coordinator
