// A replica that follows: its log is appended to and truncated while retention and a slow disk hold it.
#include <chrono>
#include <memory>
#include <optional>
#include <type_traits>
#include <utility>

#include <gtest/gtest.h>

#include "storage_world.h"

namespace dohle::storage {
namespace {

using runtime::FileOperation;
using std::chrono::milliseconds;

class Follower : public ::testing::Test {
 protected:
  Follower() {
    config.segment_bytes = 400;
    config.retention_ms = 1000;
    world.start();
    log = &world.log("t", 0, config);
    for (int i = 0; i < 12; ++i) append_now(i);
  }

  static Slice fetched(std::int64_t base, int epoch = 1) {
    return make_batch({.value_bytes = 60, .base_offset = Offset(base), .leader_epoch = LeaderEpoch(epoch)});
  }
  void append_now(std::int64_t base) {
    const auto scope = world.shards.enter(0);
    const auto appended = log->append_as_follower(fetched(base), LeaderEpoch(1));
    ASSERT_TRUE(appended) << appended.error().message;
    log->set_high_watermark(log->log_end());
  }
  Errc error_of_append_now(std::int64_t base) {
    const auto scope = world.shards.enter(0);
    const auto appended = log->append_as_follower(fetched(base), LeaderEpoch(1));
    return appended ? Errc::kInternal : appended.error().code;
  }

  // What `begin` begins on the shard. Its outcome is there once it is done.
  template <typename F>
  auto start(F begin) {
    using Outcome = std::shared_ptr<std::optional<typename std::invoke_result_t<F&>::value_type>>;
    auto out = std::make_shared<typename Outcome::element_type>();
    {
      const auto scope = world.shards.enter(0);
      runtime::spawn([](F begun, Outcome to) -> runtime::Task<void> { *to = co_await begun(); }(std::move(begin), out));
    }
    world.shards.run_until_idle();
    return out;
  }
  auto start_append(std::int64_t base, int epoch = 1, bool wanted = true) {
    return start([this, base, epoch, wanted] {
      return log->append_as_follower_waiting(fetched(base, epoch), LeaderEpoch(1), [wanted] { return wanted; });
    });
  }
  auto start_truncation(std::int64_t offset, bool wanted = true) {
    return start(
        [this, offset, wanted] { return log->truncate_to_waiting(Offset(offset), [wanted] { return wanted; }); });
  }
  auto start_anew(std::int64_t offset, bool wanted = true) {
    return start([this, offset, wanted] {
      return log->truncate_fully_and_start_at_waiting(Offset(offset), std::nullopt, [wanted] { return wanted; });
    });
  }

