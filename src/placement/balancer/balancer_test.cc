#include <placement/balancer.h>

#include <algorithm>
#include <map>
#include <memory>
#include <set>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <placement/latency_report.h>
#include <protocol/messages/describe_log_dirs_response.h>

#include "generated_cluster.h"

namespace dohle::placement {
namespace {

using ::testing::HasSubstr;
using testing::kMiB;

constexpr std::int64_t kWallMs = 1'700'000'000'000;

// A cluster that carries out the balancer's decisions. A round takes a second, and a copy three rounds.
struct World {
  explicit World(std::int32_t brokers = 4, std::int32_t filled = 3) : cluster(testing::empty_cluster(brokers)) {
    testing::Dice dice(1);
    testing::add_striped_partitions(cluster, dice, filled, 90, 200);
    configs.cluster["balancer.mode"] = "auto";
  }

  void apply(const std::vector<ConfigEdit>& edits) {
    for (const auto& [topic, name, value] : edits) {
      ConfigValues& values = topic.empty() ? configs.cluster : configs.topics[topic];
      values.erase(name);
      if (value) values[name] = *value;
    }
    std::erase_if(configs.topics, [](const auto& entry) { return entry.second.empty(); });
  }

  void copy() {
    for (Partition& partition : cluster.partitions) {
      if (!partition.is_moving() || is_frozen) continue;
      bool is_complete = true;
      for (Replica& replica : partition.replicas) {
        if (!replica.is_adding) continue;
        if (cluster.broker(replica.broker)->why_no_target().empty()) replica.bytes += (partition.bytes() / 3) + 1;
        is_complete &= replica.bytes >= partition.bytes();
        if (replica.bytes >= partition.bytes()) replica.bytes = partition.bytes();
      }
      if (!is_complete) continue;
      for (Replica& replica : partition.replicas) replica.bytes = replica.is_adding ? 0 : replica.bytes;
      const std::vector<Disk> disks = cluster.broker(0)->disks;
      testing::complete_move(cluster, partition.id);
      if (delays_deletions) cluster.broker(0)->disks = disks;
    }
  }

  void revert(const TopicPartition& id) {
    std::vector<Replica>& replicas = cluster.partition(id)->replicas;
    std::erase_if(replicas, [](const Replica& replica) { return replica.is_adding; });
    for (Replica& replica : replicas) replica.is_removing = false;
  }

  const Status& round(std::int64_t ms = 1000) {
    copy();
    now_ms += ms;
    last = balancer->step({cluster,
                           Settings::from({}, configs.cluster),
                           configs,
                           now_ms,
                           {},
                           kWallMs + now_ms,
                           kafka_voter,
                           took_over_at_ms});
    apply(throttle_edits(configs, last.throttles));
    for (const Move& move : last.reassignments) {
      testing::begin_move(cluster, move);
      const Partition& partition = *cluster.partition(move.partition);
      if (partition.is_reassigning())
        EXPECT_TRUE(configs.is_own_reassignment(partition) || configs.may_be_own_move(partition));
      started.push_back(move);
    }
    for (const TopicPartition& id : last.cancellations) revert(id);
    for (const TopicPartition& id : last.elections)
      cluster.partition(id)->leader = cluster.partition(id)->replicas[0].broker;
    apply(last.setting_edits);
    warnings.insert(warnings.end(), last.warnings.begin(), last.warnings.end());
    return last.status;
  }

  const Status& settle() {
    for (int left = 500; round(), last.is_busy && left > 0; --left) {
    }
    EXPECT_FALSE(last.is_busy);
    return last.status;
  }

  void set_up(std::int32_t id, bool is_up) {
    Broker& broker = *cluster.broker(id);
    broker.liveness = is_up ? Liveness::kUp : Liveness::kDown;
    for (Partition& partition : cluster.partitions) {
      for (Replica& replica : partition.replicas) {
        if (replica.broker == id && !replica.is_adding) replica.is_in_sync = is_up;
      }
      if (partition.leader == id)
        partition.leader = std::ranges::find_if(partition.replicas, &Replica::is_in_sync)->broker;
    }
  }

