#include "thread_policy.h"

#include <algorithm>
#include <bit>
#include <vector>

#include <gtest/gtest.h>
#include <runtime/memory/seeded_random.h>

namespace dohle::runtime {
namespace {

constexpr Duration kPolicyStep = std::chrono::milliseconds(100);

// What each thread uses if the shards need `demands`, in cores.
std::vector<double> thread_loads(const std::vector<double>& demands, std::size_t threads) {
  std::vector<double> loads(threads);
  for (std::size_t shard = 0; shard < demands.size(); ++shard) {
    loads[shard % threads] = std::min(1.0, loads[shard % threads] + demands[shard]);
  }
  return loads;
}

// Returns how often the number of threads changed.
int apply_demands(ThreadPolicy& policy, const std::vector<double>& demands, int steps) {
  int changes = 0;
  for (int step = 0; step < steps; ++step) {
    const std::size_t before = policy.threads();
    policy.observe(thread_loads(demands, before), kPolicyStep);
    changes += policy.threads() != before ? 1 : 0;
  }
  return changes;
}

TEST(ThreadPolicy, GrowsAtOnceAndShrinksAfterASecond) {
  ThreadPolicy policy(8, 6);
  const std::vector busy(8, 0.9);
  const std::vector idle(8, 0.01);
  for (const std::size_t threads : {2, 4, 6, 6}) {
    apply_demands(policy, busy, 1);
    EXPECT_EQ(policy.threads(), threads);
  }
  for (const std::size_t threads : {4, 2, 1}) {
    EXPECT_EQ(apply_demands(policy, idle, 9), 0);
    apply_demands(policy, idle, 1);
    EXPECT_EQ(policy.threads(), threads);
  }
}

TEST(ThreadPolicy, ABusyShardWithItsOwnThreadAddsNone) {
  ThreadPolicy policy(3, 3);
  apply_demands(policy, {0.01, 1, 0.01}, 50);
  EXPECT_EQ(policy.threads(), 2U);
}

TEST(ThreadPolicy, SettlesOnEnoughThreadsForAnySteadyLoad) {
  for (std::uint64_t seed = 0; seed < 2000; ++seed) {
    SCOPED_TRACE(seed);
    SeededRandom random(seed);
    const std::size_t shards = 1 + (random.next() % 8);
    const std::size_t cores = 1 + (random.next() % shards);
    ThreadPolicy policy(shards, cores);
    std::vector<double> demands(shards);
    for (int phase = 0; phase < 4; ++phase) {
      const std::uint64_t max_percent = 1 + (random.next() % 100);
      for (double& demand : demands) demand = static_cast<double>(random.next() % max_percent) / 100;
      apply_demands(policy, demands, 40);
      ASSERT_EQ(apply_demands(policy, demands, 40), 0);
      const std::size_t threads = policy.threads();
      ASSERT_TRUE(threads == cores || (threads < cores && std::has_single_bit(threads)));
      const std::vector<double> loads = thread_loads(demands, threads);
      for (std::size_t thread = 0; threads < cores && thread + threads < shards && thread < threads; ++thread) {
        ASSERT_LE(loads[thread], ThreadPolicy::kHighLoad);
      }
    }
    apply_demands(policy, std::vector(shards, 0.02), 40);
    ASSERT_EQ(policy.threads(), 1U);
  }
}

}  // namespace
}  // namespace dohle::runtime
