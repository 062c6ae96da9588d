// dohle dev: a broker for development and tests. No configuration, a temporary directory, gone without a trace on exit.
#include <algorithm>
#include <cstdio>
#include <functional>
#include <map>
#include <set>
#include <sstream>
#include <string>

#include <absl/cleanup/cleanup.h>
#include <base/log.h>
#include <broker/config/properties.h>
#include <broker/config/server_config.h>
#include <connect/worker.h>
#include <fmt/format.h>
#include <metadata/storage_format.h>
#include <runtime/live/live_shards.h>
#include <runtime/live/system.h>

#include "dohle/command.h"
#include "dohle/connect.h"
#include "dohle/environment.h"
#include "dohle/server_process.h"
#include "dohle/service_process.h"

namespace dohle::app {
namespace {

constexpr const char* kUsage =
    "Usage: dohle dev [--host HOST] [--port N] [--shards N] [--metrics PORT] [--connect] [--registry] [--console]\n"
    "                 [--rest] [--override property=value]...\n\n"
    "Starts a broker for development and tests: no configuration, its data in a temporary directory that is removed "
    "on\n"
    "exit. The default port is 9092; with --port 0 any free one is taken. The address it listens on is printed on "
    "standard\n"
    "output as soon as it is ready. With --metrics there are metrics for Prometheus at http://localhost:PORT/metrics,\n"
    "printed in the next line.\n\n"
    "There is no authentication. By default the broker listens on all interfaces, so anyone who can reach this host\n"
    "can read, write and delete its data; the other servers listen on 127.0.0.1. With --host all of them listen on\n"
    "that address: --host 127.0.0.1 accepts only local connections.\n\n"
    "With --connect there is a Connect worker too, and with --registry a Schema Registry: on ports 8083 and 8081, or "
    "on\n"
    "free ones where those are taken. Lines with `Connect: ` and `Schema Registry: ` give their addresses. Variables\n"
    "change their settings: CONNECT_PLUGIN_PATH is the worker's plugin.path.\n\n"
    "With --console there is the web console, on port 9000 or a free one. A line with `Console: ` gives its address.\n"
    "With --rest there is a REST proxy, on port 8082 or a free one. A line with `REST proxy: ` gives its address.\n";

struct DevOptions {
  std::string host;  // empty without --host
  std::string port = "9092";
  std::string shards = "1";
  std::string metrics_port;  // empty without --metrics
  std::vector<std::string> overrides;
  std::set<std::string> servers;  // the options that start other servers, such as --connect

