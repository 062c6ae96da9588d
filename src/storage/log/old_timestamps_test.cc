// Retention and producer expiry for records whose timestamps are older than their append.
#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <string>

#include <storage/log.h>

#include "storage_world.h"

namespace dohle::storage {
namespace {

class OldTimestamps : public ::testing::Test {
 protected:
  static constexpr std::int64_t kHourMs = 3'600'000;
  static constexpr std::int64_t kMonthAgoMs = runtime::ManualClock::kStartWallMs - (720 * kHourMs);
  static constexpr BatchSpec kOldBatch{
      .timestamp_ms = kMonthAgoMs, .producer = ProducerId(7), .producer_epoch = 0, .base_sequence = 0};

  OldTimestamps() {
    config_.retention_ms = 100 * kHourMs;
    start();
  }
  void start() {
    world_.start({}, {.config_for = [this](const std::string&) { return config_; }});
    log_ = &world_.log("t", 0, config_);
  }
  void restart(bool is_clean) {
    if (is_clean) {
      world_.stop_cleanly();
    } else {
      world_.crash(runtime::CrashLoss::kUnsynced);
    }
    start();
  }
  std::int64_t now_ms() { return world_.shards.at(0).clock().wall_ms(); }
  void pass_hours(int hours) { world_.shards.advance(std::chrono::hours(hours)); }
  AppendInfo append(const BatchSpec& batch) {
    const auto appended = world_.shards.run(
        0, [&] { return log_->append_as_leader_waiting(make_batch(batch), LeaderEpoch(0), {}, [] { return true; }); });
    EXPECT_TRUE(appended) << appended.error().error.message;
    EXPECT_TRUE(world_.commit(*log_));
    return appended.value_or(AppendInfo{});
  }
  // Returns the number of records that remain.
  std::int64_t check_retention() {
    {
      const auto scope = world_.shards.enter(0);
      log_->set_high_watermark(log_->log_end());
      log_->remove_expired_producers(now_ms());
    }
    EXPECT_TRUE(world_.delete_old_segments(*log_, now_ms()));
    return log_->log_end() - log_->log_start();
  }

