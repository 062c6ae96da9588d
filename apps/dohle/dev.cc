// dohle dev: a broker for development and tests. No configuration, a temporary directory, gone without a trace on exit.
#include <algorithm>
#include <cstdio>
#include <iostream>
#include <sstream>
#include <string>

#include <base/log.h>
#include <broker/config/properties.h>
#include <broker/config/server_config.h>
#include <connect/worker.h>
#include <fmt/format.h>
#include <metadata/storage_format.h>
#include <registry/registry_config.h>
#include <runtime/live/live_shards.h>
#include <runtime/live/system.h>

#include "dohle/command.h"
#include "dohle/connect.h"
#include "dohle/console.h"
#include "dohle/environment.h"
#include "dohle/rest_proxy.h"
#include "dohle/schema_registry.h"
#include "dohle/server_process.h"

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
  bool with_connect = false;
  bool with_registry = false;
  bool with_console = false;
  bool with_rest = false;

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
    const auto value = [&]() -> Result<std::string> {
      if (name != argument) return argument.substr(name.size() + 1);
      if (i + 1 == arguments.size()) return fail(Errc::kInvalidConfig, name + " needs a value");
      return arguments[++i];
    };
    if (argument == "--connect") {
      out.with_connect = true;
    } else if (argument == "--registry") {
      out.with_registry = true;
    } else if (argument == "--console") {
      out.with_console = true;
    } else if (argument == "--rest") {
      out.with_rest = true;
    } else if (name == "--host") {
      DOHLE_ASSIGN(const std::string text, value());
      DOHLE_ASSIGN(out.host, parse_host(text));
    } else if (name == "--port") {
      DOHLE_ASSIGN(out.port, value());
    } else if (name == "--shards") {
      DOHLE_ASSIGN(out.shards, value());
    } else if (name == "--metrics") {
      DOHLE_ASSIGN(out.metrics_port, value());
    } else if (name == "--override") {
      DOHLE_ASSIGN(out.overrides.emplace_back(), value());
    } else {
      return fail(Errc::kInvalidConfig, "there is no option " + argument + "; `dohle dev --help` lists them");
    }
  }
  return out;
}

// A directory of its own below the system's temporary one; removed with everything in it.
class TemporaryDirectory {
 public:
  TemporaryDirectory(runtime::FileSystem& files, std::string path) : files_(files), path_(std::move(path)) {}
  ~TemporaryDirectory() { static_cast<void>(files_.remove_all(path_)); }
  TemporaryDirectory(const TemporaryDirectory&) = delete;
  TemporaryDirectory& operator=(const TemporaryDirectory&) = delete;
  [[nodiscard]] const std::string& path() const { return path_; }

 private:
  runtime::FileSystem& files_;
  std::string path_;
};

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

// The addresses of the servers beside the broker. Each port is chosen when it is first needed.
class DevAddresses {
 public:
  explicit DevAddresses(const DevOptions& options) : host_(options.http_host()), client_host_(options.client_host()) {}

  std::uint16_t connect_port(runtime::Shard& shard) { return choose(shard, connect_port_, 8083); }
  std::uint16_t registry_port(runtime::Shard& shard) { return choose(shard, registry_port_, 8081); }
  std::uint16_t console_port(runtime::Shard& shard) { return choose(shard, console_port_, 9000); }
  std::uint16_t rest_port(runtime::Shard& shard) { return choose(shard, rest_port_, 8082); }
  [[nodiscard]] std::string listener(std::uint16_t port) const { return "http://" + host_and_port(host_, port); }
  [[nodiscard]] std::string url(std::uint16_t port) const { return "http://" + host_and_port(client_host_, port); }
  [[nodiscard]] std::string brokers(const broker::Node& node) const {
    return host_and_port(client_host_, node.ports().at("PLAINTEXT"));
  }

 private:
  std::uint16_t choose(runtime::Shard& shard, std::uint16_t& port, std::uint16_t usual) const {
    if (port == 0) port = free_port(shard, host_, usual);
    return port;
  }
  std::string host_;
  std::string client_host_;
  std::uint16_t connect_port_ = 0;
  std::uint16_t registry_port_ = 0;
  std::uint16_t console_port_ = 0;
  std::uint16_t rest_port_ = 0;
};

// The broker's settings need the URL before the node's shards exist.
std::string choose_registry_url(DevAddresses& addresses) {
  runtime::LiveShards probe;
  return addresses.url(addresses.registry_port(probe.at(0)));
}

std::function<void(const std::vector<std::uint16_t>&)> say_where(const char* name, const DevAddresses& addresses) {
  return [name, &addresses](const std::vector<std::uint16_t>& ports) {
    std::printf("%s: %s\n", name, addresses.url(ports.front()).c_str());
    std::fflush(stdout);
  };
}

runtime::Task<int> serve_connect(runtime::Shards& shards, const broker::Node& node, std::string directory,
                                 DevAddresses& addresses, runtime::StopSource& stopped) {
  auto options = read_worker({{"bootstrap.servers", addresses.brokers(node)},
                              {"key.converter", "org.apache.kafka.connect.json.JsonConverter"},
                              {"value.converter", "org.apache.kafka.connect.json.JsonConverter"},
                              {"offset.storage.file.filename", directory + "/connect.offsets"},
                              {"listeners", addresses.listener(addresses.connect_port(shards.at(0)))}},
                             false);
  if (!options) {
    std::fprintf(stderr, "dohle: %s\n", options.error().message.c_str());
    co_return kExitFailure;
  }
  options->on_ready = say_where("Connect", addresses);
  co_return co_await connect::serve_worker(shards, std::move(*options), stopped);
}

