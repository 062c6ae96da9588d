#include <metadata/demotion.h>

#include <gtest/gtest.h>

#include <chrono>
#include <cstdint>
#include <initializer_list>

namespace dohle::metadata {
namespace {

constexpr DemotionLimits kDefaultLimits{std::chrono::milliseconds(500)};

DelayReport report_of_silent_peers(std::initializer_list<int> waiting_ms) {
  DelayReport report;
  std::int32_t id = 0;
  for (const int waiting : waiting_ms) report.peers[++id].round_trip.waiting = std::chrono::milliseconds(waiting);
  return report;
}

TEST(LosingLeadership, NeedsTwoSilentPeersOrTheOnlyOne) {
  EXPECT_TRUE(may_be_losing_leadership(report_of_silent_peers({1500, 1500, 0}), kDefaultLimits));
  EXPECT_TRUE(may_be_losing_leadership(report_of_silent_peers({1500}), kDefaultLimits));
  EXPECT_FALSE(may_be_losing_leadership(report_of_silent_peers({1500, 1000}), kDefaultLimits));
  EXPECT_FALSE(may_be_losing_leadership(report_of_silent_peers({}), kDefaultLimits));
}

TEST(LosingLeadership, IgnoresPeersThatStaySilent) {
  EXPECT_FALSE(may_be_losing_leadership(report_of_silent_peers({10'000, 10'000}), kDefaultLimits));
}

TEST(LosingLeadership, IgnoresPeersWithoutDemotions) {
  EXPECT_FALSE(may_be_losing_leadership(report_of_silent_peers({0, 0}), DemotionLimits{}));
}

TEST(LosingLeadership, LastsForTheWholeHandover) {
  DelayReport report = report_of_silent_peers({0, 0});
  report.is_draining = true;
  EXPECT_TRUE(may_be_losing_leadership(report, kDefaultLimits));
}

}  // namespace
}  // namespace dohle::metadata
