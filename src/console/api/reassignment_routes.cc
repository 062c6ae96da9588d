// Reassignments: propose, run, follow, cancel; preferred leader election; and unregistering a broker.
#include <algorithm>
#include <functional>
#include <map>
#include <set>
#include <utility>

#include <base/ascii.h>
#include <base/collections.h>
#include <client/replica_throttle.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <protocol/messages/elect_leaders_response.h>
#include <protocol/messages/unregister_broker_request.h>
#include <rebalance/balancer_client.h>
#include <rebalance/cluster_reader.h>

#include "api/api.h"
#include "api/json_fields.h"
#include "core/requests.h"

namespace dohle::console {
namespace {

using client::Answer;
using client::Assignment;
using protocol::ErrorCode;
using Running = std::map<TopicPartition, client::Reassignment>;
using Targets = std::map<TopicPartition, std::optional<std::vector<std::int32_t>>>;

// Partitions that are moving count where they will be.
Assignment settled_assignment(const Snapshot& snapshot, const Running& running) {
  Assignment all;
  for (const auto& [name, topic] : snapshot.topics) {
    for (std::int32_t index = 0; const PartitionState& partition : topic.partitions)
      all[{name, index++}] = partition.replicas;
  }
  for (const auto& [partition, move] : running) {
    if (!all.contains(partition)) continue;
    all[partition] = move.replicas;
    std::erase_if(all[partition],
                  [&move](std::int32_t broker) { return std::ranges::count(move.removing, broker) > 0; });
  }
  return all;
}

// Live brokers that `brokers` leaves out are to hold none of the replicas that the plan is about. Returns how many may.
Answer<std::int64_t> choose_brokers(const Json& body, placement::Cluster& cluster) {
  DOHLE_ASSIGN(const auto chosen, read_ids(body, "brokers"));
  for (const std::int32_t id : chosen) {
    const placement::Broker* broker = cluster.broker(id);
    if (broker == nullptr || broker->liveness != placement::Liveness::kUp)
      return bad_request(fmt::format("Broker {} is not alive.", id));
  }
  std::int64_t count = 0;
  for (placement::Broker& broker : cluster.brokers) {
    if (broker.liveness != placement::Liveness::kUp) continue;
    const bool is_chosen = chosen.empty() || std::ranges::count(chosen, broker.id) > 0;
    broker.is_draining |= !is_chosen;
    count += is_chosen ? 1 : 0;
  }
  return count;
}

// `goal` is "balance", "drain" with a `broker`, or "replicationFactor".
Answer<placement::Options> read_goal(const Json& body, placement::Cluster& cluster) {
  using placement::Scope;
  DOHLE_ASSIGN(const std::int64_t brokers, choose_brokers(body, cluster));
  DOHLE_ASSIGN(const auto named, read_names(body, "topics"));
  for (const std::string& name : named) {
    if (cluster.partition({name, 0}) == nullptr) return bad_request(fmt::format("There is no topic {}.", name));
  }
  placement::Options options{.scope = named.empty() ? Scope::kCluster : Scope::kTopics,
                             .topics = {named.begin(), named.end()},
                             .chooses_disks = false,
                             .elects_leaders = false};
  const std::string goal = body.text_of("goal");
  if (goal == "balance") return options;
  if (goal == "replicationFactor") {
    if (named.empty()) return bad_request("A new replication factor needs the topics that it applies to.");
    DOHLE_ASSIGN(const auto factor, read_integer(body, "replicationFactor", 1, brokers));
    options.scope = Scope::kReplicationFactor;
    options.replication_factor = static_cast<std::size_t>(factor);
    return options;
  }
  if (goal != "drain") return bad_request("goal must be balance, drain or replicationFactor.");
  if (!named.empty()) return bad_request("Draining a broker applies to all topics; leave out topics.");
  DOHLE_ASSIGN(const auto broker, read_integer(body, "broker", 0, INT32_MAX));
  options.scope = Scope::kDrain;
  options.drained_broker = static_cast<std::int32_t>(broker);
  return options;
}

// A drain or a new replication factor is planned whole or not at all. Runs on the planner's thread.
Answer<std::string> plan_json(const placement::Cluster& cluster, const placement::Options& options) {
  const placement::Plan plan = placement::make_plan(cluster, options);
  Json issues = Json::array();
  for (const placement::Issue& issue : plan.issues) {
    const bool is_balancing = options.scope == placement::Scope::kCluster || options.scope == placement::Scope::kTopics;
    if (issue.blocks_goal() && !is_balancing) return bad_request(issue.summary());
    issues.add(issue.summary());
  }
  std::map<TopicPartition, const placement::Move*> moves;
  for (const placement::Move& move : plan.moves) moves[move.partition] = &move;
  Rows rows;
  for (const auto& [partition, move] : moves) {
    if (move->from == move->to) continue;
    rows.add(partition_row(partition, {{"current", Json::array_of(move->from)},
                                       {"replicas", Json::array_of(move->to)},
                                       {"bytes", known(cluster.partition(partition)->bytes())},
                                       {"reason", move->reason_text()}}));
  }
  return rows.finish("partitions", object({{"issues", std::move(issues)}}));
}

Reply plan_reassignment(runtime::IoThread& planner, Call& call) {
  DOHLE_CO_ASSIGN(auto cluster, co_await rebalance::read_cluster(call.admin()));
  DOHLE_CO_ASSIGN(auto options, read_goal(call.body, cluster));
  const auto configs = co_await rebalance::read_configs(call.admin(), {});
  if (configs && options.scope == placement::Scope::kCluster) {
    const auto settings = placement::Settings::from({}, configs->cluster);
    options.excluded_topics = settings.excluded_topics;
    options.disk_limit_percent = settings.disk_limit_percent;
    options.tolerance_percent = settings.tolerance_percent;
  }
  DOHLE_CO_ASSIGN(std::string text, co_await runtime::run_on(planner, [&] { return plan_json(cluster, options); }));
  co_return Body(std::move(text));
}

Reply list_reassignments(Call& call) {
  DOHLE_CO_ASSIGN(const auto snapshot, co_await call.monitor.snapshot());
  DOHLE_CO_ASSIGN(const Running running, co_await call.admin().list_reassignments());
  Rows rows;
  for (const auto& [partition, move] : running) {
    const PartitionState* state = snapshot->partition(partition);
    const std::int64_t size = state == nullptr ? 0 : std::max<std::int64_t>(state->bytes_on(state->leader), 0);
    std::int64_t total = 0;
    std::int64_t copied = 0;
    for (const std::int32_t broker : move.adding) {
      total = saturating_sum(total, size);
      if (state != nullptr) copied = saturating_sum(copied, std::clamp<std::int64_t>(state->bytes_on(broker), 0, size));
    }
    rows.add(partition_row(partition, {{"replicas", Json::array_of(move.replicas)},
                                       {"adding", Json::array_of(move.adding)},
                                       {"removing", Json::array_of(move.removing)},
                                       {"totalBytes", total},
                                       {"copiedBytes", copied}}));
  }
  const std::int64_t throttle = call.monitor.throttles().bytes_per_second();
  co_return Body(rows.finish("partitions", object({{"throttle", throttle > 0 ? Json(throttle) : Json()},
                                                   {"gaps", gaps_json(*snapshot, {"log_dirs"})}})));
}

// The controller starts the valid part of a request, so a plan that was edited is checked whole beforehand.
Answer<Assignment> read_plan(const Json& body, const Snapshot& snapshot) {
  DOHLE_ASSIGN(const auto rows, read_array(body, "partitions"));
  Assignment plan;
  for (const Json& row : rows) {
    DOHLE_ASSIGN(const TopicPartition partition, read_partition(row));
    DOHLE_ASSIGN(auto replicas, read_ids(row, "replicas"));
    const auto reject = [&](std::string_view cause) {
      return bad_request(fmt::format("{}-{} {}.", partition.topic, partition.partition, cause));
    };
    if (snapshot.partition(partition) == nullptr) return reject("does not exist");
    if (replicas.empty()) return reject("needs at least one replica");
    for (const std::int32_t broker : replicas) {
      if (!snapshot.brokers.contains(broker))
        return reject(fmt::format("names broker {}, which does not exist", broker));
    }
    if (!plan.emplace(partition, std::move(replicas)).second) return reject("is listed twice");
  }
  return plan;
}

Reply alter_reassignments(Call& call, Targets targets) {
  if (targets.empty()) co_return Json::object();
  DOHLE_CO_ASSIGN(auto results, co_await call.admin().alter_reassignments(std::move(targets)));
  std::erase_if(results, [](const auto& entry) {
    return !entry.second && entry.second.error().code == ErrorCode::kNoReassignmentInProgress;
  });
  co_return partitions_response(call, results);
}

std::string replicas_text(const std::vector<std::int32_t>& replicas) {
  return fmt::to_string(fmt::join(replicas, ", "));
}

PreviewTask preview_reassignment(Call& call) {
  DOHLE_CO_ASSIGN(const auto drained, read_integer(call.body, "drainedBroker", 0, INT32_MAX, -1));
  call.monitor.invalidate();
  DOHLE_CO_ASSIGN(const auto snapshot, co_await call.monitor.snapshot());
  DOHLE_CO_ASSIGN(const Assignment plan, read_plan(call.body, *snapshot));
  DOHLE_CO_ASSIGN(const Running running, co_await call.admin().list_reassignments());
  const Assignment current = settled_assignment(*snapshot, running);
  Preview preview;
  if (drained >= 0) {
    const bool is_partial = std::ranges::any_of(current, [&](const auto& entry) {
      return std::ranges::count(find_or(plan, entry.first, entry.second), drained) > 0;
    });
    preview.changes.push_back({.owner = fmt::format("broker:{}", drained),
                               .text = "drain",
                               .harm = is_partial ? "the plan leaves replicas on the broker" : ""});
  }
  for (const auto& [partition, replicas] : plan) {
    const std::string owner = apply::topic_owner(partition.topic);
    if (preview.changes.empty() || preview.changes.back().owner != owner)
      preview.changes.push_back({.owner = owner, .text = "move replicas"});
    apply::Change& change = preview.changes.back();
    const std::vector<std::int32_t>& before = current.at(partition);
    change.values.push_back(
        {fmt::format("{}-{}", partition.topic, partition.partition), replicas_text(before), replicas_text(replicas)});
    for (const std::int32_t broker : replicas) {
      if (!change.harm.empty() || snapshot->brokers.at(broker).is_alive || std::ranges::count(before, broker) > 0)
        continue;
      change.harm = fmt::format("broker {} is down, so the move does not finish until it returns", broker);
    }
    if (replicas.size() < before.size()) change.harm = "each record has fewer copies";
  }
  co_return preview;
}

// With a `throttle` and no partitions it changes the throttle of what is running.
Reply start_reassignment(Call& call) {
  constexpr std::int64_t kMinThrottle = 1'024;
  DOHLE_CO_ASSIGN(const auto throttle, read_integer(call.body, "throttle", kMinThrottle, INT64_MAX, 0));
  DOHLE_CO_ASSIGN(const auto snapshot, co_await call.monitor.snapshot());
  DOHLE_CO_ASSIGN(const Assignment plan, read_plan(call.body, *snapshot));
  DOHLE_CO_ASSIGN(const auto drained, read_integer(call.body, "drainedBroker", 0, INT32_MAX, -1));
  if (plan.empty() && throttle == 0) co_return bad_request("Give the partitions to move, or a new throttle.");
  const auto hold = co_await call.monitor.throttles().lock();
  DOHLE_CO_ASSIGN(const Running running, co_await call.admin().list_reassignments());
  // Such a request needs no right to alter settings, but would make its user responsible for removing the throttles.
  if (plan.empty() && running.empty()) co_return bad_request("No reassignment is running.");
  if (!plan.empty() && !running.empty() && !flag(call.body, "additional")) {
    co_return client::failure(ErrorCode::kReassignmentInProgress,
                              "Another reassignment is running. Wait for it, or add to it.");
  }
  const Assignment current = settled_assignment(*snapshot, running);
  // The log keeps the way back.
  call.details = fmt::format("throttle={}", throttle);
  Json rows = Json::array();
  for (const auto& [partition, replicas] : plan) {
    rows.add(partition_row(partition,
                           {{"replicas", Json::array_of(replicas)}, {"from", Json::array_of(current.at(partition))}}));
    call.details += fmt::format(" {}-{}:{}>{}", partition.topic, partition.partition,
                                fmt::join(current.at(partition), ","), fmt::join(replicas, ","));
  }
  call.result = object({{"partitions", std::move(rows)}});
  if (throttle > 0) {
    DOHLE_CO_TRY(
        co_await call.monitor.throttles().set(call.admin(), client::moves_of(running, plan, current), throttle));
    call.has_changed = true;
  }
  auto started = co_await alter_reassignments(call, Targets(plan.begin(), plan.end()));
  if (!started || drained < 0) co_return started;
  call.details += fmt::format(" drained={}", drained);
  call.has_changed = true;
  // Apache Kafka lacks the setting, and has no balancer that would fill the broker again.
  const auto marked = co_await rebalance::mark_drained(call.admin(), {static_cast<std::int32_t>(drained)}, true);
  if (marked || marked.error().code == ErrorCode::kInvalidConfig) co_return started;
  co_return client::failure(
      marked.error().code,
      "The reassignment has started, but the broker is not marked as drained: " + marked.error().message);
}

struct Cancellation {
  Targets targets;
  placement::BrokerIds undrained;  // the drained brokers that no move leaves any more
};

runtime::Task<Answer<Cancellation>> read_cancellation(Call& call) {
  DOHLE_CO_ASSIGN(const bool is_all, selects_all(call.body, "partitions"));
  DOHLE_CO_ASSIGN(const Running running, co_await call.admin().list_reassignments());
  const Json shape = parse_json(R"({"topic":"","partition":0,"replicas":[0]})").value();
  Cancellation out;
  for (const Json& row : call.body.find("partitions")->items()) {
    DOHLE_CO_TRY(check_shape(row, shape));
    DOHLE_CO_ASSIGN(const TopicPartition partition, read_partition(row));
    DOHLE_CO_ASSIGN(const auto seen, read_ids(row, "replicas"));
    const client::Reassignment* move = find_or_null(running, partition);
    if (move != nullptr && !seen.empty() && move->replicas != seen) {
      co_return client::failure(
          ErrorCode::kReassignmentInProgress,
          fmt::format("Nothing was cancelled: {}-{} has another move now.", partition.topic, partition.partition));
    }
    out.targets[partition];
  }
  std::set<std::int32_t> staying;
  std::set<std::int32_t> leaving;
  for (const auto& [partition, move] : running) {
    if (is_all) out.targets[partition];
    (out.targets.contains(partition) ? staying : leaving).insert(move.removing.begin(), move.removing.end());
  }
  // A user who may not read the setting cannot have set it, and may still cancel.
  const auto configs = co_await rebalance::read_configs(call.admin(), {});
  if (!configs && configs.error().code == ErrorCode::kClusterAuthorizationFailed) co_return out;
  DOHLE_CO_TRY(configs);
  for (const std::int32_t broker : placement::Settings::from({}, configs->cluster).drained_brokers) {
    if (staying.contains(broker) && !leaving.contains(broker)) out.undrained.push_back(broker);
  }
  co_return out;
}

// It does not list the moves, because they finish by themselves.
PreviewTask preview_cancellation(Call& call) {
  DOHLE_CO_ASSIGN(const Cancellation cancellation, co_await read_cancellation(call));
  Preview preview;
  for (const std::int32_t broker : cancellation.undrained)
    preview.changes.push_back({.owner = fmt::format("broker:{}", broker), .text = "end the drain"});
  co_return preview;
}

Reply cancel_reassignment(Call& call) {
  DOHLE_CO_ASSIGN(Cancellation cancellation, co_await read_cancellation(call));
  call.details = call.body.dump();
  Json rows = Json::array_of(cancellation.targets, [](const auto& target) { return partition_row(target.first); });
  call.result = object({{"partitions", std::move(rows)}});
  // First, or the balancer could start the same moves again.
  if (!cancellation.undrained.empty()) {
    DOHLE_CO_TRY(co_await rebalance::mark_drained(call.admin(), cancellation.undrained, false));
    call.details += fmt::format(" undrained={}", fmt::join(cancellation.undrained, ","));
    call.has_changed = true;
  }
  co_return co_await alter_reassignments(call, std::move(cancellation.targets));
}

// The cluster would still report a broker that is in a list of replicas.
PreviewTask preview_unregistration(Call& call) {
  const std::int32_t id = parse_number<std::int32_t>(call.parameter("broker")).value_or(-1);
  call.monitor.invalidate();
  DOHLE_CO_ASSIGN(const auto snapshot, co_await call.monitor.snapshot());
  const BrokerState* broker = find_or_null(snapshot->brokers, id);
  if (broker == nullptr) co_return client::failure(ErrorCode::kResourceNotFound, "There is no such broker.");
  if (broker->is_alive) co_return bad_request(fmt::format("Broker {} is up. Drain it and stop it first.", id));
  const auto replicas = std::ranges::count_if(
      settled_assignment(*snapshot, {}), [id](const auto& entry) { return std::ranges::count(entry.second, id) > 0; });
  if (replicas > 0) {
    co_return bad_request(
        fmt::format("Broker {} still has {}. Drain it first.", id, apply::count_text(replicas, "replica")));
  }
  co_return Preview{{{.sign = '-',
                      .owner = fmt::format("broker:{}", id),
                      .text = "unregister",
                      .harm = "the cluster forgets the broker, and no longer reports that it is down"}}};
}

Reply unregister_broker(Call& call) {
  protocol::UnregisterBrokerRequest request;
  request.broker_id = parse_number<std::int32_t>(call.parameter("broker")).value_or(-1);
  // A new broker with the same id is an ordinary one. Apache Kafka lacks the setting.
  const auto unmarked = co_await rebalance::mark_drained(call.admin(), {request.broker_id}, false);
  if (!unmarked && unmarked.error().code != ErrorCode::kInvalidConfig) co_return std::unexpected(unmarked.error());
  DOHLE_CO_ASSIGN(const auto reply, co_await call.admin().call(request));
  DOHLE_CO_TRY(outcome_of(*reply));
  co_return Json::object();
}

// Empty for all topics.
Answer<std::vector<std::string>> read_election_topics(const Json& body) {
  DOHLE_ASSIGN(const bool is_all, selects_all(body, "topics"));
  return is_all ? std::vector<std::string>() : read_names(body, "topics");
}

// The partitions of these topics, or of all, that their preferred replica does not lead.
Answer<std::vector<TopicPartition>> partitions_to_elect(const Snapshot& snapshot,
                                                        const std::vector<std::string>& named) {
  for (const std::string& name : named) {
    if (!snapshot.topics.contains(name)) return bad_request(fmt::format("There is no topic {}.", name));
  }
  const std::set<std::string> chosen(named.begin(), named.end());
  std::vector<TopicPartition> partitions;
  for (const auto& [name, topic] : snapshot.topics) {
    if (!chosen.empty() && !chosen.contains(name)) continue;
    for (std::int32_t index = 0; index < std::ssize(topic.partitions); ++index) {
      if (!topic.partitions.begin()[index].has_preferred_leader()) partitions.push_back({name, index});
    }
  }
  return partitions;
}

Reply preview_election(Call& call) {
  DOHLE_CO_ASSIGN(const auto named, read_election_topics(call.body));
  call.monitor.invalidate();
  DOHLE_CO_ASSIGN(const auto snapshot, co_await call.snapshot());
  DOHLE_CO_ASSIGN(const auto partitions, partitions_to_elect(*snapshot, named));
  Rows rows;
  for (const TopicPartition& id : partitions) {
    const PartitionState& state = *snapshot->partition(id);
    if (state.replicas.empty()) continue;
    const std::int32_t preferred = state.replicas.front();
    const bool is_electable = snapshot->brokers.at(preferred).is_alive && std::ranges::count(state.isr, preferred) > 0;
    rows.add(
        partition_row(id, {{"leader", known(state.leader)}, {"preferred", preferred}, {"electable", is_electable}}));
  }
  co_return Body(rows.finish("partitions", object({{"gaps", gaps_json(*snapshot, {"topics"})}})));
}

Reply elect_preferred_leaders(Call& call) {
  DOHLE_CO_ASSIGN(const auto named, read_election_topics(call.body));
  call.details = call.body.dump();
  call.monitor.invalidate();
  DOHLE_CO_ASSIGN(const auto snapshot, co_await call.monitor.snapshot());
  DOHLE_CO_ASSIGN(const auto partitions, partitions_to_elect(*snapshot, named));
  auto request = protocol::election_request(partitions, call.controller_timeout_ms());
  DOHLE_CO_ASSIGN(const auto reply, co_await call.admin().call(std::move(request)));
  DOHLE_CO_TRY(outcome_of(reply->error_code));
  Rows rows;
  for (const auto& topic : reply->replica_election_results) {
    for (const auto& result : topic.partition_result) {
      const auto outcome = outcome_of(result);
      const bool is_elected = outcome || outcome.error().code == ErrorCode::kElectionNotNeeded;
      rows.add(partition_row({topic.topic.str(), result.partition_id},
                             {{"error", is_elected ? Json() : Json(outcome.error().message)}}));
    }
  }
  co_return Body(rows.finish("partitions", Json::object()));
}

}  // namespace

void add_reassignment_routes(Api& api, runtime::IoThread& planner) {
  api.add("GET", "/reassignments", Effect::kReads, list_reassignments);
  api.add("POST", "/reassignments/plan", Effect::kReads, std::bind_front(plan_reassignment, std::ref(planner)),
          R"({"goal":"","topics":[""],"brokers":[0],"broker":0,"replicationFactor":0})");
  api.add(
      "POST", "/reassignments", preview_reassignment, start_reassignment,
      R"({"partitions":[{"topic":"","partition":0,"replicas":[0]}],"throttle":0,"additional":true,"drainedBroker":0})");
  api.add("POST", "/reassignments/cancel", preview_cancellation, cancel_reassignment, R"({"partitions":null})");
  api.add("DELETE", "/brokers/{broker}", preview_unregistration, unregister_broker);
  api.add("POST", "/leader-elections/preview", Effect::kReads, preview_election, R"({"topics":null})");
  api.add("POST", "/leader-elections", Effect::kChanges, elect_preferred_leaders, R"({"topics":null})");
}

}  // namespace dohle::console