  Cluster cluster;
  ThrottleConfigs configs;
  std::unique_ptr<Balancer> balancer = std::make_unique<Balancer>();
  std::int64_t now_ms = 0;
  bool is_frozen = false;
  bool delays_deletions = false;  // on broker 0
  std::optional<std::int32_t> kafka_voter;
  std::optional<std::int64_t> took_over_at_ms;
  Decision last;
  std::vector<Move> started;
  std::vector<std::string> warnings;
};

TEST(BalancerTest, AdvisesWithoutMovingAndAppliesOnceOnRequest) {
  World world;
  world.configs.cluster.clear();
  EXPECT_EQ(world.settle().totals.state, State::kUnbalanced);
  EXPECT_TRUE(world.started.empty());
  EXPECT_EQ(world.last.status.seconds_left, kUnknown);
  const std::int64_t planned = world.last.status.totals.planned_moves;
  world.configs.cluster["balancer.request"] = "apply";
  EXPECT_EQ(world.round().totals.state, State::kMoving);
  EXPECT_EQ(std::ranges::count_if(world.cluster.partitions, &Partition::is_moving), 5);
  for (int i = 0; i < 5; ++i) world.round();
  EXPECT_GT(world.last.status.seconds_left, 0);
  EXPECT_EQ(world.settle().totals.state, State::kBalanced);
  EXPECT_EQ(std::ssize(world.started), planned);
  world.round(3'600'000);
  EXPECT_TRUE(world.configs.cluster.empty() && world.configs.topics.empty());
}

TEST(BalancerTest, SurvivesFailoversAndLeavesOnlyTheOperatorsThrottles) {
  for (std::uint64_t seed = 1; seed <= 12; ++seed) {
    SCOPED_TRACE(seed);
    testing::Dice dice(seed);
    World world;
    world.configs.topics["t000000"]["follower.replication.throttled.replicas"] = seed % 3 == 0 ? "*" : "0:1,7:3";
    if (seed % 2 == 0) world.configs.cluster["leader.replication.throttled.rate"] = "777";
    const ThrottleConfigs before = world.configs;
    for (int i = 0; i < 30; ++i) {
      if (dice.below(3) == 0) world.balancer = std::make_unique<Balancer>();
      EXPECT_NE(world.round().totals.state, State::kPaused);
      if (seed % 2 == 0) EXPECT_EQ(world.configs.cluster["leader.replication.throttled.rate"], "777");
    }
    EXPECT_EQ(world.settle().totals.state, State::kBalanced);
    world.round(3'600'000);
    EXPECT_EQ(std::tie(world.configs.cluster, world.configs.topics), std::tie(before.cluster, before.topics));
    for (const Move& move : world.started) {
      if (move.bytes > 0) EXPECT_EQ(std::ranges::count(move.to, 3) - std::ranges::count(move.from, 3), 1);
    }
  }
}

TEST(BalancerTest, PausesForRestartsAndManualMoves) {
  World world;
  world.set_up(1, false);
  EXPECT_THAT(world.round().summary, HasSubstr("broker 1 is down"));
  world.set_up(1, true);
  EXPECT_THAT(world.round().summary, HasSubstr("broker 1 has just restarted"));
  world.cluster.broker(2)->epoch = 2;
  EXPECT_THAT(world.round(70'000).summary, HasSubstr("broker 2 has just restarted"));
  testing::begin_move(world.cluster, {.partition = {"t000000", 0}, .from = {0, 1, 2}, .to = {0, 1, 3}});
  EXPECT_THAT(world.round(70'000).summary, HasSubstr("1 move that it did not start"));
  EXPECT_TRUE(world.started.empty() && world.configs.topics.empty());
  world.round();
  world.round();
  EXPECT_EQ(world.settle().totals.state, State::kBalanced);
}

TEST(BalancerTest, WaitsForRestartsThatOnlyItsPredecessorHasSeen) {
  World world;
  world.took_over_at_ms = 0;
  EXPECT_THAT(world.round(59'000).summary, HasSubstr("controller has just changed"));
  EXPECT_TRUE(world.started.empty());
  EXPECT_EQ(world.round().totals.state, State::kMoving);
}

TEST(BalancerTest, GivesUpOnADestinationWhoseDiskHasFailed) {
  World world;
  world.is_frozen = true;
  world.round();
  world.cluster.broker(3)->disks.push_back({.path = "/failed", .is_offline = true});
  const TopicPartition lost = world.started[0].partition;
  Replica& replica = *std::ranges::find_if(world.cluster.partition(lost)->replicas, &Replica::is_adding);
  replica.disk = kNoDisk;
  replica.bytes = kUnknown;
  EXPECT_EQ(world.round().totals.stuck_moves, 0);
  EXPECT_THAT(world.round(10'000).moves.at(0).stuck_cause, HasSubstr("/failed of broker 3 has failed"));
  world.round(60'000);
  EXPECT_EQ(world.last.cancellations, std::vector{lost});
}

TEST(BalancerTest, KnowsItsMovesBetweenDisksAfterAFailoverWithTheirBrokerDown) {
  World world(3, 3);
  world.is_frozen = true;
  std::vector<Disk>& disks = world.cluster.broker(0)->disks;
  disks.push_back({"/new", disks[0].total_bytes, disks[0].total_bytes});
  world.round();
  ASSERT_FALSE(world.last.disk_moves.empty());
  const auto start_disk_move = [](Partition& partition) {
    std::ranges::find(partition.replicas, 0, &Replica::broker)->future_disk = 1;
  };
  const std::size_t own_moves = world.last.disk_moves.size();
  const ThrottleConfigs moving = world.configs;
  const Cluster resting = world.cluster;
  Cluster running = resting;
  for (const DiskMove& move : world.last.disk_moves) start_disk_move(*running.partition(move.partition));
  start_disk_move(*std::ranges::find_if_not(running.partitions, &Partition::is_moving));  // an operator's

  world.balancer = std::make_unique<Balancer>();
  world.set_up(0, false);
  disks.clear();
  for (Partition& partition : world.cluster.partitions) {
    *std::ranges::find(partition.replicas, 0, &Replica::broker) = {.broker = 0, .is_in_sync = false};
  }
  world.round();
  EXPECT_EQ(std::tie(world.configs.cluster, world.configs.topics), std::tie(moving.cluster, moving.topics));

  world.cluster = resting;  // the broker has not resumed the moves yet
  world.round();
  world.cluster = running;
  for (const bool is_failover : {false, true}) {
    if (is_failover) world.balancer = std::make_unique<Balancer>();
    EXPECT_EQ(std::ranges::count(world.round().moves, "not started by the balancer", &MoveStatus::reason), 1);
  }
  world.configs.cluster["balancer.request"] = "cancel";
  world.round();
  EXPECT_EQ(world.last.disk_moves.size(), own_moves);
}

TEST(BalancerTest, RestoresADeadBrokerAfterTheTimeoutOfTheCurrentController) {
  World world(5, 5);
  world.settle();
  world.started.clear();
  world.set_up(4, false);
  world.round();
  world.round(1'700'000);
  world.balancer = std::make_unique<Balancer>();
  world.round();
  EXPECT_EQ(world.round(1'700'000).totals.state, State::kPaused);
  world.set_up(3, false);
  EXPECT_THAT(world.round(1'800'000).summary, HasSubstr("2 of 5 brokers are down"));
  EXPECT_THAT(world.round(1'800'000).summary, HasSubstr("2 of 5 brokers are down"));
  world.set_up(3, true);
  world.round();
  EXPECT_TRUE(world.started.empty());
  world.round(70'000);
  EXPECT_EQ(world.settle().totals.state, State::kBalanced);
  EXPECT_EQ(world.last.status.brokers[4].now.replicas, 0);
}

TEST(BalancerTest, NamesTheCauseOfAStuckMoveOnceAndGivesUpOnAFullBroker) {
  World world;
  world.round();
  world.is_frozen = true;
  world.round();  // the write rates are known, so the other four moves start
  world.round();
  EXPECT_THAT(world.round(61'000).moves.at(0).stuck_cause, HasSubstr("broker 3 has copied nothing"));
  world.cluster.broker(3)->problem = "log directory /disk0 is full";
  const Status& status = world.round();
  EXPECT_EQ(status.totals.stuck_moves, 5);
  EXPECT_THAT(status.moves.at(0).stuck_cause, HasSubstr("is full"));
  EXPECT_EQ(status.seconds_left, kUnknown);
  world.round(61'000);
  EXPECT_EQ(world.settle().totals.state, State::kBlocked);
  EXPECT_EQ(world.last.status.brokers[3].now.replicas, 0);
  EXPECT_FALSE(world.configs.has_own_values());
  EXPECT_EQ(world.warnings.size(), 1U);
}

TEST(BalancerTest, CancelsOnlyItsOwnMovesAndNoneThatThePartitionDependsOn) {
  World world;
  world.configs.cluster = {{"balancer.request", "apply"}};
  world.is_frozen = true;
  world.round();
  const TopicPartition needed = world.started[0].partition;
  std::ranges::find_if(world.cluster.partition(needed)->replicas, &Replica::is_adding)->is_in_sync = true;
  const Partition& manual = *std::ranges::find_if_not(world.cluster.partitions, &Partition::is_moving);
  testing::begin_move(world.cluster, {.partition = manual.id, .from = manual.settled_replicas(), .to = {0, 1, 3}});
  world.configs.cluster["balancer.request"] = "cancel";
  world.round();
  EXPECT_EQ(std::ranges::count_if(world.cluster.partitions, &Partition::is_moving), 2);
  EXPECT_TRUE(manual.is_moving() && world.cluster.partition(needed)->is_moving());
  world.is_frozen = false;
  world.settle();
  world.round(3'600'000);
  EXPECT_TRUE(world.configs.cluster.empty() && world.configs.topics.empty());
}

TEST(BalancerTest, DoesNotAdoptAnOperatorsMoveThatItsThrottlesCover) {
  World world;
  for (const char* topic : {"t000000", "t000001", "t000002"}) {
    for (const std::string_view name : kThrottledReplicasSettings) world.configs.topics[topic].emplace(name, "*");
  }
  world.is_frozen = true;
  world.round();
  const Partition& manual = *std::ranges::find_if_not(world.cluster.partitions, &Partition::is_moving);
  testing::begin_move(world.cluster, {.partition = manual.id, .from = manual.settled_replicas(), .to = {0, 1, 3}});
  EXPECT_THAT(world.round().summary, HasSubstr("1 move that it did not start"));
  world.configs.cluster["balancer.request"] = "cancel";
  world.round();
  world.round();
  EXPECT_EQ(std::ranges::count_if(world.cluster.partitions, &Partition::is_moving), 1);
  EXPECT_TRUE(manual.is_moving());
}

TEST(BalancerTest, ReportsTheOperatorsRateOfASingleBroker) {
  World world;
  world.configs.brokers[3]["follower.replication.throttled.rate"] = "2048";
  EXPECT_EQ(world.round().totals.throttle, 2048);
  EXPECT_THAT(world.last.status.issues, ::testing::Contains(HasSubstr("2.0 KiB/s applies to broker 3")));
}

TEST(BalancerTest, MovesOnlyOnRequestWhileAVoterHasNoBalancer) {
  World world;
  world.kafka_voter = 7;
  EXPECT_THAT(world.round().summary, HasSubstr("controller 7 has no balancer"));
  EXPECT_TRUE(world.started.empty());
  world.configs.cluster["balancer.request"] = "apply";
  EXPECT_EQ(world.round().totals.state, State::kMoving);
  EXPECT_THAT(world.last.status.issues, ::testing::Contains(HasSubstr("Controller 7 has no balancer")));
}

TEST(BalancerTest, IsNotBalancedWithAnOfflinePartitionOrALaggingOneInOneRack) {
  World world(3, 3);
  Partition& partition = world.cluster.partitions.back();
  partition.replicas = {{.broker = 0}};
  partition.leader = kNoBroker;
  EXPECT_EQ(world.settle().totals.state, State::kUnknown);

  for (Broker& broker : world.cluster.brokers) broker.rack = broker.id == 2 ? "b" : "a";
  partition.replicas = {{.broker = 0, .disk = 0, .bytes = 0},
                        {.broker = 1, .is_in_sync = false, .disk = 0, .bytes = 0}};
  partition.leader = 0;
  EXPECT_THAT(world.settle().summary, HasSubstr("share a rack"));
}

// Broker 3 has two directories. The first holds 1 MiB, and so does the second's file system if `is_shared`.
std::int64_t bytes_planned_for_two_directories(bool is_shared) {
  World world;
  world.configs.cluster.clear();
  protocol::DescribeLogDirsResponse response;
  for (const char* path : {"/a", "/b"}) {
    auto& result = response.results.emplace_back();
    result.log_dir = Text(path);
    result.total_bytes = 400 * kMiB;
    result.usable_bytes = (response.results.size() == 1 || is_shared ? 399 : 400) * kMiB;
  }
  auto& topic = response.results.front().topics.emplace_back();
  topic.name = Text("u");
  topic.partitions.emplace_back().partition_size = kMiB;
  world.cluster.partitions.push_back({.id = {"u", 0}, .replicas = {{.broker = 3}}, .leader = 3});
  world.cluster.broker(3)->disks.clear();
  world.cluster.add_log_dirs(3, response);
  return world.round().brokers[3].after.bytes;
}

TEST(BalancerTest, CountsTheSpaceOfASharedFileSystemOnce) {
  EXPECT_LE(bytes_planned_for_two_directories(true), 300 * kMiB);
  EXPECT_GT(bytes_planned_for_two_directories(false), 400 * kMiB);
}

TEST(BalancerTest, StartsNoMoreThanOneFileSystemHoldsOnEmptyDisksThatLookAlike) {
  World world;
  world.cluster.broker(3)->disks = {{"/a", 200 * kMiB, 200 * kMiB}, {"/b", 200 * kMiB, 200 * kMiB}};
  world.configs.cluster["balancer.max.moves.per.broker"] = "100";
  world.round();
  std::int64_t bytes = 0;
  for (const Move& move : world.started) bytes += move.bytes;
  EXPECT_GT(bytes, 0);
  EXPECT_LE(bytes, 160 * kMiB);
}

TEST(BalancerTest, DoesNotReturnReplicasToADiskThatWasFull) {
  World world(4, 4);
  world.settle();
  world.started.clear();
  Disk& disk = world.cluster.broker(0)->disks[0];
  const std::int64_t used = disk.total_bytes - disk.usable_bytes;
  const std::int64_t other_files = (disk.total_bytes * 82 / 100) - used;
  disk.usable_bytes -= other_files;
  world.settle();
  std::set<TopicPartition> left;
  for (const Move& move : std::exchange(world.started, {})) {
    if (move.reason == Reason::kDiskLimit) left.insert(move.partition);
  }
  ASSERT_FALSE(left.empty());
  disk.usable_bytes += other_files;
  world.settle();
  for (const Move& move : world.started) {
    EXPECT_FALSE(left.contains(move.partition) && std::ranges::count(move.to, 0) > 0);
  }
}

// Broker 0 has a small disk, which its replicas fill to 85 %. Returns how many bytes it keeps.
std::int64_t relieve_small_disk(World& world) {
  Disk& disk = world.cluster.broker(0)->disks[0];
  const std::int64_t used = disk.total_bytes - disk.usable_bytes;
  disk.total_bytes = used * 100 / 85;
  disk.usable_bytes = disk.total_bytes - used;
  world.configs.cluster["balancer.tolerance.percent"] = "100";
  return world.settle().brokers[0].now.bytes;
}

TEST(BalancerTest, RelievesADiskOnceAlthoughItsSpaceIsFreedLater) {
  World prompt(4, 4);
  World world(4, 4);
  world.delays_deletions = true;
  EXPECT_EQ(relieve_small_disk(world), relieve_small_disk(prompt));
  EXPECT_FALSE(world.started.empty());
  EXPECT_EQ(world.last.status.totals.state, State::kBalanced);
  EXPECT_THAT(world.last.status.issues, ::testing::Contains(HasSubstr("is about to delete")));
  EXPECT_EQ(world.round(60'000).totals.running_moves, 0);
  // The space is not freed after all.
  EXPECT_EQ(world.round(240'000).moves.at(0).move.reason, Reason::kDiskLimit);
}

TEST(BalancerTest, DoesNotCountOnSpaceThatWasFreedAndIsUsedAgain) {
  World world(4, 4);
  world.delays_deletions = true;
  const std::int64_t kept = relieve_small_disk(world);
  Disk& disk = world.cluster.broker(0)->disks[0];
  const std::int64_t usable = std::exchange(disk.usable_bytes, disk.total_bytes - kept);
  EXPECT_THAT(world.round().issues, ::testing::IsEmpty());
  disk.usable_bytes = usable;
  EXPECT_EQ(world.round().moves.at(0).move.reason, Reason::kDiskLimit);
}

// Moves that never progress, and a broker that reports its Produce latency.
class PaceTest : public ::testing::Test {
 protected:
  PaceTest() { world.is_frozen = true; }

  // The throttle in MiB/s after one more observation.
  std::int64_t rate_after(std::int64_t slow_requests, std::int64_t requests = 1000, std::int64_t elapsed_ms = 100) {
    totals[2500] += requests - slow_requests;
    totals[10'000] += slow_requests;
    protocol::UnknownTags tags;
    add_latency_report(tags, totals);
    world.cluster.broker(0)->latency = read_latency_report(tags);
    return world.round(elapsed_ms).totals.throttle / kMiB;
  }

  World world;
  ProduceLatency totals{{1000, 0}, {2500, 0}, {5000, 0}, {10'000, 0}};
};

TEST_F(PaceTest, SlowsDownWhileTheP99OfProduceIsHigh) {
  EXPECT_EQ(rate_after(0), 32);
  EXPECT_EQ(rate_after(5), 32);
  EXPECT_EQ(rate_after(20), 16) << "twenty slow requests hardly change the mean";
  EXPECT_EQ(rate_after(20), 8);
  for (const std::int64_t rate : {12, 16, 20, 24}) EXPECT_EQ(rate_after(0), rate);
  EXPECT_EQ(world.configs.cluster["follower.replication.throttled.rate"], "025165824");
}

TEST_F(PaceTest, IgnoresAPeakThatEndedBeforeTheMoves) {
  world.configs.cluster["balancer.paused"] = "true";
  rate_after(20'000, 20'000);
  rate_after(0, 30'000);
  world.configs.cluster.erase("balancer.paused");
  EXPECT_EQ(rate_after(0), 32);
  EXPECT_EQ(rate_after(20), 16);
}

TEST_F(PaceTest, SpeedsUpAgainIfSlowingDownDoesNotHelp) {
  EXPECT_EQ(rate_after(0), 32);
  for (const std::int64_t rate : {16, 8, 4, 2, 4, 8, 12, 16, 20, 24, 28, 32, 32}) EXPECT_EQ(rate_after(200), rate);
}

TEST_F(PaceTest, SpeedsUpWhileAMoveDoesNotGainOnItsProducers) {
  EXPECT_EQ(rate_after(0), 32);
  EXPECT_EQ(rate_after(20), 16);
  EXPECT_EQ(rate_after(20, 1000, 14'000), 8);
  EXPECT_EQ(rate_after(20, 1000, 1000), 12);
  EXPECT_EQ(rate_after(20), 16);
}

TEST(BalancerTest, GivesNoVerdictAndStartsNothingWithoutSizes) {
  World world;
  world.cluster.broker(2)->disks.clear();
  for (Partition& partition : world.cluster.partitions) {
    *std::ranges::find(partition.replicas, 2, &Replica::broker) = {.broker = 2};
  }
  EXPECT_EQ(world.settle().totals.state, State::kUnknown);
  EXPECT_TRUE(world.started.empty());
}

TEST(BalancerTest, RestoresTheReplicasOfAFailedDisk) {
  World world(4, 4);
  world.settle();
  world.cluster.broker(0)->disks.push_back({.path = "/failed", .is_offline = true});
  Partition& lost = world.cluster.partitions.front();
  world.cluster.broker(lost.replicas[1].broker)->disks = world.cluster.broker(0)->disks;
  lost.replicas[1] = {.broker = lost.replicas[1].broker, .is_in_sync = false};
  EXPECT_THAT(world.settle().summary, HasSubstr("t000000-0 is on no online disk"));
  EXPECT_EQ(world.round(1'800'000).moves.at(0).move.reason, Reason::kLostDisk);
  EXPECT_EQ(world.settle().totals.state, State::kBalanced);
}

TEST(BalancerTest, MovesNoReplicaBackWhileSizesSwingAndControllersChange) {
  World world(5, 5);
  testing::Dice dice(2);
  for (int i = 0; i < 10; ++i) {
    for (Partition& partition : world.cluster.partitions) {
      const std::int64_t bytes = kMiB * (1 + dice.below(1 + dice.below(1000)));
      for (Replica& replica : partition.replicas) replica.bytes = bytes;
    }
    if (i % 2 == 1) world.balancer = std::make_unique<Balancer>();
    world.settle();
  }
  std::set<std::pair<TopicPartition, std::int32_t>> left;
  for (const Move& move : world.started) {
    for (const std::int32_t broker : move.to) EXPECT_FALSE(left.contains({move.partition, broker}));
    for (const std::int32_t broker : move.from) {
      if (std::ranges::count(move.to, broker) == 0) left.emplace(move.partition, broker);
    }
  }
  EXPECT_FALSE(left.empty());
}

TEST(BalancerTest, ForgetsADrainedBrokerWhenItIsUnregistered) {
  World world(4, 4);
  world.configs.cluster["balancer.drained.brokers"] = "3";
  EXPECT_EQ(world.settle().brokers[3].now.replicas, 0);
  world.cluster.brokers.pop_back();
  world.round();
  EXPECT_FALSE(world.configs.cluster.contains("balancer.drained.brokers"));
}

}  // namespace
}  // namespace dohle::placement
