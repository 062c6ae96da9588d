// dohle safe-to-stop: whether a node can be stopped now. Uses only the Kafka protocol, so it works for Apache Kafka
// too.
#include <algorithm>
#include <chrono>
#include <functional>
#include <map>
#include <optional>
#include <vector>

#include <fmt/core.h>
#include <metadata/image.h>
#include <metadata/stop_safety.h>
#include <protocol/health_report.h>
#include <protocol/messages/describe_log_dirs_request.h>
#include <protocol/messages/list_offsets_request.h>

#include "cli/admin_calls.h"
#include "tools.h"

namespace dohle::app {
namespace {

constexpr int kExitNotSafe = 2;
// With --wait, a request may take as long as the wait, within these bounds.
constexpr std::chrono::seconds kMinRequestTimeout{5};
constexpr std::chrono::seconds kMaxRequestTimeout{60};
const client::CallOptions kProbeOptions{.timeout_ms = metadata::kLivenessProbeTimeout.count()};

struct StopQuestion {
  std::int32_t node_id = -1;
  bool ignore_unavoidable = false;
  std::chrono::seconds wait{0};
};

OptionParser safe_to_stop_parser() {
  return {
      "Checks that a node can be stopped without taking a partition below min.insync.replicas or offline, and "
      "without the metadata quorum losing its majority. Exits with 0 if it can, 2 if it cannot, and 1 if the "
      "check itself failed.",
      {{"bootstrap-server", Takes::kText, "host:port,...", "REQUIRED: The brokers to connect to."},
       {"node-id", Takes::kInt, "id", "REQUIRED: The broker or controller to be stopped."},
       {"wait", Takes::kInt, "seconds", "Repeat the check for this long until the node is safe to stop."},
       {"ignore-unavoidable", Takes::kNothing, "",
        "Accept the downtime of partitions with no more replicas than min.insync.replicas, and of a quorum with "
        "one or two voters, provided that they are fully in sync."},
       {"command-config", Takes::kText, "file", "Properties file for the admin client."}}};
}

// The effective min.insync.replicas of each topic.
Task<client::Answer<std::map<std::string, std::int32_t>>> describe_min_isr(client::Admin& admin,
                                                                           const protocol::MetadataResponse& cluster) {
  protocol::DescribeConfigsRequest request;
  for (const auto& topic : cluster.topics) {
    if (!topic.name) continue;
    add_resource(request, ConfigScope::kTopic, *topic.name, {"min.insync.replicas"});
  }
  std::map<std::string, std::int32_t> out;
  const auto add = [&](const auto& result, const auto& config) {
    const auto value = config.value ? parse_number(config.value->get()) : std::nullopt;
    if (config.name.get() != "min.insync.replicas" || !value) return;
    out[result.resource_name.str()] = static_cast<std::int32_t>(*value);
  };
  DOHLE_CO_TRY(co_await for_each_config(admin, std::move(request), add));
  co_return out;
}

// A mistyped id holds no replica and no vote, and must not pass as safe.
bool is_known_node(std::int32_t id, const protocol::MetadataResponse& cluster,
                   const protocol::DescribeQuorumResponse& quorum) {
  const auto& members = quorum.topics[0].partitions[0];
  const auto is_member = [id](const auto& member) { return member.replica_id == id; };
  const auto has_replica = [id](const auto& partition) { return std::ranges::count(partition.replica_nodes, id) > 0; };
  return std::ranges::any_of(members.current_voters, is_member) || std::ranges::any_of(members.observers, is_member) ||
         std::ranges::any_of(cluster.brokers, [id](const auto& broker) { return broker.node_id == id; }) ||
         std::ranges::any_of(cluster.topics,
                             [&](const auto& topic) { return std::ranges::any_of(topic.partitions, has_replica); });
}

Task<bool> broker_responds(client::Cluster* cluster, std::int32_t id) {
  co_return (co_await cluster->send(id, api_versions_request(), kProbeOptions)).has_value();
}

Task<metadata::LogEnds> read_log_ends(client::Cluster* cluster, std::int32_t id, protocol::ListOffsetsRequest request) {
  const auto reply = co_await cluster->send(id, std::move(request), kProbeOptions);
  co_return reply ? metadata::log_ends_of(reply->body) : metadata::LogEnds{};
}

Task<std::optional<std::string>> find_full_directory(client::Cluster* cluster, std::int32_t id,
                                                     protocol::DescribeLogDirsRequest request) {
  const auto reply = co_await cluster->send(id, std::move(request), kProbeOptions);
  co_return reply ? metadata::full_directory_of(reply->body) : std::nullopt;
}

// Metadata omits topics that the user may not describe, but a broker's log directories list them.
Task<bool> has_unlisted_topic(client::Cluster* cluster, std::int32_t id,
                              const std::map<std::string, std::int32_t>* listed) {
  protocol::DescribeLogDirsRequest request{.topics = std::nullopt};
  const auto reply = co_await cluster->send(id, std::move(request), kProbeOptions);
  if (!reply) co_return false;  // it is down already
  for (const auto& directory : reply->body.results) {
    for (const auto& topic : directory.topics) {
      if (topic.name.get() != "__cluster_metadata" && !listed->contains(topic.name.str())) co_return true;
    }
  }
  co_return false;
}

Task<Checked<metadata::StopVerdict>> check_stop(client::Admin& admin, StopQuestion question) {
  protocol::UnknownTags with_health;
  protocol::add_health_reports(with_health);
  const auto quorum = co_await admin.describe_quorum(std::move(with_health));
  if (!quorum) {
    const std::string_view cause =
        quorum.error().is_retriable() ? " (the quorum may have no leader, or the brokers may be unreachable)" : "";
    co_return complain(fmt::format("Failed to describe the metadata quorum: {}{}", quorum.error().message, cause));
  }
  const auto cluster = co_await admin.describe_topics(std::nullopt);
  if (!cluster) co_return complain("Failed to describe the topics: " + cluster.error().message);
  if (!is_known_node(question.node_id, cluster->body, quorum->body)) {
    co_return complain(fmt::format("The cluster has no node {}.", question.node_id));
  }
  const auto min_isr = co_await describe_min_isr(admin, cluster->body);
  if (!min_isr) co_return complain("Failed to describe the settings of the topics: " + min_isr.error().message);

  auto others = co_await admin.brokers();  // which also gives the client their addresses
  if (!others) co_return complain("Failed to list the brokers: " + others.error().message);
  const bool is_broker = std::erase(*others, question.node_id) > 0;
  auto live = co_await metadata::find_live_nodes(
      &quorum->body, *others, [&admin](std::int32_t id) { return broker_responds(&admin.cluster(), id); });
  auto health = co_await metadata::read_cluster_health(&quorum->body, live, std::move(*others),
                                                       std::bind_front(find_full_directory, &admin.cluster()));

  std::vector<metadata::StopCheck::Partition> partitions;
  for (const auto& topic : cluster->body.topics) {
    const std::string name = topic.name ? topic.name->str() : "";
    const auto configured = min_isr->find(name);
    if (topic.error_code != 0 || configured == min_isr->end()) {
      co_return complain(fmt::format("Failed to describe the topic {}.", name));
    }
    for (const auto& partition : topic.partitions) {
      partitions.push_back({configured->first, partition.partition_index, partition.replica_nodes.size(),
                            partition.isr_nodes, configured->second});
    }
  }
  co_await metadata::mark_lagging_replicas(partitions, question.node_id, live, admin.cluster().shard().clock(),
                                           std::bind_front(read_log_ends, &admin.cluster()));

  metadata::StopCheck check(question.node_id, question.ignore_unavoidable, std::move(live), std::move(health));
  check.add_quorum(quorum->body);
  if (is_broker && co_await has_unlisted_topic(&admin.cluster(), question.node_id, &*min_isr)) {
    check.add_reason("it has a topic that cannot be checked: one that you may not describe, or that is just changing");
  }
  for (const auto& partition : partitions) check.add_partition(partition);
  co_return check.verdict();
}

// A failed check counts as unsafe, so that --wait outlasts a failover. Prints each new reason to standard error.
Task<metadata::StopVerdict> recheck_stop(Admin& admin, StopQuestion question, Checked<metadata::StopVerdict>& last) {
  const std::string last_text = last ? last->text : last.error().message;
  last = co_await check_stop(admin, question);
  metadata::StopVerdict verdict = last ? *last : metadata::StopVerdict{false, last.error().message};
  if (!verdict.is_safe && question.wait.count() > 0 && verdict.text != last_text) {
    fmt::print(stderr, "Waiting. {}\n", verdict.text);
  }
  co_return verdict;
}

Task<int> report_stop_safety(Admin& admin, StopQuestion question) {
  Checked<metadata::StopVerdict> last;
  const metadata::StopVerdict verdict = co_await metadata::wait_until_safe_to_stop(
      [&] { return recheck_stop(admin, question, last); }, admin.cluster().shard().clock(), question.wait, nullptr);
  if (!last) co_return exit_with(verdict.text);
  fmt::print("{}\n", verdict.text);
  co_return verdict.is_safe ? 0 : kExitNotSafe;
}

}  // namespace

int run_safe_to_stop(const Arguments& arguments) {
  return run_dohle_tool(safe_to_stop_parser(), arguments, [](const ParsedOptions& options) -> Checked<int> {
    DOHLE_TRY(require(options, {"bootstrap-server", "node-id"}));
    const StopQuestion question{.node_id = static_cast<std::int32_t>(options.number("node-id", -1)),
                                .ignore_unavoidable = options.has("ignore-unavoidable"),
                                .wait = std::chrono::seconds(options.number("wait", 0))};
    if (question.wait.count() < 0) return complain("--wait must not be negative.");
    DOHLE_ASSIGN(auto properties, admin_properties(options));
    if (question.wait.count() > 0) {
      const std::chrono::milliseconds timeout = std::clamp(question.wait, kMinRequestTimeout, kMaxRequestTimeout);
      properties.try_emplace("default.api.timeout.ms", std::to_string(timeout.count()));
    }
    return with_admin(properties, [&](client::Admin& admin) { return report_stop_safety(admin, question); });
  });
}

}  // namespace dohle::app