  StorageWorld world_;
  LogConfig config_;
  Log* log_ = nullptr;
};

TEST_F(OldTimestamps, BackfillStaysForTheWholeRetention) {
  append(kOldBatch);
  // A backfill that reaches the present. Its later segments wait for the first.
  for (int age_hours = 500; age_hours > 0; age_hours -= 50) append({.timestamp_ms = now_ms() - (age_hours * kHourMs)});
  for (int step = 0; step < 11; ++step) {
    pass_hours(9);
    EXPECT_EQ(check_retention(), 11);
  }
  pass_hours(2);
  EXPECT_EQ(check_retention(), 0);
}

TEST_F(OldTimestamps, BackfillDoesNotExpireWithAnEarlierRecord) {
  for (int quiet_hours = 0; quiet_hours < 100; quiet_hours += 7) {
    append({.timestamp_ms = now_ms()});
    const bool is_stopped = quiet_hours % 2 == 1;
    if (is_stopped) world_.stop_cleanly();
    pass_hours(quiet_hours);
    if (is_stopped) start();
    check_retention();
    append({.records = 5, .timestamp_ms = kMonthAgoMs});
    pass_hours(89);
    EXPECT_GE(check_retention(), 5) << quiet_hours;
    pass_hours(12);
    EXPECT_EQ(check_retention(), 0) << quiet_hours;
  }
}

TEST_F(OldTimestamps, RecordsStayForATenthOfTheRetentionAfterTheirAppend) {
  append({.timestamp_ms = now_ms() - (99 * kHourMs)});
  pass_hours(9);
  EXPECT_EQ(check_retention(), 1);
  pass_hours(2);
  EXPECT_EQ(check_retention(), 0);
}

// As on a new replica or a mirror. The source has one record for each hour, and the oldest have just expired.
TEST_F(OldTimestamps, CopyOfALogGrowsByAboutATenth) {
  config_.segment_ms = kHourMs;
  restart(true);
  for (int age_hours = 103; age_hours > 0; --age_hours) append({.timestamp_ms = now_ms() - (age_hours * kHourMs)});
  for (int hour = 0; hour < 60; ++hour) {
    append({.timestamp_ms = now_ms()});
    pass_hours(1);
    ASSERT_LE(check_retention(), 115);
  }
}

TEST_F(OldTimestamps, GracePeriodSurvivesRestarts) {
  append(kOldBatch);
  for (const bool is_clean : {true, false, true}) {
    restart(is_clean);
    EXPECT_EQ(check_retention(), 1);
    pass_hours(30);
  }
  pass_hours(15);
  restart(true);
  EXPECT_EQ(check_retention(), 0);
}

TEST_F(OldTimestamps, ModificationTimeInTheFutureDoesNotStopRetention) {
  append(kOldBatch);
  world_.stop_cleanly();
  ASSERT_TRUE(world_.files().set_modified_ms("/data/t-0/00000000000000000000.log", now_ms() + (9000 * kHourMs)));
  start();
  EXPECT_EQ(check_retention(), 1);
  pass_hours(101);
  EXPECT_EQ(check_retention(), 0);
}

TEST_F(OldTimestamps, RetentionBySizeHasNoGracePeriod) {
  config_.retention_bytes = 0;
  restart(true);
  append(kOldBatch);
  EXPECT_EQ(check_retention(), 0);
}

TEST_F(OldTimestamps, QuietPartitionKeepsRecordsForAtMostTwiceTheRetention) {
  config_.retention_ms = 24 * kHourMs;
  restart(true);
  for (int hour = 0; hour < 100; ++hour) {
    append({.timestamp_ms = now_ms()});
    pass_hours(1);
    const std::int64_t records = check_retention();
    ASSERT_GE(records, std::min(hour + 1, 24));
    ASSERT_LE(records, 49);
  }
}

TEST_F(OldTimestamps, ProducerExpiresADayAfterItsAppend) {
  config_.retention_ms = -1;
  restart(true);
  append(kOldBatch);
  pass_hours(23);
  check_retention();
  EXPECT_TRUE(append(kOldBatch).duplicate);
  EXPECT_EQ(log_->producer_states().at(0).last_timestamp, kMonthAgoMs);
  pass_hours(2);
  check_retention();
  EXPECT_TRUE(log_->producer_states().empty());
}

TEST_F(OldTimestamps, RetryIsRecognizedAfterRestartsAndTruncation) {
  append(kOldBatch);
  for (const bool is_clean : {false, true, false, true}) {
    restart(is_clean);
    append({});
    {
      const auto scope = world_.shards.enter(0);
      ASSERT_TRUE(log_->truncate_to(log_->log_end().prev()));
      log_->remove_expired_producers(now_ms());
    }
    EXPECT_TRUE(append(kOldBatch).duplicate);
  }
}

TEST_F(OldTimestamps, FollowerKeepsOnlyTheProducersThatItSeesWhileCaughtUp) {
  constexpr Offset kLeaderHighWatermark(3);
  for (std::int64_t offset = 0; offset < 4; ++offset) {
    BatchSpec batch = kOldBatch;
    batch.producer = ProducerId(offset);
    batch.base_offset = Offset(offset);
    batch.leader_epoch = LeaderEpoch(0);
    ASSERT_TRUE(world_.shards.run(0, [&] {
      return log_->append_as_follower_waiting(
          make_batch(batch), LeaderEpoch(0), [] { return true; }, kLeaderHighWatermark);
    }));
  }
  check_retention();
  ASSERT_EQ(log_->producer_states().size(), 2U);
  EXPECT_EQ(log_->producer_states().front().id, ProducerId(2));
}

}  // namespace
}  // namespace dohle::storage
