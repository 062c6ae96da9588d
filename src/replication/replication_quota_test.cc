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
      quota.set_rate(1'000'000);
      const auto copied = copied_in_a_minute(quota, piece, every);
      EXPECT_LE(copied, 62'000'000U);
      const auto possible = std::min<std::uint64_t>(60'000'000, seconds(60) / every * piece);
      EXPECT_GE(copied, possible) << piece;
    }
  }
}

TEST(ReplicationQuota, ANewRateCountsAtOnce) {
  ReplicationQuota quota;
  const MonotonicTime now{seconds(100)};
  quota.record(1'000'000'000, now);
  EXPECT_EQ(quota.pause(now), Duration(0)) << "without a limit nothing is counted";
  quota.set_rate(0);
  quota.record(1'000'000, now);
  EXPECT_GT(quota.pause(now + seconds(86'400)), Duration(0)) << "nothing at all";
  quota.record(1'000'000'000'000'000, now);
  quota.set_rate(1'000);
  EXPECT_EQ(quota.pause(now), Duration(0));
  quota.record(3'000, now);
  EXPECT_EQ(quota.pause(now), Duration(seconds(2)));
  quota.set_rate(1'000);
  EXPECT_EQ(quota.pause(now), Duration(seconds(2))) << "which is the same one";
}

}  // namespace
}  // namespace dohle::replication
