// What tests/oracle/streams_groups cannot compare: timers, failed writes, limits, and groups of many members.
#include "group/streams/streams_groups.h"

#include <fstream>
#include <functional>
#include <map>

#include <gtest/gtest.h>

#include "group/streams/streams_records.h"
#include "test_stream_thread.h"

namespace dohle::coordinator::streams {
namespace {

struct Cluster : GroupTester {
  Cluster() {
    config.streams.initial_rebalance_delay_ms = 0;
    config.streams.assignment_interval_ms = 0;
    set_orders(4);
    topics.set("clicks", 3);
  }
  void set_orders(std::int32_t partitions) {
    topics.set("orders", partitions);
    topics.set("state", partitions);
  }
  [[nodiscard]] const StreamsGroup* streams_group() const { return machine->groups().find_as<StreamsGroup>("group"); }
};

using RecordMap = std::map<ByteVector, ByteVector>;

// The records that would re-create the machine's streams groups.
RecordMap snapshot(const GroupMachine& machine) {
  RecordMap out;
  const auto add = [&out](const CoordinatorRecord& record) { out[record.key] = *record.value; };
  for (const StreamsGroup* group : machine.groups().all_of<StreamsGroup>()) {
    add(epoch_record(group->id(), group->epoch(), group->metadata_hash(), group->details()));
    add(topology_record(group->id(), *group->topology()));
    if (group->assignment_epoch() > 1) {
      add(target_epoch_record(group->id(), group->assignment_epoch(), group->assigned_at_ms()));
    }
    for (const auto& [id, target] : group->targets()) add(target_record(group->id(), id, *target));
    for (const auto& [id, member] : group->members()) {
      add(metadata_record(group->id(), *member));
      add(assignment_record(group->id(), *member));
    }
  }
  return out;
}

// Keeps the last record of each key, without tombstones.
void compact(std::vector<CoordinatorRecord>& log) {
  std::set<ByteVector> seen;
  std::vector<CoordinatorRecord> kept;
  for (auto at = log.rbegin(); at != log.rend(); ++at) {
    if (seen.insert(at->key).second && at->value) kept.push_back(*at);
  }
  log.assign(kept.rbegin(), kept.rend());
}

// Threads that have been fenced no longer count: their commits are rejected.
void expect_exclusive_ownership(const Cluster& cluster, const std::vector<TestStreamThread>& threads) {
  std::set<TaskId> active;
  std::set<std::pair<std::string, TaskId>> open;
  for (const auto& thread : threads) {
    if (thread.tasks.empty() || cluster.streams_group()->find(thread.id) == nullptr) continue;
    for (const auto& [task, holding] : thread.tasks) {
      EXPECT_TRUE(holding.role != Role::kActive || active.insert(task).second) << "active twice";
      EXPECT_TRUE(open.emplace(thread.process, task).second) << "twice in process " << thread.process;
    }
  }
}

void random_step(Cluster& cluster, TestStreamThread& thread, runtime::Random& random) {
  cluster.fail_writes.reset();
  if (random.below(10) == 0) cluster.fail_writes = ErrorCode::kNotEnoughReplicas;
  switch (random.below(30)) {
    case 0:
      thread.leave();
      thread.id += '+';
      break;
    case 1:  // crashes
      thread.reset();
      thread.id += '+';
      break;
    case 2:
      cluster.advance(static_cast<std::int64_t>(random.below(30'000)));
      break;
    case 3:
      if (random.below(2) == 0) compact(cluster.log);
      cluster.restart();
      break;
    case 4:
      cluster.set_orders(cluster.topics.find_topic("orders")->partitions + 1);
      break;
    case 5:
      cluster.topics.group.streams_standby_replicas = static_cast<std::int32_t>(random.below(3));
      break;
    case 6:  // the response is lost, and the thread rejoins as clients do after a disconnect
      (void)thread.send(thread.request());
      thread.reset();
      break;
    default:
      thread.beat();
  }
}

TEST(StreamsGroups, NeverShareATaskAndConvergeAfterRandomFaults) {
  for (std::uint64_t seed = 0; seed < 25 && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    runtime::SeededRandom random(seed);
    Cluster cluster;
    cluster.config.streams.initial_rebalance_delay_ms = seed % 3 == 0 ? 3'000 : 0;
    cluster.config.streams.assignment_interval_ms = seed % 4 == 0 ? 1'000 : 0;
    cluster.topics.group.streams_standby_replicas = 1;
    std::vector<TestStreamThread> threads;
    for (int i = 0; i < 5; ++i) {
      threads.emplace_back(cluster, "m" + std::to_string(i), "p" + std::to_string(random.below(3)));
      if (random.below(3) == 0) threads.back().instance = "i" + std::to_string(i);
    }
    for (int step = 0; step < 200; ++step) {
      random_step(cluster, threads[random.below(threads.size())], random);
      expect_exclusive_ownership(cluster, threads);
    }
    EXPECT_EQ(snapshot(*cluster.replayed()), snapshot(*cluster.machine));

    cluster.fail_writes.reset();
    for (int round = 0; round < 20; ++round) {
      for (auto& thread : threads) thread.beat();
      expect_exclusive_ownership(cluster, threads);
      cluster.advance(5'000);
    }
    EXPECT_EQ(cluster.streams_group()->state_name(), "Stable");
    EXPECT_EQ(cluster.streams_group()->members().size(), threads.size());
    std::int32_t active = 0;
    for (const auto& thread : threads) {
      EXPECT_EQ(thread.tasks, *cluster.streams_group()->target(thread.id));
      for (const auto& [task, holding] : thread.tasks) active += holding.role == Role::kActive ? 1 : 0;
    }
    EXPECT_EQ(active, cluster.topics.find_topic("orders")->partitions + 3);
  }
}

// The hexadecimal string of a field in a line of the oracle's golden file.
ByteVector hex_field(const std::string& line, const std::string& name) {
  ByteVector bytes;
  for (std::size_t at = line.find('"' + name + "\":\"") + name.size() + 4; line[at] != '"'; at += 2) {
    bytes.push_back(static_cast<std::uint8_t>(std::stoi(line.substr(at, 2), nullptr, 16)));
  }
  return bytes;
}

TEST(StreamsGroups, ReplayKafkasRecordsAndTakeOverItsGroups) {
  Cluster cluster;
  std::ifstream golden("tests/oracle/streams_groups/golden.txt");
  for (std::string line; std::getline(golden, line);) {
    if (!line.starts_with("Record\t")) continue;
    ByteVector value = hex_field(line, "bytes");
    cluster.log.push_back({hex_field(line, "key"), value.empty() ? std::nullopt : std::optional(std::move(value))});
  }
  ASSERT_GT(cluster.log.size(), 100U);
  cluster.restart();
  const RecordMap loaded = snapshot(*cluster.machine);
  compact(cluster.log);
  RecordMap written;
  for (const auto& record : cluster.log) written[record.key] = *record.value;
  EXPECT_EQ(loaded, written);
  cluster.restart();
  EXPECT_EQ(snapshot(*cluster.machine), written);

  const auto* group = cluster.machine->groups().find_as<StreamsGroup>("static");
  EXPECT_EQ(group->state_name(), "Reconciling");
  EXPECT_EQ(group->find_static("i")->state, MemberState::kUnrevokedTasks);
  EXPECT_EQ(cluster.machine->groups().find_any("life"), nullptr);
  cluster.advance(cluster.config.streams.session_timeout_ms);
  EXPECT_TRUE(group->is_empty());
}

TEST(StreamsGroups, RetryAnExpiryThatCouldNotBeWritten) {
  Cluster cluster;
  TestStreamThread a(cluster, "a", "p");
  ASSERT_EQ(a.beat(), ErrorCode::kNone);
  cluster.fail_writes = ErrorCode::kNotEnoughReplicas;
  cluster.advance(60'000);
  EXPECT_FALSE(cluster.streams_group()->is_empty());
  cluster.fail_writes.reset();
  cluster.advance(kTimerRetryMs);
  EXPECT_TRUE(cluster.streams_group()->is_empty());
}

TEST(StreamsGroups, FenceAMemberThatDoesNotRevokeAlsoAfterARestart) {
  Cluster cluster;
  TestStreamThread a(cluster, "a", "p");
  TestStreamThread b(cluster, "b", "q");
  a.beat();
  b.beat();
  ASSERT_TRUE(a.send(a.request()));
  cluster.restart();
  cluster.advance(19'999);
  EXPECT_NE(cluster.streams_group()->find("a"), nullptr);
  cluster.advance(1);
  EXPECT_EQ(a.beat(), ErrorCode::kUnknownMemberId);
  b.beat();
  EXPECT_EQ(b.tasks.size(), 7U);
}

TEST(StreamsGroups, AssignOnceAfterTheInitialDelay) {
  Cluster cluster;
  cluster.topics.group.streams_initial_rebalance_delay_ms = 3'000;
  TestStreamThread a(cluster, "a", "p");
  TestStreamThread b(cluster, "b", "q");
  a.beat();
  cluster.advance(2'999);
  b.beat();
  EXPECT_TRUE(a.tasks.empty() && b.tasks.empty());
  cluster.fail_writes = ErrorCode::kNotEnoughReplicas;
  cluster.advance(1);
  EXPECT_EQ(cluster.streams_group()->state_name(), "Assigning");
  cluster.fail_writes.reset();
  cluster.advance(kTimerRetryMs);
  EXPECT_EQ(cluster.streams_group()->state_name(), "Reconciling");
  a.beat();
  b.beat();
  EXPECT_EQ(a.tasks.size(), 4U);
  EXPECT_EQ(b.tasks.size(), 3U);
}

TEST(StreamsGroups, FenceTransactionalCommitsOfTasksThatMoved) {
  Cluster cluster;
  TestStreamThread a(cluster, "a", "p");
  TestStreamThread b(cluster, "b", "q");
  a.beat();
  const std::int32_t old_epoch = a.epoch;
  for (auto* thread : {&b, &a, &a, &b}) thread->beat();
  const auto commit = [&](const char* member, std::int32_t partition, std::int16_t version) {
    protocol::TxnOffsetCommitRequest request;
    request.group_id = "group";
    request.member_id = member;
    request.generation_id_or_member_epoch = old_epoch;
    request.topics = {{.name = "orders", .partitions = {{.partition_index = partition}}}};
    const auto done = cluster.turn(
        [&](Turn& turn) { return cluster.machine->commit_in_transaction(turn, {"client", "", version}, request); });
    return done ? ErrorCode::kNone : done.error();
  };
  ASSERT_TRUE(a.tasks.contains({"0", 0}) && b.tasks.contains({"0", 3}));
  EXPECT_EQ(commit("a", 0, 5), ErrorCode::kNone);
  EXPECT_EQ(commit("a", 3, 5), ErrorCode::kIllegalGeneration);
  EXPECT_EQ(commit("a", 3, 6), ErrorCode::kStaleMemberEpoch);
  EXPECT_EQ(commit("b", 3, 6), ErrorCode::kStaleMemberEpoch);
  EXPECT_EQ(commit("c", 0, 5), ErrorCode::kUnknownMemberId);
}

TEST(StreamsGroups, KeepOffsetsOfInputsWhileTheyHaveMembersAndThenExpire) {
  Cluster cluster;
  cluster.config.offsets_retention_ms = 1;
  TestStreamThread a(cluster, "a", "p");
  a.beat();
  for (const char* topic : {"orders", "other"}) {
    auto request = GroupTester::commit_request(42, topic);
    request.member_id = "a";
    request.generation_id_or_member_epoch = a.epoch;
    ASSERT_TRUE(cluster.commit(request));
  }
  cluster.advance(10);
  cluster.turn([&](Turn& turn) { cluster.machine->expire(turn); });
  EXPECT_EQ(cluster.committed("orders"), 42);
  EXPECT_EQ(cluster.committed("other"), -1);
  a.leave();
  cluster.turn([&](Turn& turn) { cluster.machine->expire(turn); });
  EXPECT_EQ(cluster.streams_group(), nullptr);
  compact(cluster.log);
  EXPECT_TRUE(cluster.log.empty());
}

TEST(StreamsGroups, RejectMalformedAndOversizedTopologies) {
  using Subtopologies = std::vector<HeartbeatRequest::Subtopology>;
  const std::vector<std::function<void(Subtopologies&)>> defects{
      [](Subtopologies& all) { all[1].subtopology_id = "0"; },
      [](Subtopologies& all) { all[0].subtopology_id = std::string(kMaxSubtopologyIdBytes + 1, 'x'); },
      [](Subtopologies& all) { all[0].copartition_groups = {{.source_topics = {1}}}; },
      [](Subtopologies& all) { all[0].copartition_groups = {{.repartition_source_topics = {-1}}}; },
      [](Subtopologies& all) { all[0].repartition_source_topics = {{.name = "r", .partitions = -1}}; },
      [](Subtopologies& all) { all[0].repartition_source_topics = {{.name = "r", .partitions = kMaxTasks}}; },
      [](Subtopologies& all) { all[0].source_topics.resize(kMaxTopicReferences, "orders"); },
      [](Subtopologies& all) { all.resize(kMaxSubtopologies + 1); }};
  Cluster cluster;
  const TestStreamThread a(cluster, "a", "p");
  for (const auto& defect : defects) {
    auto request = a.request();
    defect(request.topology->subtopologies);
    const auto result = a.send(request);
    ASSERT_FALSE(result);
    EXPECT_EQ(result.error().code, ErrorCode::kStreamsInvalidTopology) << result.error().message;
  }
  EXPECT_TRUE(cluster.log.empty());
}

}  // namespace
}  // namespace dohle::coordinator::streams
