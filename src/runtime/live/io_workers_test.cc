#include "io_workers.h"

#include <gtest/gtest.h>

#include <atomic>
#include <cstddef>
#include <latch>
#include <vector>

namespace dohle::runtime {
namespace {

TEST(IoWorkers, RunsEachCallOnce) {
  IoWorkers workers;
  for (std::size_t count = 0; count < 100; ++count) {
    std::vector<std::atomic<int>> calls(count);
    workers.run(count, [&](std::size_t index) { ++calls[index]; });
    for (const auto& made : calls) ASSERT_EQ(made.load(), 1);
  }
}

// Calls that ran in turn would wait for ever.
TEST(IoWorkers, RunsCallsAtTheSameTime) {
  IoWorkers workers;
  for (std::size_t count = 1; count <= IoWorkers::kMaxWorkers + 1; ++count) {
    std::latch started(static_cast<std::ptrdiff_t>(count));
    workers.run(count, [&](std::size_t) { started.arrive_and_wait(); });
    EXPECT_TRUE(started.try_wait());
  }
}

}  // namespace
}  // namespace dohle::runtime
