#include <runtime/duration.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <limits>
#include <vector>

#include <gtest/gtest.h>

#include <runtime/clock.h>

namespace dohle::runtime {
namespace {

using Exact = __int128_t;

// Each power of two, its neighbours, and their negatives.
std::vector<std::int64_t> boundary_counts() {
  std::vector<std::int64_t> out{INT64_MIN, INT64_MAX};
  for (unsigned bit = 0; bit < 63; ++bit) {
    const auto power = static_cast<std::int64_t>(std::uint64_t{1} << bit);
    out.insert(out.end(), {power - 1, power, power + 1, -power - 1, -power, 1 - power});
  }
  return out;
}

std::int64_t saturated(Exact ns) {
  return static_cast<std::int64_t>(std::clamp<Exact>(ns, Duration::min().count(), Duration::max().count()));
}

TEST(Duration, ConversionsAreExactOrSaturate) {
  for (const std::int64_t count : boundary_counts()) {
    EXPECT_EQ(Duration(std::chrono::nanoseconds(count)).count(), saturated(count));
    EXPECT_EQ(from_ms(count).count(), saturated(Exact{count} * 1'000'000));
    EXPECT_EQ(Duration(std::chrono::hours(count)).count(), saturated(Exact{count} * 3'600'000'000'000));
  }
}

TEST(Duration, FractionalConversionsSaturate) {
  using Seconds = std::chrono::duration<double>;
  EXPECT_EQ(Duration(Seconds(1.5)).ms(), 1500);
  EXPECT_EQ(Duration(Seconds(-1e300)), Duration::min());
  EXPECT_EQ(Duration(Seconds(std::numeric_limits<double>::infinity())), Duration::max());
  EXPECT_EQ(Duration(Seconds(std::numeric_limits<double>::quiet_NaN())), Duration::max());
}

TEST(Duration, OperatorsAreExactOrSaturate) {
  const auto counts = boundary_counts();
  for (const std::int64_t ns : counts) {
    for (const std::int64_t count : counts) {
      const Duration time(ns);
      const std::chrono::milliseconds other(count);
      const Exact exact = from_ms(count).count();
      ASSERT_EQ((time + other).count(), saturated(time.count() + exact));
      ASSERT_EQ((other - time).count(), saturated(exact - time.count()));
      ASSERT_EQ((time * count).count(), saturated(Exact{count} * time.count()));
      ASSERT_EQ(time < other, time.count() < exact);
      ASSERT_EQ(other >= time, exact >= time.count());
    }
  }
}

TEST(Duration, DeadlineIsAheadExactlyIfTimeoutIsPositive) {
  const MonotonicTime now{std::chrono::days(1000)};
  for (const std::int64_t ms : boundary_counts()) {
    EXPECT_EQ(now + std::chrono::milliseconds(ms) > now, ms > 0) << ms;
    EXPECT_EQ(deadline_ms(now.ms(), ms) > now.ms(), ms > 0) << ms;
  }
}

}  // namespace
}  // namespace dohle::runtime
