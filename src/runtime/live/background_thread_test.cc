#include <runtime/live/background_thread.h>

#include <sched.h>

#include <gtest/gtest.h>
#include <runtime/live/io_threads.h>
#include <runtime/memory/memory_shards.h>

namespace dohle::runtime {
namespace {

TEST(BackgroundThread, ChangesThePolicyOfOnlyThatThread) {
  const int own = ::sched_getscheduler(0);
  if (own != SCHED_OTHER) GTEST_SKIP() << "the test runs with another policy";
  int policy = own;
  {
    const auto thread = make_live_io_thread("background");
    run_in_background(*thread);
    thread->post([&policy] { policy = ::sched_getscheduler(0); });
  }
  EXPECT_EQ(policy, SCHED_BATCH);

  MemoryShards shards(1);
  const auto in_memory = shards.make_io_thread("background");
  run_in_background(*in_memory);
  EXPECT_EQ(shards.run(0, [&] { return run_on(*in_memory, [] { return ::sched_getscheduler(0); }); }), own);
}

}  // namespace
}  // namespace dohle::runtime
