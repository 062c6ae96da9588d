#include <client/replica_placement.h>

#include <algorithm>

#include <fmt/core.h>
#include <gtest/gtest.h>

namespace dohle::client {
namespace {

using Counts = std::map<std::int32_t, int>;

// Topics t0, t1 ... with these numbers of partitions, all on broker 1.
Assignment single_node(const std::vector<int>& partitions) {
  Assignment out;
  for (std::size_t topic = 0; topic < partitions.size(); ++topic) {
    for (int i = 0; i < partitions[topic]; ++i) out[{fmt::format("t{}", topic), i}] = {1};
  }
  return out;
}

std::set<std::string> topics_of(const Assignment& assignment) {
  std::set<std::string> out;
  for (const auto& [partition, replicas] : assignment) out.insert(partition.topic);
  return out;
}

Counts leaders(const Assignment& assignment, std::string_view topic = {}) {
  Counts out;
  for (const auto& [partition, replicas] : assignment) {
    if (topic.empty() || partition.topic == topic) ++out[replicas.front()];
  }
  return out;
}

int spread(const Counts& counts, std::size_t brokers) {
  const auto [low, high] = std::ranges::minmax_element(counts, {}, [](const auto& entry) { return entry.second; });
  return high->second - (counts.size() < brokers ? 0 : low->second);
}

TEST(ReplicationFactor, ASingleNodeBecomesAClusterOfThree) {
  const Assignment before = single_node({50, 3, 1, 1, 1});
  const Assignment after = with_replication_factor(before, topics_of(before), {{1, {}}, {2, {}}, {3, {}}}, 3);
  ASSERT_EQ(after.size(), before.size());
  for (const auto& [partition, replicas] : after) {
    EXPECT_EQ(std::set(replicas.begin(), replicas.end()), (std::set<std::int32_t>{1, 2, 3}));
  }
  // Everybody leads about as much, of large topics and of small ones.
  EXPECT_LE(spread(leaders(after), 3), 1);
  EXPECT_LE(spread(leaders(after, "t0"), 3), 1);
  EXPECT_EQ(leaders(after, "t1"), (Counts{{1, 1}, {2, 1}, {3, 1}}));
  // Once more there is nothing to do.
  EXPECT_TRUE(with_replication_factor(after, topics_of(after), {{1, {}}, {2, {}}, {3, {}}}, 3).empty());
}

TEST(ReplicationFactor, MoreBrokersThanReplicasShareThem) {
  const Assignment before = single_node({40, 7});
  const Racks racks{{1, "a"}, {2, "a"}, {3, "b"}, {4, "b"}, {5, "c"}, {6, "c"}};
  const Assignment after = with_replication_factor(before, topics_of(before), racks, 3);
  Counts held;
  for (const auto& [partition, replicas] : after) {
    EXPECT_NE(std::ranges::find(replicas, 1), replicas.end()) << "what is there stays there";
    std::set<std::optional<std::string>> used;
    for (const std::int32_t broker : replicas) {
      used.insert(racks.at(broker));
      ++held[broker];
    }
    EXPECT_EQ(used.size(), 3U) << "one replica a rack";
  }
  EXPECT_FALSE(held.contains(2)) << "its rack has broker 1";
  held.erase(1);
  EXPECT_LE(spread(held, 4), 1);
}

TEST(ReplicationFactor, OnlyWhatIsAskedForChanges) {
  Assignment before = single_node({2, 2});
  before[{"t1", 0}] = {2, 1};
  const Assignment after = with_replication_factor(before, {"t1"}, {{1, {}}, {2, {}}}, 2);
  ASSERT_EQ(after.size(), 1U);
  EXPECT_EQ(after.begin()->first, (TopicPartition{"t1", 1}));
}

TEST(ReplicationFactor, FewerReplicasLeaveTheLeaderAndTheDeadGoFirst) {
  const Assignment before{{{"a", 0}, {1, 2, 9}}, {{"a", 1}, {2, 3, 1}}, {{"a", 2}, {3, 1, 2}}};
  const Assignment after = with_replication_factor(before, {"a"}, {{1, "x"}, {2, "x"}, {3, "y"}}, 2);
  EXPECT_EQ(after.at({"a", 0}), (std::vector<std::int32_t>{1, 2}));  // 9 is down
  EXPECT_EQ(after.at({"a", 1}), (std::vector<std::int32_t>{2, 3}));  // 1 has the rack of the leader
}

TEST(DrainPlan, ReplacesOnlyTheDrainedBrokerAndKeepsRacksApart) {
  const Racks racks{{1, "a"}, {2, "b"}, {3, "b"}, {4, "a"}};
  const Assignment all{{{"__transaction_state", 0}, {1, 2}}, {{"t", 0}, {3, 1}}, {{"t", 1}, {2, 4}}};
  EXPECT_EQ(without_broker(all, racks, 1).value(),
            (Assignment{{{"__transaction_state", 0}, {4, 2}}, {{"t", 0}, {3, 4}}}));
}

TEST(DrainPlan, SpreadsReplicasOfABrokerThatIsDown) {
  const auto plan = without_broker(single_node({6}), {{2, std::nullopt}, {3, std::nullopt}}, 1);
  EXPECT_EQ(leaders(plan.value()), (Counts{{2, 3}, {3, 3}}));
}

TEST(DrainPlan, NeverLowersTheReplicationFactor) {
  const auto plan = without_broker({{{"t", 0}, {1, 2}}}, {{1, std::nullopt}, {2, std::nullopt}}, 1);
  ASSERT_FALSE(plan.has_value());
  EXPECT_EQ(plan.error().topic, "t");
}

}  // namespace
}  // namespace dohle::client
