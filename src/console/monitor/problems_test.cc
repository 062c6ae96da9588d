#include "monitor/problems.h"

#include <functional>
#include <random>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "monitor/connector_status.h"
#include "monitor/mark_topic.h"

namespace dohle::console {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

constexpr std::int64_t kWarningMs = 300'000;

// Three combined nodes. "strict" needs three replicas in sync, "loose" one, and "single" has only broker 3.
Snapshot three_nodes() {
  Snapshot snapshot;
  snapshot.time_ms = 1'000'000;
  snapshot.quorum = {.leader = 1, .members = {{1, true, 0, 0}, {2, true, 0, 0}, {3, true, 0, 0}}};
  for (const int id : {1, 2, 3}) snapshot.brokers[id].is_alive = true;
  const PartitionState replicated{1, {1, 2, 3}, {1, 2, 3}, {}, 0, 100, 100};
  snapshot.topics["strict"] = {.partitions = {replicated}, .retention = Retention{.min_isr = 3}};
  snapshot.topics["loose"] = {.partitions = {replicated, replicated}, .retention = Retention{}};
  snapshot.topics["single"] = {.partitions = {{3, {3}, {3}}}, .retention = Retention{.min_isr = 2}};
  return snapshot;
}

void drop_from_isrs(Snapshot& snapshot, int node) {
  for (auto& [name, topic] : snapshot.topics) {
    for (PartitionState& partition : topic.partitions) {
      std::erase(partition.isr, node);
      if (partition.leader == node) partition.leader = partition.isr.empty() ? -1 : partition.isr.front();
    }
  }
}

// "kind<cause:names"
std::vector<std::string> reported(const Snapshot& snapshot) {
  std::vector<std::string> out;
  for (const Problem& problem : find_problems(snapshot, kWarningMs)) {
    std::string text = std::string(problem.kind) + (problem.cause.empty() ? "" : "<") + std::string(problem.cause);
    for (const std::string& name : problem.names) text += ":" + name;
    out.push_back(text);
  }
  return out;
}

struct RetentionSample {
  std::int64_t committed, start, lag;  // the log ends at 100
};

std::string verdict_on_loss(const std::vector<RetentionSample>& samples, bool runs, bool has_transactions) {
  Snapshot previous;
  for (const auto& [committed, start, lag] : samples) {
    Snapshot snapshot = three_nodes();
    if (has_transactions) snapshot.topics["__transaction_state"];
    snapshot.partition("strict", 0)->start_offset = start;
    snapshot.groups["g"] = {.offsets = {{{"strict", 0}, {committed, lag, 0}}}};
    if (runs) snapshot.groups["g"].members = {{.id = "m"}};
    track_progress(&previous, kWarningMs, snapshot);
    previous = snapshot;
  }
  if (reported(previous) == std::vector<std::string>{"unread_records_deleted:g"}) return "lost";
  return previous.is_complete("group_loss") ? "well" : "unknown";
}

TEST(DeletedRecords, AreReportedOnlyIfTheGroupHasNotReadThem) {
  const auto of = [](const std::vector<RetentionSample>& samples) { return verdict_on_loss(samples, true, true); };
  EXPECT_EQ(of({{10, 100, 0}, {10, 100, 0}}), "lost");
  EXPECT_EQ(of({{99, 0, 1}, {99, 100, 0}, {99, 100, 0}}), "lost");
  EXPECT_EQ(of({{10, 50, 50}, {20, 60, 40}}), "lost") << "retention is faster than the group";
  EXPECT_EQ(of({{10, 20, 80}, {30, 40, 60}}), "well") << "it deletes what it has committed";
  EXPECT_EQ(of({{90, 0, 0}, {90, 100, 0}, {90, 100, 0}}), "well") << "only aborted records followed";
  EXPECT_EQ(of({{99, 100, 0}, {99, 100, 0}}), "well") << "only a marker followed";
  EXPECT_EQ(of({{kUnknown, 0, 100}, {kUnknown, 100, 0}, {kUnknown, 100, 0}}), "well") << "it started at the end";
}

TEST(DeletedRecords, FewThatNoSampleSawMayHaveBeenMarkers) {
  EXPECT_EQ(verdict_on_loss({{98, 100, 0}, {98, 100, 0}}, true, true), "unknown");
  EXPECT_EQ(verdict_on_loss({{99, 100, 0}, {99, 100, 0}}, false, true), "unknown");
  EXPECT_EQ(verdict_on_loss({{99, 100, 0}, {99, 100, 0}}, true, false), "lost");
}

TEST(DeletedRecords, AreReportedForAStoppedGroupWithoutACommit) {
  const auto of = [](const std::vector<RetentionSample>& samples) { return verdict_on_loss(samples, false, true); };
  EXPECT_EQ(of({{kUnknown, 0, 100}, {kUnknown, 100, 0}, {kUnknown, 100, 0}, {kUnknown, 100, 0}}), "lost");
  EXPECT_EQ(of({{kUnknown, 50, 50}, {kUnknown, 100, 0}, {kUnknown, 100, 0}}), "lost");
  EXPECT_EQ(of({{kUnknown, 100, 0}, {kUnknown, 100, 0}}), "unknown");
  EXPECT_EQ(of({{kUnknown, 0, 100}, {kUnknown, 0, 100}}), "well");
}

TEST(TieringProblems, BlockedUploadsAreOneProblemWithItsCause) {
  Snapshot snapshot = three_nodes();
  const placement::TieringStatus blocked{100, 50, "access denied"};
  snapshot.topics["loose"].remote = {{0, blocked}, {1, blocked}};
  snapshot.topics["strict"].remote = {{0, blocked}};
  EXPECT_THAT(reported(snapshot), ElementsAre("uploads_blocked:loose:strict"));
  EXPECT_THAT(find_problems(snapshot, kWarningMs).front().details, ElementsAre("access denied"));
  EXPECT_EQ(summarize_tiering(snapshot).upload_lag_bytes, 150);

  snapshot.topics["strict"].remote = {{0, {100, 0, "", "an object is missing"}}};
  snapshot.topics["__remote_log_metadata"].partitions = {{-1, {3}, {}}};
  EXPECT_THAT(reported(snapshot), ElementsAre("offline_partitions:__remote_log_metadata", "remote_reads_failing:strict",
                                              "uploads_blocked<offline_partitions:loose"));
}

TEST(TieringProblems, BlockedDeletionsAreReportedUnlessUploadsFailToo) {
  Snapshot snapshot = three_nodes();
  snapshot.topics["strict"].remote = {{0, {100, 0, "", "", "access denied"}}};
  EXPECT_THAT(reported(snapshot), ElementsAre("deletions_blocked:strict"));
  EXPECT_EQ(summarize(snapshot.topics["strict"]).tiering_problems, 1);
  snapshot.topics["strict"].remote[0].upload_problem = "access denied";
  EXPECT_THAT(reported(snapshot), ElementsAre("uploads_blocked:strict"));
}

TEST(TieringProblems, SizesAndUploadsAreUnknownWithoutReports) {
  Snapshot snapshot = three_nodes();
  snapshot.topics["single"].retention = Retention{.is_tiered = true};
  snapshot.topics["loose"].remote = {{0, {100, 0}}};
  snapshot.topics["strict"].remote = {{0, {100, 0}}};
  track_progress(nullptr, kWarningMs, snapshot);
  ASSERT_EQ(snapshot.gaps.size(), 1U);
  EXPECT_EQ(snapshot.gaps.front().message, "loose, single");
  EXPECT_EQ(summarize(snapshot.topics["strict"]).remote_bytes, 100);
  EXPECT_EQ(summarize(snapshot.topics["loose"]).remote_bytes, kUnknown);
  EXPECT_EQ(summarize_tiering(snapshot).upload_lag_bytes, kUnknown);
}

// Samples every 15 s; `change` gets the number of the sample.
Snapshot observed(int samples, const std::function<void(Snapshot&, int)>& change) {
  Snapshot last;
  for (int sample = 0; sample < samples; ++sample) {
    Snapshot snapshot = three_nodes();
    snapshot.time_ms += std::int64_t{sample} * 15'000;
    change(snapshot, sample);
    track_progress(&last, kWarningMs, snapshot);
    last = std::move(snapshot);
  }
  return last;
}

GroupState& reader_of_loose(Snapshot& snapshot, const std::string& id = "g") {
  GroupState& group = snapshot.groups[id];
  group.members.emplace_back().partitions = {{"loose", 0}, {"loose", 1}};
  return group;
}

void set_task(Snapshot& snapshot, const std::string& task, const std::string& type = "source") {
  add_connectors(parse_json(R"({"c": {"status": {"connector": {"state": "RUNNING"}, "type": ")" + type +
                            R"(", "tasks": [)" + task + "]}}}")
                     .value(),
                 snapshot);
}