runtime::Task<int> serve_registry(runtime::Shards& shards, const broker::Node& node, DevAddresses& addresses,
                                  runtime::StopSource& stopped) {
  const auto config = registry::RegistryConfig::from(
      with_variables({{"kafkastore.bootstrap.servers", addresses.brokers(node)},
                      {"kafkastore.topic.replication.factor", "1"},
                      {"listeners", addresses.listener(addresses.registry_port(shards.at(0)))}},
                     "SCHEMA_REGISTRY_"));
  if (!config) {
    std::fprintf(stderr, "dohle: %s\n", config.error().message.c_str());
    co_return kExitFailure;
  }
  co_return co_await serve_schema_registry(shards, *config, stopped, say_where("Schema Registry", addresses));
}

PropertyMap console_settings(runtime::Shard& shard, const broker::Node& node, const DevOptions& options,
                             DevAddresses& addresses) {
  PropertyMap settings{{"bootstrap.servers", addresses.brokers(node)},
                       {"listeners", addresses.listener(addresses.console_port(shard))}};
  if (options.with_connect) settings["connect.url"] = addresses.url(addresses.connect_port(shard));
  if (options.with_registry) settings["schema.registry.url"] = addresses.url(addresses.registry_port(shard));
  if (node.metrics_port() != 0) settings["metrics.url.1"] = host_and_port(options.client_host(), node.metrics_port());
  return with_variables(std::move(settings), "CONSOLE_");
}

runtime::Task<int> serve_rest(runtime::Shards& shards, const broker::Node& node, const DevOptions& options,
                              DevAddresses& addresses, runtime::StopSource& stopped) {
  runtime::Shard& shard = shards.at(0);
  PropertyMap settings{{"bootstrap.servers", addresses.brokers(node)},
                       {"listeners", addresses.listener(addresses.rest_port(shard))},
                       {"schema.registry.url", ""}};
  if (options.with_registry) settings["schema.registry.url"] = addresses.url(addresses.registry_port(shard));
  return serve_rest_proxy(shards, with_variables(std::move(settings), "KAFKA_REST_"), stopped,
                          say_where("REST proxy", addresses));
}

}  // namespace

int run_dev(const Arguments& arguments) {
  if (asks_for_help(arguments)) {
    std::fputs(kUsage, stdout);
    return 0;
  }
  log::configure(log::Level::kWarn, log::Format::kText);
  const auto complain = [](const Error& error) {
    std::fprintf(stderr, "dohle: %s\n", error.message.c_str());
    return kExitFailure;
  };
  const auto options = parse(arguments);
  if (!options) return complain(options.error());

  const auto files = runtime::make_system_files();
  const auto random = runtime::make_system_random();
  const TemporaryDirectory directory(*files, temporary_path("dohle-dev-" + random->uuid().to_string()));
  DevAddresses addresses(*options);
  auto config = make_config(*options, directory.path(), options->with_registry ? choose_registry_url(addresses) : "");
  if (!config) return complain(config.error());
  if (auto formatted = format(*files, *random, *config); !formatted) return complain(formatted.error());
  const bool warns = std::ranges::any_of(config->listeners(), is_exposed);
  ServerProcess process{.config = std::move(*config), .advertise_peer_address = true};
  process.on_ready = [&](const broker::Node& node) {
    std::printf("%s\n", addresses.brokers(node).c_str());
    if (node.metrics_port() != 0) std::printf("%s/metrics\n", addresses.url(node.metrics_port()).c_str());
    std::fflush(stdout);
    if (!warns) return;
    std::fprintf(stderr,
                 "dohle: this broker has no authentication and listens on %s; use it on trusted networks only, or "
                 "pass --host 127.0.0.1\n",
                 options->host.empty() ? "all interfaces" : options->host.c_str());
  };
  if (options->with_connect) {
    process.beside.emplace_back([&](runtime::Shards& shards, const broker::Node& node, runtime::StopSource& stopped) {
      return serve_connect(shards, node, directory.path(), addresses, stopped);
    });
  }
  if (options->with_registry) {
    process.beside.emplace_back([&](runtime::Shards& shards, const broker::Node& node, runtime::StopSource& stopped) {
      return serve_registry(shards, node, addresses, stopped);
    });
  }
  if (options->with_console) {
    process.beside.emplace_back([&](runtime::Shards& shards, const broker::Node& node, runtime::StopSource& stopped) {
      return serve_console(shards, console_settings(shards.at(0), node, *options, addresses), stopped);
    });
  }
  if (options->with_rest) {
    process.beside.emplace_back([&](runtime::Shards& shards, const broker::Node& node, runtime::StopSource& stopped) {
      return serve_rest(shards, node, *options, addresses, stopped);
    });
  }
  return run_server_process(std::move(process));
}

}  // namespace dohle::app
