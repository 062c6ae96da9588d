#include "dohle/dev/plan.h"

#include <utility>

#include <base/property_lists.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <http/url.h>
#include <runtime/live/reserved_ports.h>
#include <runtime/live/system.h>

#include "dohle/command.h"
#include "dohle/dev/node_settings.h"
#include "dohle/environment.h"
#include "dohle/server_process.h"

namespace dohle::app {
namespace {

// `option` is how the user chooses another port.
Result<std::uint16_t> reserve_for(const runtime::Endpoint& endpoint, std::string_view name, std::string_view option) {
  const auto port = runtime::reserve_port(endpoint);
  if (port) return *port;
  const std::string cause =
      port.error().code == Errc::kAddressInUse
          ? fmt::format("the port is in use; stop the program that has it, or choose another with {}", option)
          : port.error().message;
  return fail(port.error().code, fmt::format("cannot listen on {} for {}: {}", endpoint.to_string(), name, cause));
}

// `prefix` is that of the server's variables.
Result<DevService> reserve_service(const DevOptions& options, std::string_view name, const std::string& prefix,
                                   std::uint16_t usual_port) {
  DevService out{.overrides = with_variables({}, prefix)};
  const std::string variable = prefix + "LISTENERS";
  std::vector<std::string> listeners = list_items(out.overrides["listeners"]);
  http::Url url{.host = options.listen_host()};
  if (listeners.empty()) {
    listeners.emplace_back();
    // A test reads its addresses from the JSON, and leaves the usual ports to other programs.
    if (options.json && options.port == 0) usual_port = 0;
    const auto usual = runtime::reserve_port({url.host, usual_port});
    DOHLE_ASSIGN(url.port, usual ? usual : reserve_for({url.host, 0}, name, variable));
  } else {
    const std::string& first = listeners.front();
    const auto given = http::parse_url(first.contains("://") ? first : "http://" + first, http::UrlForm::kListener);
    if (!given) return fail(given.error().code, variable + ": " + given.error().message);
    url = *given;
    DOHLE_ASSIGN(url.port, reserve_for(url.endpoint(), name, variable));
  }
  listeners.front() = (url.is_https ? "https://" : "http://") + url.endpoint().to_string();
  out.overrides["listeners"] = fmt::format("{}", fmt::join(listeners, ","));
  // The console keeps its address, which its login providers may have registered.
  if (prefix != "CONSOLE_" || url.host != "127.0.0.1") url.host = options.client_host(url.host);
  out.url = url.origin();
  return out;
}

Result<> reserve_services(DevPlan& plan) {
  const DevOptions& options = plan.options;
  if (options.registry) {
    DOHLE_ASSIGN(plan.registry, reserve_service(options, "the Schema Registry", "SCHEMA_REGISTRY_", 8081));
  }
  if (options.rest) {
    DOHLE_ASSIGN(plan.rest, reserve_service(options, "the REST proxy", "KAFKA_REST_", 8082));
  }
  if (options.connect) {
    DOHLE_ASSIGN(plan.connect, reserve_service(options, "Connect", "CONNECT_", 8083));
  }
  if (options.console) {
    DOHLE_ASSIGN(plan.console, reserve_service(options, "the console", "CONSOLE_", 9000));
  }
  return {};
}

// Reserves the fixed ports, except `reserved`. The node binds those that are 0 itself.
Result<> reserve_node_ports(const DevOptions& options, const broker::config::ServerConfig& config,
                            std::uint16_t reserved) {
  const std::string option = !options.config_file.empty() ? "the listener settings in " + options.config_file
                             : options.overrides.contains("listeners") ? "--override listeners"
                                                                       : "--port";
  for (const broker::config::Endpoint& listener : config.listeners()) {
    const runtime::Endpoint endpoint{listener.host.value_or(""), static_cast<std::uint16_t>(listener.port)};
    if (endpoint.port == 0 || endpoint.port == reserved) continue;
    DOHLE_TRY(reserve_for(endpoint, listener.listener, option));
  }
  if (const auto& metrics = config.metrics_listener(); metrics && metrics->port != 0) {
    DOHLE_TRY(reserve_for({metrics->host, static_cast<std::uint16_t>(metrics->port)}, "metrics.listener", "--metrics"));
  }
  return {};
}

Result<> add_node(DevPlan& plan, PropertyMap settings, std::uint16_t reserved) {
  DOHLE_ASSIGN(auto config, broker::config::ServerConfig::from(std::move(settings)));
  DOHLE_TRY(broker::config::check_served(config));
  DOHLE_TRY(client_listener(config));
  DOHLE_TRY(reserve_node_ports(plan.options, config, reserved));
  plan.nodes.push_back(std::move(config));
  return {};
}

Result<> plan_configured_node(DevPlan& plan) {
  Arguments arguments{plan.options.config_file};
  for (const auto& [key, value] : plan.options.overrides) {
    arguments.insert(arguments.end(), {"--override", fmt::format("{}={}", key, value)});
  }
  DOHLE_ASSIGN(const auto file, read_server_config(arguments));
  plan.directory = file.metadata_log_dir();
  return add_node(plan, configured_node_settings(plan.options, file), 0);
}

Result<> choose_directory(DevPlan& plan, runtime::FileSystem& files) {
  const DevOptions& options = plan.options;
  const auto log_dirs =
      list_items(setting_text(options.overrides, "log.dirs", setting_text(options.overrides, "log.dir")));
  plan.directory = log_dirs.empty() ? options.data_directory : log_dirs.front();
  plan.is_temporary = plan.directory.empty();
  if (plan.is_temporary) {
    plan.directory = temporary_path("dohle-dev-" + plan.cluster.id);
    return {};
  }
  DOHLE_ASSIGN(const auto stored, read_dev_cluster(files, plan.directory));
  plan.needs_cluster_file = !stored;
  plan.cluster = stored.value_or(plan.cluster);
  if (!options.nodes || options.nodes == plan.cluster.nodes) return {};
  return fail(Errc::kInvalidConfig,
              fmt::format("{} was created with --nodes {}; leave out --nodes, or choose a new directory",
                          plan.directory, plan.cluster.nodes));
}

Result<> plan_generated_nodes(DevPlan& plan, runtime::FileSystem& files) {
  DOHLE_TRY(choose_directory(plan, files));
  DOHLE_ASSIGN(const std::uint16_t controller_port, runtime::reserve_port({"127.0.0.1", 0}));
  const DevLayout layout{plan.cluster.nodes, plan.directory, controller_port};
  for (int id = 1; id <= layout.nodes; ++id) {
    DOHLE_ASSIGN(PropertyMap settings, generated_node_settings(plan.options, layout, id));
    DOHLE_TRY(add_node(plan, std::move(settings), controller_port));
  }
  return {};
}

}  // namespace

Result<DevPlan> make_dev_plan(DevOptions options, runtime::FileSystem& files) {
  DevPlan plan;
  plan.cluster = {.id = runtime::make_system_random()->uuid().to_string(), .nodes = options.nodes.value_or(1)};
  plan.options = std::move(options);
  // The nodes come first, because the other servers can take any port.
  DOHLE_TRY(plan.options.config_file.empty() ? plan_generated_nodes(plan, files) : plan_configured_node(plan));
  plan.prints_metrics = plan.nodes.front().metrics_listener().has_value();
  DOHLE_TRY(reserve_services(plan));
  for (broker::config::ServerConfig& node : plan.nodes) {
    PropertyMap settings = node.originals();
    add_platform_settings(plan.options, plan.registry.url, settings);
    DOHLE_ASSIGN(node, broker::config::ServerConfig::from(std::move(settings)));
  }
  return plan;
}

}  // namespace dohle::app
