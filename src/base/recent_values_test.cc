#include <base/recent_values.h>

#include <cmath>

#include <gtest/gtest.h>

namespace dohle {
namespace {

TEST(WindowedStat, ReportsSteadyRateAndForgetsOldValues) {
  WindowedStat stat;
  for (std::int64_t now_ms = 7'000; now_ms < 207'000; now_ms += 100) {
    stat.record(now_ms < 100'000 ? 9 : 2, now_ms);
    if (now_ms < 160'000) continue;
    ASSERT_NEAR(stat.at(now_ms).rate, 20, 0.1) << now_ms;
    ASSERT_EQ(stat.at(now_ms).max, 2) << now_ms;
  }
  EXPECT_EQ(stat.at(236'000).average, 2);
  EXPECT_TRUE(std::isnan(stat.at(267'000).average));
  EXPECT_EQ(stat.at(267'000).rate, 0);
  EXPECT_EQ(stat.total(), 930 * 9 + 1070 * 2);
}

TEST(RecentValues, QuantilesIgnoreOverwrittenAndOldValues) {
  RecentValues values;
  EXPECT_TRUE(values.quantiles().empty());
  for (int i = 5000; i > 0; --i) values.record(i, 100'000);
  RecentValues idle;
  idle.record(1e9, 0);
  values.merge(idle);
  EXPECT_EQ(values.quantiles().at("0.50"), 512);
  EXPECT_EQ(values.quantiles().at("0.999"), 1023);
}

TEST(CounterRates, DoNotDependOnTheScrapeInterval) {
  for (const std::int64_t interval_ms : {500, 15'000, 120'000}) {
    CounterRates rates(0);
    for (std::int64_t now_ms = interval_ms; now_ms <= 240'000; now_ms += interval_ms) {
      ASSERT_DOUBLE_EQ(rates.rate("a", static_cast<double>(now_ms) / 100, now_ms), 10);
    }
    EXPECT_EQ(rates.rate("a", 2400, 300'000), 0);
  }
}

}  // namespace
}  // namespace dohle
