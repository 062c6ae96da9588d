// kafka-client-metrics: which metrics clients are asked to send (KIP-714).
#include <algorithm>
#include <limits>

#include <fmt/core.h>

#include "cli/admin_calls.h"
#include "tools.h"

namespace dohle::app {

namespace {

OptionParser parser() {
  return {"This tool helps to manipulate and describe client metrics configurations.",
          {{"bootstrap-server", Takes::kText, "server to connect to", "The brokers to connect to."},
           {"command-config", Takes::kText, "command config property file", "Properties file for the admin client."},
           {"alter", Takes::kNothing, "", "Create or alter a subscription."},
           {"delete", Takes::kNothing, "", "Delete a subscription."},
           {"describe", Takes::kNothing, "", "Describe subscriptions."},
           {"list", Takes::kNothing, "", "List subscriptions."},
           {"name", Takes::kText, "name", "The subscription's name."},
           {"generate-name", Takes::kNothing, "", "Generate a name."},
           {"interval", Takes::kText, "push interval", "Milliseconds between pushes; empty: the default."},
           {"match", Takes::kText, "k1=v1,k2=v2",
            "Which clients: patterns for client_id, client_instance_id, client_software_name, "
            "client_software_version, client_source_address, client_source_port."},
           {"metrics", Takes::kText, "m1,m2", "Prefixes of the metrics' names; * for all."}}};
}

int fail_with(const Complaint& failure) {
  fmt::print("Error while executing client metrics command : {}\n",
             failure.cause ? failure.cause->message : failure.message);
  return 1;
}

using Settings = std::vector<std::pair<std::string, std::string>>;

Task<Answer<Settings>> settings_of(Admin& admin, const std::string& name) {
  protocol::DescribeConfigsRequest request;
  add_resource(request, ConfigScope::kMetrics, name);
  Settings out;
  const auto add = [&](const auto& /*resource*/, const auto& config) {
    out.emplace_back(config.name.str(), config.value ? config.value->str() : "null");
  };
  DOHLE_CO_TRY(co_await for_each_config(admin, std::move(request), add));
  co_return out;
}

// An empty value takes a setting back.
Task<Answer<>> change(Admin& admin, const std::string& name, const Settings& settings) {
  using enum protocol::ConfigEditType;
  std::vector<protocol::ConfigUpdate> updates;
  for (const auto& [key, value] : settings) updates.push_back({key, value, value.empty() ? kDelete : kSet});
  protocol::IncrementalAlterConfigsRequest request;
  add_updates(request, ConfigScope::kMetrics, name, updates);
  return alter_configs(admin, std::move(request));
}

Task<Checked<>> alter(Admin& admin, const ParsedOptions& options) {
  const std::string name = options.text("name", admin.cluster().shard().random().uuid().to_string());
  Settings settings;
  for (const auto& [option, key] : {std::pair("interval", "interval.ms"), {"metrics", "metrics"}, {"match", "match"}}) {
    if (const auto value = options.text(option)) settings.emplace_back(key, *value);
  }
  DOHLE_CO_TRY(co_await change(admin, name, settings));
  fmt::print("Altered client metrics config for {}.\n", name);
  co_return Checked<>{};
}

Task<Checked<>> remove(Admin& admin, std::string name) {
  DOHLE_CO_ASSIGN(auto settings, co_await settings_of(admin, name));
  for (auto& [key, value] : settings) value.clear();
  DOHLE_CO_TRY(co_await change(admin, name, settings));
  fmt::print("Deleted client metrics config for {}.\n", name);
  co_return Checked<>{};
}

Task<Checked<>> describe(Admin& admin, std::optional<std::string> name) {
  DOHLE_CO_ASSIGN(auto all, co_await list_config_resources(admin, ConfigScope::kMetrics));
  if (name) {
    if (std::ranges::find(all, *name) == all.end()) {
      fmt::print("The client metric resource {} doesn't exist and doesn't have dynamic config.\n", *name);
      co_return Checked<>{};
    }
    all = std::vector{*name};
  }
  for (const std::string& one : all) {
    DOHLE_CO_ASSIGN(const auto settings, co_await settings_of(admin, one));
    fmt::print("Client metrics configs for {} are:\n", one);
    for (const auto& [key, value] : settings) fmt::print("  {}={}\n", key, value);
  }
  co_return Checked<>{};
}

Task<Checked<>> list(Admin& admin) {
  DOHLE_CO_ASSIGN(const auto all, co_await list_config_resources(admin, ConfigScope::kMetrics));
  fmt::print("{}\n", join(all, "\n"));
  co_return Checked<>{};
}

Checked<> check(const ParsedOptions& options) {
  if (options.count({"alter", "delete", "describe", "list"}) != 1) {
    return complain_with_usage("Command must include exactly one action: --alter, --delete, --describe or --list.");
  }
  if (!options.has("bootstrap-server")) return complain("--bootstrap-server must be specified.");
  for (const std::string_view action : {"delete", "describe"}) {
    DOHLE_TRY(forbid(options, action, {"generate-name", "interval", "match", "metrics"}));
  }
  DOHLE_TRY(forbid(options, "list", {"name", "generate-name", "interval", "match", "metrics"}));
  if (options.has("alter") && options.count({"name", "generate-name"}) != 1) {
    return complain("One of --name or --generate-name must be specified with --alter.");
  }
  const std::string interval = options.text("interval", "");
  const auto number = parse_number(interval);
  if (options.has("alter") && !interval.empty() && (!number || *number > std::numeric_limits<std::int32_t>::max())) {
    return complain("Invalid interval value. Enter an integer, or leave empty to reset.");
  }
  if (options.has("delete") && !options.has("name")) {
    return complain("A client metrics resource name must be specified with --delete.");
  }
  return {};
}

Checked<int> run(const ParsedOptions& options) {
  DOHLE_TRY(check(options));
  DOHLE_ASSIGN(const auto properties, admin_properties(options));
  const auto act = [&](Admin& admin) {
    if (options.has("alter")) return alter(admin, options);
    if (options.has("delete")) return remove(admin, options.text("name", ""));
    return options.has("list") ? list(admin) : describe(admin, options.text("name"));
  };
  return run_admin(properties, act, fail_with);
}

}  // namespace

int run_client_metrics(const Arguments& arguments) { return run_tool(parser(), arguments, run); }

}  // namespace dohle::app
