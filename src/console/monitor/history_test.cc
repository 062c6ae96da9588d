#include "monitor/history.h"

#include <algorithm>
#include <cmath>
#include <random>

#include <gtest/gtest.h>

#include "monitor/metrics_page.h"
#include "monitor/problems.h"

namespace dohle::console {
namespace {

// The topic gets 10 records a second, of which the group reads 8.
std::shared_ptr<Snapshot> snapshot_at(std::int64_t seconds) {
  auto snapshot = std::make_shared<Snapshot>();
  snapshot->time_ms = seconds * 1000;
  snapshot->brokers[1].is_alive = true;
  snapshot->topics["t"].partitions.push_back({1, {1}, {1}, {0}, 0, seconds * 10, seconds * 10});
  snapshot->groups["g"].offsets[{"t", 0}] = {seconds * 8, seconds * 2, seconds * 200};
  snapshot->groups["g"].members.emplace_back();
  return snapshot;
}

TEST(HistoryTest, KeepsHoursInBoundedPointsWithValuesAtTheirTimes) {
  History history;
  for (std::int64_t seconds = 0; seconds < 8 * 3600; seconds += 15) history.add(snapshot_at(seconds));
  const auto& times = history.times();
  ASSERT_LE(times.size(), History::kMaxPoints);
  EXPECT_GT(times.back() - times.front(), History::kMaxAgeMs * 9 / 10);
  EXPECT_LE(times.back() - times.front(), History::kMaxAgeMs);
  ASSERT_EQ(history.lag("g").size(), times.size());
  for (std::size_t at = 0; at < times.size(); ++at) ASSERT_EQ(history.lag("g")[at] * 500, times[at]);
  EXPECT_FLOAT_EQ(history.topic("t").rates[kRecordsIn]->averages[2], 10);
  EXPECT_FALSE(history.topic("t").rates[kBytesIn]);
  EXPECT_DOUBLE_EQ(history.lag_trend("g"), 2);
}

TEST(HistoryTest, ABurstCountsOnlyOnceInTheAverages) {
  for (const std::int64_t burst_at : {10, 290}) {
    History history;
    for (std::int64_t seconds = 0; seconds <= 300; seconds += 10) {
      auto snapshot = snapshot_at(seconds);
      snapshot->topics["t"].partitions[0].end_offset = seconds < burst_at ? 0 : 3000;
      history.add(snapshot);
    }
    EXPECT_NEAR(history.topic("t").rates[kRecordsIn]->averages[2], 10, 0.01) << burst_at;
    EXPECT_NEAR(history.cluster().rates[kRecordsIn]->averages[1], 10, 0.01) << burst_at;
  }
}

TEST(HistoryTest, EachPointIsTrueOrMissingWhateverFails) {
  std::mt19937 random(80);
  History history;
  for (std::int64_t seconds = 10; seconds < 20'000; seconds += 10) {
    auto snapshot = snapshot_at(seconds);
    snapshot->brokers[1].counters.emplace()["t"][kBytesIn] = static_cast<double>(seconds * 100);
    const auto fault = random() % 16;
    if (fault == 0) {
      snapshot->groups.clear();
      snapshot->add_gap("groups", 1, "timed out");
    } else if (fault == 1) {
      snapshot->topics["t"].partitions[0].end_offset = snapshot->groups["g"].offsets[{"t", 0}].lag = kUnknown;
    } else if (fault == 2) {
      snapshot->brokers[1].counters.reset();
      snapshot->add_gap("metrics", 1, "timed out");
    } else if (fault == 3) {
      history = history.paused();
    }
    fault == 4 ? history.add_gap(snapshot->time_ms) : history.add(snapshot);
  }
  const auto check = [&history](const Series& series, const auto& truth) {
    ASSERT_EQ(series.size(), history.times().size());
    const auto missing = std::ranges::count_if(series, [](float value) { return std::isnan(value); });
    EXPECT_GT(missing, 0);
    EXPECT_LT(missing, std::ssize(series) / 2);
    for (std::size_t at = 0; at < series.size(); ++at) {
      if (!std::isnan(series[at])) ASSERT_FLOAT_EQ(series[at], truth(history.times()[at])) << at;
    }
  };
  for (const Series& lag : {history.lag("g"), history.total_lag()}) check(lag, [](auto ms) { return ms / 500; });
  for (const Traffic* traffic : {&history.cluster(), &history.broker(1), &history.topic("t")}) {
    check(traffic->series[kRecordsIn], [](auto) { return 10; });
    check(traffic->series[kBytesIn], [](auto) { return 100; });
  }
}

TEST(SnapshotTest, SumsWithAnUnknownTermAreUnknown) {
  auto snapshot = snapshot_at(10);
  snapshot->topics["t"].partitions.push_back({-1, {2}, {2}, {kUnknown}});
  const TopicSummary summary = summarize(snapshot->topics["t"]);
  EXPECT_EQ(summary.records, kUnknown);
  EXPECT_EQ(summary.leader_bytes, kUnknown);
  snapshot->groups["g"].offsets[{"t", 1}].committed = 5;
  EXPECT_EQ(snapshot->groups["g"].lag(), kUnknown);
}

TEST(ProblemsTest, OfflinePartitionsComeBeforeHangingTransactions) {
  auto snapshot = snapshot_at(10);
  snapshot->topics["t"].partitions[0].leader = -1;
  snapshot->hanging_transactions.push_back({"t", 0});
  EXPECT_EQ(find_problems(*snapshot, 300'000).front().kind, "offline_partitions");
}

TEST(HistoryTest, ByteRatesComeFromMetricsPagesAndSurviveARestart) {
  History history;
  for (std::int64_t seconds = 0; const char* bytes : {"1e3", "3000.0 17", "5"}) {
    auto snapshot = snapshot_at(seconds += 10);
    snapshot->brokers[1].counters =
        parse_metrics_page(std::string("kafka_server_brokertopicmetrics_bytesin_total 99\n"
                                       "kafka_server_brokertopicmetrics_bytesin_total{cluster=\"x\",topic=\"t\",} ") +
                           bytes + "\r\n");
    history.add(snapshot);
  }
  EXPECT_EQ(history.broker(1).series[kBytesIn], (Series{200, 0}));
}

}  // namespace
}  // namespace dohle::console
