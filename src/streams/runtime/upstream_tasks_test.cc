#include "runtime/upstream_tasks.h"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include <dohle/streams/builder.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace dohle::v1::streams::detail {
namespace {

std::shared_ptr<const TopologyPlan> plan_for(const StreamsBuilder& builder) {
  return *plan_topology(builder.build(), {{"application.id", "app"}});
}

TEST(UpstreamTasks, FollowsRepartitionAndUserTopicsFromTheSources) {
  StreamsBuilder builder;
  builder.stream<std::string, std::string>("in").repartition().to("between");
  builder.stream<std::string, std::string>("between").to("out");
  builder.stream<std::string, std::string>("unrelated").to("out");
  const auto plan = plan_for(builder);
  EXPECT_THAT(upstream_of(*plan, 0), ::testing::IsEmpty());
  EXPECT_THAT(upstream_of(*plan, 2), ::testing::ElementsAre(Upstream{0, false}, Upstream{1, false}));
  EXPECT_THAT(upstream_of(*plan, 3), ::testing::IsEmpty());
}

TEST(UpstreamTasks, AForeignKeyJoinIsACycle) {
  StreamsBuilder builder;
  const auto left = builder.table<std::string, std::string>("left");
  left.join(
      builder.table<std::string, std::string>("right"), [](const std::string& value) { return value; },
      [](const std::string& value, const std::string&) { return value; });
  EXPECT_THAT(upstream_of(*plan_for(builder), 0), ::testing::ElementsAre(Upstream{0, true}, Upstream{1, true}));
}

TEST(WatermarkTracker, FollowsTheSlowestPartitionThatHasInputLeft) {
  StreamsBuilder builder;
  builder.stream<std::string, std::string>("in").to("between");
  builder.stream<std::string, std::string>("between").to("out");
  WatermarkTracker tracker(*plan_for(builder), 1, /*idle_ms=*/0);
  Progress progress = {{{"in", 0}, {5, 10, 500}}, {{"in", 1}, {2, 10, 200}}, {{"in", 2}, {}}};
  EXPECT_EQ(tracker.update(progress, 900, 1).watermark_ms, 200);
  progress[{"in", 1}] = {10, 12, 940};
  EXPECT_EQ(tracker.update(progress, 950, 2).watermark_ms, 500);
  progress[{"in", 0}] = {10, 10, 990, 800};
  const UpstreamMark mark = tracker.update(progress, 990, 3);
  EXPECT_EQ(mark.watermark_ms, 800) << "a buffer holds that time";
  EXPECT_EQ(mark.drained_ms, 1);
  progress[{"in", 0}] = {11, 11, 990, kEndOfTimeMs, 5000};
  progress[{"in", 1}].offset = 12;
  EXPECT_EQ(tracker.update(progress, 5000, 4).watermark_ms, 990) << "the stream time is that of an outlier";
}

TEST(WatermarkTracker, WaitsForATrailingPartitionUntilItIsIdle) {
  StreamsBuilder builder;
  builder.stream<std::string, std::string>("in").to("between");
  builder.stream<std::string, std::string>("between").to("out");
  WatermarkTracker tracker(*plan_for(builder), 1, /*idle_ms=*/100);
  Progress progress = {{{"in", 0}, {5, 5, 900}}, {{"in", 1}, {5, 5, 200}}, {{"in", 2}, {}}};
  EXPECT_EQ(tracker.update(progress, 900, 1000).watermark_ms, 200);
  progress[{"in", 1}] = {6, 6, 210};
  EXPECT_EQ(tracker.update(progress, 900, 1090).watermark_ms, 210);
  EXPECT_EQ(tracker.update(progress, 900, 1180).watermark_ms, 210);
  progress[{"in", 1}].end = 7;
  EXPECT_EQ(tracker.update(progress, 900, 1185).watermark_ms, 210);
  progress[{"in", 1}] = {7, 7, 220};
  EXPECT_EQ(tracker.update(progress, 900, 1285).watermark_ms, 900);
}

class SilentPartition : public ::testing::Test {
 protected:
  static constexpr std::int64_t kStartMs = 1'000'000'000'000;
  static constexpr std::int64_t kMinuteMs = 60'000;

