// What a broker passes on to the controller for those who run a cluster: elections, reassignments, the quorum,
// features, registrations. A second broker is registered, but never comes up.
#include <gtest/gtest.h>

#include <metadata/features.h>
#include <protocol/api_table.h>
#include <protocol/messages/add_raft_voter_request.h>
#include <protocol/messages/alter_partition_reassignments_request.h>
#include <protocol/messages/api_versions_request.h>
#include <protocol/messages/broker_registration_request.h>
#include <protocol/messages/describe_cluster_request.h>
#include <protocol/messages/describe_quorum_request.h>
#include <protocol/messages/elect_leaders_request.h>
#include <protocol/messages/list_partition_reassignments_request.h>
#include <protocol/messages/remove_raft_voter_request.h>
#include <protocol/messages/unregister_broker_request.h>
#include <protocol/messages/update_features_request.h>

#include "node_world.h"

namespace dohle::broker {
namespace {

using protocol::ErrorCode;
using Ids = std::vector<std::int32_t>;

constexpr std::size_t kControllerConnection = 1;

class ClusterApis : public ::testing::TestWithParam<std::size_t> {
 protected:
  ClusterApis() : world(GetParam()) {
    world.start();
    EXPECT_EQ(world.create_topic("t", 2), ErrorCode::kNone);
  }

  protocol::DescribeClusterResponse cluster() {
    protocol::DescribeClusterRequest request;
    request.include_fenced_brokers = true;
    return world.call(request, 2);
  }
  void register_broker(std::int32_t id) {
    protocol::BrokerRegistrationRequest request;
    request.broker_id = id;
    const auto there = cluster();
    request.cluster_id = there.cluster_id;
    request.incarnation_id = Uuid{7, 7};
    request.listeners.push_back({Text("PLAINTEXT"), Text("localhost"), 9092, 0, {}});
    const auto add = [&request](std::string_view name) {
      const auto range = metadata::supported_range(name);
      request.features.push_back({Text(name), range->min, range->max, {}});
    };
    add(metadata::kMetadataVersionFeature);
    for (const auto& feature : metadata::features()) add(feature.name);
    request.rack.reset();
    request.log_dirs = {Uuid{8, 8}};
    world.connection(kControllerConnection, "CONTROLLER");
    EXPECT_EQ(world.call(request, 4, kControllerConnection).error_code, 0);
  }
  // The error of partition 0 of "t".
  ErrorCode reassign(std::optional<Ids> replicas, bool may_change_factor = true) {
    protocol::AlterPartitionReassignmentsRequest request;
    request.allow_replication_factor_change = may_change_factor;
    auto& topic = request.topics.emplace_back();
    topic.name = "t";
    topic.partitions.emplace_back().replicas = std::move(replicas);
    const auto answer = world.call(request, 1);
    EXPECT_EQ(answer.error_code, 0);
    return protocol::error_code_from(answer.responses.at(0).partitions.at(0).error_code);
  }
  protocol::ListPartitionReassignmentsResponse ongoing() {
    return world.call(protocol::ListPartitionReassignmentsRequest(), 0);
  }
  ErrorCode elect(const char* name, std::int32_t partition) {
    protocol::ElectLeadersRequest request;
    auto& topic = request.topic_partitions->emplace_back();
    topic.topic = name;
    topic.partitions = {partition};
    const auto answer = world.call(request, 2);
    EXPECT_EQ(answer.error_code, 0);
    return protocol::error_code_from(answer.replica_election_results.at(0).partition_result.at(0).error_code);
  }

