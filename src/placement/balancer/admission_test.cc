#include "balancer/admission.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <vector>

#include <gtest/gtest.h>

#include "balancer/history.h"
#include "generated_cluster.h"

namespace dohle::placement {
namespace {

// Broker 3 is drained of partitions that brokers 0 and 1 lead; broker 2 takes them.
struct Drain {
  void add(std::int32_t leader, std::int64_t recent_write_rate) {
    Partition& partition = testing::add_partition(cluster, "t", {leader, 1 - leader, 3}, 100 * testing::kMiB);
    partition.recent_write_rate = recent_write_rate;
    moves.push_back({.partition = partition.id,
                     .from = {leader, 1 - leader, 3},
                     .to = {leader, 1 - leader, 2},
                     .bytes = partition.bytes(),
                     .reason = Reason::kDrain});
  }
  [[nodiscard]] std::vector<Move> admitted() const {
    Admission admission(cluster, settings, throttles);
    std::vector<Move> out;
    for (const Move& move : moves) {
      if (!admission.admits(move)) continue;
      admission.add(move, move.bytes);
      out.push_back(move);
    }
    return out;
  }

  Cluster cluster = testing::empty_cluster(4);
  Settings settings;
  ThrottleConfigs throttles;
  std::vector<Move> moves;
};

TEST(AdmissionTest, ConcurrentMovesLeaveHalfOfEachThrottleForCopying) {
  int concurrent = 0;
  int limited = 0;
  for (std::uint64_t seed = 1; seed <= 500; ++seed) {
    SCOPED_TRACE(seed);
    testing::Dice dice(seed);
    Drain drain;
    const std::int64_t throttle = drain.settings.throttle = 1000 + dice.below(100'000'000);
    for (int i = 0; i < 5; ++i) drain.add(dice.below(2), dice.below(throttle / (1 + dice.below(40))));
    const std::vector<Move> admitted = drain.admitted();
    ASSERT_FALSE(admitted.empty());
    std::map<std::int32_t, std::vector<std::int64_t>> throttled;  // by broker, the bytes per second of each move
    for (const Move& move : admitted) {
      const Partition& partition = *drain.cluster.partition(move.partition);
      throttled[partition.leader].push_back(3 * partition.recent_write_rate);
      throttled[2].push_back(partition.recent_write_rate);
    }
    for (const auto& [broker, rates] : throttled) {
      std::int64_t sum = 0;
      for (const std::int64_t rate : rates) sum += rate;
      EXPECT_TRUE(rates.size() == 1 || 2 * sum <= throttle) << broker;
    }
    concurrent += admitted.size() == 5 ? 1 : 0;
    limited += admitted.size() < 5 ? 1 : 0;
  }
  EXPECT_GT(concurrent, 50);
  EXPECT_GT(limited, 50);
}

TEST(AdmissionTest, StartsOneLargeMoveUntilWriteRatesAreKnown) {
  Drain drain;
  for (int i = 0; i < 5; ++i) drain.add(0, kUnknown);
  WriteRates rates;
  rates.observe(drain.cluster, 1000);
  EXPECT_EQ(drain.admitted().size(), 1U);
  rates.observe(drain.cluster, 2000);
  EXPECT_EQ(drain.admitted().size(), 5U);
  for (Partition& partition : drain.cluster.partitions) partition.replicas[0].bytes += drain.settings.throttle / 4;
  rates.observe(drain.cluster, 3000);
  EXPECT_EQ(drain.admitted().size(), 1U);
}

TEST(AdmissionTest, AnOperatorsThrottleTakesPrecedence) {
  Drain drain;
  for (int i = 0; i < 5; ++i) drain.add(0, 1000);
  drain.throttles.cluster[std::string(kLeaderRateSetting)] = "12000";
  EXPECT_EQ(drain.admitted().size(), 2U);
}

}  // namespace
}  // namespace dohle::placement
