#include "group/topic_layout.h"

#include <memory>
#include <span>
#include <string>

#include <client/assignor.h>
#include <dohle/streams/builder.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "group/classic_messages.h"

namespace dohle::v1::streams::detail {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

// Re-keys `stream` and joins it with the table of topic "b".
template <typename Topics>
std::shared_ptr<const TopologyPlan> joining_plan(const Topics& topics) {
  StreamsBuilder builder;
  builder.stream<std::string, std::string>(topics)
      .select_key([](const std::string& value) { return value; })
      .join(builder.table<std::string, std::string>("b", {.name = "rows"}),
            [](const std::string& left, const std::string&) { return left; }, {.name = "by-value"});
  return *plan_topology(builder.build(), {{"application.id", "app"}});
}

TEST(TopicLayout, ARepartitionTopicFollowsTheTopicThatItIsJoinedWith) {
  const auto plan = joining_plan(std::string("a"));
  const Result<TopicLayout> layout = lay_out_topics(*plan, {{"a", 5}, {"b", 3}, {"other", 1}});
  ASSERT_TRUE(layout);
  EXPECT_THAT(layout->task_counts, ElementsAre(5, 3));
  EXPECT_EQ(layout->partitions,
            (PartitionCounts{{"a", 5}, {"b", 3}, {"app-by-value-repartition", 3}, {"app-rows-changelog", 3}}));
  EXPECT_EQ(layout->missing.size(), 2);
  EXPECT_THAT(lay_out_topics(*plan, layout->partitions)->missing, IsEmpty());
}

TEST(TopicLayout, NamesWhatDoesNotFit) {
  const auto plan = joining_plan(std::string("a"));
  const auto problem = [&](const PartitionCounts& existing) { return lay_out_topics(*plan, existing).error().message; };
  EXPECT_THAT(problem({{"a", 1}}), HasSubstr("b is missing"));
  EXPECT_THAT(problem({{"a", 1}, {"b", 3}, {"app-by-value-repartition", 2}}), HasSubstr("repartition has 2, b has 3"));
  EXPECT_THAT(problem({{"a", 1}, {"b", 3}, {"app-rows-changelog", 2}}), HasSubstr("app-rows-changelog cannot be kept"));
}

TEST(TopicLayout, APatternHasTasksForItsLargestMatch) {
  const auto plan = joining_plan(TopicPattern("a.*"));
  EXPECT_THAT(lay_out_topics(*plan, {{"b", 3}})->task_counts, ElementsAre(0, 3));
  const auto resolved = *resolve_patterns(*plan, {"a1", "a2", "b", "app-rows-changelog"});
  EXPECT_THAT(resolved->subtopologies[0].source_topics, ElementsAre("a1", "a2"));
  EXPECT_THAT(lay_out_topics(*resolved, {{"a1", 2}, {"a2", 4}, {"b", 3}})->task_counts, ElementsAre(4, 3));
}

TEST(TopicLayout, APatternExcusesOnlyItsOwnStoresFromThePartitionCheck) {
  const auto plan = *resolve_patterns(*joining_plan(TopicPattern("a.*")), {"a1"});
  EXPECT_FALSE(lay_out_topics(*plan, {{"a1", 2}, {"b", 2}, {"app-rows-changelog", 4}}));
}

TEST(ClassicMessages, AreThoseOfTheConsumerProtocolToo) {
  const auto plan = joining_plan(std::string("a"));
  const ClassicSubscription subscription{7, {"host", 80}, true, {"process", {{0, 1}}, {{1, 0}}, {{1, 2}}}};
  const auto subscribed = encode(subscription, *plan);
  EXPECT_EQ(decode_classic_subscription(subscribed), subscription);
  EXPECT_THAT(client::decode_subscription(client::Assignor::kRange, subscribed)->topics,
              ElementsAre("a", "b", "app-by-value-repartition"));
  const AssignedTasks tasks{{{0, 1}}, {{1, 0}}, true};
  const ClassicAssignment assignment{7, 3, "why", {{"a", 2}}, tasks, {{{"host", 80}, tasks}}};
  const auto assigned = encode(assignment, *plan);
  EXPECT_EQ(decode_classic_assignment(assigned), assignment);
  EXPECT_THAT(*client::decode_assignment(assigned), ElementsAre(dohle::TopicPartition{"a", 1}));
  EXPECT_FALSE(decode_classic_assignment(std::span(assigned).first(assigned.size() - 1)));
  EXPECT_NE(classic_protocol_name(*plan), classic_protocol_name(*joining_plan(std::string("c"))));
}

}  // namespace
}  // namespace dohle::v1::streams::detail