TEST(ProblemsTest, DeadBrokerIsTheCauseOfItsSymptoms) {
  Snapshot snapshot = three_nodes();
  EXPECT_THAT(reported(snapshot), IsEmpty());
  snapshot.brokers[3].is_alive = false;
  snapshot.quorum->members[2].last_fetch_ms = 20'000;
  drop_from_isrs(snapshot, 3);
  EXPECT_THAT(reported(snapshot), ElementsAre("broker_down:3", "offline_partitions<broker_down:single",
                                              "under_min_isr_partitions<broker_down:strict", "voter_down<broker_down:3",
                                              "under_replicated_partitions<broker_down:loose:strict"));
}

TEST(ProblemsTest, RaisingTheReplicationFactorCanRejectWrites) {
  Snapshot snapshot = three_nodes();
  const PartitionState growing{.leader = 3, .replicas = {3, 1, 2}, .isr = {3}, .adding = {1, 2}};
  snapshot.topics["single"].partitions = snapshot.topics["loose"].partitions = {growing};
  EXPECT_THAT(reported(snapshot), ElementsAre("under_min_isr_partitions:single"));
}

TEST(ProblemsTest, ProgressOfAGroupWithoutOffsetsIsUnknown) {
  const auto is_known = [](const std::function<void(Snapshot&, GroupState&)>& change) {
    const auto sample = [&change](Snapshot& snapshot, int) { change(snapshot, reader_of_loose(snapshot)); };
    return observed(1, sample).is_complete("group_progress");
  };
  EXPECT_FALSE(is_known([](Snapshot&, GroupState&) {}));
  EXPECT_TRUE(is_known([](Snapshot&, GroupState& group) { group.offsets[{"loose", 0}] = {100, 0}; }));
  EXPECT_TRUE(is_known([](Snapshot& snapshot, GroupState&) {
    for (PartitionState& partition : snapshot.topics["loose"].partitions) partition.start_offset = 100;
  }));
}

