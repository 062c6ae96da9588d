// --drain-broker: moves every replica off one broker, those of internal topics too.
#include <algorithm>
#include <chrono>
#include <utility>

#include <fmt/core.h>
#include <rebalance/balancer_client.h>

#include "reassignment/reassign_partitions_actions.h"
#include "reassignment/reassign_partitions_wait.h"

namespace dohle::app {

namespace {

struct DrainRound {
  std::vector<placement::Move> plan;
  std::vector<TopicPartition> partitions;  // those in `plan`, and those that are leaving the broker already
  Moves moves;
  bool is_registered = false;
  bool has_unlisted_replicas = false;
};

// `done` have left the broker, although the metadata of the broker that responds may not show it yet.
Task<Checked<DrainRound>> plan_drain(Admin& admin, const ParsedOptions& options, std::int32_t broker,
                                     const std::set<TopicPartition>& done) {
  const bool uses_racks = !options.has("disable-rack-aware");
  DOHLE_CO_TRY(co_await live_brokers(admin, uses_racks));  // rejects a cluster in which only some have a rack
  DOHLE_CO_ASSIGN(const auto ongoing, co_await admin.list_reassignments());
  DOHLE_CO_ASSIGN(auto cluster, co_await rebalance::read_cluster(admin));
  std::erase_if(cluster.partitions,
                [&done](const placement::Partition& partition) { return done.contains(partition.id); });
  const placement::Broker* drained = cluster.broker(broker);
  DrainRound round{.is_registered = drained != nullptr,
                   .has_unlisted_replicas = drained != nullptr && drained->unlisted_replicas > 0};
  const placement::Options goal{.scope = placement::Scope::kDrain, .drained_broker = broker, .uses_racks = uses_racks};
  DOHLE_CO_ASSIGN(round.plan, complete_plan(cluster, goal));
  for (const placement::Partition& partition : cluster.partitions) {
    if (partition.replica_on(broker) != nullptr) round.partitions.push_back(partition.id);
  }
  round.moves = moves_of(ongoing, assignment_of(round.plan, &placement::Move::to),
                         assignment_of(round.plan, &placement::Move::from));
  co_return round;
}

// Otherwise the balancer, and the drain of another broker, would fill it again. Apache Kafka lacks the setting.
Task<void> mark_as_drained(Admin& admin, std::int32_t broker) {
  const auto marked = co_await rebalance::mark_drained(admin, {broker}, true);
  if (marked) {
    fmt::print("Broker {0} is marked as drained, until it is unregistered or you run: dohle balance --undrain {0}\n",
               broker);
  } else if (marked.error().code != protocol::ErrorCode::kInvalidConfig) {
    fmt::print(stderr, "Warning: broker {} is not marked as drained, and may get replicas again: {}\n", broker,
               marked.error().message);
  }
}

Task<Checked<>> start_drain(Admin& admin, const ParsedOptions& options, std::int32_t broker, const DrainRound& round) {
  if (options.has("throttle")) {
    DOHLE_CO_TRY(co_await throttle_moves(admin, round.moves, options.number("throttle", -1)));
  }
  if (round.plan.empty()) co_return Checked<>{};
  print_rollback(assignment_of(round.plan, &placement::Move::from), {});
  DOHLE_CO_TRY(co_await start_moves(admin, round.plan, false));
  fmt::print("Successfully started to move {} partition{} off broker {}\n", round.plan.size(),
             plural_suffix(round.plan.size()), broker);
  co_return Checked<>{};
}

// Waits until the metadata, which may lag behind the controller, shows none of `partitions` on the broker.
Task<Checked<>> moved_off(Admin& admin, std::int32_t broker, const std::vector<TopicPartition>& partitions) {
  constexpr int kAttempts = 50;
  for (int attempt = 1;; ++attempt) {
    DOHLE_CO_TRY(co_await admin.refresh_metadata());
    const auto left = std::ranges::find_if(partitions, [&admin, broker](const TopicPartition& partition) {
      const auto* info = admin.cluster().metadata().partition(partition.topic, partition.partition);
      return info != nullptr && std::ranges::count(info->replicas, broker) > 0;
    });
    if (left == partitions.end()) co_return Checked<>{};
    if (attempt == kAttempts) {
      co_return failed(
          fmt::format("{} is still on broker {}: its reassignment was cancelled or changed", name_of(*left), broker));
    }
    co_await runtime::sleep_for(std::chrono::milliseconds(200), &admin.cluster().stop());
  }
}

}  // namespace

Task<Checked<>> drain_broker(Admin& admin, const ParsedOptions& options) {
  const auto broker = static_cast<std::int32_t>(options.number("drain-broker", -1));
  if (broker < 0) co_return failed("--drain-broker needs the id of a broker");
  if (options.has("throttle") && !options.has("wait")) {
    co_return failed("--throttle needs --wait with --drain-broker: the throttle is removed at the end");
  }
  // Topics that are created meanwhile may get replicas on the broker too.
  constexpr int kMaxUnlistedRounds = 10;
  int unlisted_rounds = 0;
  bool is_marked = false;
  for (std::set<TopicPartition> done;;) {
    DOHLE_CO_ASSIGN(const auto round, co_await plan_drain(admin, options, broker, done));
    if (options.has("dry-run")) {
      fmt::print("Proposed partition reassignment configuration\n{}\n",
                 plan_json(assignment_of(round.plan, &placement::Move::to), {}));
      co_return Checked<>{};
    }
    if (!round.partitions.empty()) DOHLE_CO_TRY(co_await start_drain(admin, options, broker, round));
    if (round.is_registered && !std::exchange(is_marked, true)) co_await mark_as_drained(admin, broker);
    if (round.partitions.empty() && round.has_unlisted_replicas) {
      if (++unlisted_rounds == kMaxUnlistedRounds) {
        co_return failed(fmt::format("Broker {} still has replicas of topics that you may not describe.", broker));
      }
      co_await runtime::sleep_for(std::chrono::milliseconds(500), &admin.cluster().stop());
      continue;
    }
    if (round.partitions.empty()) break;
    if (!options.has("wait")) co_return Checked<>{};
    std::set<std::string> topics;
    for (const TopicPartition& partition : round.partitions) topics.insert(partition.topic);
    DOHLE_CO_TRY(co_await finish_reassignment(admin, options, topics, round.partitions));
    // A reassignment also ends when somebody cancels it.
    DOHLE_CO_TRY(co_await moved_off(admin, broker, round.partitions));
    done.insert(round.partitions.begin(), round.partitions.end());
  }
  fmt::print("Broker {} has no replicas.\n", broker);
  co_return Checked<>{};
}

}  // namespace dohle::app
