// Groups neither skip the records of an added partition, nor those that replace lost ones.
#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include <gtest/gtest.h>
#include <runtime/memory/seeded_random.h>

#include "group_tester.h"

namespace dohle::coordinator {
namespace {

class OffsetAdjustmentTest : public testing::Test {
 protected:
  static constexpr std::int64_t kTenMinutesMs = 600'000;

  // A group with one member that subscribes to `orders`. Returns the member's id.
  std::string subscribe(const std::string& group) {
    const JoinArgs args{
        .group = group, .protocols = {{"range", subscription({"orders"})}}, .session_timeout_ms = 1'800'000};
    return make_stable(tester_, 1, args).front();
  }
  void commit(const std::string& group, const std::string& member, std::int32_t partition, std::int64_t offset) {
    auto request = GroupTester::commit_request(offset, "orders", partition, group);
    request.member_id = Text(member);
    request.generation_id_or_member_epoch = member.empty() ? -1 : 1;
    ASSERT_TRUE(tester_.commit(request));
  }
  // Without `is_seen`, only a coordinator that loads later learns of it.
  void grow(bool is_seen = true) {
    tester_.topics.set("orders", partitions_ + 1);
    const TopicGrowth growth{orders_, partitions_, partitions_ + 1, tester_.now_ms};
    ++partitions_;
    tester_.topics.grown.push_back(growth);
    if (is_seen) tester_.turn([&](Turn& turn) { tester_.machine->added_partitions().on_growth(turn, growth); });
  }
  std::int64_t fetched(const std::string& group, std::int32_t partition) const {
    return tester_.committed("orders", partition, group);
  }
  bool is_stored(const std::string& group, std::int32_t partition) {
    return tester_.replayed()->offsets().find(group, "orders", partition) != nullptr;
  }
  bool is_withheld(const std::string& group) const {
    GroupTester::FetchGroupRequest request{.group_id = Text(group)};
    request.topics = {{.name = Text("orders"), .partition_indexes = {0}}};
    return !tester_.machine->fetch_offsets(request, false).has_value();
  }
  void verify(std::int64_t end) {
    tester_.turn([&](Turn& turn) { tester_.machine->truncated_offsets().verify(turn, {{first_, end}}); });
  }

  GroupTester tester_;
  std::int32_t partitions_ = 2;
  Uuid orders_ = tester_.topics.set("orders", partitions_);
  TopicIdPartition first_{TopicId{orders_}, 0};
};

TEST_F(OffsetAdjustmentTest, EveryAddedPartitionStartsAtZeroThroughFailedWritesAndRestarts) {
  const std::string member = subscribe("stopped");
  commit("stopped", member, 0, 7);
  tester_.leave({{member, std::nullopt}}, "stopped");
  commit("assigning", "", 0, 7);
  runtime::SeededRandom random(1);
  for (int step = 0; step < 300; ++step) {
    SCOPED_TRACE(step);
    tester_.fail_writes = random.below(2) == 0 ? std::optional(ErrorCode::kNotEnoughReplicas) : std::nullopt;
    const std::uint64_t action = random.below(5);
    if (action <= 1) grow(action == 0);
    if (action == 1 || action == 2) tester_.restart();
    if (action > 2) tester_.advance(static_cast<std::int64_t>(random.below(100'000)));
    ASSERT_EQ(fetched("stopped", 0), 7);
    ASSERT_EQ(fetched("stopped", 1), -1) << "a quiet partition is not replayed";
    for (std::int32_t added = 2; added < partitions_; ++added) {
      ASSERT_EQ(fetched("stopped", added), 0) << added;
      ASSERT_EQ(fetched("assigning", added), -1) << added;
    }
  }
  tester_.fail_writes.reset();
  tester_.advance(kTimerRetryMs);
  for (std::int32_t added = 2; added < partitions_; ++added) EXPECT_TRUE(is_stored("stopped", added)) << added;
}

TEST_F(OffsetAdjustmentTest, GroupThatStartsAfterTheGrowthIsNotChanged) {
  grow();
  tester_.advance(kTenMinutesMs);
  commit("late", subscribe("late"), 0, 7);
  EXPECT_EQ(fetched("late", 2), -1);
  tester_.restart();
  EXPECT_EQ(fetched("late", 2), -1);
}

TEST_F(OffsetAdjustmentTest, GroupThatNeverCommitsGetsNoStoredOffset) {
  subscribe("tailing");
  grow();
  EXPECT_EQ(fetched("tailing", 2), 0);
  EXPECT_EQ(fetched("tailing", 3), 0) << "another broker may know more partitions";
  tester_.advance(kTenMinutesMs);
  EXPECT_EQ(fetched("tailing", 2), -1);
  EXPECT_FALSE(is_stored("tailing", 2));
}

TEST_F(OffsetAdjustmentTest, OnlyOffsetsBeyondATruncationAreLowered) {
  const std::map<std::string, std::int64_t> offsets{{"ahead", 100}, {"behind", 50}, {"moving", 100}};
  for (const auto& [group, offset] : offsets) commit(group, "", 0, offset);
  tester_.machine->truncated_offsets().on_truncation({first_});
  commit("moving", "", 0, 110);
  EXPECT_TRUE(is_withheld("ahead"));
  EXPECT_FALSE(is_withheld("moving"));
  tester_.fail_writes = ErrorCode::kNotEnoughReplicas;
  verify(80);
  EXPECT_TRUE(is_withheld("ahead"));
  tester_.fail_writes.reset();
  verify(80);
  tester_.restart();
  EXPECT_EQ(fetched("ahead", 0), 80);
  EXPECT_EQ(fetched("behind", 0), 50);
  EXPECT_EQ(fetched("moving", 0), 110);
}

TEST_F(OffsetAdjustmentTest, NewCoordinatorVerifiesOnlyOffsetsFromBeforeTheTruncation) {
  commit("before", "", 0, 100);
  tester_.advance(1000);
  tester_.topics.truncated[first_] = {.leader_epoch = 5, .at_ms = tester_.now_ms};
  tester_.advance(1000);
  commit("after", "", 0, 100);
  tester_.restart();
  EXPECT_TRUE(is_withheld("before"));
  verify(80);
  EXPECT_EQ(fetched("before", 0), 80);
  EXPECT_EQ(fetched("after", 0), 100);
}

}  // namespace
}  // namespace dohle::coordinator
