// dohle container: what the scripts in docker/ do before they start a server in a container.
#include <algorithm>
#include <chrono>
#include <cstdio>
#include <string_view>
#include <tuple>
#include <vector>

#include <broker/config/server_config.h>
#include <fmt/format.h>
#include <runtime/live/live_shards.h>
#include <runtime/live/system.h>
#include <runtime/sync.h>
#include <storage/meta_properties.h>

#include "dohle/command.h"
#include "dohle/container_bitnami.h"
#include "dohle/container_settings.h"
#include "dohle/container_zookeeper.h"
#include "dohle/environment.h"
#include "dohle/server_process.h"
#include "tools/tools.h"

namespace dohle::app {
namespace {

using broker::config::ServerConfig;

constexpr const char* kUsage =
    "Usage: dohle container configure DEFAULTS MOUNTED PROPERTIES [LOG_DIR]\n"
    "       dohle container format|guard|address PROPERTIES\n"
    "       dohle container find-broker ZOOKEEPER\n\n"
    "Prepares a server in the container image. `configure` writes the file PROPERTIES from variables like\n"
    "KAFKA_LOG_DIRS, which override the file MOUNTED if there is one; DEFAULTS has a single node. `format` formats\n"
    "the log directories that PROPERTIES names, for the cluster CLUSTER_ID, unless one of them is formatted already.\n"
    "The default is a new id, or the one in CLUSTER_ID_FILE, which the first node of a cluster writes.\n"
    "`guard` runs until it finds a second broker with the same zookeeper.connect. `address` prints the broker's\n"
    "address, and `find-broker` that of the broker whose guard uses ZOOKEEPER.\n";

Result<> configure(runtime::FileSystem& files, const std::string& defaults, const std::string& mounted,
                   const std::string& properties, const std::string& default_log_dir) {
  ContainerInput input{.environment = environment_variables(), .log_dir = default_log_dir};
  input.config_dirs = {mounted.substr(0, mounted.rfind('/')), properties.substr(0, properties.rfind('/'))};
  input.secret = runtime::make_system_random()->uuid().to_string();
  input.warn = [](const std::string& text) { fmt::print("Warning: {}.\n", text); };
  input.read_file = read_text_file;
  DOHLE_ASSIGN(input.defaults, read_text_file(defaults));
  if (files.exists(mounted)) {
    DOHLE_ASSIGN(input.mounted, read_text_file(mounted));
  }
  DOHLE_ASSIGN(const std::string text, container_properties(input));
  if (auto written = runtime::write_file_atomically(files, properties, text); !written) {
    return fail(written.error().code,
                fmt::format("{} is rewritten at each start, which failed ({}): mount your own settings at {}",
                            properties, written.error().message, mounted));
  }
  return {};
}

// A volume comes with an owner. The file is the one that a node locks there.
Result<> check_writable(runtime::FileSystem& files, const std::string& directory) {
  auto made = files.create_directories(directory);
  if (made) {
    if (auto lock = files.open(runtime::join_path(directory, ".lock"), runtime::OpenMode::kCreate); !lock) {
      made = std::unexpected(lock.error());
    }
  }
  if (made) return {};
  return fail(
      made.error().code,
      fmt::format("log directory {} is not writable ({}): give it to the user of this container, by default with "
                  "`chown -R 1000` on the volume, or start the container as its owner with --user",
                  directory, made.error().message));
}

// Whether the only controller that a quorum is found by is the node itself.
bool is_alone(const ServerConfig& config) {
  const auto& servers = config.quorum_bootstrap_servers();
  if (servers.size() != 1) return false;
  // A service's name is that of one container. Several may advertise the host's address or domain name.
  const std::string& host = servers.front().host;
  const auto has_host = [&host](const auto& own) { return own.host == host; };
  const bool is_own_host = host == "localhost" || (host.find_first_of(".:") == std::string::npos &&
                                                   std::ranges::any_of(config.advertised_broker_listeners(), has_host));
  return std::ranges::any_of(config.advertised_controller_listeners(), [&](const broker::config::Endpoint& own) {
    return own.port == servers.front().port && (has_host(own) || is_own_host);
  });
}

std::string zookeeper_of(const ServerConfig& config) {
  return std::string(setting_text(config.originals(), "zookeeper.connect"));
}

// Marks a log directory that a broker with zookeeper.connect has formatted as a cluster of its own.
constexpr std::string_view kSingleBrokerMarker = "single-broker";

// Only reads the directory.
Result<> check_origin(runtime::FileSystem& files, const ServerConfig& config, const std::string& directory) {
  if (files.exists(runtime::join_path(directory, kSingleBrokerMarker)) &&
      (config.voters().size() > 1 || !config.is_controller())) {
    return fail(Errc::kInvalidConfig,
                fmt::format("{} holds a single-node cluster, from a start with zookeeper.connect, and cannot join "
                            "another: use an empty volume (`docker compose down --volumes` deletes all data)",
                            directory));
  }
  const auto meta = storage::read_meta_properties(files, directory);
  const bool has_metadata = files.exists(runtime::join_path(config.metadata_log_dir(), "__cluster_metadata-0"));
  const bool has_logs = files.exists(runtime::join_path(directory, "replication-offset-checkpoint"));
  const bool is_legacy = !zookeeper_of(config).empty();
  if (meta ? meta->version > 0 || (has_metadata && !is_legacy) : !has_logs || !is_legacy) return {};
  return fail(Errc::kInvalidConfig,
              fmt::format("{} has the data of a ZooKeeper cluster, and was not changed. To keep the data, migrate the "
                          "cluster to KRaft with Apache Kafka 3.9, or copy its topics with `dohle mirror`. To start "
                          "empty, mount another volume, or set KAFKA_LOG_DIRS to a new directory",
                          directory));
}

// The advertised address that a tool without settings is most likely to reach, from this or from another container.
Result<std::string> broker_address(const ServerConfig& config, bool is_remote) {
  if (!config.is_broker()) return fail(Errc::kInvalidConfig, "this node is not a broker");
  const auto best = std::ranges::max(config.advertised_broker_listeners(), {}, [&](const auto& each) {
    return std::tuple(each.protocol == broker::config::SecurityProtocol::kPlaintext,
                      is_remote && each.host != "localhost" && each.host != "127.0.0.1",
                      each.listener == config.inter_broker_listener());
  });
  const std::string host_name(setting_text(environment_variables(), "HOSTNAME", "localhost"));
  return fmt::format("{}:{}", best.host.value_or(host_name), best.port);
}

runtime::Task<int> pause_for(runtime::Duration time) {
  co_await runtime::sleep_for(time);
  co_return 0;
}

// Returns the id in `path`, a file that all nodes of a cluster mount. The first node to get there writes its `proposal`.
Result<std::string> agree_on_cluster_id(runtime::FileSystem& files, const std::string& path, const std::string& proposal) {
  constexpr std::chrono::milliseconds kPause{200};
  constexpr std::chrono::seconds kMaxWait{30};
  for (std::chrono::milliseconds waited{0}; !files.exists(path); waited += kPause) {
    const auto lock = files.lock(path + ".lock");
    if (lock) {
      if (!files.exists(path)) DOHLE_TRY(runtime::write_file_atomically(files, path, proposal + "\n"));
      break;
    }
    if (lock.error().code != Errc::kLocked) return fail(lock.error());
    if (waited >= kMaxWait) {
      return fail(Errc::kTimedOut, fmt::format("another process has locked {}.lock for {} seconds without writing the "
                                               "cluster id", path, kMaxWait.count()));
    }
    runtime::LiveShards().run([&] { return pause_for(kPause); });
  }
  DOHLE_ASSIGN(const std::string text, read_text_file(path));
  return text.substr(0, text.find_first_of(" \r\n"));
}

// A node that is a whole cluster by itself gets a new id.
Result<std::string> default_cluster_id(runtime::FileSystem& files, const ServerConfig& config,
                                       const PropertyMap& environment) {
  std::string id = runtime::make_system_random()->uuid().to_string();
  const std::string shared(setting_text(environment, "CLUSTER_ID_FILE"));
  if (!shared.empty()) return agree_on_cluster_id(files, shared, id);
  const bool has_other_voters =
      config.voters().size() > 1 || setting_text(environment, "KAFKA_INITIAL_CONTROLLERS").contains(',');
  if (config.is_combined() && !has_other_voters) return id;
  return fail(Errc::kInvalidConfig,
              fmt::format("this node is one of several, and needs the id of their cluster: set CLUSTER_ID to the same "
                          "value on all of them, for example to {}. If another node has started before, use the "
                          "cluster.id in its meta.properties instead",
                          id));
}

Result<int> format(runtime::FileSystem& files, const ServerConfig& config, const std::string& properties) {
  std::vector<std::string> directories = config.log_dirs();
  directories.push_back(config.metadata_log_dir());
  for (const std::string& directory : directories) DOHLE_TRY(check_origin(files, config, directory));
  for (const std::string& directory : directories) DOHLE_TRY(check_writable(files, directory));
  const PropertyMap environment = environment_variables();
  std::string wanted(setting_text(environment, "CLUSTER_ID"));
  for (const char* name : {"KAFKA_KRAFT_CLUSTER_ID", "KAFKA_CLUSTER_ID"}) {
    if (wanted.empty() && is_bitnami(environment)) wanted = setting_text(environment, name);
  }
  // One that is formatted says that this is no first start: another one without a format may be a disk that is missing.
  for (const std::string& directory : directories) {
    const auto meta = storage::read_meta_properties(files, directory);
    if (!meta && meta.error().code == Errc::kNotFound) continue;
    // For a node that is added later, or whose volume is replaced.
    const std::string shared(setting_text(environment, "CLUSTER_ID_FILE"));
    if (meta && meta->cluster_id && wanted.empty() && !shared.empty()) {
      DOHLE_ASSIGN(wanted, agree_on_cluster_id(files, shared, *meta->cluster_id));
    }
    if (meta && !wanted.empty() && meta->cluster_id != wanted) {
      fmt::print(stderr, "Ignoring CLUSTER_ID {}: {} is already formatted for cluster {}.\n", wanted, directory,
                 meta->cluster_id.value_or("(no id)"));
    }
    return 0;
  }
  Arguments arguments = {"format", "--config", properties};
  if (config.is_controller() && is_bitnami(environment)) {
    DOHLE_ASSIGN(const auto users, bitnami_scram_options(environment, config.originals()));
    arguments.insert(arguments.end(), users.begin(), users.end());
  }
  if (!zookeeper_of(config).empty()) {
    DOHLE_TRY(runtime::write_file_atomically(files, runtime::join_path(directories.back(), kSingleBrokerMarker), ""));
  }
  const std::string initial(setting_text(environment, "KAFKA_INITIAL_CONTROLLERS"));
  if (config.is_controller() && config.voters().empty() && !initial.empty()) {
    arguments.push_back("--initial-controllers=" + initial);
  } else if (config.is_controller() && config.voters().empty()) {
    if (!is_alone(config)) {
      return fail(
          Errc::kInvalidConfig,
          "a controller in a multi-node quorum needs all voters at its first start: set controller.quorum.voters "
          "(KAFKA_CONTROLLER_QUORUM_VOTERS=1@host:port,2@host:port,3@host:port) in place of "
          "controller.quorum.bootstrap.servers, or format its directories with kafka-storage.sh");
    }
    arguments.emplace_back("--standalone");
  }
  if (wanted.empty()) {
    DOHLE_ASSIGN(wanted, default_cluster_id(files, config, environment));
  }
  arguments.insert(arguments.end(), {"--cluster-id", wanted});
  return run_storage(arguments);
}

Result<int> run_container_step(const Arguments& arguments) {
  const std::string_view command = arguments.empty() ? std::string_view() : arguments.front();
  const auto files = runtime::make_system_files();
  if (command == "configure" && (arguments.size() == 4 || arguments.size() == 5)) {
    DOHLE_TRY(configure(*files, arguments[1], arguments[2], arguments[3],
                        arguments.size() == 5 ? arguments[4] : "/var/lib/kafka/data"));
    return 0;
  }
  if (arguments.size() != 2 ||
      (command != "find-broker" && command != "format" && command != "guard" && command != "address")) {
    return print_usage(kUsage, arguments);
  }
  const auto print = [](const Result<std::string>& line) -> Result<int> {
    if (!line) return std::unexpected(line.error());
    fmt::print("{}\n", *line);
    return 0;
  };
  if (command == "find-broker") return print(find_single_broker(arguments[1]));
  DOHLE_ASSIGN(const ServerConfig config, read_server_config({arguments[1]}));
  if (command == "format") return format(*files, config, arguments[1]);
  if (command == "address") return print(broker_address(config, false));
  DOHLE_ASSIGN(const std::string address, broker_address(config, true));
  const std::string other = guard_single_broker(zookeeper_of(config), address);
  return fail(Errc::kInvalidConfig, fmt::format("{} has the same zookeeper.connect. {}", other,
                                                kraft_instructions(environment_variables(), config.originals())));
}

}  // namespace

int run_container(const Arguments& arguments) {
  if (asks_for_help(arguments)) return print_usage(kUsage, arguments);
  const Result<int> done = run_container_step(arguments);
  return done ? *done : report_failure(done.error());
}

}  // namespace dohle::app
