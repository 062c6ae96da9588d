#include "reassignment/reassign_partitions_actions.h"

#include <algorithm>
#include <optional>
#include <utility>

#include <fmt/core.h>
#include <fmt/ranges.h>
#include <protocol/messages/incremental_alter_configs_request.h>

#include "cli/admin_calls.h"

namespace dohle::app {

namespace {

using client::kLeaderRate;
using client::kFollowerRate;
constexpr std::string_view kDirectoriesRate = "replica.alter.log.dirs.io.max.bytes.per.second";
using client::kLeaderReplicas;
using client::kFollowerReplicas;

// Any Dohle broker clears the throttles of one that is down. Apache Kafka does not, which is worth only a warning.
Task<Checked<>> clear_broker_throttles(Admin& admin, std::int32_t broker, bool is_live) {
  protocol::IncrementalAlterConfigsRequest request;
  add_updates(request, ConfigScope::kBroker, std::to_string(broker),
              {{kLeaderRate}, {kFollowerRate}, {kDirectoriesRate}});
  Checked<> direct;
  if (is_live) {
    direct = co_await alter_configs(admin, request);
    if (direct) co_return direct;
  }
  const auto forwarded = co_await admin.call(std::move(request));
  if (forwarded && forwarded->body.responses.size() == 1) {
    const ErrorCode error = protocol::error_code_from(forwarded->body.responses[0].error_code);
    if (error == ErrorCode::kNone || (!is_live && error == ErrorCode::kBrokerIdNotRegistered)) co_return Checked<>{};
  }
  if (!is_live)
    fmt::print("Warning: broker {} is down and keeps its throttles. Run --verify when it is back.\n", broker);
  co_return direct;
}

}  // namespace

std::unexpected<Complaint> failed(const std::string& message) { return complain("Error: " + message); }

std::vector<std::string> error_lines(const client::PerPartition<void>& results) {
  std::vector<std::string> errors;
  for (const auto& [partition, result] : results) {
    if (!result) errors.push_back(fmt::format("{}: {}", name_of(partition), result.error().message));
  }
  return errors;
}

void print_rollback(const Assignment& current, const Directories& directories) {
  fmt::print("Current partition replica assignment\n\n{}\n\n", plan_json(current, directories));
  fmt::print("Save this to use as the --reassignment-json-file option during rollback\n");
}

Task<Checked<Racks>> live_brokers(Admin& admin, bool rack_aware, std::optional<std::vector<std::int32_t>> only) {
  DOHLE_CO_ASSIGN(const auto cluster, co_await admin.describe_cluster());
  Racks out;
  std::size_t with_rack = 0;
  for (const auto& broker : cluster->brokers) {
    if (only && std::ranges::find(*only, broker.broker_id) == only->end()) continue;
    auto& rack = out[broker.broker_id];
    if (!rack_aware || !broker.rack) continue;
    rack = broker.rack->str();
    ++with_rack;
  }
  if (with_rack != 0 && with_rack != out.size()) {
    co_return failed(
        "Not all brokers have rack information. Add --disable-rack-aware in command line to make replica assignment "
        "without rack information.");
  }
  co_return out;
}

Task<Checked<>> throttle_moves(Admin& admin, const Moves& moves, std::int64_t rate) {
  DOHLE_CO_ASSIGN(const auto live, co_await live_brokers(admin, false, std::nullopt));
  protocol::IncrementalAlterConfigsRequest replicas;
  for (const auto& [topic, throttled] : throttled_replicas(moves)) {
    add_updates(replicas, ConfigScope::kTopic, topic,
                {{kLeaderReplicas, throttled.leaders}, {kFollowerReplicas, throttled.followers}});
  }
  DOHLE_CO_TRY(co_await alter_configs(admin, std::move(replicas)));
  protocol::IncrementalAlterConfigsRequest rates;
  for (const std::int32_t broker : brokers_of(moves)) {
    // Its settings cannot be changed, and it sends nothing.
    if (!admin.cluster().config().bootstrap_controllers && !live.contains(broker)) {
      fmt::print("Warning: broker {} is down and is not throttled.\n", broker);
      continue;
    }
    add_updates(rates, ConfigScope::kBroker, std::to_string(broker),
                {{kLeaderRate, std::to_string(rate)}, {kFollowerRate, std::to_string(rate)}});
  }
  DOHLE_CO_TRY(co_await alter_configs(admin, std::move(rates)));
  fmt::print("The inter-broker throttle limit was set to {} B/s\n", rate);
  co_return Checked<>{};
}

Task<Checked<>> throttle_directories(Admin& admin, const std::set<std::int32_t>& brokers, std::int64_t rate) {
  protocol::IncrementalAlterConfigsRequest request;
  for (const std::int32_t broker : brokers) {
    add_updates(request, ConfigScope::kBroker, std::to_string(broker), {{kDirectoriesRate, std::to_string(rate)}});
  }
  DOHLE_CO_TRY(co_await alter_configs(admin, std::move(request)));
  fmt::print("The replica-alter-dir throttle limit was set to {} B/s\n", rate);
  co_return Checked<>{};
}

Task<Checked<>> clear_throttles(Admin& admin, std::set<std::int32_t> brokers, std::set<std::string> topics) {
  // Controllers, and brokers of older versions, do not list fenced brokers.
  const bool to_controller = admin.cluster().config().bootstrap_controllers;
  auto cluster = co_await admin.describe_cluster(!to_controller);
  if (!cluster && cluster.error().code == ErrorCode::kUnsupportedVersion) cluster = co_await admin.describe_cluster();
  if (!cluster) co_return std::unexpected(cluster.error());
  std::set<std::int32_t> live;
  for (const auto& broker : cluster->body.brokers) {
    brokers.insert(broker.broker_id);
    if (!broker.is_fenced) live.insert(broker.broker_id);
  }
  fmt::print("Clearing broker-level throttles on broker{} {}\n", plural_suffix(brokers.size()),
             fmt::join(brokers, ","));
  Checked<> outcome;
  for (const std::int32_t broker : brokers) {
    auto cleared = co_await clear_broker_throttles(admin, broker, to_controller || live.contains(broker));
    if (outcome) outcome = std::move(cleared);
  }
  fmt::print("Clearing topic-level throttles on topic{} {}\n", plural_suffix(topics.size()), fmt::join(topics, ","));
  if (topics.empty()) co_return outcome;
  protocol::IncrementalAlterConfigsRequest replicas;
  for (const std::string& topic : topics) {
    add_updates(replicas, ConfigScope::kTopic, topic, {{kLeaderReplicas}, {kFollowerReplicas}});
  }
  const Checked<> applied = co_await alter_configs(admin, std::move(replicas));
  co_return outcome ? applied : outcome;
}

Task<Checked<Assignment>> current_assignment(Admin& admin, const std::set<std::string>& topics) {
  DOHLE_CO_TRY(co_await admin.refresh_metadata(std::vector(topics.begin(), topics.end())));
  Assignment out;
  for (const std::string& name : topics) {
    const client::TopicInfo* topic = admin.cluster().metadata().topic(name);
    if (topic == nullptr || topic->error == ErrorCode::kUnknownTopicOrPartition) {
      co_return client::failure(ErrorCode::kUnknownTopicOrPartition, fmt::format("Topic {} not found.", name));
    }
    if (topic->error != ErrorCode::kNone) co_return client::failure(topic->error);
    for (const auto& partition : topic->partitions) out[{name, partition.index}] = partition.replicas;
  }
  co_return out;
}

Task<Checked<>> start_reassignment(Admin& admin, const Assignment& assignment, bool allow_replication_factor_change) {
  std::map<TopicPartition, std::optional<std::vector<std::int32_t>>> replicas(assignment.begin(), assignment.end());
  const auto results = co_await admin.alter_reassignments(std::move(replicas), allow_replication_factor_change);
  const auto errors = results ? error_lines(*results) : std::vector{results.error().message};
  if (!errors.empty()) co_return complain("Error reassigning partition(s):\n" + join(errors, "\n"));
  co_return Checked<>{};
}

}  // namespace dohle::app
