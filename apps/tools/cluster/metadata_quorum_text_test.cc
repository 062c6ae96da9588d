#include "cluster/metadata_quorum_text.h"

#include <base/properties.h>
#include <gtest/gtest.h>

namespace dohle::app {
namespace {

// Voters 1, the leader, and 2, three records behind; broker 3 watches.
protocol::DescribeQuorumResponse quorum() {
  protocol::DescribeQuorumResponse out;
  auto& partition = out.topics.emplace_back().partitions.emplace_back();
  partition.leader_id = 1;
  partition.leader_epoch = 5;
  partition.high_watermark = 98;
  const Uuid directory = *Uuid::parse("AAAAAAAAAAAAAAAAAAAAAg");
  partition.current_voters.push_back({1, directory, 100, 5000, 5000, {}});
  partition.current_voters.push_back({2, {}, 97, 4000, 3000, {}});
  partition.observers.push_back({3, {}, 100, 4990, -1, {}});
  auto& node = out.nodes.emplace_back();
  node.node_id = 1;
  node.listeners.push_back({Text("CONTROLLER"), Text("::1"), 9093, {}});
  return out;
}

TEST(QuorumText, StatusIsKafkas) {
  EXPECT_EQ(*quorum_status("abc", quorum()),
            "ClusterId:              abc\n"
            "LeaderId:               1\n"
            "LeaderEpoch:            5\n"
            "HighWatermark:          98\n"
            "MaxFollowerLag:         3\n"
            "MaxFollowerLagTimeMs:   2000\n"
            "CurrentVoters:          [{\"id\": 1, \"directoryId\": \"AAAAAAAAAAAAAAAAAAAAAg\", \"endpoints\": "
            "[\"CONTROLLER://[::1]:9093\"]}, {\"id\": 2}]\n"
            "CurrentObservers:       [{\"id\": 3}]\n");
}

TEST(QuorumText, ReplicationIsATable) {
  EXPECT_EQ(
      *quorum_replication(quorum(), false, 5010),
      "NodeId\tDirectoryId           \tLogEndOffset\tLag\tLastFetchTimestamp\tLastCaughtUpTimestamp\tStatus  \t\n"
      "1     \tAAAAAAAAAAAAAAAAAAAAAg\t100         \t0  \t5000              \t5000                 \tLeader  \t\n"
      "2     \tAAAAAAAAAAAAAAAAAAAAAA\t97          \t3  \t4000              \t3000                 \tFollower\t\n"
      "3     \tAAAAAAAAAAAAAAAAAAAAAA\t100         \t0  \t4990              \t-1                   \tObserver\t\n");
  const auto readable = quorum_replication(quorum(), true, 4995);
  ASSERT_TRUE(readable.has_value());
  EXPECT_NE(readable->find("995 ms ago"), std::string::npos);
  EXPECT_NE(readable->find("0 ms ago"), std::string::npos) << "the leader's clock is ahead";
}

TEST(QuorumText, WithoutALeaderThereIsNothingToCompare) {
  auto answer = quorum();
  answer.topics[0].partitions[0].leader_id = 7;
  EXPECT_FALSE(quorum_status("abc", answer).has_value());
  EXPECT_FALSE(quorum_replication(answer, false, 0).has_value());
}

TEST(NewController, IsReadFromItsSettings) {
  client::Properties properties = *parse_java_properties(
      "node.id=7\nprocess.roles=controller\nlog.dirs=/a,/b\ncontroller.listener.names=controller,B\n"
      "listeners=CONTROLLER://:9093,B://[::1]:9094\nadvertised.listeners=B://example:9095\n");
  const auto controller = new_controller(properties);
  ASSERT_TRUE(controller.has_value()) << controller.error().message;
  EXPECT_EQ(controller->id, 7);
  EXPECT_EQ(controller->metadata_directory, "/a");
  ASSERT_EQ(controller->listeners.size(), 2U);
  EXPECT_EQ(controller->listeners[0].text(), "CONTROLLER://localhost:9093");
  EXPECT_EQ(controller->listeners[1].text(), "B://example:9095");
  properties["metadata.log.dir"] = "/m";
  EXPECT_EQ(new_controller(properties)->metadata_directory, "/m");
  properties["controller.listener.names"] = "C";
  EXPECT_EQ(new_controller(properties).error().message, "Cannot find information about controller listener name: C");
  properties["process.roles"] = "broker";
  EXPECT_EQ(new_controller(properties).error().message,
            "process.roles did not contain 'controller' in configuration file. Is this a valid controller "
            "configuration file?");
}

}  // namespace
}  // namespace dohle::app
