// Groups that change their kind while members of both protocols live in them.
#include <gtest/gtest.h>

#include "group/consumer/embedded_protocol.h"
#include "test_consumer.h"

namespace dohle::coordinator {
namespace {

// What a classic member of the consumer protocol type gets from SyncGroup.
Partitions assigned(const protocol::SyncGroupResponse& response, const MetadataView& topics) {
  const auto read = read_assignment(response.assignment.get(), topics);
  EXPECT_TRUE(read);
  return read.value_or(Partitions{});
}

class Conversion : public testing::Test {
 protected:
  Conversion() : orders(tester.topics.set("orders", 4)) { args.protocols = {{"range", subscription({"orders"})}}; }

  // A classic group of one member, which has assigned itself all partitions.
  std::string classic_group() {
    auto [id, join] = tester.join_new(args);
    tester.advance_until_answered(join);
    const auto all = write_assignment({{orders, {0, 1, 2, 3}}}, args.protocols.front().metadata, tester.topics);
    EXPECT_EQ(tester.sync(id, 1, {{id, std::string(as_text(Bytes(*all)))}}).error(), ErrorCode::kNone);
    return id;
  }
  // As clients do when they are told to: the partitions they own are given up first.
  std::pair<std::int32_t, Partitions> rejoin(const std::string& id) {
    JoinArgs again = args;
    again.member = id;
    const auto joined = tester.join(again);
    EXPECT_EQ(joined.error(), ErrorCode::kNone);
    const auto synced = tester.sync(id, joined.get().generation_id);
    if (synced.error() != ErrorCode::kNone) return {joined.get().generation_id, {}};
    return {joined.get().generation_id, assigned(synced.get(), tester.topics)};
  }
  [[nodiscard]] ConsumerGroup* consumer_group() { return tester.machine->groups().find_as<ConsumerGroup>("group"); }

