// Power cuts and replaced disks against the controller's managers. The test plays the brokers and their logs.
#include <controller/partitions/unclean_recovery.h>

#include <algorithm>
#include <chrono>
#include <map>
#include <optional>
#include <set>

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <controller/partitions/recovery_tracker.h>
#include <testing/control_fixture.h>

namespace dohle::metadata {
namespace {

using namespace std::chrono_literals;  // NOLINT(google-build-using-namespace)

class UncleanRecoveryTest : public ControlFixture {
 protected:
  // Three running brokers with a new topic "t", whose leader is broker 1.
  void start(int min_isr, ConfigMap settings = {}, const ReplicaIds& replicas = {1, 2, 3}, std::int16_t elr = 1) {
    on_applied = nullptr;
    image = MetadataImage::empty();
    heartbeats.reset(image->cluster(), now, -1);
    set_levels(33, elr);
    for (const std::int32_t id : {1, 2, 3}) {
      add_broker(id);
      directories[id] = {directory_of(id)};
      logs[id] = {.end_offset = 100, .last_epoch = 0, .flushes = true};
    }
    settings["min.insync.replicas"] = std::to_string(min_isr);
    add_topic("t", {replicas}, settings);
    committed.clear();
    fail_over();
    on_applied = [this](const MetadataImage& before, const MetadataChanges& changes) {
      tracker->on_change(before, *image, changes);
      committed.on_change(before, *image, changes);
    };
    up = {1, 2, 3};
    restarting.clear();
  }
  // Another controller becomes active, on node `node`.
  void fail_over(std::int32_t node = -1) {
    heartbeats.reset(image->cluster(), now, node);
    tracker.emplace(configs, *image, partition_index, committed);
  }
  void cut_power(std::int32_t next_controller = -1) {
    up.clear();
    fail_over(next_controller);
  }
  void boot(std::int32_t id) { restarting.push_back(id); }
  void replace_disk(std::int32_t id) {
    directories[id] = {directory_of(id, 5)};
    wipe(id);
  }
  void wipe(std::int32_t id) { logs[id] = {.end_offset = 0, .last_epoch = std::nullopt, .flushes = logs[id].flushes}; }
  void without_flushing() {
    for (auto& [id, log] : logs) log.flushes = false;
  }
  void set_isr(const ReplicaIds& isr) {
    protocol::AlterPartitionRequest request;
    request.broker_id = partition("t").leader;
    request.broker_epoch = epoch_of(request.broker_id);
    auto& topic = request.topics.emplace_back();
    topic.topic_id = image->topics().find("t")->id.uuid;
    auto& data = topic.partitions.emplace_back();
    data.leader_epoch = partition("t").leader_epoch;
    data.partition_epoch = partition("t").partition_epoch;
    data.new_isr = isr;
    apply(partitions.alter_partition(view(), request, 2)->records);
    ASSERT_EQ(partition("t").isr, isr);
  }
  void assign_directory(std::int32_t id, const Uuid& directory) {
    protocol::AssignReplicasToDirsRequest request;
    request.broker_id = id;
    request.broker_epoch = epoch_of(id);
    request.directories.emplace_back().id = directory;
    auto& topic = request.directories.back().topics.emplace_back();
    topic.topic_id = image->topics().find("t")->id.uuid;
    topic.partitions.emplace_back();
    apply(partitions.assign_replicas_to_dirs(view(), request)->records);
  }
  // Lets time pass, and returns the leader.
  std::int32_t run(std::chrono::seconds duration) {
    for (auto left = duration; left > 0s; left -= 1s) {
      now = now + 1s;
      for (const std::int32_t id : up) heartbeats.contact({id, epoch_of(id)}, now);
      for (RecordList records; cluster.fence_stale(view(), now, heartbeats, records); records.clear()) apply(records);
      std::erase_if(restarting, [this](std::int32_t id) { return try_to_join(id); });
      recover();
    }
    return partition("t").leader;
  }
  void request_unclean_election() {
    protocol::ElectLeadersRequest request;
    request.election_type = 1;
    request.topic_partitions.reset();
    apply(partitions.elect_leaders({*image, partition_index, heartbeats, nullptr, &*tracker}, request)->records);
  }
  [[nodiscard]] bool was_clean() const {
    return partition("t").leader_recovery_state == LeaderRecoveryState::kRecovered;
  }

