#include <demotion/demotion_policy.h>

#include <gtest/gtest.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <random>
#include <utility>
#include <vector>

#include <metadata/delay_window.h>

namespace dohle::metadata {
namespace {

using runtime::Duration;
using runtime::from_ms;

// Brokers that repeat one flush and one ping to each peer, and report to a policy.
class ReportingBrokers {
 public:
  explicit ReportingBrokers(int count, std::int64_t healthy_ms = 5000) {
    for (std::int32_t id = 1; id <= count; ++id) {
      cluster_.brokers[id] =
          std::make_shared<BrokerRegistration>(BrokerRegistration{.id = id, .epoch = 1, .fenced = false});
    }
    run(healthy_ms);
  }

  void run(std::int64_t ms) {
    for (const auto end = now_ + from_ms(ms); now_ < end;) {
      now_ = now_ + kDelayReportInterval;
      for (const auto& [id, broker] : cluster_.brokers) {
        if (id != frozen) report_from(id);
      }
    }
  }
  [[nodiscard]] bool takes_handover() { return !policy.take_due_handovers(now_).empty(); }
  [[nodiscard]] std::map<std::int32_t, DemotionCause> causes() const {
    std::map<std::int32_t, DemotionCause> causes;
    for (const auto& [id, demotion] : policy.verdicts().demotions) causes[id] = demotion.cause;
    return causes;
  }

  // In milliseconds. A flush of a broker is its delay to itself.
  std::function<std::int64_t(std::int32_t, std::int32_t)> delay = [](auto, auto) { return 2; };
  std::int32_t frozen = -1;
  DemotionLimits limits{from_ms(500)};
  DemotionPolicy policy{from_ms(9000)};

 private:
  struct Operation {
    std::optional<runtime::MonotonicTime> began;
    DelayWindow window;
  };

  Delay measure(std::int32_t from, std::int32_t to) {
    Operation& operation = operations_[{from, to}];
    const Duration takes = to == frozen ? Duration::max() : from_ms(delay(from, to));
    if (!operation.began) operation.began = now_;
    if (now_ - *operation.began >= takes) {
      operation.window.add(std::max(takes, now_ - *operation.began - kDelayReportInterval), now_);
      operation.began = now_;
    }
    return operation.window.summarize(now_ - *operation.began, limits, now_);
  }

  void report_from(std::int32_t id) {
    DelayReport report{
        .broker_epoch = 1, .limits = limits, .flushes = {{"data", measure(id, id)}}, .demotions = known_};
    for (const auto& [peer, broker] : cluster_.brokers) {
      if (peer != id) report.peers[peer] = {1, measure(id, peer)};
    }
    protocol::UnknownTags tags;
    add_delay_report(tags, report);
    ASSERT_EQ(read_delay_report(tags), report);
    policy.on_report(id, std::move(report), cluster_, now_);
    known_ = policy.verdicts().demotions;
  }