  GroupTester tester;
  Uuid orders;
  JoinArgs args;
  TestConsumer a{tester, "a"};
};

TEST_F(Conversion, AClassicGroupTakesAMemberOfTheConsumerProtocol) {
  const std::string old = classic_group();
  EXPECT_EQ(a.beat(), ErrorCode::kNone);
  ASSERT_NE(consumer_group(), nullptr);
  EXPECT_EQ(tester.group(), nullptr);
  EXPECT_EQ(a.count(), 0U);
  EXPECT_EQ(tester.heartbeat(old, 1), ErrorCode::kRebalanceInProgress);
  auto [generation, own] = rejoin(old);
  EXPECT_EQ(own, (Partitions{{orders, {0, 1}}}));
  if (tester.heartbeat(old, generation) == ErrorCode::kRebalanceInProgress) std::tie(generation, own) = rejoin(old);
  a.beat();
  EXPECT_EQ(a.owned, (Partitions{{orders, {2, 3}}}));
  EXPECT_EQ(tester.heartbeat(old, generation), ErrorCode::kNone);
  EXPECT_EQ(consumer_group()->state_name(), "Stable");
}

TEST_F(Conversion, TheLastMemberOfTheConsumerProtocolTurnsItBack) {
  const std::string old = classic_group();
  a.beat();
  const auto [generation, own] = rejoin(old);
  EXPECT_EQ(a.leave(), ErrorCode::kNone);
  EXPECT_EQ(consumer_group(), nullptr);
  ASSERT_EQ(tester.state(), GroupState::kPreparingRebalance);
  JoinArgs again = args;
  again.member = old;
  const auto joined = tester.join(again);
  tester.advance_until_answered(joined);
  EXPECT_EQ(joined.get().leader.get(), old) << "it assigns again";
  tester.restart();
  EXPECT_NE(tester.group(), nullptr);
  EXPECT_EQ(consumer_group(), nullptr);
}

TEST_F(Conversion, IsUndoneWithItsRecords) {
  const std::string old = classic_group();
  tester.fail_writes = ErrorCode::kCoordinatorNotAvailable;
  (void)a.beat();
  EXPECT_EQ(tester.state(), GroupState::kStable);
  tester.fail_writes.reset();
  a.epoch = 0;
  a.beat();
  tester.fail_writes = ErrorCode::kCoordinatorNotAvailable;
  (void)a.leave();
  EXPECT_EQ(tester.group(), nullptr);
  ASSERT_NE(consumer_group(), nullptr);
  EXPECT_EQ(consumer_group()->members().size(), 2U);
}

TEST_F(Conversion, FollowsThePolicy) {
  tester.config.consumer.may_upgrade = false;
  const std::string old = classic_group();
  EXPECT_EQ(a.beat(), ErrorCode::kGroupIdNotFound);
  EXPECT_EQ(a.message, "Cannot upgrade classic group group to consumer group because online upgrade is disabled.");
  EXPECT_EQ(tester.heartbeat(old, 1), ErrorCode::kNone);
  tester.config.consumer.may_upgrade = true;
  tester.config.consumer.may_downgrade = false;
  a.epoch = 0;
  a.beat();
  EXPECT_EQ(a.leave(), ErrorCode::kNone);
  EXPECT_NE(consumer_group(), nullptr) << "it stays a consumer group";
}

TEST_F(Conversion, EmptyGroupsBecomeWhatIsAskedFor) {
  const std::string old = classic_group();
  EXPECT_EQ(tester.leave({{old, std::nullopt}}), std::vector{ErrorCode::kNone});
  a.beat();
  EXPECT_NE(consumer_group(), nullptr);
  a.leave();
  EXPECT_EQ(consumer_group()->state_name(), "Empty");
  const std::string next = classic_group();
  EXPECT_EQ(consumer_group(), nullptr);
  EXPECT_EQ(tester.state(), GroupState::kStable);
}

TEST_F(Conversion, AClassicMemberThatIsSilentIsOut) {
  const std::string old = classic_group();
  a.beat();
  (void)rejoin(old);
  for (int i = 0; i < 4; ++i) {
    a.beat();
    tester.advance(3'000);
  }
  settle(tester, {&a}, 3);
  EXPECT_EQ(a.count(), 4U);
  EXPECT_EQ(tester.heartbeat(old, 2), ErrorCode::kUnknownMemberId);
}

TEST_F(Conversion, RetriesARejoinTimeoutThatCannotBeWritten) {
  args.rebalance_timeout_ms = 4'000;
  const std::string old = classic_group();
  a.beat();
  ASSERT_EQ(tester.heartbeat(old, 1), ErrorCode::kRebalanceInProgress);
  tester.fail_writes = ErrorCode::kNotEnoughReplicas;
  tester.advance(5'000);
  ASSERT_EQ(tester.heartbeat(old, 1), ErrorCode::kRebalanceInProgress);
  tester.fail_writes.reset();
  tester.advance(1'000);
  EXPECT_EQ(consumer_group()->find(old), nullptr);
}

TEST_F(Conversion, RetriesASyncTimeoutThatCannotBeWritten) {
  args.rebalance_timeout_ms = 4'000;
  args.member = classic_group();
  a.beat();
  ASSERT_EQ(tester.join(args).error(), ErrorCode::kNone);
  tester.fail_writes = ErrorCode::kNotEnoughReplicas;
  tester.advance(5'000);
  ASSERT_NE(consumer_group()->find(args.member), nullptr);
  tester.fail_writes.reset();
  tester.advance(1'000);
  EXPECT_EQ(consumer_group()->find(args.member), nullptr);
}

TEST_F(Conversion, AClassicMemberWhoseJoinIsNeverConfirmedExpires) {
  a.beat();
  tester.hold_commits = true;
  const std::string id = tester.join_new(args).first;
  ASSERT_NE(consumer_group()->find(id), nullptr);
  tester.advance(11'000);
  EXPECT_EQ(consumer_group()->find(id), nullptr);
}

TEST_F(Conversion, ACustomAssignorKeepsItsGroupClassic) {
  auto [id, join] = tester.join_new(args);
  tester.advance_until_answered(join);
  // No partitions, and a byte of somebody's own behind them.
  EXPECT_EQ(tester.sync(id, 1, {{id, std::string("\0\0\0\0\0\0\0\0\0\1x", 11)}}).error(), ErrorCode::kNone);
  EXPECT_EQ(a.beat(), ErrorCode::kGroupIdNotFound);
  EXPECT_TRUE(a.message.contains("unsupported custom assignor")) << a.message;
  EXPECT_EQ(tester.state(), GroupState::kStable);
}

}  // namespace
}  // namespace dohle::coordinator
