#include <storage/flush_pacer.h>

#include <gtest/gtest.h>

namespace dohle::storage {
namespace {

using runtime::Duration;
using std::chrono::microseconds;

struct PacedDisk {
  // Returns the last pause.
  Duration flush(int times, Duration takes, bool is_shared) {
    Duration pause{0};
    for (int i = 0; i < times; ++i) {
      pause = pacer.pause_after(now, now + takes, is_shared);
      now = now + takes + pause;
    }
    return pause;
  }
  FlushPacer pacer;
  runtime::MonotonicTime now;
};

TEST(FlushPacer, PausesAsLongAsAFlushTakesUpToALimit) {
  for (const Duration takes : {microseconds(30), microseconds(400), microseconds(20'000)}) {
    const Duration expected = std::min(takes, FlushPacer::kMaxPause);
    const Duration pause = PacedDisk().flush(1000, takes, true);
    EXPECT_LE(pause, expected);
    EXPECT_GE(pause, expected * 9 / 10);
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
