// kafka-cluster: the cluster's id, its nodes, and how those that are gone for good are forgotten.
#include <algorithm>

#include <base/ascii.h>
#include <base/log.h>
#include <fmt/core.h>
#include <protocol/messages/unregister_broker_request.h>
#include <protocol/messages/unregister_controller_request.h>

#include "cli/admin_calls.h"
#include "cli/subcommands.h"
#include "cli/table.h"
#include "cluster/api_versions_report.h"
#include "tools.h"

namespace dohle::app {

namespace {

Subcommand command(std::string_view name, std::string_view help, std::vector<Argument> arguments) {
  Subcommand out{name, help, std::move(arguments), {{{"bootstrap-server", "bootstrap-controller"}, true}}};
  const std::vector<Argument> way = {
      {"bootstrap-server", 'b', Takes::kText, "The brokers to connect to."},
      {"bootstrap-controller", 'C', Takes::kText, "The controllers to connect to, instead of brokers."},
      {"config", 0, Takes::kText, "DEPRECATED: use --command-config."},
      {"command-config", 'c', Takes::kText, "Properties file for the admin client."}};
  out.arguments.insert(out.arguments.begin(), way.begin(), way.end());
  return out;
}

SubcommandParser parser() {
  const Argument broker{"id", 'i', Takes::kInt, "The broker's id.", false, true};
  const Argument controller{"id", 'i', Takes::kInt, "The controller's id.", false, true};
  return {"kafka-cluster",
          "The Kafka cluster tool.",
          {},
          {command("cluster-id", "Get information about the ID of a cluster.", {}),
           command("unregister", "Unregister a broker.", {broker}),
           command("unregister-controller", "Unregister a controller.", {controller}),
           command("list-endpoints", "List endpoints",
                   {{"include-fenced-brokers", 0, Takes::kNothing, "Show brokers that are down as well."}}),
           command("api-versions", "Get information about the api versions of the brokers or controllers.", {})}};
}

Task<int> show_id(Admin& admin) {
  const auto cluster = co_await admin.describe_cluster();
  if (!cluster) co_return exit_with(cluster.error());
  fmt::print("Cluster ID: {}\n", cluster->body.cluster_id.get());
  co_return 0;
}

// `title` is "Broker" or "Controller".
template <typename Request>
Task<int> unregister(Admin& admin, std::int32_t id, std::string_view title) {
  const auto answer = co_await admin.call(Request{id});
  if (!answer && answer.error().code == ErrorCode::kUnsupportedVersion) {
    fmt::print("The target cluster does not support the {} unregistration API.\n", ascii_lower(title));
    co_return 0;
  }
  if (const auto done = check_reply(answer); !done) co_return exit_with(done.error());
  fmt::print("{} {} is no longer registered.\n", title, id);
  co_return 0;
}

Task<int> list_endpoints(Admin& admin, bool include_fenced) {
  const auto cluster = co_await admin.describe_cluster(include_fenced);
  if (!cluster && cluster.error().code == ErrorCode::kUnsupportedVersion) {
    fmt::print("{}\n", cluster.error().message);
    co_return 0;
  }
  if (!cluster) co_return exit_with(cluster.error());
  constexpr std::size_t kHostsOfNobody = 100;
  constexpr std::size_t kRacksOfNobody = 10;
  std::size_t host_width = 0;
  std::size_t rack_width = 0;
  auto nodes = cluster->body.brokers;
  std::ranges::sort(nodes, {}, [](const auto& node) { return node.broker_id; });
  for (const auto& node : nodes) {
    host_width = std::max(host_width, node.host.size());
    if (node.rack) rack_width = std::max(rack_width, node.rack->size());
  }
  if (host_width == 0) host_width = kHostsOfNobody;
  if (rack_width == 0) rack_width = kRacksOfNobody;
  const bool controllers = admin.cluster().config().bootstrap_controllers;
  TextTable table({{"ID", 10}, {"HOST", host_width}, {"PORT", 10}, {"RACK", rack_width}, {"STATE", 10, !controllers},
                   {"ENDPOINT_TYPE", 15}});
  for (const auto& node : nodes) {
    table.add(node.broker_id, node.host.get(), node.port, node.rack ? node.rack->get() : "null",
              node.is_fenced ? "fenced" : "unfenced", controllers ? "controller" : "broker");
  }
  fmt::print("{}", table.text());
  co_return 0;
}

Task<int> act(Admin& admin, std::string_view command, const ParsedOptions& options) {
  const auto id = static_cast<std::int32_t>(options.number("id", -1));
  if (command == "cluster-id") return show_id(admin);
  if (command == "api-versions") return show_api_versions(admin);
  if (command == "list-endpoints") return list_endpoints(admin, options.has("include-fenced-brokers"));
  if (command == "unregister") return unregister<protocol::UnregisterBrokerRequest>(admin, id, "Broker");
  return unregister<protocol::UnregisterControllerRequest>(admin, id, "Controller");
}

Checked<int> run(std::string_view command, const ParsedOptions& options) {
  if (options.count({"config", "command-config"}) == 2) {
    return complain("--config and --command-config cannot be specified together.");
  }
  DOHLE_ASSIGN(const auto config, spelling(options, "command-config", "config"));
  DOHLE_ASSIGN(const auto properties, admin_properties(options, config));
  if (options.has("include-fenced-brokers") && options.has("bootstrap-controller")) {
    return complain("The option --include-fenced-brokers is only supported with --bootstrap-server option");
  }
  return with_admin(properties, [&](Admin& admin) { return act(admin, command, options); });
}

}  // namespace

int run_cluster(const Arguments& arguments) {
  log::configure(log::Level::kError, log::Format::kText);
  return run_subcommand(parser(), arguments, run);
}

}  // namespace dohle::app
