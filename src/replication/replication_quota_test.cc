#include <replication/replication_quota.h>

#include <gtest/gtest.h>

namespace dohle::replication {
namespace {

using runtime::Duration;
using runtime::MonotonicTime;
using std::chrono::milliseconds;
using std::chrono::seconds;

// Copies pieces whenever it may, and looks `every` so often; the bytes of a minute.
std::uint64_t copied_in_a_minute(ReplicationQuota& quota, std::uint64_t piece, Duration every) {
  std::uint64_t copied = 0;
  for (Duration at = seconds(100); at < seconds(160); at += every) {
    if (quota.pause({at}) > Duration(0)) continue;
    quota.record(piece, {at});
    copied += piece;
  }
  return copied;
}

TEST(ReplicationQuota, KeepsTheRateWhateverTheSizeOfThePieces) {
  for (const std::uint64_t piece : {1'000U, 100'000U, 1'000'000U}) {
    for (const Duration every : {Duration(milliseconds(1)), Duration(milliseconds(500))}) {
      ReplicationQuota quota;
      quota.set_rate(1'000'000, {});
      const auto copied = copied_in_a_minute(quota, piece, every);
      EXPECT_LE(copied, 62'000'000U);
      const auto possible = std::min<std::uint64_t>(60'000'000, seconds(60) / every * piece);
      EXPECT_GE(copied, possible) << piece;
    }
  }
}

TEST(ReplicationQuota, PaysItsDebtAtANewRate) {
  ReplicationQuota quota;
  const MonotonicTime now{seconds(100)};
  quota.record(1'000'000'000, now);
  quota.set_rate(1'000, now);
  EXPECT_EQ(quota.pause(now), Duration(0)) << "without a limit nothing is counted";
  quota.record(3'000, now);
  EXPECT_EQ(quota.pause(now), Duration(seconds(2)));
  quota.set_rate(500, now);
  EXPECT_EQ(quota.pause(now), Duration(seconds(4)));
  quota.set_rate(2'000, now + seconds(2));
  EXPECT_EQ(quota.pause(now + seconds(2)), Duration(milliseconds(500)));
  quota.set_rate(ReplicationQuota::kUnlimited, now + seconds(2));
  quota.set_rate(1'000, now + seconds(2));
  EXPECT_EQ(quota.pause(now + seconds(2)), Duration(0));
}

TEST(ReplicationQuota, ForgetsTrafficThatDidNotWaitForIt) {
  ReplicationQuota quota;
  MonotonicTime now{seconds(100)};
  quota.set_rate(100'000, now);
  for (int i = 0; i < 1000; ++i) {
    now = now + milliseconds(100);
    quota.record(100'000, now);
  }
  EXPECT_GT(quota.pause(now), Duration(seconds(10)));
  EXPECT_LE(quota.pause(now), Duration(seconds(12)));
  quota.set_rate(1'000, now);
  EXPECT_LE(quota.pause(now), Duration(seconds(12)));
}

TEST(ReplicationQuota, RecoversFromARateOfZero) {
  ReplicationQuota quota;
  const MonotonicTime now{seconds(100)};
  quota.set_rate(0, now);
  quota.record(1'000'000, now);
  EXPECT_GT(quota.pause(now + seconds(86'400)), Duration(0));
  quota.record(1'000'000'000'000'000, now);
  quota.set_rate(1'000'000, now);
  EXPECT_LT(quota.pause(now), Duration(seconds(1)));
}

TEST(ReplicationQuota, ChunksAreOnlyAsLargeAsTheRateNeeds) {
  constexpr std::int64_t kRate = 32 << 20;
  for (const int round_trip_ms : {1, 10, 100}) {
    ReplicationQuota quota;
    MonotonicTime now{seconds(100)};
    quota.set_rate(kRate, now);
    quota.discard_credit(now);
    std::int64_t copied = 0;
    std::int64_t largest = 0;
    while (now < MonotonicTime{seconds(160)}) {
      const std::uint32_t chunk = quota.chunk_bytes(now);
      now = now + milliseconds(round_trip_ms);
      quota.record(chunk, now);
      now = now + quota.pause(now);
      copied += chunk;
      largest = std::max<std::int64_t>(largest, chunk);
    }
    EXPECT_NEAR(static_cast<double>(copied) / 60, kRate, kRate * 0.02) << round_trip_ms;
    EXPECT_LE(largest, (64 << 10) + (kRate * round_trip_ms / 1000)) << round_trip_ms;
  }
}

}  // namespace
}  // namespace dohle::replication