  [[nodiscard]] bool has(const char* server) const { return servers.contains(server); }
  // Where the HTTP servers listen.
  [[nodiscard]] std::string http_host() const { return host.empty() ? "127.0.0.1" : host; }
  // Where a client on this machine connects.
  [[nodiscard]] std::string client_host() const {
    return host.empty() || host == "0.0.0.0" || host == "::" ? "localhost" : host;
  }
};

template <typename Port>
std::string host_and_port(const std::string& host, const Port& port) {
  return host.contains(':') ? fmt::format("[{}]:{}", host, port) : fmt::format("{}:{}", host, port);
}

// An IPv6 address may be in brackets.
Result<std::string> parse_host(const std::string& text) {
  std::string host = text.starts_with('[') && text.ends_with(']') ? text.substr(1, text.size() - 2) : text;
  if (host.empty() || std::ranges::count(host, ':') == 1 || host.find_first_of("/[], ") != std::string::npos) {
    return fail(Errc::kInvalidConfig, "--host is '" + text + "'; expected a host name or IP address without a port");
  }
  return host;
}

Result<DevOptions> parse(const Arguments& arguments) {
  DevOptions out;
  for (std::size_t i = 0; i < arguments.size(); ++i) {
    const std::string& argument = arguments[i];
    const std::string name = argument.substr(0, argument.find('='));
    if (argument == "--connect" || argument == "--registry" || argument == "--console" || argument == "--rest") {
      out.servers.insert(argument);
    } else if (name == "--host") {
      DOHLE_ASSIGN(const std::string text, take_option_value(arguments, i));
      DOHLE_ASSIGN(out.host, parse_host(text));
    } else if (name == "--port") {
      DOHLE_ASSIGN(out.port, take_option_value(arguments, i));
    } else if (name == "--shards") {
      DOHLE_ASSIGN(out.shards, take_option_value(arguments, i));
    } else if (name == "--metrics") {
      DOHLE_ASSIGN(out.metrics_port, take_option_value(arguments, i));
    } else if (name == "--override") {
      DOHLE_ASSIGN(out.overrides.emplace_back(), take_option_value(arguments, i));
    } else {
      return fail(Errc::kInvalidConfig, "there is no option " + argument + "; `dohle dev --help` lists them");
    }
  }
  return out;
}

Result<broker::config::ServerConfig> make_config(const DevOptions& options, const std::string& directory,
                                                 const std::string& registry_url) {
  broker::config::TextMap properties{
      {"process.roles", "broker,controller"},
      {"node.id", "1"},
      {"listeners", "PLAINTEXT://" + host_and_port(options.host, options.port) + ",CONTROLLER://127.0.0.1:0"},
      {"advertised.listeners", "PLAINTEXT://" + host_and_port(options.client_host(), options.port)},
      {"controller.listener.names", "CONTROLLER"},
      {"controller.quorum.bootstrap.servers", "127.0.0.1:9093"},
      {"log.dirs", directory},
      {"log.dir.reserve.bytes", "0"},
      {"log.dir.journal.bytes", "1048576"},
      {"offsets.topic.replication.factor", "1"},
      {"transaction.state.log.replication.factor", "1"},
      {"transaction.state.log.min.isr", "1"},
      {"share.coordinator.state.topic.replication.factor", "1"},
      {"share.coordinator.state.topic.min.isr", "1"},
      {"group.initial.rebalance.delay.ms", "0"},
      {"shards", options.shards},
  };
  if (!options.metrics_port.empty()) {
    properties["metrics.listener"] = host_and_port(options.http_host(), options.metrics_port);
  }
  if (!registry_url.empty()) properties["confluent.schema.registry.url"] = registry_url;
  for (const auto& text : options.overrides) DOHLE_TRY(broker::config::apply_override(properties, text));
  DOHLE_ASSIGN(auto config, broker::config::ServerConfig::from(std::move(properties)));
  if (std::ranges::count(config.listeners(), "PLAINTEXT", &broker::config::Endpoint::listener) == 0) {
    return fail(Errc::kInvalidConfig, "`dohle dev` needs a listener named PLAINTEXT in listeners");
  }
  return config;
}

// A listener without authentication on an address that other hosts may reach.
bool is_exposed(const broker::config::Endpoint& listener) {
  const std::string host = listener.host.value_or("");
  return listener.protocol == broker::config::SecurityProtocol::kPlaintext && host != "localhost" && host != "::1" &&
         !host.starts_with("127.");
}

Result<> format(runtime::FileSystem& files, runtime::Random& random, const broker::config::ServerConfig& config) {
  const auto clock = runtime::make_system_clock();
  std::ostringstream said;
  metadata::StorageTool tool{files, random, *clock, said, said};
  metadata::StorageSettings settings;
  settings.node_id = config.node_id();
  settings.log_dirs = config.log_dirs();
  settings.metadata_log_dir = config.metadata_log_dir();
  settings.controller_listener = "CONTROLLER";
  settings.controller_host = "127.0.0.1";
  settings.controller_port = 9093;
  metadata::FormatOptions options;
  options.cluster_id = random.uuid().to_string();
  options.standalone = true;
  if (tool.format(settings, options) != 0) return fail(Errc::kIo, said.str());
  return {};
}

// The one that people know, or any other where that is taken.
std::uint16_t free_port(runtime::Shard& shard, const std::string& host, std::uint16_t usual) {
  for (const std::uint16_t wanted : {usual, std::uint16_t{0}}) {
    const auto listener = shard.network().listen({host, wanted}, 0);
    if (!listener) continue;
    const std::uint16_t found = (*listener)->port();
    (*listener)->close();
    return found;
  }
  return usual;  // whose listener will say what is wrong
}

// The servers beside the broker. Each port is chosen when it is first needed.
class DevServers {
 public:
  DevServers(const DevOptions& options, std::string directory) : options_(options), directory_(std::move(directory)) {}

  [[nodiscard]] std::string url(std::uint16_t port) const {
    return "http://" + host_and_port(options_.client_host(), port);
  }
  [[nodiscard]] std::string brokers(const broker::Node& node) const {
    return host_and_port(options_.client_host(), node.ports().at("PLAINTEXT"));
  }
  // The broker's settings need the URL before the node's shards exist.
  std::string choose_registry_url() {
    runtime::LiveShards probe;
    return url(port(probe, kRegistryPort));
  }

  runtime::Task<int> connect(runtime::Shards& shards, const broker::Node& node, runtime::StopSource& stopped) {
    auto worker = read_worker({{"bootstrap.servers", brokers(node)},
                               {"key.converter", "org.apache.kafka.connect.json.JsonConverter"},
                               {"value.converter", "org.apache.kafka.connect.json.JsonConverter"},
                               {"offset.storage.file.filename", directory_ + "/connect.offsets"},
                               {"listeners", listener(shards, kConnectPort)}},
                              false);
    if (!worker) co_return report_failure(worker.error());
    worker->on_ready = [this](const std::vector<std::uint16_t>& ports) { print_url("Connect", ports.front()); };
    co_return co_await connect::serve_worker(shards, std::move(*worker), stopped);
  }

