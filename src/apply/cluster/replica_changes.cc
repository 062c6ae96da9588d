#include "cluster/replica_changes.h"

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <rebalance/balancer_client.h>
#include <rebalance/cluster_reader.h>

namespace dohle::apply {
namespace {

using client::Admin;
using client::Answer;
using protocol::ErrorCode;
using runtime::Task;
using Moves = std::vector<placement::Move>;

Answer<Moves> plan_moves(const placement::Cluster& cluster, const SetReplicas& action) {
  if (std::ssize(cluster.brokers) < action.factor) {
    return client::failure(ErrorCode::kInvalidReplicationFactor,
                           "the cluster has only " + count_text(std::ssize(cluster.brokers), "broker"));
  }
  const auto is_moving = [&action](const placement::Partition& partition) {
    return partition.id.topic == action.name && partition.is_moving();
  };
  if (std::ranges::any_of(cluster.partitions, is_moving))
    return client::failure(ErrorCode::kInvalidRequest, "its partitions are moving; try again when they have arrived");
  placement::Plan plan = placement::make_plan(cluster, {.scope = placement::Scope::kReplicationFactor,
                                                        .topics = {action.name},
                                                        .replication_factor = static_cast<std::size_t>(action.factor)});
  for (const placement::Issue& issue : plan.issues) {
    if (issue.blocks_goal()) return client::failure(ErrorCode::kInvalidReplicationFactor, issue.summary());
  }
  return std::move(plan.moves);
}

// Only adds throttles: the balancer may have others in place, at a rate that it has adapted.
Task<Answer<>> add_throttles(Admin& admin, const std::string& topic, const Moves& moves) {
  const std::vector topics{topic};
  DOHLE_CO_ASSIGN(const auto configs, co_await rebalance::read_configs(admin, topics));
  placement::WantedThrottles wanted{.rate = placement::Settings::from({}, configs.cluster).throttle};
  for (const placement::Move& move : moves) wanted.add_reassignment(move.partition, move.from, move.to);
  auto edits = placement::throttle_edits(configs, wanted);
  std::erase_if(edits, [&configs](const placement::ConfigEdit& edit) {
    return !edit.value || (edit.topic.empty() && configs.cluster.contains(edit.name));
  });
  co_return co_await rebalance::alter_configs(admin, std::move(edits));
}

}  // namespace

Task<Answer<>> set_replicas(Admin& admin, const SetReplicas& action, bool validate_only) {
  DOHLE_CO_ASSIGN(const auto balancer, co_await rebalance::read_status(admin));
  if (!balancer) {
    co_return client::failure(
        ErrorCode::kUnsupportedVersion,
        "the controller has no balancer; use `dohle reassign-partitions --set-replication-factor`");
  }
  DOHLE_CO_ASSIGN(const placement::Cluster cluster, co_await rebalance::read_cluster(admin));
  DOHLE_CO_ASSIGN(const Moves moves, plan_moves(cluster, action));
  if (validate_only || moves.empty()) co_return Answer<>{};
  std::map<client::Replica, std::string> directories;
  std::map<TopicPartition, std::optional<std::vector<std::int32_t>>> targets;
  for (const placement::Move& move : moves) {
    for (const auto& [broker, path] : move.disks) directories[{broker, move.partition}] = path;
    targets[move.partition] = move.to;
  }
  DOHLE_CO_TRY(co_await add_throttles(admin, action.name, moves));
  // Each is rejected, because the replica does not exist yet, and remembered by the broker.
  static_cast<void>(co_await admin.alter_replica_directories(std::move(directories)));
  DOHLE_CO_ASSIGN(const auto results, co_await admin.alter_reassignments(std::move(targets)));
  for (const auto& [partition, result] : results) DOHLE_CO_TRY(result);
  // A balancer that has looked in between has removed the throttles, because they had no moves.
  co_return co_await add_throttles(admin, action.name, moves);
}

}  // namespace dohle::apply
