#include "fetch_window.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>

#include <replication/pipeline_share.h>

namespace dohle::replication {
namespace {

// Sends requests as soon as they are due, and returns their number.
int fill_slots(FetchWindow& window) {
  int sent = 0;
  for (; const auto due = window.next_request_at(); ++sent) window.on_request(*due);
  return sent;
}

TEST(FetchWindow, WithoutAPipelineEachRequestWaitsForTheFlush) {
  FetchWindow window(16, 1600);
  for (int round = 0; round < 20; ++round) {
    ASSERT_EQ(fill_slots(window), 1);
    window.on_response(true, 1000);
    window.expedite();
    ASSERT_EQ(fill_slots(window), 0);
    window.on_processed();
  }
  EXPECT_EQ(window.response_bytes(), 1600);
}

TEST(FetchWindow, DepthFollowsTheTraffic) {
  for (int max_depth = 1; max_depth <= 16; ++max_depth) {
    FetchWindow window(max_depth, 1600);
    window.set_pipelined(true);
    int in_flight = fill_slots(window);
    for (const bool has_rows : {true, false}) {
      for (int response = 0; response < 20; ++response) {
        window.on_response(has_rows, 10);
        window.on_processed();
        in_flight += fill_slots(window) - 1;
      }
      EXPECT_EQ(in_flight, has_rows ? max_depth : 1);
      EXPECT_LE(in_flight * window.response_bytes(), 1600);
    }
  }
}

TEST(FetchWindow, ShardsDivideTheDepthWhileResponsesAreSmall) {
  for (int shards = 1; shards <= 16; ++shards) {
    for (const int max_depth : {1, 2, 16, 64, 256}) {
      FetchWindow window(max_depth, 10 << 20);
      window.set_pipelined(true);
      int in_flight = fill_slots(window);
      const auto depth_with = [&](std::uint64_t bytes) {
        for (int response = 0; response < 40; ++response) {
          window.on_response(true, bytes, shards);
          window.on_processed();
          in_flight += fill_slots(window) - 1;
        }
        return in_flight;
      };
      const int share = max_depth == 1 ? 1 : std::clamp(max_depth / shards, 2, 16);
      EXPECT_EQ(depth_with(1000), share);
      EXPECT_EQ(depth_with(FetchWindow::kLargeResponseBytes), std::min(max_depth, 16));
      EXPECT_EQ(depth_with(1000), share);
    }
  }
}

TEST(PipelineShare, CountsOnlySessionsWithFrequentResponses) {
  BusySessions sessions;
  PipelineShare own(sessions.with(BrokerId(1)));
  PipelineShare rare(sessions.with(BrokerId(1)));
  PipelineShare other_leader(sessions.with(BrokerId(2)));
  runtime::MonotonicTime now;
  {
    PipelineShare frequent(sessions.with(BrokerId(1)));
    for (int step = 0; step < 20; ++step) {
      now = now + PipelineShare::kBusyInterval;
      const int busy = frequent.on_response(now);
      EXPECT_EQ(other_leader.on_response(now), 1);
      EXPECT_EQ(own.on_response(now), 2);
      if (step % 2 == 1) EXPECT_EQ(rare.on_response(now), busy + 1);
    }
  }
  EXPECT_EQ(own.on_response(now), 1);
}

TEST(FetchWindow, AcknowledgementsAreMergedOnlyWhileTheWindowIsOverfull) {
  FetchWindow window(2, 1600);
  window.set_pipelined(true);
  for (int request = 0; request < 4; ++request) window.on_request({});
  for (int response = 0; response < 4; ++response) window.on_response(true, 10);
  for (const bool is_merged : {true, true, false, false}) {
    window.on_processed();
    EXPECT_EQ(window.should_merge_acknowledgements(), is_merged);
  }
}

TEST(FetchWindow, UnflushedResponsesDelayAllButExpeditedRequests) {
  FetchWindow window(8, 1600);
  window.set_pipelined(true);
  runtime::MonotonicTime now;
  for (int unflushed = 1; unflushed < 12; ++unflushed) {
    window.on_request(now);
    ASSERT_TRUE(unflushed < 8 || !window.next_request_at());
    window.on_response(true, 10);
    now = now + (unflushed < 8 ? FetchWindow::kRefillInterval : FetchWindow::kFullWindowInterval);
    ASSERT_EQ(window.next_request_at(), now);
  }
  window.on_request(now);
  window.expedite();
  EXPECT_EQ(window.next_request_at(), now);
}

// The leader responds at once, and the disk flushes one response at a time. Returns how many wait for it in the end.
int catch_up(FetchWindow& window, int unflushed, std::int32_t batch_bytes) {
  for (int flush = 0; flush < 100; ++flush) {
    for (int responses = fill_slots(window); responses > 0; --responses, ++unflushed) {
      window.on_response(true, static_cast<std::uint64_t>(std::max(batch_bytes, window.response_bytes())));
    }
    window.on_processed();
    --unflushed;
    window.expedite();
  }
  return unflushed;
}

TEST(FetchWindow, BatchesLargerThanTheirShareLimitTheDepth) {
  for (std::int32_t batch_bytes = 250; batch_bytes < 5000; batch_bytes += 50) {
    FetchWindow window(16, 1600);
    window.set_pipelined(true);
    int unflushed = 0;
    for (int repeat = 0; repeat < 2; ++repeat) {
      unflushed = catch_up(window, unflushed, batch_bytes);
      EXPECT_LE(unflushed * batch_bytes, 2 * 1600) << batch_bytes;
      unflushed = catch_up(window, unflushed, 1);
      EXPECT_EQ(unflushed, 15) << batch_bytes;
    }
  }
}

}  // namespace
}  // namespace dohle::replication