  static WatermarkTracker make_tracker() {
    StreamsBuilder builder;
    builder.stream<std::string, std::string>("in").to("between");
    builder.stream<std::string, std::string>("between").to("out");
    return {*plan_for(builder), 1, /*idle_ms=*/-1};
  }
  // How far the watermark trails partition 0, whose timestamps are `age_ms` old. Partition 1 is empty.
  std::int64_t lag_at(std::int64_t elapsed_ms, std::int64_t age_ms = 0) {
    const std::int64_t time_ms = kStartMs + elapsed_ms - age_ms;
    const Progress progress = {
        {{"in", 0}, {.offset = elapsed_ms, .end = elapsed_ms, .partition_time_ms = time_ms, .delay = delay_}},
        {{"in", 1}, {}}};
    return time_ms - tracker_.update(progress, time_ms, kStartMs + elapsed_ms).watermark_ms;
  }

  WatermarkTracker tracker_ = make_tracker();
  std::optional<ArrivalDelay> delay_ = ArrivalDelay();
};

TEST_F(SilentPartition, HoldsBackOnlyRecentTimestampsAndOnlyAfterAStart) {
  EXPECT_EQ(lag_at(0, 60 * kMinuteMs), 0);
  EXPECT_EQ(lag_at(kMinuteMs), 2 * kMinuteMs);
  EXPECT_EQ(lag_at(2 * kMinuteMs), 0);
  delay_.reset();
  EXPECT_EQ(lag_at(3 * kMinuteMs), 2 * kMinuteMs) << "Java reports no delay";
}

TEST_F(SilentPartition, HoldsBackByTheCommittedDelayUntilItHasDecayed) {
  delay_->observe(kStartMs, kStartMs - 10 * kMinuteMs, kMinuteMs);
  EXPECT_EQ(lag_at(0), 12 * kMinuteMs);
  EXPECT_EQ(lag_at(100 * kMinuteMs), 11 * kMinuteMs);
  EXPECT_EQ(lag_at(1000 * kMinuteMs), 0);
}

TEST_F(SilentPartition, IdleTimeFollowsThePausesOfAReplay) {
  delay_->observe(kStartMs, 0, kMinuteMs);
  const Progress progress = {{{"in", 0}, {.offset = 1, .end = 1, .partition_time_ms = 900}},
                             {{"in", 1}, {.offset = 1, .end = 1, .partition_time_ms = 200, .delay = delay_}}};
  EXPECT_EQ(tracker_.update(progress, 900, kStartMs).watermark_ms, 200);
  EXPECT_EQ(tracker_.update(progress, 900, kStartMs + 3 * kMinuteMs / 2).watermark_ms, 200);
  EXPECT_EQ(tracker_.update(progress, 900, kStartMs + 2 * kMinuteMs).watermark_ms, 900);
}

TEST(WatermarkTracker, DoesNotWaitForABusyTableWithOldTimestamps) {
  StreamsBuilder builder;
  builder.stream<std::string, std::string>("in")
      .join(builder.table<std::string, std::string>("table"),
            [](const std::string& value, const std::string&) { return value; })
      .to("between");
  builder.stream<std::string, std::string>("between").to("out");
  WatermarkTracker tracker(*plan_for(builder), 1, /*idle_ms=*/100);
  EXPECT_EQ(tracker.update({{{"in", 0}, {5, 5, 900}}, {{"table", 0}, {2, 4, 1}}}, 900, 1).watermark_ms, 1);
  EXPECT_EQ(tracker.update({{{"in", 0}, {6, 6, 950}}, {{"table", 0}, {4, 6, 1}}}, 950, 2).watermark_ms, 900);
}

TEST(WatermarkTracker, WaitsForTheTasksInBetween) {
  StreamsBuilder builder;
  builder.stream<std::string, std::string>("in").to("first");
  builder.stream<std::string, std::string>("first").to("second");
  builder.stream<std::string, std::string>("second").to("out");
  WatermarkTracker tracker(*plan_for(builder), 2, /*idle_ms=*/0);
  EXPECT_EQ(tracker.update({{{"in", 0}, {5, 20, 500}}, {{"first", 0}, {0, 5}}}, 900, 1).watermark_ms, kNoTimeMs);
  EXPECT_EQ(tracker.update({{{"in", 0}, {9, 20, 700}}, {{"first", 0}, {6, 9}}}, 900, 2).watermark_ms, 500);
}

TEST(Alignment, PausesATaskUntilTheSlowestHasFollowed) {
  Alignment alignment;
  std::int64_t records = 0;
  while (!alignment.is_too_far_ahead(30'000, records, records)) records += 1000;
  EXPECT_NEAR(records, 30'000 + Alignment::kMaxLeadRecords, 5000);
  EXPECT_FALSE(alignment.is_too_far_ahead(50'000, records, records));
}

}  // namespace
}  // namespace dohle::v1::streams::detail
