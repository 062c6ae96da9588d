#include <replication/follower_pace.h>

#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <optional>
#include <random>

#include <replication/broker_session.h>
#include <replication/in_sync_set.h>

#include "testing/fake_host.h"

namespace dohle::replication {
namespace {

using runtime::from_ms;

DemotionView view_of_three_brokers() {
  return {.verdicts = {.limits = {from_ms(500)}}, .participants = {{2, 1}, {3, 1}}};
}

TEST(FollowerPace, AWaitIsOverdueOnlyBesideFastPeers) {
  FollowerPace pace(from_ms(30'000));
  const runtime::MonotonicTime now{from_ms(100'000)};
  pace.update(view_of_three_brokers(), now);
  EXPECT_FALSE(pace.is_overdue(BrokerId(3), from_ms(499), now));
  EXPECT_TRUE(pace.is_overdue(BrokerId(3), from_ms(500), now));
  EXPECT_FALSE(pace.is_overdue(BrokerId(4), from_ms(5000), now));  // runs Apache Kafka
  pace.record(BrokerId(2), from_ms(300), now);
  EXPECT_FALSE(pace.is_overdue(BrokerId(3), from_ms(1000), now + from_ms(5000)));
  EXPECT_TRUE(pace.is_overdue(BrokerId(3), from_ms(1000), now + from_ms(10'000)));
}

TEST(FollowerPace, ARaisedLagTimeExcludesNobody) {
  FollowerPace pace(from_ms(60'000));
  DemotionView view = view_of_three_brokers();
  view.verdicts.demotions[3] = {};
  pace.update(view, {});
  EXPECT_FALSE(pace.is_excluded(BrokerId(3)));
  EXPECT_FALSE(pace.is_overdue(BrokerId(2), from_ms(20'000), {}));
}

TEST(FollowerPace, ARestartEndsASuspension) {
  FollowerPace pace(from_ms(30'000));
  DemotionView view = view_of_three_brokers();
  pace.update(view, {});
  pace.suspend(BrokerId(3), {});
  pace.update(view, {});
  EXPECT_TRUE(pace.is_excluded(BrokerId(3)));
  ++view.participants[3];
  pace.update(view, {});
  EXPECT_FALSE(pace.is_excluded(BrokerId(3)));
}

TEST(FollowerPace, ProlongingASuspensionIsNoRelapse) {
  FollowerPace pace(from_ms(30'000));
  const runtime::MonotonicTime start{from_ms(100'000)};
  pace.update(view_of_three_brokers(), start);
  const runtime::Duration probation = pace.suspend(BrokerId(3), start);
  pace.prolong(BrokerId(2), start);
  pace.prolong(BrokerId(3), start + probation);
  pace.expire(start + 2 * probation);
  EXPECT_FALSE(pace.is_excluded(BrokerId(2)));
  EXPECT_TRUE(pace.is_excluded(BrokerId(3)));
  pace.expire(start + 2 * probation + from_ms(1));
  EXPECT_FALSE(pace.is_excluded(BrokerId(3)));
}

TEST(BrokerSession, APauseCountsBeforeAndAfterTheNextTimer) {
  BrokerSession session;
  const runtime::MonotonicTime start{from_ms(100'000)};
  session.note_awake(start + from_ms(2000), start);
  EXPECT_FALSE(session.may_be_over(start + from_ms(2000)));
  EXPECT_TRUE(session.may_be_over(start + from_ms(3000)));
  session.note_awake(std::nullopt, start + from_ms(3000));
  EXPECT_TRUE(session.was_paused(start + from_ms(4000)));
  EXPECT_FALSE(session.was_paused(start + from_ms(60'000)));
}

TEST(BrokerSession, AResetConnectionCountsUntilTheNextReportOrTheEndOfTheSession) {
  BrokerSession session;
  const runtime::MonotonicTime start{from_ms(100'000)};
  session.set_timeout(from_ms(9000));
  session.heard(start, start);
  session.note_disconnected(start);
  EXPECT_TRUE(session.may_be_taken_for_dead(start + from_ms(8000)));
  EXPECT_FALSE(session.may_be_taken_for_dead(start + from_ms(10'000)));
  session.reported(std::nullopt, start + from_ms(2000));
  EXPECT_FALSE(session.may_be_taken_for_dead(start + from_ms(4000)));
}

TEST(FollowerPace, ExcludedFollowersLeaveOnlyIfEnoughOthersHaveTheRecord) {
  for (std::uint32_t seed = 0; seed < 2000; ++seed) {
    std::mt19937 random(seed);
    const auto replicas = 2 + static_cast<std::int32_t>(random() % 4);
    const auto min_isr = 1 + static_cast<std::int32_t>(random() % 4);
    FakeHost host(BrokerId(1));
    FollowerPace pace(host.lag_time_max());
    Leadership leadership;
    for (std::int32_t id = 1; id <= replicas; ++id) leadership.replicas.emplace_back(id);
    leadership.isr = leadership.replicas;
    InSyncSet set(host.self());
    set.decide(leadership, Offset(0), host.clock);
    const Circumstances at{host.clock, host.lag_time_max(), Offset(1), host, {}, &pace, Offset(1), min_isr};
    std::int32_t copies = 1;
    std::int32_t stragglers = 0;
    for (std::int32_t id = 2; id <= replicas; ++id) {
      const bool has_record = random() % 2 == 0;
      const bool is_excluded = random() % 3 == 0;
      if (is_excluded) pace.suspend(BrokerId(id), host.clock);
      set.on_fetch({.follower = BrokerId(id)}, Offset(has_record ? 1 : 0), at);
      copies += has_record && !is_excluded ? 1 : 0;
      stragglers += !has_record && is_excluded ? 1 : 0;
    }
    const auto proposal = set.propose(Offset(0), false, at);
    const std::int64_t leaving = proposal ? replicas - std::ssize(proposal->isr) : 0;
    ASSERT_EQ(leaving, copies >= std::max(min_isr, 2) ? stragglers : 0) << seed;
  }
}

}  // namespace
}  // namespace dohle::replication