  void slow_down(FileOperation operation) { world.files().slow_down({operation, "/data", milliseconds(40)}); }
  // The one slow write that nobody could foresee.
  void become_slow() {
    slow_down(FileOperation::kWrite);
    append_now(log->log_end().value());
  }
  // Retention that waits for cold indexes. What it deletes is gone when it is done.
  auto start_retention() {
    world.stop_cleanly();
    world.start();
    log = &world.log("t", 0, config);
    {
      const auto scope = world.shards.enter(0);
      log->update_config(config);
      log->set_high_watermark(log->log_end());
    }
    slow_down(FileOperation::kOpen);
    slow_down(FileOperation::kRead);
    return start([this] { return log->delete_old_segments_waiting(runtime::ManualClock::kStartWallMs + 10'000); });
  }

  StorageWorld world;
  LogConfig config;
  Log* log = nullptr;
};

TEST_F(Follower, AppendsAndTruncationsTakeTheirTurnAfterRetention) {
  const auto retention = start_retention();
  ASSERT_FALSE(*retention);
  EXPECT_EQ(error_of_append_now(12), Errc::kWouldBlock);
  {
    const auto scope = world.shards.enter(0);
    EXPECT_EQ(log->truncate_to(Offset(11)).error().code, Errc::kWouldBlock);
    EXPECT_EQ(log->truncate_fully_and_start_at(Offset(11)).error().code, Errc::kWouldBlock);
    EXPECT_EQ(log->roll().error().code, Errc::kWouldBlock);
  }
  const auto first = start_append(12);
  const auto cut = start_truncation(12);
  EXPECT_FALSE(*first || *cut);
  EXPECT_EQ(log->log_end(), Offset(12));
  world.shards.run_until([&] { return cut->has_value(); });
  ASSERT_TRUE(**retention) << (*retention)->error().message;
  EXPECT_GT(***retention, 1);
  ASSERT_TRUE(**first) << (*first)->error().message;
  EXPECT_EQ((**first)->first_offset, Offset(12));
  EXPECT_EQ((**first)->log_start, Offset(12));
  ASSERT_TRUE(**cut) << (*cut)->error().message;
  EXPECT_TRUE(***cut);
  EXPECT_EQ(log->log_end(), Offset(12));
}

TEST_F(Follower, WritesOffTheShardWhileTheDiskIsSlow) {
  become_slow();
  EXPECT_EQ(error_of_append_now(13), Errc::kWouldBlock);
  const std::int64_t begin = world.shards.clock().now().ms();
  const auto appended = start_append(13);
  EXPECT_FALSE(*appended);
  EXPECT_EQ(log->log_end(), Offset(13));
  EXPECT_EQ(world.shards.clock().now().ms(), begin);
  world.shards.run_until([&] { return appended->has_value(); });
  ASSERT_TRUE(**appended) << (*appended)->error().message;
  EXPECT_EQ(log->log_end(), Offset(14));
  EXPECT_EQ(offsets_in(world.read(*log, 13)->records), (std::vector<OffsetRange>{{13, 13}}));
  EXPECT_EQ(log->latest_epoch(), LeaderEpoch(1));
}

TEST_F(Follower, ChecksWhatWaitsAsWhatDoesNot) {
  become_slow();
  const auto later_epoch = start_append(13, 2);
  ASSERT_TRUE(*later_epoch && **later_epoch);
  EXPECT_EQ((**later_epoch)->bytes, 0U);
  const auto below_the_end = start_append(12);
  EXPECT_EQ((*below_the_end)->error().code, Errc::kOffsetOutOfRange);
  const auto damaged = start([this] {
    Slice records = fetched(13);
    records.mutable_bytes()[70] ^= 1;
    return log->append_as_follower_waiting(std::move(records), LeaderEpoch(1), [] { return true; });
  });
  EXPECT_EQ((*damaged)->error().code, Errc::kCorrupt);
  EXPECT_EQ(log->log_end(), Offset(13));
}

TEST_F(Follower, WhoLeadsMeanwhileIsNeitherAppendedToNorTruncated) {
  become_slow();
  const auto before = start_append(13);
  const auto append = start_append(14, 1, false);
  const auto cut = start_truncation(3, false);
  const auto anew = start_anew(50, false);
  world.shards.run_until([&] { return anew->has_value(); });
  ASSERT_TRUE(**before);
  EXPECT_EQ((*append)->error().code, Errc::kNotLeader);
  EXPECT_EQ((*cut)->error().code, Errc::kNotLeader);
  EXPECT_EQ((*anew)->error().code, Errc::kNotLeader);
  EXPECT_EQ(log->log_end(), Offset(14));
}

// Without that the log would go on at 14 and have nothing between 5 and 13.
TEST_F(Follower, WhatWasFetchedBeforeATruncationLeavesNoGap) {
  become_slow();
  const auto under_way = start_append(13);
  const auto cut = start_truncation(5);
  const auto behind = start_append(14);
  world.shards.run_until([&] { return behind->has_value(); });
  ASSERT_TRUE(**under_way);
  ASSERT_TRUE(**cut && ***cut);
  EXPECT_EQ((*behind)->error().code, Errc::kOffsetOutOfRange);
  EXPECT_EQ(log->log_end(), Offset(5));
  const auto next = start_append(5);
  world.shards.run_until([&] { return next->has_value(); });
  ASSERT_TRUE(**next) << (*next)->error().message;
  EXPECT_EQ(log->log_end(), Offset(6));
}

TEST_F(Follower, StartsAnewBehindAnAppend) {
  become_slow();
  const auto under_way = start_append(13);
  const auto anew = start_anew(50);
  EXPECT_FALSE(*anew);
  world.shards.run_until([&] { return anew->has_value(); });
  ASSERT_TRUE(**under_way);
  ASSERT_TRUE(**anew) << (*anew)->error().message;
  EXPECT_EQ(log->log_start(), Offset(50));
  EXPECT_EQ(log->log_end(), Offset(50));
}

TEST_F(Follower, EmptyLogThatRestartedAboveZeroLacksNoSegment) {
  log = &world.log("empty", 0, config);
  const auto truncation = start_anew(50);
  world.shards.run_until([&] { return truncation->has_value(); });
  world.stop_cleanly();
  world.start({}, {.directory_of = [](const TopicPartition&) { return Uuid(); }});
  log = &world.log("empty", 0, config);
  EXPECT_EQ(log->log_start(), Offset(50));
  EXPECT_FALSE(log->has_damage());
}

TEST_F(Follower, RecoveryKeepsEpochsWhoseBatchesWereCompacted) {
  log = &world.log("compacted", 0);
  append_now(0);
  {
    const auto scope = world.shards.enter(0);
    ASSERT_TRUE(log->assign_epoch_start(LeaderEpoch(2), Offset(1)));
    ASSERT_TRUE(log->assign_epoch_start(LeaderEpoch(3), Offset(5)));
    ASSERT_TRUE(log->append_as_follower(fetched(8, 3), LeaderEpoch(3)));
  }
  ASSERT_TRUE(world.commit(*log));
  world.stop_cleanly();
  world.start();
  world.crash(runtime::CrashLoss::kNothing);
  world.start();
  log = &world.log("compacted", 0);
  ASSERT_EQ(log->log_end(), Offset(9));
  EXPECT_EQ(log->end_offset_for_epoch(LeaderEpoch(1)).end_offset, Offset(1));
  EXPECT_EQ(log->end_offset_for_epoch(LeaderEpoch(2)).end_offset, Offset(5));
}

TEST_F(Follower, WhatWaitsWhenTheLogIsRemovedIsRefused) {
  become_slow();
  const auto under_way = start_append(13);
  ASSERT_FALSE(*under_way);
  const auto removed = start([this] { return world.manager->on(0).remove({"t", 0}); });
  const auto behind = start_append(14);
  const auto cut = start_truncation(3);
  world.shards.run_until([&] { return cut->has_value() && removed->has_value(); });
  ASSERT_TRUE(**under_way);
  ASSERT_TRUE(**removed) << (*removed)->error().message;
  EXPECT_EQ((*behind)->error().code, Errc::kClosed);
  EXPECT_EQ((*cut)->error().code, Errc::kClosed);
}

}  // namespace
}  // namespace dohle::storage