  runtime::Task<int> registry(runtime::Shards& shards, const broker::Node& node, runtime::StopSource& stopped) {
    const PropertyMap settings{{"kafkastore.bootstrap.servers", brokers(node)},
                               {"kafkastore.topic.replication.factor", "1"},
                               {"listeners", listener(shards, kRegistryPort)}};
    const auto on_ready = [this](std::uint16_t bound) { print_url("Schema Registry", bound); };
    return serve_schema_registry(shards, {with_variables(settings, "SCHEMA_REGISTRY_"), on_ready}, stopped);
  }

  runtime::Task<int> console(runtime::Shards& shards, const broker::Node& node, runtime::StopSource& stopped) {
    PropertyMap settings{{"bootstrap.servers", brokers(node)}, {"listeners", listener(shards, kConsolePort)}};
    if (options_.has("--connect")) settings["connect.url"] = url(port(shards, kConnectPort));
    if (options_.has("--registry")) settings["schema.registry.url"] = url(port(shards, kRegistryPort));
    if (const auto metrics = node.metrics_port(); metrics != 0) {
      settings["metrics.url.1"] = host_and_port(options_.client_host(), metrics);
    }
    return serve_console(shards, {with_variables(settings, "CONSOLE_")}, stopped);
  }

  runtime::Task<int> rest(runtime::Shards& shards, const broker::Node& node, runtime::StopSource& stopped) {
    PropertyMap settings{{"bootstrap.servers", brokers(node)}, {"listeners", listener(shards, kRestPort)}};
    settings["schema.registry.url"] = options_.has("--registry") ? url(port(shards, kRegistryPort)) : "";
    const auto on_ready = [this](std::uint16_t bound) { print_url("REST proxy", bound); };
    return serve_rest_proxy(shards, {with_variables(settings, "KAFKA_REST_"), on_ready}, stopped);
  }

 private:
  enum UsualPort : std::uint16_t { kRegistryPort = 8081, kRestPort = 8082, kConnectPort = 8083, kConsolePort = 9000 };

  std::uint16_t port(runtime::Shards& shards, UsualPort usual) {
    if (!ports_.contains(usual)) ports_[usual] = free_port(shards.at(0), options_.http_host(), usual);
    return ports_[usual];
  }
  std::string listener(runtime::Shards& shards, UsualPort usual) {
    return "http://" + host_and_port(options_.http_host(), port(shards, usual));
  }
  void print_url(const char* name, std::uint16_t bound) const {
    std::printf("%s: %s\n", name, url(bound).c_str());
    std::fflush(stdout);
  }

  const DevOptions& options_;
  std::string directory_;
  std::map<UsualPort, std::uint16_t> ports_;
};

}  // namespace

int run_dev(const Arguments& arguments) {
  if (asks_for_help(arguments)) return print_usage(kUsage, arguments);
  log::configure(log::Level::kWarn, log::Format::kText);
  const auto options = parse(arguments);
  if (!options) return report_failure(options.error());

  const auto files = runtime::make_system_files();
  const auto random = runtime::make_system_random();
  const std::string directory = temporary_path("dohle-dev-" + random->uuid().to_string());
  const absl::Cleanup remove_directory = [&] { static_cast<void>(files->remove_all(directory)); };
  DevServers servers(*options, directory);
  auto config = make_config(*options, directory, options->has("--registry") ? servers.choose_registry_url() : "");
  if (!config) return report_failure(config.error());
  if (auto formatted = format(*files, *random, *config); !formatted) return report_failure(formatted.error());
  const bool warns = std::ranges::any_of(config->listeners(), is_exposed);
  ServerProcess process{.config = std::move(*config), .advertise_peer_address = true};
  process.on_ready = [&](const broker::Node& node) {
    std::printf("%s\n", servers.brokers(node).c_str());
    if (node.metrics_port() != 0) std::printf("%s/metrics\n", servers.url(node.metrics_port()).c_str());
    std::fflush(stdout);
    if (!warns) return;
    std::fprintf(stderr,
                 "dohle: this broker has no authentication and listens on %s; use it on trusted networks only, or "
                 "pass --host 127.0.0.1\n",
                 options->host.empty() ? "all interfaces" : options->host.c_str());
  };
  if (options->has("--connect")) process.beside.emplace_back(std::bind_front(&DevServers::connect, &servers));
  if (options->has("--registry")) process.beside.emplace_back(std::bind_front(&DevServers::registry, &servers));
  if (options->has("--console")) process.beside.emplace_back(std::bind_front(&DevServers::console, &servers));
  if (options->has("--rest")) process.beside.emplace_back(std::bind_front(&DevServers::rest, &servers));
  return run_server_process(std::move(process));
}

}  // namespace dohle::app
