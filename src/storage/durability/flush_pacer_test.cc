#include <storage/flush_pacer.h>

#include <gtest/gtest.h>

namespace dohle::storage {
namespace {

using runtime::Duration;
using std::chrono::microseconds;

struct PacedDisk {
  // Returns the last interval.
  Duration flush(int times, Duration takes, bool is_shared) {
    Duration pause{0};
    for (int i = 0; i < times; ++i) {
      pacer.record(takes);
      pause = pacer.interval_after(now, is_shared);
      now = now + (pacer.overlaps() ? pause : std::max(pause, takes));
    }
    return pause;
  }
  FlushPacer pacer;
  runtime::MonotonicTime now;
};

TEST(FlushPacer, FastDiskPausesAsLongAsAFlushTakes) {
  for (const Duration takes : {microseconds(30), microseconds(400)}) {
    PacedDisk disk;
    const Duration interval = disk.flush(1000, takes, true);
    EXPECT_FALSE(disk.pacer.overlaps());
    EXPECT_LE(interval, 2 * takes);
    EXPECT_GE(interval, 2 * takes * 9 / 10);
  }
}

TEST(FlushPacer, SlowDiskOverlapsAtMostAThousandRoundsASecond) {
  for (Duration takes = microseconds(1100); takes < std::chrono::seconds(10); takes *= 2) {
    PacedDisk disk;
    const Duration interval = disk.flush(1000, takes, true);
    EXPECT_TRUE(disk.pacer.overlaps());
    EXPECT_GE(interval, microseconds(1000));
    EXPECT_LT(interval, std::min<Duration>(takes, microseconds(10'001)));
  }
}

TEST(FlushPacer, SingleSenderNeverWaits) {
  PacedDisk disk;
  ASSERT_GT(disk.flush(1000, microseconds(400), true), Duration(0));
  disk.flush(5, microseconds(400), false);
  for (int i = 0; i < 1000; ++i) ASSERT_EQ(disk.flush(1, microseconds(400), false), Duration(0));
}

TEST(FlushPacer, BurstsDoNotWait) {
  PacedDisk disk;
  for (int i = 0; i < 1000; ++i) {
    ASSERT_EQ(disk.flush(3, microseconds(400), true), Duration(0));
    disk.now = disk.now + microseconds(1000);
  }
}

}  // namespace
}  // namespace dohle::storage
