#include "fetch_window.h"

#include <gtest/gtest.h>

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

TEST(FetchWindow, UnflushedResponsesStopAllButExpeditedRequests) {
  FetchWindow window(8, 1600);
  window.set_pipelined(true);
  int responses = 0;
  for (int in_flight = fill_slots(window); in_flight > 0; in_flight += fill_slots(window) - 1) {
    window.on_response(true, 10);
    ASSERT_LE(++responses, 8);
  }
  window.expedite();
  EXPECT_EQ(fill_slots(window), 1);
}

}  // namespace
}  // namespace dohle::replication
