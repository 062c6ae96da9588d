#include <metadata/node_health.h>

#include <chrono>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <gtest/gtest.h>
#include <metadata/stop_safety.h>
#include <protocol/messages/describe_log_dirs_request.h>
#include <protocol/messages/describe_quorum_response.h>
#include <runtime/memory/memory_shards.h>

namespace dohle::metadata {
namespace {

NodeEvidence healthy_broker() {
  return {
      .disks = {{.path = "/d", .total_bytes = 1 << 30, .usable_bytes = 1 << 29, .write_age = std::chrono::seconds(1)}},
      .role = RoleEvidence{.is_broker = true, .replicas = {.total = 9, .leaders = 3}}};
}

TEST(NodeHealthModel, ConditionsAreInTheOrderOfTheirEnum) {
  std::size_t index = 0;
  for (const ConditionTraits& traits : health_conditions())
    EXPECT_EQ(static_cast<std::size_t>(traits.condition), index++);
}

// Every combination of six kinds of bad or missing evidence.
TEST(NodeHealthModel, GoodVerdictsNeedGoodEvidence) {
  for (unsigned faults = 0; faults < 64; ++faults) {
    const auto has = [faults](unsigned bit) { return (faults >> bit & 1U) != 0; };
    NodeEvidence node = healthy_broker();
    DiskEvidence& disk = node.disks.front();
    disk.is_stalled = has(0);
    disk.rejects_writes = has(1);
    if (has(2)) disk.usable_bytes = 4096;
    if (has(3)) disk.write_age = kMaxKnownWriteAge;
    if (has(4)) disk.write_age.reset();
    if (has(5)) node.blocked_shard = 1;
    const auto problems = assess_health(node);
    EXPECT_EQ(why_not_ready(problems).empty(), faults == 0) << faults;
    EXPECT_EQ(why_unreliable(problems).empty(), faults == 0) << faults;
    EXPECT_EQ(blocks_placement(problems), faults != 0) << faults;
  }
}

TEST(NodeHealthModel, AnOlderPeerIsReportedAndDoesNotStopAnUpgrade) {
  for (const bool is_controller : {true, false}) {
    NodeEvidence node = healthy_broker();
    if (is_controller) node.older_brokers = {2, 3};
    node.has_older_controller = !is_controller;
    const auto problems = assess_health(node);
    ASSERT_EQ(problems.size(), 1U);
    EXPECT_TRUE(problems[0].detail.ends_with(is_controller ? "broker 2, 3" : "the active controller"));
    EXPECT_EQ(why_not_ready(problems) + why_unreliable(problems), "");
  }
}

TEST(NodeHealthModel, SlowDiskOnlyKeepsOtherNodesFromStopping) {
  NodeEvidence node = healthy_broker();
  node.disks.front().write_age = kMaxReliableWriteAge;
  const auto problems = assess_health(node);
  EXPECT_EQ(why_not_ready(problems), "");
  EXPECT_FALSE(blocks_placement(problems));
  EXPECT_TRUE(why_unreliable(problems).contains("unknown"));
}

TEST(NodeHealthModel, BrokerThatHasLeftMostIsrsIsNotReadyUnlessAllAreOverloaded) {
  NodeEvidence node = healthy_broker();
  node.role->replicas.out_of_sync = 4;
  EXPECT_EQ(why_not_ready(assess_health(node)), "");
  node.role->replicas.out_of_sync = 6;
  EXPECT_EQ(why_not_ready(assess_health(node)), "6 of its 9 replicas have left the ISR");
  node.role->most_brokers_lag = true;
  EXPECT_EQ(why_not_ready(assess_health(node)), "");
  node.role->replicas.leaders = 0;
  EXPECT_NE(why_not_ready(assess_health(node)), "");
}

runtime::Task<std::optional<std::string>> full_on_broker_5(std::int32_t id,
                                                           protocol::DescribeLogDirsRequest /*unused*/) {
  if (id == 6) co_return std::nullopt;
  co_return id == 5 ? "/d" : "";
}

TEST(NodeHealthModel, StopCheckCountsOnlyNodesWithRecentGoodEvidence) {
  const std::vector<protocol::HealthReport> reports{
      {1, 0, {}}, {2, 0, {{"of_a_newer_release", "its fan has stopped", true}}}, {3, 5000, {}}};
  protocol::DescribeQuorumResponse quorum;
  protocol::add_health_reports(quorum.unknown_tags, reports);
  runtime::MemoryShards shards(1, 1);
  const std::set<std::int32_t> live{0, 1, 2, 3, 4, 5, 6};
  const ClusterHealth health =
      shards.run(0, [&] { return read_cluster_health(&quorum, live, {1, 2, 3, 4, 5, 6}, full_on_broker_5); });
  for (const std::int32_t other : {1, 2, 3, 4, 5, 6}) {
    const std::vector<std::int32_t> isr{0, other};
    StopCheck check(0, false, live, health);
    check.add_partition({"t", 0, 3, isr, 1});
    EXPECT_EQ(check.verdict().is_safe, other == 1 || other == 4) << check.verdict().text;
  }
}

}  // namespace
}  // namespace dohle::metadata