  CompleteReplicas committed{configs, partition_index};  // of a standby controller
  std::optional<RecoveryTracker> tracker;
  std::map<std::int32_t, ReplicaLog> logs;
  std::map<std::int32_t, std::vector<Uuid>> directories;
  std::set<std::int32_t> up;
  bool brokers_respond = true;
  std::set<std::int32_t> unreachable;

 private:
  bool try_to_join(std::int32_t id) {
    protocol::BrokerRegistrationRequest request;
    request.broker_id = id;
    request.cluster_id = kTestCluster;
    request.incarnation_id = random.uuid();
    request.log_dirs = directories[id];
    request.features.push_back({Text("metadata.version"), 7, 33, {}});
    request.features.push_back({Text("eligible.leader.replicas.version"), 0, 1, {}});
    const auto registered =
        cluster.register_broker(view(), request, {.next_write_offset = next.value(), .request_version = 4, .now = now});
    if (!registered) return false;
    apply(registered->records);
    heartbeats.remove(id);
    heartbeats.register_broker(id, true);
    if (!image->cluster().broker(id)->has_online_directory(partition("t").directory(id))) {
      assign_directory(id, directories[id].back());
    }
    protocol::BrokerHeartbeatRequest beat;
    beat.broker_id = id;
    beat.broker_epoch = epoch_of(id);
    beat.current_metadata_offset = INT64_MAX;
    apply(cluster.heartbeat(view(), beat, epoch_of(id), heartbeats)->records);
    up.insert(id);
    return true;
  }
  void recover() {
    for (const auto& [id, queries] : tracker->queries(*image)) {
      if (!up.contains(id) || !brokers_respond || unreachable.contains(id)) continue;
      for (const auto& query : queries) tracker->on_response(*image, {id, epoch_of(id)}, query, logs[id]);
    }
    RecordList records;
    for (const auto& outcome : tracker->decide(view(), now)) {
      if (outcome.choice) partitions.elect_recovered(view(), outcome.id, *outcome.choice, records);
    }
    if (!records.empty()) apply(records);
  }

