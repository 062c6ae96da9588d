// --drain-broker: moves every replica off one broker, those of internal topics too.
#include <algorithm>
#include <chrono>
#include <utility>

#include <fmt/core.h>

#include "groups/offset_json.h"
#include "reassignment/reassign_partitions_actions.h"
#include "reassignment/reassign_partitions_wait.h"

namespace dohle::app {

using client::Admin;
using runtime::Task;

namespace {

struct DrainRound {
  Assignment current;  // of the partitions in `plan`
  Assignment plan;
  std::vector<TopicPartition> partitions;  // those in `plan`, and those that are leaving the broker already
  Moves moves;
};

// `done` have left the broker, although the metadata of the broker that responds may not show it yet.
Task<Checked<DrainRound>> plan_drain(Admin& admin, const ParsedOptions& options, std::int32_t broker,
                                     const std::set<TopicPartition>& done) {
  DOHLE_CO_ASSIGN(auto racks, co_await live_brokers(admin, !options.has("disable-rack-aware")));
  const auto ongoing = co_await admin.list_reassignments();
  if (!ongoing) co_return failed(ongoing.error());
  DOHLE_CO_ASSIGN(auto all, co_await settled_assignment(admin, *ongoing));
  std::erase_if(all, [&done](const auto& entry) { return done.contains(entry.first); });
  auto plan = without_broker(all, racks, broker);
  if (!plan) {
    co_return failed(
        fmt::format("No other live broker can take the replica of {} from broker {}. Add a broker, or "
                    "lower the replication factor with --set-replication-factor and --topics.",
                    name_of(plan.error()), broker));
  }
  DrainRound round;
  round.plan = std::move(*plan);
  for (const auto& [partition, replicas] : all) {
    const auto moving = ongoing->find(partition);
    const bool leaving = moving != ongoing->end() && std::ranges::count(moving->second.removing, broker) > 0;
    if (round.plan.contains(partition)) round.current.emplace(partition, replicas);
    if (round.plan.contains(partition) || leaving) round.partitions.push_back(partition);
  }
  round.moves = moves_of(*ongoing, round.plan, round.current);
  co_return round;
}

Task<Checked<>> start_drain(Admin& admin, const ParsedOptions& options, std::int32_t broker, const DrainRound& round) {
  if (options.has("throttle")) {
    const auto throttled = co_await throttle_moves(admin, round.moves, options.number("throttle", -1));
    if (!throttled) co_return throttled;
  }
  if (round.plan.empty()) co_return Checked<>{};
  fmt::print(
      "Current partition replica assignment\n\n{}\n\nSave this to use as the --reassignment-json-file option during "
      "rollback\n",
      plan_json(round.current, {}));
  if (auto started = co_await start_reassignment(admin, round.plan, false); !started) co_return started;
  fmt::print("Successfully started to move {} partition{} off broker {}\n", round.plan.size(),
             round.plan.size() == 1 ? "" : "s", broker);
  co_return Checked<>{};
}

// Waits until the metadata, which may lag behind the controller, shows none of `partitions` on the broker.
Task<Checked<>> moved_off(Admin& admin, std::int32_t broker, const std::vector<TopicPartition>& partitions) {
  constexpr int kAttempts = 50;
  for (int attempt = 1;; ++attempt) {
    if (auto refreshed = co_await admin.refresh_metadata(); !refreshed) co_return failed(refreshed.error());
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
  for (std::set<TopicPartition> done;;) {
    DOHLE_CO_ASSIGN(const auto round, co_await plan_drain(admin, options, broker, done));
    if (options.has("dry-run")) {
      fmt::print("Proposed partition reassignment configuration\n{}\n", plan_json(round.plan, {}));
      co_return Checked<>{};
    }
    if (round.partitions.empty()) break;
    if (auto started = co_await start_drain(admin, options, broker, round); !started) co_return started;
    if (!options.has("wait")) co_return Checked<>{};
    std::set<std::string> topics;
    for (const TopicPartition& partition : round.partitions) topics.insert(partition.topic);
    if (auto ended = co_await finish_reassignment(admin, options, topics, round.partitions); !ended) co_return ended;
    // A reassignment also ends when somebody cancels it.
    const auto after = co_await moved_off(admin, broker, round.partitions);
    if (!after) co_return after;
    done.insert(round.partitions.begin(), round.partitions.end());
  }
  fmt::print("Broker {} has no replicas.\n", broker);
  co_return Checked<>{};
}

}  // namespace dohle::app
