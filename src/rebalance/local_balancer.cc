#include <rebalance/local_balancer.h>

#include <optional>
#include <set>
#include <utility>

#include <protocol/admin_requests.h>
#include <protocol/messages/elect_leaders_response.h>
#include <rebalance/balancer_client.h>
#include <rebalance/cluster_reader.h>

namespace dohle::rebalance {

using client::Answer;
using protocol::ErrorCode;
using runtime::Task;

Task<Answer<placement::Decision>> LocalBalancer::decide(placement::Settings settings, bool needs_configs) {
  DOHLE_CO_ASSIGN(placement::Cluster cluster, co_await read_cluster(admin_));
  std::vector<std::string> topics;
  for (const placement::Partition& partition : cluster.partitions) {
    if (topics.empty() || topics.back() != partition.id.topic) topics.push_back(partition.id.topic);
  }
  // The balancer's own moves can empty a broker for a while, so only its settings say which are draining.
  for (placement::Broker& broker : cluster.brokers) broker.is_draining = false;
  placement::BrokerIds responding;
  for (const placement::Broker& broker : cluster.brokers) {
    if (!broker.disks.empty()) responding.push_back(broker.id);
  }
  auto configs = co_await read_configs(admin_, std::move(topics), std::move(responding));
  if (!configs && needs_configs) co_return std::unexpected(configs.error());
  configs_ = configs ? std::move(*configs) : placement::ThrottleConfigs{};
  settings.is_paused = placement::Settings::from({}, configs_.cluster).is_paused;
  placement::Observation observation{std::move(cluster), std::move(settings), configs_, admin_.cluster().now().ms(),
                                     std::exchange(failures_, {})};
  co_return co_await runtime::run_on(thread_, [&] { return balancer_.step(std::move(observation)); });
}

Task<Answer<>> LocalBalancer::carry_out(const placement::Decision& decision) {
  if (auto throttled = co_await alter_configs(admin_, placement::throttle_edits(configs_, decision.throttles));
      !throttled) {
    for (const placement::Move& move : decision.reassignments) failures_[move.partition];
    for (const placement::DiskMove& move : decision.disk_moves) failures_[move.partition];
    co_return throttled;
  }
  std::map<client::Replica, std::string> directories;
  for (const auto& [partition, destination] : decision.disk_moves)
    directories[{destination.broker, partition}] = destination.path;
  for (const auto answers = co_await admin_.alter_replica_directories(std::move(directories));
       const auto& [replica, result] : answers) {
    if (!result && result.error().code != ErrorCode::kReplicaNotAvailable)
      failures_[replica.partition] = result.error().message;
  }
  DOHLE_CO_TRY(co_await reassign(decision));
  co_return co_await elect(decision.elections);
}

Task<Answer<>> LocalBalancer::reassign(const placement::Decision& decision) {
  std::map<TopicPartition, std::optional<std::vector<std::int32_t>>> targets;
  for (const placement::Move& move : decision.reassignments) {
    if (!failures_.contains(move.partition)) targets[move.partition] = move.to;
  }
  for (const TopicPartition& partition : decision.cancellations) targets[partition];
  if (targets.empty()) co_return Answer<>{};
  const auto results = co_await admin_.alter_reassignments(targets);
  for (const auto& [partition, replicas] : targets) {
    if (!replicas) continue;
    // After a failed request the next observation shows which moves have started.
    if (!results) failures_[partition];
    if (results && !results->at(partition)) failures_[partition] = results->at(partition).error().message;
  }
  if (!results) co_return std::unexpected(results.error());
  co_return Answer<>{};
}

Task<Answer<>> LocalBalancer::elect(const std::vector<TopicPartition>& partitions) {
  if (partitions.empty()) co_return Answer<>{};
  const std::set sorted(partitions.begin(), partitions.end());
  auto request = protocol::election_request(sorted, admin_.cluster().config().request_timeout_ms);
  DOHLE_CO_ASSIGN(const auto reply, co_await admin_.call(std::move(request)));
  if (reply->error_code != 0) co_return client::failure(reply->error_code);
  for (const auto& topic : reply->replica_election_results) {
    for (const auto& result : topic.partition_result) {
      const ErrorCode error = protocol::error_code_from(result.error_code);
      if (error == ErrorCode::kNone || error == ErrorCode::kElectionNotNeeded) continue;
      failures_[{topic.topic.str(), result.partition_id}] = protocol::message(error);
    }
  }
  co_return Answer<>{};
}

}  // namespace dohle::rebalance