  ReplicaIds restarting;
};

TEST_F(UncleanRecoveryTest, AnyTwoOfThreeResumeAfterAPowerCut) {
  for (const int min_isr : {1, 2}) {
    for (const ReplicaIds& isr : {ReplicaIds{1, 2, 3}, ReplicaIds{1, 2}, ReplicaIds{1, 3}}) {
      ReplicaIds order{1, 2, 3};
      do {
        SCOPED_TRACE(fmt::format("min ISR {}, ISR of {}, {} then {}", min_isr, isr.size(), order[0], order[1]));
        start(min_isr);
        set_isr(isr);
        for (const std::int32_t id : isr) logs[id].end_offset = 200;
        cut_power(order[0]);
        boot(order[0]);
        boot(order[1]);
        const std::int32_t leader = run(20s);
        ASSERT_TRUE(up.contains(leader));
        EXPECT_EQ(logs[leader].end_offset, 200);
        EXPECT_TRUE(was_clean());
        if (min_isr == 1) EXPECT_TRUE(partition("t").elr.empty()) << "the leader commits alone";
      } while (std::ranges::next_permutation(order).found);
    }
  }
}

TEST_F(UncleanRecoveryTest, AnyTwoOfThreeResumeWhenPowerFailsAgainDuringTheRecovery) {
  ReplicaIds order{1, 2, 3};
  do {
    start(2);
    cut_power(order[0]);
    brokers_respond = false;
    for (const std::int32_t id : order) boot(id);
    ASSERT_EQ(run(20s), kNoLeader);
    ASSERT_TRUE(partition("t").elr.empty());
    cut_power(order[1]);
    brokers_respond = true;
    boot(order[1]);
    boot(order[2]);
    EXPECT_TRUE(up.contains(run(20s))) << order[0] << " is away";
    EXPECT_TRUE(was_clean());
  } while (std::ranges::next_permutation(order).found);
}

TEST_F(UncleanRecoveryTest, AnEmptyReplicaIsNeverElected) {
  for (const bool flushes : {true, false}) {
    for (const bool keeps_directory_id : {false, true}) {
      for (const std::int32_t empty : {1, 2, 3}) {
        start(2);
        if (!flushes) without_flushing();
        cut_power();
        keeps_directory_id ? wipe(empty) : replace_disk(empty);
        boot(empty);
        EXPECT_EQ(run(60s), kNoLeader);
        if (!keeps_directory_id) EXPECT_FALSE(has_replica_id(partition("t").last_known_elr, empty));
        boot(empty % 3 + 1);
        // One flushed copy is enough. Otherwise the third replica may be the only one that lost nothing.
        EXPECT_EQ(run(10s), flushes ? empty % 3 + 1 : kNoLeader);
        boot((empty + 1) % 3 + 1);
        ASSERT_NE(run(10s), kNoLeader);
        EXPECT_EQ(logs[partition("t").leader].end_offset, 100);
      }
    }
  }
}

TEST_F(UncleanRecoveryTest, AWipedReplicaIsNotElectedHoweverLongTheOthersAreAway) {
  for (const int min_isr : {1, 2}) {
    for (const bool flushes : {true, false}) {
      SCOPED_TRACE(fmt::format("min ISR {}, flushes {}", min_isr, flushes));
      start(min_isr);
      if (!flushes) without_flushing();
      cut_power();
      wipe(1);
      boot(1);
      ASSERT_EQ(run(400s), kNoLeader);
      committed.clear();
      fail_over();
      ASSERT_EQ(run(400s), kNoLeader);
      boot(2);
      boot(3);
      EXPECT_EQ(run(2s), 2);
    }
  }
}

TEST_F(UncleanRecoveryTest, WaitsForABrokerThatIsStillReportingOtherPartitions) {
  start(2);
  without_flushing();
  cut_power();
  logs[1].end_offset = 40;
  brokers_respond = false;
  for (const std::int32_t id : {1, 2, 3}) boot(id);
  ASSERT_EQ(run(12s), kNoLeader);
  tracker->on_response(*image, {1, epoch_of(1)}, {{image->topics().find("t")->id, 1}, "t", 0}, logs[1]);
  ASSERT_EQ(run(60s), kNoLeader);
  brokers_respond = true;
  EXPECT_EQ(run(2s), 2);
}

TEST_F(UncleanRecoveryTest, WaitsForTheOnlyCompleteReplica) {
  start(2);
  set_isr({1, 3});
  logs[1].end_offset = logs[3].end_offset = 200;
  cut_power();
  replace_disk(3);
  boot(2);
  boot(3);
  EXPECT_EQ(run(400s), kNoLeader);
  boot(1);
  EXPECT_EQ(run(2s), 1);
}

TEST_F(UncleanRecoveryTest, AReplicaThatLeftAFullIsrIsNotComplete) {
  start(1);
  set_isr({1});
  cut_power();
  boot(2);
  boot(3);
  EXPECT_EQ(run(400s), kNoLeader);
}

TEST_F(UncleanRecoveryTest, LoweringMinIsrEndsCompleteness) {
  start(2);
  set_isr({1, 2});
  up.erase(2);
  boot(2);
  ASSERT_EQ(run(12s), 1);
  RecordList records;
  ASSERT_FALSE(configs
                   .alter(view(), {ConfigResourceType::kTopic, "t"},
                          {{"min.insync.replicas", {ConfigOperation::kSet, "1"}}}, AlterMode::kIncremental, false,
                          records)
                   .failed());
  apply(records);
  up.erase(1);
  EXPECT_EQ(run(60s), kNoLeader);
}

TEST_F(UncleanRecoveryTest, WithoutFlushingTheLongestLogWins) {
  start(2);
  without_flushing();
  cut_power();
  logs[1].end_offset = 40;
  logs[2].end_offset = 70;
  boot(1);
  boot(2);
  EXPECT_EQ(run(60s), kNoLeader);
  boot(3);
  EXPECT_EQ(run(2s), 3);
  EXPECT_FALSE(was_clean());
}

TEST_F(UncleanRecoveryTest, ComparesAllLogsAfterAControllerTookOverFromASnapshot) {
  start(2);
  cut_power();
  replace_disk(1);
  brokers_respond = false;
  for (const std::int32_t id : {1, 2, 3}) boot(id);
  ASSERT_EQ(run(12s), kNoLeader);
  committed.clear();
  fail_over();
  brokers_respond = true;
  logs[2] = {.end_offset = 150, .last_epoch = 0, .flushes = true};
  logs[3] = {.end_offset = 120, .last_epoch = 1, .flushes = true};
  EXPECT_EQ(run(2s), 3);
}

TEST_F(UncleanRecoveryTest, OnlyTheReplacedOneOfSeveralDirectoriesCounts) {
  start(2);
  set_isr({1, 3});
  cut_power();
  directories[1].push_back(directory_of(1, 5));  // new, but the replica is in the old one
  boot(1);
  boot(2);
  EXPECT_EQ(run(20s), 1);
}

// Broker 1 has withdrawn with a full disk and is restarted, and its successor fails for good.
TEST_F(UncleanRecoveryTest, AWithdrawnReplicaStaysCompleteUnlessItsDirectoriesChange) {
  for (const bool is_replaced : {false, true}) {
    start(2);
    set_isr({1, 2});
    logs[1].end_offset = logs[2].end_offset = 200;
    assign_directory(1, kDirectoryLost);
    ASSERT_EQ(partition("t").leader, 2);
    up = {3};
    if (is_replaced) replace_disk(1);
    boot(1);
    EXPECT_EQ(run(60s), is_replaced ? kNoLeader : 1);
  }
}

TEST_F(UncleanRecoveryTest, ALoneWitnessWaitsForAReplicaThatMayHaveALongerLog) {
  for (const bool another_returns : {true, false}) {
    start(2);
    cut_power();
    logs[1].end_offset = 99;  // its last batch was corrupted
    boot(1);
    ASSERT_EQ(run(60s), kNoLeader);
    if (another_returns) boot(2);
    EXPECT_EQ(run(400s), another_returns ? 2 : kNoLeader);
  }
}

TEST_F(UncleanRecoveryTest, ASingleReplicaLeadsAgainWithANewDisk) {
  start(1, {}, {1});
  cut_power();
  replace_disk(1);
  brokers_respond = false;
  boot(1);
  EXPECT_EQ(run(10s), 1);
}

TEST_F(UncleanRecoveryTest, WithoutElrAReplacedLastIsrMemberIsNotElected) {
  start(1, {}, {1, 2, 3}, 0);
  cut_power();
  run(12s);
  const std::int32_t last = partition("t").isr.at(0);
  replace_disk(last);
  boot(last);
  EXPECT_EQ(run(60s), kNoLeader);
  boot(last % 3 + 1);
  boot((last + 1) % 3 + 1);
  ASSERT_NE(run(2s), kNoLeader);
  EXPECT_NE(partition("t").leader, last);
}

TEST_F(UncleanRecoveryTest, AnAllowedUncleanElectionPrefersTheLongestLog) {
  start(1, {{"unclean.leader.election.enable", "true"}});
  set_isr({1});
  logs[2].end_offset = 10;
  up.erase(1);
  EXPECT_EQ(run(11s), 3);
  EXPECT_FALSE(was_clean());
}

TEST_F(UncleanRecoveryTest, AnOperatorsUncleanElectionPrefersTheLongestLog) {
  start(1);
  set_isr({1});
  logs[2].end_offset = 10;
  logs[2].last_epoch = logs[3].last_epoch = 40;  // the metadata has gone back in time
  up.erase(1);
  ASSERT_EQ(run(20s), kNoLeader);
  request_unclean_election();
  EXPECT_EQ(partition("t").leader, 3);
  EXPECT_EQ(partition("t").leader_epoch, 41);
}

TEST_F(UncleanRecoveryTest, AnOperatorsUncleanElectionPrefersTheLastKnownLeaderWhenNoBrokerResponds) {
  start(2);
  up.erase(1);
  ASSERT_EQ(run(12s), 2);
  cut_power();
  brokers_respond = false;
  for (const std::int32_t id : {3, 2, 1}) boot(id);
  EXPECT_EQ(run(400s), kNoLeader);
  request_unclean_election();
  EXPECT_EQ(partition("t").leader, 2);
}

// A dedicated controller has no login for brokers 1 and 3, which have not been upgraded yet.
TEST_F(UncleanRecoveryTest, ALoneWitnessWaitsForTheOperatorWhenRunningBrokersCannotBeAsked) {
  start(2);
  cut_power();
  unreachable = {1, 3};
  boot(2);
  ASSERT_EQ(run(400s), kNoLeader);
  boot(1);
  boot(3);
  EXPECT_EQ(run(400s), kNoLeader);
  request_unclean_election();
  EXPECT_EQ(partition("t").leader, 2);
  EXPECT_FALSE(was_clean());
}

// Broker 1 was away while an unclean election replaced its records.
TEST(MostCompleteReplica, AHighWatermarkFromBeforeAnUncleanElectionDoesNotBeatACompleteLog) {
  RecoveryState state;
  state.replicas = {{.broker = 1, .online = true, .log = ReplicaLog{100, 3, true, false, 100}},
                    {.broker = 2, .was_complete = true, .online = true, .log = ReplicaLog{50, 5, true, false, 50}}};
  EXPECT_EQ(most_complete_replica(state)->broker, 2);
}

TEST(MostCompleteReplica, ADeposedLeadersLaterEpochDoesNotBeatAFlushedCompleteLog) {
  RecoveryState state;
  state.replicas = {{.broker = 1, .online = true, .log = ReplicaLog{120, 3, true}},
                    {.broker = 2, .was_complete = true, .online = true, .log = ReplicaLog{100, 2, true}}};
  EXPECT_EQ(most_complete_replica(state)->broker, 2);
  state.replicas[0].log->last_epoch = 2;
  EXPECT_EQ(most_complete_replica(state)->broker, 1) << "the same log, continued";
  state.replicas[0].log->last_epoch.reset();
  EXPECT_EQ(most_complete_replica(state)->broker, 2) << "Apache Kafka reports no epoch";
}

TEST(ChooseRecoveryLeader, AnEmptyWitnessNeedsEvidenceThatItsDirectoryWasNotWiped) {
  RecoveryState state;
  state.replicas = {{.broker = 1, .eligible = true},
                    {.broker = 2, .was_complete = true, .online = true, .log = ReplicaLog{0, std::nullopt, true}}};
  state.waited = kRecoveryShortWait;
  EXPECT_EQ(choose_recovery_leader(state), std::nullopt);
  state.replicas[1].directory_has_data = true;
  EXPECT_EQ(choose_recovery_leader(state), (RecoveryChoice{2, true}));
  state.replicas[1].directory_has_data = false;
  state.waited = 24h;
  EXPECT_EQ(choose_recovery_leader(state), std::nullopt);
  state.replicas.push_back({.broker = 3, .online = true, .log = ReplicaLog{0, std::nullopt, true}});
  EXPECT_EQ(choose_recovery_leader(state), std::nullopt) << "a replica that was not complete confirms nothing";
  state.replicas.back().was_complete = true;
  EXPECT_EQ(choose_recovery_leader(state), (RecoveryChoice{2, true}));
}

TEST_F(UncleanRecoveryTest, ElectsAboveTheEpochsOfLogsThatAreNewerThanTheMetadata) {
  for (const std::int32_t logged_epoch : {0, 3, 40, 1 << 30}) {
    start(2);
    logs[2] = {.end_offset = 300, .last_epoch = logged_epoch, .flushes = true};
    cut_power();
    for (const std::int32_t id : {1, 2, 3}) boot(id);
    ASSERT_EQ(run(20s), 2);
    const bool is_corrupt = logged_epoch == 1 << 30;
    EXPECT_EQ(partition("t").leader_epoch > logged_epoch, !is_corrupt) << logged_epoch;
    EXPECT_LE(partition("t").leader_epoch, 41);
  }
}

TEST_F(UncleanRecoveryTest, AnEpochAboveTheMetadataCountsOnlyIfTwoLogsHaveOne) {
  for (const std::int32_t other_epoch : {0, 50}) {
    start(2);
    logs[1] = {.end_offset = 300, .last_epoch = other_epoch, .flushes = true};
    logs[2] = {.end_offset = 200, .last_epoch = 64, .flushes = true};
    cut_power();
    for (const std::int32_t id : {1, 2, 3}) {
      directories[id] = {directory_of(id, 5)};  // no replica is complete
      boot(id);
    }
    EXPECT_EQ(run(20s), other_epoch == 0 ? 1 : 2);
  }
}

}  // namespace
}  // namespace dohle::metadata
