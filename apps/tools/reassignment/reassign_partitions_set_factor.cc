// --set-replication-factor: for a cluster that grew, most of all from a single node, whose topics have one replica
// each.
#include <base/collections.h>
#include <fmt/core.h>
#include <fmt/ranges.h>

#include <base/property_lists.h>

#include "reassignment/reassign_partitions_actions.h"
#include "reassignment/reassign_partitions_wait.h"

namespace dohle::app {

namespace {

Checked<std::size_t> check(const ParsedOptions& options) {
  constexpr std::int64_t kMost = INT16_MAX;
  const std::int64_t factor = options.number("set-replication-factor", 0);
  if (factor < 1 || factor > kMost) {
    return failed(fmt::format("--set-replication-factor must be between 1 and {}, and is {}", kMost, factor));
  }
  if (options.count({"topics", "all-topics"}) == 2) {
    return failed("--topics and --all-topics cannot be used together");
  }
  if (options.has("throttle") && !options.has("wait")) {
    return failed("--throttle needs --wait with --set-replication-factor: the throttle is removed at the end");
  }
  return static_cast<std::size_t>(factor);
}

// Those of --topics; else those that have fewer replicas than `factor`.
Checked<std::set<std::string>> chosen_topics(const ParsedOptions& options, const placement::Cluster& cluster, std::size_t factor) {
  std::set<std::string> out;
  std::set<std::string> there;
  for (const placement::Partition& partition : cluster.partitions) {
    there.insert(partition.id.topic);
    if (partition.settled_replicas().size() < factor) out.insert(partition.id.topic);
  }
  if (!options.has("topics")) return out;
  out.clear();
  for (const std::string& topic : trimmed_items(options.text("topics", ""))) {
    if (!there.contains(topic)) return failed(fmt::format("Topic {} not found.", topic));
    out.insert(topic);
  }
  if (out.empty()) return failed("--topics names no topic");
  return out;
}

}  // namespace

Task<Checked<>> set_replication_factor(Admin& admin, const ParsedOptions& options) {
  DOHLE_CO_ASSIGN(const auto factor, check(options));
  DOHLE_CO_ASSIGN(const auto racks, co_await live_brokers(admin, !options.has("disable-rack-aware")));
  if (racks.size() < factor) {
    const auto ids = map_keys(racks);
    co_return failed(fmt::format("{} replicas require as many brokers, and {} {} up: {}", factor, ids.size(),
                                 ids.size() == 1 ? "is" : "are", fmt::join(ids, ",")));
  }
  DOHLE_CO_ASSIGN(const auto ongoing, co_await admin.list_reassignments());
  DOHLE_CO_ASSIGN(const auto cluster, co_await rebalance::read_cluster(admin));
  DOHLE_CO_ASSIGN(const auto topics, chosen_topics(options, cluster, factor));
  const placement::Options goal{.scope = placement::Scope::kReplicationFactor,
                                .topics = topics,
                                .replication_factor = factor,
                                .uses_racks = !options.has("disable-rack-aware")};
  DOHLE_CO_ASSIGN(const auto planned, complete_plan(cluster, goal));
  const Assignment plan = assignment_of(planned, &placement::Move::to);
  if (options.has("dry-run")) {
    fmt::print("Proposed partition reassignment configuration\n{}\n", plan_json(plan, {}));
    co_return Checked<>{};
  }
  const Assignment current = assignment_of(planned, &placement::Move::from);
  std::vector<TopicPartition> partitions;  // those that change, or do so already
  for (const placement::Partition& one : cluster.partitions) {
    const TopicPartition& partition = one.id;
    const bool is_moving = ongoing.contains(partition) && (!options.has("topics") || topics.contains(partition.topic));
    if (plan.contains(partition) || is_moving) partitions.push_back(partition);
  }
  if (!plan.empty()) {
    print_rollback(current, {});
  }
  if (options.has("throttle")) {
    const Moves moves = moves_of(ongoing, plan, current);
    const std::int64_t rate = options.number("throttle", -1);
    DOHLE_CO_TRY(co_await throttle_moves(admin, moves, rate));
  }
  if (plan.empty()) {
    fmt::print("No partition needs other replicas.\n");
  } else {
    DOHLE_CO_TRY(co_await start_moves(admin, planned, true));
    fmt::print("Started reassigning {} partition{} to {} replica{} each\n", plan.size(), plural_suffix(plan.size()),
               factor, plural_suffix(factor));
  }
  if (!options.has("wait")) co_return Checked<>{};
  co_return co_await finish_reassignment(admin, options, topics, partitions);
}

}  // namespace dohle::app
