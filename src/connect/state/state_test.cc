// What workers know, from the records that Kafka's workers write.
#include <fstream>
#include <sstream>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <connect/json_text.h>

#include "state/config_state.h"
#include "state/file_offsets.h"
#include "state/offset_state.h"
#include "state/status_state.h"
#include "worker/work_sharing.h"

namespace dohle::connect {
namespace {

using ::testing::ElementsAre;
using ::testing::Pair;

void take(ConfigState& state, const std::vector<StateRecord>& records) {
  for (const StateRecord& record : records) static_cast<void>(state.apply(record));
}

TEST(ConfigState, TakesTasksWhenTheyAreComplete) {
  ConfigState state;
  take(state, {{"connector-a-1", R"({"properties":{"name":"a-1"}})"},
               {"task-a-1-0", R"({"properties":{"n":"0"}})"},
               {"task-a-1-1", R"({"properties":{"n":"1"}})"}});
  ASSERT_NE(state.find("a-1"), nullptr);
  EXPECT_TRUE(state.find("a-1")->tasks.empty());
  take(state, {{"commit-a-1", R"({"tasks":2})"}});
  EXPECT_THAT(state.find("a-1")->tasks, ElementsAre(PropertyMap{{"n", "0"}}, PropertyMap{{"n", "1"}}));
  // Compaction took a task that a later record has replaced elsewhere.
  take(state, {{"commit-a-1", R"({"tasks":3})"}});
  EXPECT_TRUE(state.find("a-1")->tasks.empty());
  take(state, ConfigState::removal_records("a-1"));
  EXPECT_EQ(state.find("a-1"), nullptr);
}

TEST(ConfigState, KeepsATargetThatComesFirst) {
  ConfigState state;
  const StateRecord stopped = ConfigState::target_record("a", TargetState::kStopped);
  EXPECT_EQ(stopped.value, R"({"state":"PAUSED","state.v2":"STOPPED"})");
  take(state, {stopped, ConfigState::config_record("a", {{"name", "a"}})});
  EXPECT_EQ(state.find("a")->target, TargetState::kStopped);
  take(state, {{"target-state-a", R"({"state":"PAUSED"})"}});
  EXPECT_EQ(state.find("a")->target, TargetState::kPaused);
}

TEST(ConfigState, GivesBackRequestsAndPassesOverNonsense) {
  ConfigState state;
  const auto request = state.apply(ConfigState::restart_record({.connector = "a", .task = 3}));
  ASSERT_TRUE(request);
  EXPECT_EQ(request->connector, "a");
  EXPECT_EQ(request->task, 3);
  take(state,
       {{"connector-a", "{"}, {"connector-a", "[]"}, {"task-", "{}"}, {"commit-b", "{}"}, {"session-key", "{}"}});
  EXPECT_TRUE(state.connectors().empty());
}

TEST(ConfigState, TellsOfLoggers) {
  const auto change = ConfigState::logger_change({"logger-cluster-connect", R"({"level":"DEBUG"})"});
  ASSERT_TRUE(change);
  EXPECT_EQ(change->logger, "connect");
  EXPECT_EQ(change->level, "DEBUG");
  EXPECT_EQ(ConfigState::logger_record(*change).key, "logger-cluster-connect");
  EXPECT_FALSE(ConfigState::logger_change({"connector-a", "{}"}));
}

TEST(OffsetState, KnowsAPartitionInWhateverOrder) {
  OffsetState state;
  state.apply({R"(["a",{"x":1,"y":"z"}])", R"({"position":5})"});
  const Value partition = object({{"y", "z"}, {"x", 1}});
  EXPECT_EQ(to_json(state.find("a", partition)), R"({"position":5})");
  EXPECT_EQ(state.record("a", partition, object({{"position", 6}})).key, R"(["a",{"x":1,"y":"z"}])");
  state.apply(state.record("a", partition, {}));
  EXPECT_TRUE(state.find("a", partition).is_null());
  EXPECT_TRUE(state.all("a").empty());
}

TEST(StatusState, TellsTasksAndTopics) {
  StatusState state;
  state.apply(StatusState::record({"a-b", 2}, Status{"FAILED", "why", "host:1"}));
  state.apply(StatusState::record({"a-b", StatusState::kConnector}, Status{"RUNNING", {}, "host:1"}));
  state.apply(StatusState::topic_record({"a-b", 2}, "orders", 7));
  EXPECT_EQ(state.all("a-b").size(), 2U);
  EXPECT_EQ(state.find({"a-b", 2})->trace, "why");
  EXPECT_THAT(state.topics("a-b"), ElementsAre("orders"));
  state.apply({"status-topic-old:connector-a-b", R"({"topic":{"name":"old","connector":"a-b","task":0}})"});
  EXPECT_THAT(state.inherited_topics("a-b"), ElementsAre("old"));
  state.apply(StatusState::topic_removal("a-b", "old"));
  EXPECT_TRUE(state.inherited_topics("a-b").empty());
  state.apply(StatusState::record({"a-b", 2}, std::nullopt));
  state.apply(StatusState::topic_removal("a-b", "orders"));
  EXPECT_EQ(state.find({"a-b", 2}), nullptr);
  EXPECT_TRUE(state.topics("a-b").empty());
}

TEST(FileOffsets, AreTheFileOfKafkasWorker) {
  std::ostringstream file;
  file << std::ifstream("tests/golden/connect/connect.offsets", std::ios::binary).rdbuf();
  const auto texts = read_java_map(file.str());
  ASSERT_TRUE(texts) << texts.error().message;
  EXPECT_THAT(*texts, ElementsAre(Pair(R"(["lines",{"filename":"in.txt"}])", R"({"position":42})"),
                                  Pair(R"(["other",{"filename":"x"}])", std::nullopt)));
  EXPECT_EQ(write_java_map(*texts), file.str());
  for (std::size_t size = 0; size < file.str().size(); ++size) {
    EXPECT_FALSE(read_java_map(file.str().substr(0, size))) << size;
  }
}

TEST(WorkSharing, MovesNoTaskThatCanStay) {
  const std::set<TaskId> tasks{{"a", 0}, {"a", 1}, {"b", 0}, {"b", 1}};
  // A second worker comes: two tasks are let go, and nobody has them before they have ended.
  const auto first = share(tasks, {{"one", tasks}, {"two", {}}});
  EXPECT_EQ(first.at("one").size(), 2U);
  EXPECT_TRUE(first.at("two").empty());
  const auto second = share(tasks, {{"one", first.at("one")}, {"two", {}}});
  EXPECT_EQ(second.at("one"), first.at("one"));
  EXPECT_EQ(second.at("two").size(), 2U);
  // One is gone: the other gets all. What is no task any more is nobody's.
  EXPECT_EQ(share(tasks, {{"two", second.at("two")}}).at("two"), tasks);
  EXPECT_TRUE(share({}, {{"two", tasks}}).at("two").empty());
  EXPECT_EQ(*tasks_of(to_text(tasks)), tasks);
  EXPECT_FALSE(tasks_of(R"({"tasks":[["a"]]})"));
}

}  // namespace
}  // namespace dohle::connect
