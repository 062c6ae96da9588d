#include <base/backoff.h>

#include <algorithm>
#include <chrono>
#include <cmath>
#include <cstdint>
#include <vector>

#include <gtest/gtest.h>

namespace dohle {
namespace {

// 0, every power of two with its neighbours, and the largest value.
std::vector<std::int64_t> boundary_delays() {
  std::vector<std::int64_t> delays{INT64_MAX};
  for (int bit = 0; bit < 63; ++bit) {
    for (const int offset : {-1, 0, 1}) delays.push_back((std::int64_t{1} << bit) + offset);
  }
  return delays;
}

// Returns the given fraction of its range, and counts the calls.
struct FixedDraws {
  double fraction = 0;
  int calls = 0;

  std::uint64_t below(std::uint64_t bound) {
    ++calls;
    return static_cast<std::uint64_t>(fraction * static_cast<double>(bound - 1));
  }
};

TEST(ExponentialBackoff, MatchesWideArithmetic) {
  const std::vector<std::int64_t> delays = boundary_delays();
  for (const std::int64_t initial : delays) {
    for (const std::int64_t max : delays) {
      for (const int retries : {0, 1, 2, 7, 31, 62, 63, 64}) {
        const __int128_t expected = std::min<__int128_t>(__int128_t{initial} << retries, max);
        ASSERT_EQ(exponential_backoff(initial, max, retries), static_cast<std::int64_t>(expected))
            << initial << " " << max << " " << retries;
      }
    }
  }
}

TEST(ExponentialBackoff, AcceptsDurationsAndAnyRetryCount) {
  using std::chrono::nanoseconds;
  for (const std::int64_t count : boundary_delays()) {
    const nanoseconds initial(count);
    EXPECT_EQ(exponential_backoff(initial, nanoseconds::max(), -1), initial);
    EXPECT_EQ(exponential_backoff(initial, nanoseconds::max(), INT64_MAX), count == 0 ? initial : nanoseconds::max());
  }
}

TEST(JitteredBackoff, ScalesEachDelayByOneDrawAndRestartsAfterReset) {
  for (const std::int64_t max_ms : boundary_delays()) {
    for (const double fraction : {0.0, 0.25, 0.5, 1.0}) {
      FixedDraws random{.fraction = fraction};
      JitteredBackoff backoff(100, max_ms, random);
      for (int call = 0; call < 140; ++call) {
        if (call == 70) backoff.reset();
        const double limit = static_cast<double>(std::min(max_ms, INT64_MAX / 2));
        const double expected = std::min(std::ldexp(100.0, call % 70), limit) * (0.8 + 0.4 * fraction);
        ASSERT_NEAR(static_cast<double>(backoff.next_ms()), expected, 1 + expected / 1e5) << max_ms << " " << call;
        ASSERT_EQ(random.calls, call + 1);
      }
    }
  }
}

}  // namespace
}  // namespace dohle