  NodeWorld world;
};
INSTANTIATE_TEST_SUITE_P(Shards, ClusterApis, ::testing::Values(1, 4));

TEST_P(ClusterApis, AreAnnouncedInKafkasVersions) {
  protocol::ApiVersionsRequest request;
  request.client_software_name = "test";
  request.client_software_version = "1";
  const auto answer = world.call(request, 4);
  for (const std::int16_t key : {43, 45, 46, 55, 57, 64, 80, 81}) {
    const auto found = std::ranges::find(answer.api_keys, key, [](const auto& api) { return api.api_key; });
    ASSERT_NE(found, answer.api_keys.end()) << key;
    EXPECT_EQ(found->min_version, protocol::find_api(key)->min_version) << key;
    EXPECT_EQ(found->max_version, protocol::find_api(key)->max_version) << key;
  }
}

TEST_P(ClusterApis, ElectionsAreHeldWhereTheyAreNeeded) {
  EXPECT_EQ(elect("t", 0), ErrorCode::kElectionNotNeeded);
  EXPECT_EQ(elect("t", 7), ErrorCode::kUnknownTopicOrPartition);
  EXPECT_EQ(elect("missing", 0), ErrorCode::kUnknownTopicOrPartition);
  protocol::ElectLeadersRequest all;
  all.topic_partitions.reset();
  const auto answer = world.call(all, 2);
  EXPECT_EQ(answer.error_code, 0);
  // As Kafka has it: every topic, and of their partitions those that an election would change.
  ASSERT_EQ(answer.replica_election_results.size(), 1U);
  EXPECT_TRUE(answer.replica_election_results[0].partition_result.empty());
}

TEST_P(ClusterApis, AReassignmentBeginsIsListedAndCancelled) {
  EXPECT_EQ(reassign(Ids{1, 2}), ErrorCode::kInvalidReplicaAssignment);  // there is no broker 2
  EXPECT_EQ(reassign(std::nullopt), ErrorCode::kNoReassignmentInProgress);
  EXPECT_TRUE(ongoing().topics.empty());
  register_broker(2);
  EXPECT_EQ(reassign(Ids{1, 2}, false), ErrorCode::kInvalidReplicationFactor);
  EXPECT_EQ(reassign(Ids{2, 1}), ErrorCode::kNone);
  const auto answer = ongoing();
  ASSERT_EQ(answer.topics.size(), 1U);
  const auto& partition = answer.topics[0].partitions.at(0);
  EXPECT_EQ(partition.replicas, (Ids{2, 1}));
  EXPECT_EQ(partition.adding_replicas, Ids{2});
  EXPECT_EQ(partition.removing_replicas, Ids{});
  EXPECT_EQ(elect("t", 0), ErrorCode::kPreferredLeaderNotAvailable);
  EXPECT_EQ(reassign(std::nullopt), ErrorCode::kNone);
  EXPECT_TRUE(ongoing().topics.empty());
  EXPECT_EQ(world.produce("t", 0).error, ErrorCode::kNone);
}

TEST_P(ClusterApis, TheQuorumIsDescribed) {
  protocol::DescribeQuorumRequest request;
  auto& topic = request.topics.emplace_back();
  topic.topic_name = "__cluster_metadata";
  topic.partitions.emplace_back();
  const auto answer = world.call(request, 2);
  const auto& partition = answer.topics.at(0).partitions.at(0);
  EXPECT_EQ(partition.error_code, 0);
  EXPECT_EQ(partition.leader_id, 1);
  EXPECT_GT(partition.high_watermark, 0);
  ASSERT_EQ(partition.current_voters.size(), 1U);
  EXPECT_EQ(partition.current_voters[0].replica_id, 1);
  EXPECT_FALSE(partition.current_voters[0].replica_directory_id.is_zero());
  ASSERT_EQ(answer.nodes.size(), 1U);
  EXPECT_EQ(answer.nodes[0].listeners.at(0).name.get(), "CONTROLLER");
}

TEST_P(ClusterApis, VotersAreChangedOrRefusedByTheQuorum) {
  protocol::AddRaftVoterRequest add;
  add.cluster_id.reset();
  add.voter_id = -1;
  EXPECT_EQ(world.call(add, 1).error_code, number(ErrorCode::kInvalidRequest));
  protocol::RemoveRaftVoterRequest remove;
  remove.cluster_id = Text("another");
  remove.voter_id = 1;
  EXPECT_EQ(world.call(remove, 0).error_code, number(ErrorCode::kInconsistentClusterId));
  remove.cluster_id.reset();
  remove.voter_id = 5;
  remove.voter_directory_id = Uuid{1, 1};
  EXPECT_EQ(world.call(remove, 0).error_code, number(ErrorCode::kVoterNotFound));
}

TEST_P(ClusterApis, FeaturesAreUpdated) {
  const auto level = [this] {
    protocol::ApiVersionsRequest request;
    request.client_software_name = "test";
    request.client_software_version = "1";
    for (const auto& feature : world.call(request, 4).finalized_features) {
      if (feature.name.get() == "share.version") return feature.max_version_level;
    }
    return std::int16_t{0};
  };
  ASSERT_EQ(level(), 2);
  protocol::UpdateFeaturesRequest request;
  auto& update = request.feature_updates.emplace_back();
  update.feature = "share.version";
  update.max_version_level = 1;
  EXPECT_EQ(world.call(request, 2).error_code, number(ErrorCode::kInvalidUpdateVersion));  // that is no upgrade
  update.upgrade_type = 2;
  request.validate_only = true;
  EXPECT_EQ(world.call(request, 2).error_code, 0);
  EXPECT_EQ(level(), 2);
  request.validate_only = false;
  EXPECT_EQ(world.call(request, 2).error_code, 0);
  EXPECT_EQ(level(), 1);
}

TEST_P(ClusterApis, BrokersThatAreGoneAreForgotten) {
  protocol::UnregisterBrokerRequest request;
  request.broker_id = 2;
  EXPECT_EQ(world.call(request, 0).error_code, number(ErrorCode::kBrokerIdNotRegistered));
  register_broker(2);
  EXPECT_EQ(cluster().brokers.size(), 2U);
  EXPECT_EQ(world.call(request, 0).error_code, 0);
  EXPECT_EQ(cluster().brokers.size(), 1U);
}

}  // namespace
}  // namespace dohle::broker