TEST(ProblemsTest, HungDiskIsTheCauseOfItsFencedBroker) {
  Snapshot snapshot = three_nodes();
  snapshot.brokers[2].is_alive = false;
  snapshot.quorum->health = {{2, 0, {{"fenced", "fenced"}, {"disk_stalled", "stalled"}}}};
  drop_from_isrs(snapshot, 2);
  EXPECT_THAT(reported(snapshot), ElementsAre("broker_down<node_unhealthy:2", "node_unhealthy:2: stalled:2: fenced",
                                              "under_min_isr_partitions<node_unhealthy:strict",
                                              "under_replicated_partitions<node_unhealthy:loose:strict"));
}

TEST(ProblemsTest, FullDiskAndSilenceAreReportedWithoutHealthReports) {
  Snapshot snapshot = three_nodes();
  snapshot.brokers[1].log_dirs = {{"/d", false, std::int64_t{1} << 40U, 4096}};
  snapshot.add_gap("offsets", 2, client::failure(protocol::ErrorCode::kRequestTimedOut).error());
  snapshot.add_gap("log_dirs", 3, client::failure(protocol::ErrorCode::kClusterAuthorizationFailed).error());
  EXPECT_THAT(reported(snapshot), ElementsAre("node_unhealthy:1: log directory /d is full", "broker_unresponsive:2",
                                              "disk_almost_full<node_unhealthy:1"));
}

