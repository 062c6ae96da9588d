#include "push_window.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <deque>
#include <random>

namespace dohle::replication {
namespace {

using runtime::Duration;
using runtime::MonotonicTime;
using std::chrono::microseconds;
using std::chrono::milliseconds;

struct WindowRun {
  std::size_t max_frames = 0;
  std::uint64_t max_bytes = 0;
  int frames = 0;
  // In the second half.
  Duration longest_wait{0};  // of a record
  std::size_t max_steady_frames = 0;
};

// A record arrives every 100 µs for two seconds. The follower takes `busy` for each frame, one after the other.
WindowRun run_window(const PushLimits& limits, Duration round_trip, Duration busy, std::uint64_t record_bytes = 100) {
  constexpr int kSteps = 20'000;
  struct InFlight {
    PushWindow::Frame frame;
    MonotonicTime acknowledged_at;
  };
  PushWindow window(limits);
  WindowRun out;
  std::deque<InFlight> sent;
  std::uint64_t bytes = 0;
  MonotonicTime now{std::chrono::seconds(1)};
  MonotonicTime last_sent_at = now;
  MonotonicTime follower_free_at = now;
  for (int step = 0; step < kSteps; ++step) {
    now = now + microseconds(100);
    for (; !sent.empty() && sent.front().acknowledged_at <= now; sent.pop_front()) {
      window.on_acknowledged(sent.front().frame, now);
      bytes -= record_bytes;
    }
    if (const auto at = window.next_frame_at(); !at || *at > now) continue;
    if (step > kSteps / 2) out.longest_wait = std::max(out.longest_wait, now - last_sent_at);
    last_sent_at = now;
    follower_free_at = std::max(follower_free_at, now) + busy;
    window.on_sent(sent.emplace_back(InFlight{{now, record_bytes}, follower_free_at + round_trip}).frame);
    bytes += record_bytes;
    ++out.frames;
    out.max_frames = std::max(out.max_frames, sent.size());
    if (step > kSteps / 2) out.max_steady_frames = std::max(out.max_steady_frames, sent.size());
    out.max_bytes = std::max(out.max_bytes, bytes);
  }
  return out;
}

constexpr PushLimits kWindowLimits{.max_frames = 16, .max_window_bytes = 10 << 20, .max_frame_bytes = 1 << 20};

TEST(PushWindow, StaysWithinTheFollowersLimits) {
  std::mt19937 random(1);
  for (int run = 0; run < 100; ++run) {
    const PushLimits limits{.max_frames = 1 + static_cast<std::int32_t>(random() % 20),
                            .max_window_bytes = 1 + static_cast<std::int32_t>(random() % 50'000),
                            .max_frame_bytes = 10'000};
    const std::uint64_t bytes = 1 + (random() % 10'000);
    const WindowRun seen = run_window(limits, microseconds(random() % 100'000), microseconds(random() % 3000), bytes);
    EXPECT_LE(seen.max_frames, static_cast<std::size_t>(limits.max_frames)) << run;
    EXPECT_LT(seen.max_bytes, static_cast<std::uint64_t>(limits.max_window_bytes) + bytes) << run;
    EXPECT_GE(seen.frames, 15) << run;
  }
}

TEST(PushWindow, FollowsTheRoundTrip) {
  for (const int ms : {1, 3, 10, 30, 100}) {
    const WindowRun seen = run_window(kWindowLimits, milliseconds(ms), {});
    EXPECT_NEAR(static_cast<double>(seen.max_steady_frames), std::clamp(ms, 2, 16), 1) << ms;
    EXPECT_LE(seen.longest_wait, std::max<Duration>(milliseconds(1), milliseconds(ms) / 8)) << ms;
  }
}

TEST(PushWindow, BusyFollowerDoesNotFillTheWindow) {
  const WindowRun seen = run_window(kWindowLimits, milliseconds(2), milliseconds(5));
  EXPECT_LE(seen.max_steady_frames, 10U);
}

}  // namespace
}  // namespace dohle::replication
