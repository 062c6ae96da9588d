#include <base/quantity_text.h>
#include <placement/planner.h>

#include <algorithm>
#include <cmath>
#include <map>
#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "generated_cluster.h"

namespace dohle::placement {
namespace {

using testing::add_partition;
using testing::apply_plan;
using testing::Dice;
using testing::empty_cluster;
using ::testing::HasSubstr;
using testing::kMiB;

std::string issue_text(const Plan& plan, IssueKind kind) {
  const auto found = std::ranges::find(plan.issues, kind, &Issue::kind);
  return found == plan.issues.end() ? "" : found->summary();
}

std::string moves_text(const Plan& plan) {
  std::string text;
  for (const Move& move : plan.moves) {
    text += fmt::format("{} {} > {} {}: {}\n", partition_name(move.partition), fmt::join(move.from, ","),
                        fmt::join(move.to, ","), size_text(move.bytes), move.reason_text());
  }
  return text;
}

std::size_t racks_of(const Cluster& cluster, const BrokerIds& brokers) {
  std::set<std::optional<std::string>> racks;
  for (const std::int32_t id : brokers) racks.insert(cluster.broker(id)->rack);
  return racks.size();
}

void take_down(Cluster& cluster, std::int32_t id, Liveness liveness) {
  cluster.broker(id)->liveness = liveness;
  cluster.broker(id)->disks.clear();
  for (Partition& partition : cluster.partitions) {
    for (Replica& replica : partition.replicas) {
      if (replica.broker == id) replica = {.broker = id, .is_in_sync = false};
    }
    const auto next = std::ranges::find_if(partition.replicas, &Replica::is_in_sync);
    if (partition.leader == id) partition.leader = next == partition.replicas.end() ? kNoBroker : next->broker;
  }
}

// Lopsided, with mixed sizes, replication factors and disks. With `has_faults` also with unhealthy brokers and disks.
Cluster drawn_cluster(Dice& dice, bool has_faults) {
  const std::int32_t brokers = 3 + dice.below(7);
  Cluster cluster = empty_cluster(brokers, dice.below(2) * (2 + dice.below(3)), 1 + dice.below(2));
  const std::int32_t count = 5 + dice.below(90);
  const std::int32_t max_mib = 1 + dice.below(500);
  const bool has_traffic = dice.below(3) == 0;
  for (std::int32_t index = 0; index < count; ++index) {
    BrokerIds replicas;
    for (const std::int32_t factor = 1 + ((index / 10) % 3); std::ssize(replicas) < factor;) {
      const std::int32_t broker = dice.below(1 + dice.below(brokers));
      if (std::ranges::count(replicas, broker) == 0) replicas.push_back(broker);
    }
    add_partition(cluster, fmt::format("t{}", index / 10), replicas, kMiB * dice.below(1 + dice.below(max_mib)))
        .write_rate = has_traffic ? kMiB * dice.below(1 + dice.below(9)) : 0;
  }
  for (Broker& broker : cluster.brokers) {
    const std::int32_t fault = has_faults ? dice.below(14) : -1;
    if (fault == 0) take_down(cluster, broker.id, Liveness::kDown);
    if (fault == 1) take_down(cluster, broker.id, Liveness::kDead);
    if (fault == 2) broker.is_draining = true;
    if (fault == 3) broker.problem = "its disk has stalled";
    if (fault < 4 || fault > 7) continue;
    Disk& disk = broker.disks.front();
    const std::int64_t used = disk.total_bytes - disk.usable_bytes;
    disk.usable_bytes = kMiB * (1 + dice.below(2 * max_mib));
    disk.total_bytes = used + disk.usable_bytes;
  }
  return cluster;
}

// The sum of the squared deviations of the brokers' bytes.
double byte_variance(const Cluster& cluster) {
  double sum = 0;
  double squares = 0;
  for (const BrokerLoad& load : current_loads(cluster)) {
    const double mib = static_cast<double>(load.bytes) / kMiB;
    sum += mib;
    squares += mib * mib;
  }
  return squares - (sum * sum / static_cast<double>(cluster.brokers.size()));
}

// The largest deviation from the mean, as a fraction of it.
double deviation(const std::vector<BrokerLoad>& loads, std::int64_t BrokerLoad::* measure) {
  double mean = 0;
  for (const BrokerLoad& load : loads) mean += static_cast<double>(load.*measure) / static_cast<double>(loads.size());
  double largest = 0;
  for (const BrokerLoad& load : loads) largest = std::max(largest, std::abs(static_cast<double>(load.*measure) - mean));
  return largest / mean;
}

void expect_safe_move(const Cluster& cluster, const Plan& plan, const Move& move) {
  SCOPED_TRACE(partition_name(move.partition));
  ASSERT_EQ(std::set(move.to.begin(), move.to.end()).size(), move.from.size());
  EXPECT_NE(cluster.partition(move.partition)->leader, kNoBroker);
  for (const std::int32_t id : move.to) {
    const Broker& broker = *cluster.broker(id);
    if (std::ranges::count(move.from, id) > 0) continue;
    EXPECT_TRUE(broker.liveness == Liveness::kUp && !broker.is_draining && broker.problem.empty());
  }
  if (racks_of(cluster, move.to) < racks_of(cluster, move.from)) {
    EXPECT_LE(move.reason, Reason::kDrain);
    EXPECT_NE(issue_text(plan, IssueKind::kRackDiversityLost), "");
  }
  if (move.partition.topic == "t1") EXPECT_EQ(move.reason, Reason::kDrain);
}

void expect_hard_goals(const Cluster& before, const Cluster& after, const Plan& plan) {
  const bool is_urgent = !plan.moves.empty() && plan.moves.front().reason <= Reason::kDrain;
  for (const BrokerLoad& load : current_loads(after)) {
    const Broker& broker = *after.broker(load.id);
    if ((broker.is_draining || broker.liveness == Liveness::kDead) && load.replicas > 0) {
      EXPECT_TRUE(std::ranges::any_of(plan.issues, &Issue::blocks_goal));
    }
    for (std::size_t i = 0; i < broker.disks.size(); ++i) {
      const Disk& disk = broker.disks[i];
      const std::int64_t min_free = disk.total_bytes / (is_urgent ? 20 : 5);
      EXPECT_GE(disk.usable_bytes, std::min(min_free, before.broker(load.id)->disks[i].usable_bytes));
      if (disk.usable_bytes < disk.total_bytes / 5 && !broker.is_draining) {
        EXPECT_NE(issue_text(plan, IssueKind::kDiskAboveLimit), "");
      }
    }
  }
}

TEST(PlannerTest, KeepsHardGoalsAndIsEmptyWhenRunAgain) {
  const Options options{.excluded_topics = {"t1"}};
  int partial_plans = 0;
  for (std::uint64_t seed = 1; seed <= 600; ++seed) {
    SCOPED_TRACE(seed);
    Dice dice(seed);
    const Cluster before = drawn_cluster(dice, seed % 3 != 0);
    Cluster cluster = before;
    Plan plan = make_plan(cluster, options);
    for (const Move& move : plan.moves) expect_safe_move(before, plan, move);
    apply_plan(cluster, plan);
    expect_hard_goals(before, cluster, plan);
    partial_plans += plan.is_partial ? 1 : 0;
    for (int round = 0; plan.is_partial && round < 10; ++round) {
      plan = make_plan(cluster, options);
      apply_plan(cluster, plan);
    }
    EXPECT_EQ(moves_text(make_plan(cluster, options)), "") << "after a plan that is partial: " << plan.is_partial;
  }
  EXPECT_LT(partial_plans, 150);
}

TEST(PlannerTest, ImprovesBalanceAndPredictsTheResult) {
  for (std::uint64_t seed = 1; seed <= 300; ++seed) {
    SCOPED_TRACE(seed);
    Dice dice(seed);
    Cluster cluster = drawn_cluster(dice, false);
    const double variance = byte_variance(cluster);
    const Plan plan = make_plan(cluster, {});
    apply_plan(cluster, plan);
    const auto loads = current_loads(cluster);
    for (std::size_t i = 0; i < loads.size(); ++i) {
      ASSERT_EQ(std::tie(loads[i].bytes, loads[i].replicas, loads[i].leaders),
                std::tie(plan.after[i].bytes, plan.after[i].replicas, plan.after[i].leaders));
    }
    const bool is_within_tolerance = deviation(loads, &BrokerLoad::bytes) <= 0.1;
    const bool is_tiny = loads.front().bytes < 20 * kMiB;
    if (!is_within_tolerance && !is_tiny) EXPECT_THAT(issue_text(plan, IssueKind::kUneven), HasSubstr("bytes"));
    if (!cluster.brokers.front().rack && !is_within_tolerance && !is_tiny) EXPECT_LE(byte_variance(cluster), variance);
    std::set<std::optional<std::string>> racks;
    for (const Broker& broker : cluster.brokers) racks.insert(broker.rack);
    for (const Partition& partition : cluster.partitions) {
      ASSERT_EQ(racks_of(cluster, partition.settled_replicas()), std::min(racks.size(), partition.replicas.size()));
    }
  }
}

TEST(PlannerTest, FillsNewBrokersWithLittleMoreThanTheBytesThatMustMove) {
  for (std::uint64_t seed = 1; seed <= 60; ++seed) {
    SCOPED_TRACE(seed);
    Dice dice(seed);
    const std::int32_t old_brokers = 3 + dice.below(6);
    const std::int32_t new_brokers = 1 + dice.below(2);
    Cluster cluster = empty_cluster(old_brokers + new_brokers);
    testing::add_striped_partitions(cluster, dice, old_brokers, 30 * (5 + dice.below(10)), 1000);
    std::int64_t total = 0;
    for (const BrokerLoad& load : current_loads(cluster)) total += load.bytes;
    const Plan plan = make_plan(cluster, {});
    std::int64_t moved = 0;
    for (const Move& move : plan.moves) moved += move.bytes;
    EXPECT_LE(moved, total * new_brokers / (old_brokers + new_brokers) * 11 / 10);
    EXPECT_LE(deviation(plan.after, &BrokerLoad::bytes), 0.1);
    EXPECT_LE(deviation(plan.after, &BrokerLoad::leaders), 0.1 + 1e-9);
  }
}

TEST(PlannerTest, CountsRunningMovesAtBothEnds) {
  Dice dice(1);
  Cluster cluster = empty_cluster(4);
  testing::add_striped_partitions(cluster, dice, 3, 120, 1000);
  for (const Move& move : make_plan(cluster, {}).moves) testing::begin_move(cluster, move);
  EXPECT_EQ(make_plan(cluster, {.elects_leaders = false}).moves.size(), 0U);
}

TEST(PlannerTest, SwapsReplicasThatAreTooLargeToMoveAlone) {
  Cluster cluster = empty_cluster(2);
  for (const std::int32_t broker : {0, 0, 1, 1}) add_partition(cluster, "t", {broker}, (broker == 0 ? 100 : 60) * kMiB);
  EXPECT_EQ(deviation(make_plan(cluster, {}).after, &BrokerLoad::bytes), 0);
}

TEST(PlannerTest, EvensOutTrafficWithoutUnbalancingBytes) {
  Cluster cluster = empty_cluster(2);
  for (std::int32_t i = 0; i < 8; ++i)
    add_partition(cluster, "t", {i / 4}, 100 * kMiB).write_rate = i < 4 ? 9 * kMiB : 0;
  const Plan plan = make_plan(cluster, {});
  EXPECT_EQ(deviation(plan.after, &BrokerLoad::bytes), 0);
  EXPECT_EQ(deviation(plan.after, &BrokerLoad::write_rate), 0);
}

// Broker 0 leads every partition with data or traffic. The others lead as many idle ones.
TEST(PlannerTest, SpreadsTheLeadersOfBusyPartitions) {
  for (std::uint64_t seed = 1; seed <= 100; ++seed) {
    SCOPED_TRACE(seed);
    Dice dice(seed);
    const bool has_traffic = seed % 2 == 0;
    const std::int32_t busy = 6 + dice.below(30);
    Cluster cluster = empty_cluster(3);
    for (std::int32_t i = 0; i < 3 * busy; ++i) {
      const std::int64_t weight = i % 3 == 0 ? kMiB * (10 + dice.below(40)) : 0;
      add_partition(cluster, "t", {i % 3, (i + 1) % 3, (i + 2) % 3}, has_traffic ? 100 * kMiB : weight).write_rate =
          has_traffic ? weight : 0;
    }
    const Plan excluded = make_plan(cluster, {.excluded_topics = {"t"}});
    EXPECT_THAT(issue_text(excluded, IssueKind::kUneven), HasSubstr("that they lead"));

    const Plan plan = make_plan(cluster, {});
    for (const Move& move : plan.moves) ASSERT_EQ(move.bytes, 0);
    EXPECT_EQ(issue_text(plan, IssueKind::kUneven), "");
    apply_plan(cluster, plan);
    std::vector<BrokerLoad> led(3);
    for (const Partition& partition : cluster.partitions) {
      led[static_cast<std::size_t>(partition.leader)].bytes += has_traffic ? partition.write_rate : partition.bytes();
    }
    EXPECT_LE(deviation(led, &BrokerLoad::bytes), 0.35);
    EXPECT_EQ(moves_text(make_plan(cluster, {})), "");
  }
}

TEST(PlannerTest, OneLargePartitionDoesNotMakeLeadersUneven) {
  Cluster cluster = empty_cluster(3);
  for (std::int32_t i = 0; i < 3; ++i)
    add_partition(cluster, "t", {i, (i + 1) % 3, (i + 2) % 3}, i * i * i * 99 * kMiB);
  const Plan plan = make_plan(cluster, {});
  EXPECT_EQ(moves_text(plan) + issue_text(plan, IssueKind::kUneven), "");
}

TEST(PlannerTest, RelievesADiskOnlyAsFarAsNeeded) {
  Cluster cluster = empty_cluster(3, 0, 1, 1000 * kMiB);
  for (std::int32_t i = 0; i < 60; ++i) add_partition(cluster, "t", {i % 3}, 10 * kMiB);
  cluster.brokers[0].disks[0].usable_bytes = 150 * kMiB;
  const Plan plan = make_plan(cluster, {});
  EXPECT_EQ(plan.after[0].disk_percent, 75);
  EXPECT_EQ(std::ranges::count(plan.moves, Reason::kDiskLimit, &Move::reason), 10);
}

TEST(PlannerTest, EvensOutTheDisksOfOneBroker) {
  Cluster cluster = empty_cluster(1, 0, 2);
  for (std::int32_t i = 0; i < 10; ++i) add_partition(cluster, "t", {0}, 10 * kMiB);
  const Plan plan = make_plan(cluster, {});
  ASSERT_EQ(plan.moves.size(), 5U);
  EXPECT_EQ(plan.moves[0].disks, (std::vector<DiskChoice>{{0, "/disk1"}}));
  EXPECT_EQ(make_plan(cluster, {.chooses_disks = false}).moves.size(), 0U);
}

TEST(PlannerTest, DrainAvoidsFullUnhealthyAndUnknownBrokers) {
  Cluster cluster = empty_cluster(7, 0, 1, 1000 * kMiB);
  for (std::int32_t i = 0; i < 4; ++i) add_partition(cluster, "t", {0, 1, 2}, 10 * kMiB);
  cluster.brokers[3].disks[0].usable_bytes = 0;
  cluster.brokers[4].problem = "log directory /disk0 has stalled";
  cluster.brokers[5].disks.clear();
  const Options drain{.scope = Scope::kDrain, .drained_broker = 2};
  const Plan plan = make_plan(cluster, drain);
  ASSERT_EQ(plan.moves.size(), 4U);
  for (const Move& move : plan.moves) EXPECT_EQ(move.to, (BrokerIds{0, 1, 6}));

  cluster.brokers[6].disks[0].usable_bytes = 75 * kMiB;
  const Plan partial = make_plan(cluster, drain);
  EXPECT_EQ(partial.moves.size(), 2U);
  EXPECT_THAT(issue_text(partial, IssueKind::kNoBroker),
              ::testing::AllOf(HasSubstr("broker 3 is full"), HasSubstr("has stalled"), HasSubstr("6 has no space"),
                               HasSubstr("1 more")));
}

TEST(PlannerTest, DrainWaitsForARackThatIsDownButARepairDoesNot) {
  Cluster cluster = empty_cluster(6, 3);
  add_partition(cluster, "t", {0, 1, 2}, kMiB);
  take_down(cluster, 5, Liveness::kDown);
  Options drain{.scope = Scope::kDrain, .drained_broker = 2};
  EXPECT_THAT(issue_text(make_plan(cluster, drain), IssueKind::kRackUnavailable), HasSubstr("broker 5 is down"));
  EXPECT_EQ(make_plan(cluster, drain).moves.size(), 0U);
  drain.uses_racks = false;
  EXPECT_EQ(make_plan(cluster, drain).moves.size(), 1U);

  take_down(cluster, 2, Liveness::kDead);
  const Plan repair = make_plan(cluster, {});
  ASSERT_EQ(repair.moves.size(), 1U);
  EXPECT_EQ(repair.moves[0].reason_text(), "broker 2 is dead");
  EXPECT_NE(issue_text(repair, IssueKind::kRackDiversityLost), "");
}

TEST(PlannerTest, LeavesTheReplicasOfABrokerThatIsDown) {
  Cluster cluster = empty_cluster(4, 3);
  for (std::int32_t i = 0; i < 12; ++i) add_partition(cluster, "t", {0, 1, 2}, 10 * kMiB);
  take_down(cluster, 2, Liveness::kDown);
  EXPECT_EQ(make_plan(cluster, {}).moves.size(), 0U);
}

TEST(PlannerTest, ReportsANamedTopicThatStaysUneven) {
  Cluster cluster = empty_cluster(2, 0, 1, 1000 * kMiB);
  for (std::int32_t i = 0; i < 4; ++i) add_partition(cluster, "t", {0}, kMiB);
  cluster.brokers[1].disks[0].usable_bytes = 220 * kMiB;
  const Plan plan = make_plan(cluster, {.scope = Scope::kTopics, .topics = {"t"}});
  EXPECT_THAT(issue_text(plan, IssueKind::kUneven), HasSubstr("topic t"));
}

std::int64_t spread(const std::vector<BrokerLoad>& loads, std::int64_t BrokerLoad::* measure) {
  const auto [least, most] = std::ranges::minmax(loads, {}, measure);
  return most.*measure - least.*measure;
}

TEST(PlannerTest, SpreadsNamedTopicsAndChangesTheirReplicationFactor) {
  for (std::uint64_t seed = 1; seed <= 200; ++seed) {
    SCOPED_TRACE(seed);
    Dice dice(seed);
    const std::int32_t brokers = 3 + dice.below(5);
    Cluster cluster = empty_cluster(brokers);
    const BrokerIds replicas = seed % 2 == 0 ? BrokerIds{0} : BrokerIds{0, 1, 2};
    for (std::int32_t left = 1 + dice.below(30); left > 0; --left) add_partition(cluster, "t", replicas, kMiB);
    const Plan spreading = make_plan(cluster, {.scope = Scope::kTopics, .topics = {"t"}});
    EXPECT_LE(spread(spreading.after, &BrokerLoad::replicas), 1);
    EXPECT_LE(spread(spreading.after, &BrokerLoad::leaders), 1);

    add_partition(cluster, "u", {0}, kMiB);
    const Options resize{.scope = Scope::kReplicationFactor, .topics = {"t"}, .replication_factor = 2};
    const Plan plan = make_plan(cluster, resize);
    ASSERT_EQ(plan.moves.size(), cluster.partitions.size() - 1);
    for (const Move& move : plan.moves) {
      ASSERT_EQ(std::set(move.to.begin(), move.to.end()).size(), 2U);
      ASSERT_EQ(move.bytes, replicas.size() == 1 ? kMiB : 0);
    }
    apply_plan(cluster, plan);
    ASSERT_EQ(make_plan(cluster, resize).moves.size(), 0U);
  }
}

TEST(LeaderRacks, AreReachedWithoutLosingRacksAndStayReached) {
  for (std::uint64_t seed = 0; seed < 200; ++seed) {
    SCOPED_TRACE(seed);
    Dice dice(seed);
    Cluster cluster = drawn_cluster(dice, false);
    if (!cluster.brokers.front().rack) continue;
    std::map<std::string, std::vector<std::string>> racks;
    for (Partition& partition : cluster.partitions) {
      const auto [entry, is_new] = racks.try_emplace(partition.id.topic);
      for (std::int32_t left = is_new ? dice.below(3) : 0; left > 0; --left)
        entry->second.push_back(cluster.broker(dice.below(3))->rack.value_or(""));
      partition.leader_racks = entry->second;
    }
    const Plan plan = make_plan(cluster, {});
    for (const Move& move : plan.moves) EXPECT_GE(racks_of(cluster, move.to), racks_of(cluster, move.from));
    apply_plan(cluster, plan);
    for (const Partition& partition : cluster.partitions) {
      if (partition.leader_racks.empty()) continue;
      EXPECT_THAT(partition.leader_racks, ::testing::Contains(cluster.broker(partition.leader)->rack.value_or("")));
    }
    EXPECT_EQ(moves_text(make_plan(cluster, {})), "");
  }
}

TEST(LeaderRacks, UnknownRackIsReported) {
  Cluster cluster = empty_cluster(3, 3);
  add_partition(cluster, "t", {0, 1, 2}, kMiB).leader_racks = {"typo"};
  const Plan plan = make_plan(cluster, {});
  EXPECT_EQ(moves_text(plan), "");
  EXPECT_THAT(issue_text(plan, IssueKind::kLeaderOutsideRacks), HasSubstr("=typo, because no available broker"));
}

}  // namespace
}  // namespace dohle::placement
