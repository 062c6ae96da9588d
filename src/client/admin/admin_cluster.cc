// Admin: what concerns the cluster: its nodes, its quorum, and which brokers hold what.
#include <client/admin.h>

#include <utility>

#include <base/collections.h>
#include <client/requests.h>
#include <protocol/messages/alter_partition_reassignments_request.h>
#include <protocol/messages/alter_replica_log_dirs_request.h>
#include <protocol/messages/describe_cluster_request.h>
#include <protocol/messages/describe_quorum_request.h>
#include <protocol/messages/list_partition_reassignments_request.h>

namespace dohle::client {

using protocol::ErrorCode;
using runtime::Task;

namespace {

constexpr std::int8_t kBrokerEndpoints = 1;
constexpr std::int8_t kControllerEndpoints = 2;
constexpr std::int16_t kFirstWithEndpointType = 1;   // of DescribeCluster
constexpr std::int16_t kFirstWithFencedBrokers = 2;  // of DescribeCluster
constexpr std::string_view kMetadataTopic = "__cluster_metadata";

// What a broker older than DescribeCluster tells.
protocol::DescribeClusterResponse from_metadata(const ClusterMetadata& metadata) {
  protocol::DescribeClusterResponse out;
  out.cluster_id = Text(metadata.cluster_id);
  out.controller_id = metadata.controller;
  for (const auto& [id, node] : metadata.nodes) {
    out.brokers.push_back({.broker_id = id, .host = node.endpoint.host, .port = node.endpoint.port, .rack = node.rack});
  }
  return out;
}

// The error of an answer, its own or its partition's; none when it says what was asked.
Answer<> quorum_outcome(const protocol::DescribeQuorumResponse& answer) {
  DOHLE_TRY(outcome_of(answer));
  if (answer.topics.size() != 1 || answer.topics.front().partitions.size() != 1) {
    return failure(ErrorCode::kUnknownServerError, "The response does not describe the metadata quorum");
  }
  return outcome_of(answer.topics.front().partitions.front());
}

}  // namespace

Task<Answer<Reply<protocol::DescribeClusterResponse>>> Admin::describe_cluster(bool include_fenced) {
  const bool controllers = cluster_->config().bootstrap_controllers;
  protocol::DescribeClusterRequest request;
  request.endpoint_type = controllers ? kControllerEndpoints : kBrokerEndpoints;
  request.include_fenced_brokers = include_fenced;
  const std::int16_t first = include_fenced ? kFirstWithFencedBrokers : controllers ? kFirstWithEndpointType : 0;
  auto answer = co_await call(std::move(request), {.min_version = first});
  if (answer) DOHLE_CO_TRY(outcome_of(answer->body));
  if (answer || first > 0 || answer.error().code != ErrorCode::kUnsupportedVersion) co_return answer;
  DOHLE_CO_TRY(co_await refresh_metadata(std::vector<std::string>{}));
  co_return Reply<protocol::DescribeClusterResponse>{.frame = {}, .body = from_metadata(cluster_->metadata())};
}

Task<Answer<Reply<protocol::DescribeQuorumResponse>>> Admin::describe_quorum(protocol::UnknownTags tags) {
  protocol::DescribeQuorumRequest request;
  request.unknown_tags = std::move(tags);
  auto& topic = request.topics.emplace_back();
  topic.topic_name = Text(kMetadataTopic);
  topic.partitions.emplace_back().partition_index = 0;
  using Out = Answer<Reply<protocol::DescribeQuorumResponse>>;
  co_return co_await cluster_->retry(timeout_ms(), [&]() -> Task<Out> {
    DOHLE_CO_ASSIGN(const std::int32_t node, co_await cluster_->controller());
    Out answer = co_await cluster_->send(node, request);
    if (answer) {
      if (const Answer<> outcome = quorum_outcome(answer->body); !outcome) answer = std::unexpected(outcome.error());
    }
    if (!answer) co_await look_for_controller(answer.error());
    co_return answer;
  });
}

Task<Answer<std::map<TopicPartition, Reassignment>>> Admin::list_reassignments(
    std::optional<std::vector<TopicPartition>> partitions) {
  protocol::ListPartitionReassignmentsRequest request;
  request.timeout_ms = static_cast<std::int32_t>(cluster_->config().request_timeout_ms);
  request.topics.reset();
  if (partitions) {
    request.topics.emplace();
    for (auto& [name, indexes] : by_topic(*partitions)) request.topics->push_back({Text(name), std::move(indexes), {}});
  }
  DOHLE_CO_ASSIGN(const auto answer, co_await call(std::move(request)));
  DOHLE_CO_TRY(outcome_of(answer.body));
  std::map<TopicPartition, Reassignment> out;
  for (const auto& topic : answer.body.topics) {
    for (const auto& partition : topic.partitions) {
      out[{topic.name.str(), partition.partition_index}] = {partition.replicas, partition.adding_replicas,
                                                            partition.removing_replicas};
    }
  }
  co_return out;
}

Task<Answer<PerPartition<void>>> Admin::alter_reassignments(
    std::map<TopicPartition, std::optional<std::vector<std::int32_t>>> replicas, bool allow_replication_factor_change) {
  protocol::AlterPartitionReassignmentsRequest request;
  request.timeout_ms = static_cast<std::int32_t>(cluster_->config().request_timeout_ms);
  request.allow_replication_factor_change = allow_replication_factor_change;
  for (auto& [partition, wanted] : replicas) {
    auto& asked = topic_entry(request.topics, partition.topic).partitions.emplace_back();
    asked.partition_index = partition.partition;
    asked.replicas = wanted;
  }
  // An older broker would change the number of replicas all the same.
  const CallOptions options{.min_version = static_cast<std::int16_t>(allow_replication_factor_change ? 0 : 1)};
  DOHLE_CO_ASSIGN(const auto answer, co_await call(std::move(request), options));
  DOHLE_CO_TRY(outcome_of(answer.body));
  PerPartition<void> out;
  for (const auto& topic : answer->responses) {
    for (const auto& got : topic.partitions) out[{topic.name.str(), got.partition_index}] = outcome_of(got);
  }
  for (const auto& [partition, wanted] : replicas) {
    out.try_emplace(partition, failure(ErrorCode::kUnknownServerError, "The response does not mention this partition"));
  }
  co_return out;
}

Task<Answer<std::map<Replica, ReplicaDirectory>>> Admin::replica_directories(std::vector<Replica> replicas) {
  std::map<std::int32_t, std::map<std::string, std::vector<std::int32_t>>> by_broker;
  std::map<Replica, ReplicaDirectory> out;
  for (Replica& replica : replicas) {
    by_broker[replica.broker][replica.partition.topic].push_back(replica.partition.partition);
    out.try_emplace(std::move(replica));
  }
  for (auto& [broker, topics] : by_broker) {
    protocol::DescribeLogDirsRequest request;
    request.topics.emplace();
    for (auto& [name, indexes] : topics) request.topics->push_back({Text(name), std::move(indexes), {}});
    DOHLE_CO_ASSIGN(const auto answer, co_await call_node(broker, std::move(request)));
    if (answer.body.error_code != 0) co_return failure(answer.body.error_code);
    for (const auto& directory : answer.body.results) {
      if (directory.error_code != 0) continue;  // it is offline, and nobody knows what is in it
      for (const auto& topic : directory.topics) {
        for (const auto& partition : topic.partitions) {
          const auto found = out.find({broker, {topic.name.str(), partition.partition_index}});
          if (found == out.end()) continue;
          (partition.is_future_key ? found->second.future : found->second.current) = directory.log_dir.str();
        }
      }
    }
  }
  co_return out;
}

Task<std::map<Replica, Answer<>>> Admin::alter_replica_directories(std::map<Replica, std::string> directories) {
  std::map<std::int32_t, std::map<std::string, std::map<std::string, std::vector<std::int32_t>>>> by_broker;
  std::map<Replica, Answer<>> out;
  for (const auto& [replica, directory] : directories) {
    by_broker[replica.broker][directory][replica.partition.topic].push_back(replica.partition.partition);
    out.emplace(replica, failure(ErrorCode::kUnknownServerError, "The response does not mention this replica"));
  }
  for (auto& [broker, moves] : by_broker) {
    protocol::AlterReplicaLogDirsRequest request;
    for (auto& [directory, topics] : moves) {
      auto& into = request.dirs.emplace_back();
      into.path = Text(directory);
      for (auto& [name, indexes] : topics) into.topics.push_back({Text(name), std::move(indexes), {}});
    }
    const auto answer = co_await call_node(broker, std::move(request));
    if (!answer) {
      for (auto& [replica, result] : out) {
        if (replica.broker == broker) result = std::unexpected(answer.error());
      }
      continue;
    }
    for (const auto& topic : answer->body.results) {
      for (const auto& partition : topic.partitions) {
        Answer<>* result = find_or_null(out, {broker, {topic.topic_name.str(), partition.partition_index}});
        if (result != nullptr) *result = outcome_of(partition.error_code);
      }
    }
  }
  co_return out;
}

}  // namespace dohle::client
