// The endpoints themselves are tested on real clusters, in tests/cluster/health.
#include "node/node_health.h"

#include <map>
#include <memory>
#include <utility>

#include <gtest/gtest.h>

namespace dohle::broker {
namespace {

std::size_t out_of_sync_on_broker_1(metadata::PartitionRegistration partition) {
  metadata::TopicImage topic;
  topic.partitions.set(0, std::make_shared<const metadata::PartitionRegistration>(std::move(partition)));
  std::map<std::int32_t, metadata::ReplicaCounts> by_broker;
  count_replicas(topic, by_broker);
  return by_broker[1].out_of_sync;
}

TEST(NodeHealth, WaitsOnlyForReplicasThatCanReturnToTheIsr) {
  EXPECT_EQ(out_of_sync_on_broker_1({.replicas = {1, 2}, .isr = {2}, .leader = 2}), 1U);
  EXPECT_EQ(out_of_sync_on_broker_1({.replicas = {1, 2}, .isr = {2, 1}, .leader = 2}), 0U);
  EXPECT_EQ(out_of_sync_on_broker_1({.replicas = {2, 3}, .isr = {2}, .leader = 2}), 0U);
  EXPECT_EQ(out_of_sync_on_broker_1({.replicas = {1, 2}, .isr = {2}, .adding_replicas = {1}, .leader = 2}), 0U);
  // After a full restart the last leader may be a node that an orchestrator starts only once this one is ready.
  EXPECT_EQ(out_of_sync_on_broker_1({.replicas = {1, 2}, .elr = {2}}), 0U);
}

}  // namespace
}  // namespace dohle::broker