  ClusterImage cluster_;
  runtime::MonotonicTime now_{from_ms(100'000)};
  std::map<std::pair<std::int32_t, std::int32_t>, Operation> operations_;
  Demotions known_;
};

using Causes = std::map<std::int32_t, DemotionCause>;
constexpr std::int64_t kForeverMs = 1'000'000'000;

TEST(DemotionPolicy, DemotesOnlyTheSickBrokerAndLetsItReturn) {
  struct Sickness {
    std::int64_t flush, inbound, outbound;
    DemotionCause cause;
  };
  using enum DemotionCause;
  for (const Sickness& sickness : std::vector<Sickness>{{200, 2, 2, kDisk},
                                                        {kForeverMs, 2, 2, kDisk},
                                                        {2, 200, 200, kLink},
                                                        {2, kForeverMs, kForeverMs, kSilence},
                                                        {2, kForeverMs, 2, kUnreachable}}) {
    for (int count = 3; count <= 5; ++count) {
      const std::int32_t sick = count - 2;
      ReportingBrokers brokers(count);
      const auto healthy = std::exchange(brokers.delay, [&](auto from, auto to) -> std::int64_t {
        if (from == sick) return to == sick ? sickness.flush : sickness.outbound;
        return to == sick ? sickness.inbound : 2;
      });
      brokers.run(3500);
      EXPECT_EQ(brokers.causes(), (Causes{{sick, sickness.cause}}));
      brokers.delay = healthy;
      brokers.run(9000);
      EXPECT_TRUE(brokers.policy.is_avoided(sick));
      brokers.run(4000);
      EXPECT_EQ(brokers.causes(), Causes{});
    }
  }
}

TEST(DemotionPolicy, AStartingBrokerLeadsNewPartitionsUnlessItStaysUnreachable) {
  for (const bool is_reachable : {true, false}) {
    ReportingBrokers brokers(3, 0);
    brokers.delay = [is_reachable](auto from, auto to) {
      return from != to && to == 2 && !is_reachable ? kForeverMs : 2;
    };
    for (std::int64_t ms = 0; ms < 5000; ms += kDelayReportInterval.count()) {
      brokers.run(kDelayReportInterval.count());
      EXPECT_FALSE(brokers.policy.is_avoided_for_new_partitions(1)) << ms;
      EXPECT_EQ(brokers.policy.is_avoided_for_new_partitions(2), !is_reachable && ms >= brokers.limits.stall.ms())
          << ms;
    }
  }
}

TEST(DemotionPolicy, ASymptomThatFollowsTheLeadershipsStopsTheDemotions) {
  ReportingBrokers brokers(3);
  std::int32_t leader = 1;
  int handovers = 0;
  brokers.delay = [&leader](auto from, auto to) { return from == to && from == leader ? 200 : 2; };
  for (int step = 0; step < 4 * 240; ++step) {
    brokers.run(250);
    if (!brokers.takes_handover() || !brokers.causes().contains(leader)) continue;
    leader = leader % 3 + 1;
    ++handovers;
  }
  EXPECT_EQ(handovers, 1);
  brokers.frozen = leader;
  brokers.run(3000);
  EXPECT_EQ(brokers.causes(), (Causes{{leader, DemotionCause::kSilence}}));
}

TEST(DemotionPolicy, AProbationThatWasCutShortStillDelaysTheNextDemotion) {
  Probation probation;
  const runtime::MonotonicTime start{from_ms(100'000)};
  probation.on_symptom(start);
  probation.waive();
  EXPECT_FALSE(probation.is_running(start));
  EXPECT_TRUE(probation.is_waived(start + from_ms(9000)));
  EXPECT_FALSE(probation.is_waived(start + from_ms(11'000)));
  probation.on_symptom(start + from_ms(11'000));
  EXPECT_EQ(probation.length(), from_ms(30'000));
}

TEST(DelayWindow, CountsNoStallsWhileDemotionsAreOff) {
  DelayWindow window;
  const runtime::MonotonicTime now{from_ms(100'000)};
  window.add(from_ms(2), now);
  EXPECT_EQ(window.summarize({}, DemotionLimits{}, now).stalls, 0);
}

TEST(DemotionPolicy, SharedLoadAndADistantBrokerDemoteNobody) {
  std::mt19937 random(1);
  ReportingBrokers brokers(3);
  std::int64_t load = 1;
  brokers.delay = [&](auto from, auto to) -> std::int64_t {
    const bool is_distant = from != to && (from == 3 || to == 3);
    return (is_distant ? 60 : 0) + load + static_cast<std::int64_t>(random()) % load;
  };
  for (int second = 0; second < 1200; ++second) {
    if (random() % 8 == 0) load = std::int64_t{1} << (random() % 13);
    brokers.run(1000);
    ASSERT_EQ(brokers.causes(), Causes{}) << "second " << second << ", load " << load;
  }
}

TEST(DemotionPolicy, ASlowDiskReturnsToTakeOverFromOneThatHangs) {
  ReportingBrokers brokers(3);
  std::map<std::int32_t, std::int64_t> flushes{{1, 1000}, {2, 2}, {3, 2}};
  brokers.delay = [&](auto from, auto to) { return from == to ? flushes[from] : 2; };
  brokers.run(20'000);
  EXPECT_EQ(brokers.causes(), (Causes{{1, DemotionCause::kDisk}}));
  flushes[2] = kForeverMs;
  brokers.run(5000);
  EXPECT_EQ(brokers.causes(), (Causes{{2, DemotionCause::kDisk}}));
}

TEST(DemotionPolicy, OneCutLinkAndAnEvenSplitDemoteNobody) {
  for (const bool is_split : {false, true}) {
    ReportingBrokers brokers(4);
    brokers.delay = [&](auto from, auto to) {
      return (is_split ? from % 2 != to % 2 : from + to == 3) ? kForeverMs : 2;
    };
    brokers.run(20'000);
    EXPECT_EQ(brokers.causes(), Causes{});
  }
}

TEST(DemotionPolicy, ARaisedSessionTimeoutIsTheLimitOfSilence) {
  for (const std::int64_t session_ms : {9000, 18'000}) {
    ReportingBrokers brokers(3);
    brokers.policy = DemotionPolicy(from_ms(session_ms));
    brokers.frozen = 2;
    brokers.run(8000);
    EXPECT_EQ(brokers.policy.is_avoided(2), session_ms == 9000);
  }
}

TEST(DemotionPolicy, AProbationSurvivesANewControllerButNotTheOffSwitch) {
  ReportingBrokers brokers(3);
  brokers.frozen = 2;
  brokers.run(4000);
  brokers.frozen = -1;
  brokers.run(2000);
  brokers.policy = DemotionPolicy(from_ms(9000));
  brokers.run(2000);
  EXPECT_TRUE(brokers.policy.is_avoided(2));
  brokers.limits = {};
  brokers.run(500);
  EXPECT_EQ(brokers.causes(), Causes{});
}

TEST(Probation, NoPatternOfSymptomsCausesSixDemotionsInTenMinutes) {
  for (std::uint32_t seed = 0; seed < 200; ++seed) {
    std::mt19937 random(seed);
    Probation probation;
    runtime::MonotonicTime now;
    std::vector<runtime::MonotonicTime> starts;
    while (starts.size() < 30) {
      const Duration gap = random() % 4 == 0 ? Duration(0) : probation.length();
      now = now + gap + from_ms(1 + static_cast<std::int64_t>(random() % (1 + seed * 300)));
      if (!probation.is_running(now)) starts.push_back(now);
      probation.on_symptom(now);
    }
    for (std::size_t i = 5; i < starts.size(); ++i) ASSERT_GT((starts[i] - starts[i - 5]).ms(), 600'000) << seed;
  }
}

}  // namespace
}  // namespace dohle::metadata