TEST(ProblemsTest, OneSampleShowsAGroupThatIsBehind) {
  const auto with = [](const std::string& id, const std::function<void(GroupState&)>& change) {
    return reported(observed(1, [&](Snapshot& snapshot, int) {
      GroupState& group = reader_of_loose(snapshot, id);
      group.offsets = {{{"loose", 0}, {99, 1, 1000}}, {{"loose", 1}, {7, 93, kWarningMs + 1}}};
      change(group);
    }));
  };
  const auto stop = [](GroupState& group) { group.members.clear(); };
  EXPECT_THAT(with("g", [](GroupState&) {}), ElementsAre("groups_behind:g"));
  EXPECT_THAT(with("g", stop), ElementsAre("stopped_groups:g"));
  EXPECT_THAT(with("g", [](GroupState& group) { group.members[0].partitions = {{"strict", 0}}; }),
              ElementsAre("stopped_groups:g"));
  EXPECT_THAT(with("g", [](GroupState& group) { group.offsets[{"loose", 1}].lag_ms = kWarningMs; }), IsEmpty());
  EXPECT_THAT(with("console-consumer-17", stop), IsEmpty());
  EXPECT_THAT(with("g", [](GroupState& group) { group.mark = {.max_lag_ms = kWarningMs + 1}; }), IsEmpty());
  EXPECT_THAT(with("g", [](GroupState& group) { group.mark = {.max_lag_ms = kWarningMs}; }),
              ElementsAre("groups_behind:g"));
}

// 100 records arrive with each sample.
TEST(ProblemsTest, TimestampsDoNotMatterWhileAGroupKeepsUp) {
  const auto after = [](int samples, std::int64_t lag_ms, const std::function<int(int)>& committed) {
    const Snapshot last = observed(samples, [&](Snapshot& snapshot, int sample) {
      const std::int64_t end = snapshot.partition("loose", 0)->end_offset = std::int64_t{100} * (sample + 1);
      reader_of_loose(snapshot).offsets[{"loose", 0}] = {committed(sample), end - committed(sample), lag_ms};
    });
    if (!reported(last).empty()) return std::string("behind");
    return std::string(last.is_complete("group_lag") ? "well" : "unknown");
  };
  for (const auto& [lag_ms, in_doubt] : {std::pair{10 * kWarningMs, "behind"}, std::pair{kUnknown, "unknown"}}) {
    EXPECT_EQ(after(1, lag_ms, [](int sample) { return 100 * sample; }), in_doubt);
    EXPECT_EQ(after(2, lag_ms, [](int sample) { return 100 * sample; }), "well");
    EXPECT_EQ(after(50, lag_ms, [](int sample) { return 100 * sample; }), "well");
    EXPECT_EQ(after(50, lag_ms, [](int sample) { return 100 * std::min(sample, 20); }), in_doubt) << "it is stuck";
    EXPECT_EQ(after(50, lag_ms, [](int sample) { return 50 * sample; }), in_doubt) << "it is too slow";
    EXPECT_EQ(after(50, lag_ms, [](int sample) { return 100 * (sample % 49); }), in_doubt) << "it was reset";
  }
}

