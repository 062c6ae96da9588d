// kafka-client-metrics: which metrics clients are asked to send (KIP-714).
#include <algorithm>
#include <limits>

#include <fmt/core.h>
#include <protocol/messages/list_config_resources_request.h>
#include <protocol/messages/list_config_resources_response.h>

#include "cli/tool.h"
#include "tools.h"

namespace dohle::app {

using client::Admin;
using client::Answer;
using client::KafkaError;
using runtime::Task;

namespace {

constexpr std::int8_t kClientMetrics = 16;  // resource type
constexpr std::int8_t kSet = 0;
constexpr std::int8_t kDelete = 1;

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

int fail_with(const KafkaError& error) {
  fmt::print("Error while executing client metrics command : {}\n", error.message);
  return 1;
}

Task<Answer<std::vector<std::string>>> names(Admin& admin) {
  protocol::ListConfigResourcesRequest request;
  request.resource_types = {kClientMetrics};
  DOHLE_CO_ASSIGN(const auto answer, co_await admin.call(std::move(request)));
  if (answer.body.error_code != 0) co_return client::failure(answer.body.error_code);
  std::vector<std::string> out;
  for (const auto& resource : answer.body.config_resources) out.push_back(resource.resource_name.str());
  co_return out;
}

using Settings = std::vector<std::pair<std::string, std::string>>;

Task<Answer<Settings>> settings_of(Admin& admin, const std::string& name) {
  protocol::DescribeConfigsRequest request;
  auto& resource = request.resources.emplace_back();
  resource.resource_type = kClientMetrics;
  resource.resource_name = name;
  resource.configuration_keys.reset();
  DOHLE_CO_ASSIGN(const auto answers, co_await admin.describe_configs(std::move(request)));
  Settings out;
  for (const auto& answer : answers) {
    for (const auto& result : answer->results) {
      if (result.error_code != 0) co_return std::unexpected(item_error(result.error_code, result.error_message));
      for (const auto& config : result.configs) {
        out.emplace_back(config.name.str(), config.value ? config.value->str() : "null");
      }
    }
  }
  co_return out;
}

// An empty value takes a setting back.
Task<Answer<>> change(Admin& admin, const std::string& name, const Settings& settings) {
  protocol::IncrementalAlterConfigsRequest request;
  auto& resource = request.resources.emplace_back();
  resource.resource_type = kClientMetrics;
  resource.resource_name = name;
  for (const auto& [key, value] : settings) {
    auto& config = resource.configs.emplace_back();
    config.name = key;
    config.config_operation = value.empty() ? kDelete : kSet;
    config.value = value;
  }
  DOHLE_CO_ASSIGN(const auto answers, co_await admin.incremental_alter_configs(std::move(request)));
  for (const auto& answer : answers) {
    for (const auto& one : answer->responses) {
      if (one.error_code != 0) co_return std::unexpected(item_error(one.error_code, one.error_message));
    }
  }
  co_return Answer<>();
}

Task<int> alter(Admin& admin, const ParsedOptions& options) {
  const std::string name = options.text("name", admin.cluster().shard().random().uuid().to_string());
  Settings settings;
  for (const auto& [option, key] : {std::pair("interval", "interval.ms"), {"metrics", "metrics"}, {"match", "match"}}) {
    if (const auto value = options.text(option)) settings.emplace_back(key, *value);
  }
  if (const auto done = co_await change(admin, name, settings); !done) co_return fail_with(done.error());
  fmt::print("Altered client metrics config for {}.\n", name);
  co_return 0;
}

Task<int> remove(Admin& admin, std::string name) {
  auto settings = co_await settings_of(admin, name);
  if (!settings) co_return fail_with(settings.error());
  for (auto& [key, value] : *settings) value.clear();
  if (const auto done = co_await change(admin, name, *settings); !done) co_return fail_with(done.error());
  fmt::print("Deleted client metrics config for {}.\n", name);
  co_return 0;
}

Task<int> describe(Admin& admin, std::optional<std::string> name) {
  auto all = co_await names(admin);
  if (!all) co_return fail_with(all.error());
  if (name) {
    if (std::ranges::find(*all, *name) == all->end()) {
      fmt::print("The client metric resource {} doesn't exist and doesn't have dynamic config.\n", *name);
      co_return 0;
    }
    all = std::vector{*name};
  }
  for (const std::string& one : *all) {
    const auto settings = co_await settings_of(admin, one);
    if (!settings) co_return fail_with(settings.error());
    fmt::print("Client metrics configs for {} are:\n", one);
    for (const auto& [key, value] : *settings) fmt::print("  {}={}\n", key, value);
  }
  co_return 0;
}

Task<int> list(Admin& admin) {
  const auto all = co_await names(admin);
  if (!all) co_return fail_with(all.error());
  fmt::print("{}\n", join(*all, "\n"));
  co_return 0;
}

Checked<> check(const ParsedOptions& options) {
  if (options.count({"alter", "delete", "describe", "list"}) != 1) {
    return complain_with_usage("Command must include exactly one action: --alter, --delete, --describe or --list.");
  }
  if (!options.has("bootstrap-server")) return complain("--bootstrap-server must be specified.");
  for (const std::string_view action : {"delete", "describe"}) {
    if (auto alone = forbid(options, action, {"generate-name", "interval", "match", "metrics"}); !alone) return alone;
  }
  if (auto alone = forbid(options, "list", {"name", "generate-name", "interval", "match", "metrics"}); !alone) {
    return alone;
  }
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
  return with_admin(properties, [&](Admin& admin) {
    if (options.has("alter")) return alter(admin, options);
    if (options.has("delete")) return remove(admin, options.text("name", ""));
    return options.has("list") ? list(admin) : describe(admin, options.text("name"));
  });
}

}  // namespace

int run_client_metrics(const Arguments& arguments) { return run_tool(parser(), arguments, run); }

}  // namespace dohle::app