// Partition 1 has old records and no commit.
TEST(ProblemsTest, MemberThatAdvancesElsewhereHasStartedAtTheEnd) {
  const auto with = [](const std::function<void(Snapshot&, GroupState&, int)>& change) {
    return reported(observed(3, [&](Snapshot& snapshot, int sample) {
      const std::int64_t end = snapshot.partition("loose", 0)->end_offset = 100 + sample;
      GroupState& group = reader_of_loose(snapshot);
      group.offsets = {{{"loose", 0}, {end, 0, 0}}, {{"loose", 1}, {kUnknown, 100, kWarningMs + 1}}};
      change(snapshot, group, sample);
    }));
  };
  EXPECT_THAT(with([](Snapshot&, GroupState&, int) {}), IsEmpty());
  const auto append = [](Snapshot& snapshot, GroupState&, int n) { snapshot.partition("loose", 1)->end_offset += n; };
  EXPECT_THAT(with(append), ElementsAre("groups_behind:g"));
  const auto stall = [](Snapshot&, GroupState& group, int n) { group.offsets[{"loose", 0}] = {100, n, n}; };
  EXPECT_THAT(with(stall), ElementsAre("groups_behind:g"));
  const auto split = [](Snapshot&, GroupState& group, int) {
    group.members = {{.partitions = {{"loose", 0}}}, {.partitions = {{"loose", 1}}}};
  };
  EXPECT_THAT(with(split), ElementsAre("groups_behind:g"));
  EXPECT_THAT(with([](Snapshot&, GroupState& group, int) { group.members.clear(); }), ElementsAre("stopped_groups:g"));
}

TEST(ProblemsTest, MemberWithoutLagElsewhereMayHaveStartedAtTheEnd) {
  const Snapshot snapshot = observed(1, [](Snapshot& sample, int) {
    reader_of_loose(sample).offsets = {{{"loose", 0}, {100, 0, 0}}, {{"loose", 1}, {kUnknown, 100, kWarningMs + 1}}};
  });
  EXPECT_THAT(reported(snapshot), IsEmpty());
  EXPECT_FALSE(snapshot.is_complete("group_progress"));
}

TEST(GroupMarks, AreIgnoredUnlessTheirVersionIsKnown) {
  EXPECT_EQ(parse_group_mark(R"({"version": 1, "mark": "batch", "max_lag_ms": 7})").value().max_lag_ms, 7);
  for (const char* value : {"", "[", R"({"version": 2, "mark": "retired"})", R"({"version": 1, "mark": "other"})"})
    EXPECT_FALSE(parse_group_mark(value)) << value;
}

TEST(ProblemsTest, LateRecordsOfStreamsAreReportedForADay) {
  const auto dropped_ago = [](std::int64_t age_ms) {
    return reported(observed(1, [=](Snapshot& snapshot, int /*sample*/) {
      GroupOffset& offset = snapshot.groups["g"].offsets[{"loose", 0}] = {100, 0, 0};
      offset.late = {3, snapshot.time_ms - age_ms};
    }));
  };
  EXPECT_THAT(dropped_ago(1000), ElementsAre("late_records_dropped:g"));
  EXPECT_THAT(dropped_ago(90'000'000), IsEmpty());
}

TEST(ProblemsTest, ConnectorIsBlockedWhenAnObstacleLasts) {
  const auto after = [](int samples, const std::string& task) {
    return observed(samples, [&](Snapshot& snapshot, int) { set_task(snapshot, task); });
  };
  for (const char* task : {R"({"state": "RUNNING", "progress": {"waits_for": "registry"}})",
                           R"({"state": "UNASSIGNED"})", R"({"state": "RESTARTING"})"}) {
    EXPECT_THAT(reported(after(2, task)), IsEmpty()) << task;
    EXPECT_FALSE(after(2, task).is_complete("connector_wait")) << task;
    EXPECT_THAT(reported(after(3, task)), ElementsAre("blocked_connectors:c")) << task;
  }
  EXPECT_THAT(reported(after(1, R"({"state": "RUNNING", "progress": {"health": "STALLED"}})")),
              ElementsAre("blocked_connectors:c"));
  EXPECT_THAT(after(3, R"({"state": "RUNNING", "progress": {"health": "HEALTHY"}})").gaps, IsEmpty());
  for (const char* task : {R"({"state": "RUNNING"})", R"({"state": "RUNNING", "progress": {"health": "NEW"}})", ""}) {
    EXPECT_FALSE(after(1, task).is_complete("connector_progress")) << task;
  }
}

TEST(ProblemsTest, SinkIsJudgedByItsGroupUnlessItBuffers) {
  const auto with = [](const std::string& progress) {
    return reported(observed(1, [&](Snapshot& snapshot, int) {
      reader_of_loose(snapshot, "connect-c").offsets[{"loose", 0}] = {7, 93, kWarningMs + 1};
      set_task(snapshot, R"({"state": "RUNNING", "progress": {)" + progress + "}}", "sink");
    }));
  };
  EXPECT_THAT(with(""), ElementsAre("groups_behind:connect-c"));
  EXPECT_THAT(with(R"("health": "HEALTHY")"), ElementsAre("groups_behind:connect-c"));
  EXPECT_THAT(with(R"("health": "STALLED", "buffered": 93)"),
              ElementsAre("blocked_connectors:c", "groups_behind<blocked_connectors:connect-c"));
  EXPECT_THAT(with(R"("health": "HEALTHY", "buffered": 93)"), IsEmpty());
  EXPECT_THAT(with(R"("health": "HEALTHY", "buffered": 9, "lag_ms": 400000)"), ElementsAre("connectors_behind:c"));
}

TEST(ProblemsTest, FailuresAndSkippedRecordsAreReportedForFiveMinutes) {
  const auto after = [](int samples, const std::string& task) {
    return reported(observed(samples, [&](Snapshot& snapshot, int) { set_task(snapshot, task); }));
  };
  const std::string recovered =
      R"({"state": "RUNNING", "progress": {"last_failure_ms": 1000000, "last_error_ms": 1000000}})";
  EXPECT_THAT(after(21, recovered), ElementsAre("dead_letters:c", "restarted_connectors:c"));
  EXPECT_THAT(after(22, recovered), IsEmpty());
  EXPECT_THAT(after(1, R"({"state": "RESTARTING", "progress": {"health": "FAILING"}})"),
              ElementsAre("failed_connectors:c"));
}

// The page shows a symptom only under its cause.
TEST(ProblemsTest, EveryCauseIsListedAndHasNoCause) {
  for (unsigned seed = 0; seed < 500; ++seed) {
    const Snapshot last = observed(22, [seed](Snapshot& snapshot, int) {
      std::mt19937 random(seed);
      const auto happens = [&random] { return random() % 4 == 0; };
      snapshot.topics["__consumer_offsets"] = snapshot.topics["strict"];
      for (const int id : {1, 2, 3}) {
        snapshot.brokers[id].is_alive = !happens();
        if (happens()) drop_from_isrs(snapshot, id);
        if (happens()) snapshot.brokers[id].log_dirs = {{"/d", happens(), 1'000'000, 0}};
        if (happens()) snapshot.quorum->health.push_back({id, 0, {{happens() ? "fenced" : "disk_full", "x"}}});
      }
      if (happens()) snapshot.quorum->leader = -1;
      if (happens()) snapshot.add_gap("cluster", -1, "down");
      if (happens()) snapshot.hanging_transactions = {{"loose", 0}};
      reader_of_loose(snapshot, "connect-c").offsets[{"loose", 0}] = {100, 5, 400'000};
      set_task(snapshot, happens() ? R"({"state": "FAILED"})" : R"({"state": "RUNNING"})", "sink");
    });
    const auto problems = find_problems(last, kWarningMs);
    for (const Problem& symptom : problems) {
      const auto is_root = [&](const Problem& one) { return one.kind == symptom.cause && one.cause.empty(); };
      ASSERT_TRUE(symptom.cause.empty() || std::ranges::any_of(problems, is_root))
          << testing::PrintToString(reported(last));
    }
  }
}

}  // namespace
}  // namespace dohle::console
