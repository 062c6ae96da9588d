// dohle server, kafka-server-start.sh: a node from server.properties.
#include <algorithm>
#include <optional>
#include <utility>

#include <base/log.h>
#include <base/properties.h>
#include <base/settings_file.h>
#include <broker/config/properties.h>
#include <broker/config/server_config.h>
#include <fmt/format.h>
#include <runtime/live/system.h>
#include <storage/meta_properties.h>

#include "dohle/command.h"
#include "dohle/environment.h"
#include "dohle/server_process.h"
#include "tools/cli/config_providers.h"

namespace dohle::app {
namespace {

constexpr const char* kUsage =
    "USAGE: kafka-server-start.sh [-daemon] server.properties [--override property=value]*\n\n"
    "Starts a broker, a controller or both, as process.roles says. Format the log directories first with\n"
    "kafka-storage.sh. LOG_LEVEL (info, debug, warn, ...) and LOG_FORMAT (text, json) configure logging to standard\n"
    "error. With -daemon the log goes to LOG_DIR/kafkaServer.out, which is rotated after LOG_FILE_MAX_BYTES (10 MiB);\n"
    "the last LOG_FILE_COUNT (10) files are kept.\n";

// Scripts and test libraries wait for these words of Kafka's log.
void say_started(bool is_broker, std::optional<int> zookeeper_broker_id) {
  if (zookeeper_broker_id)
    log::info("server", "[KafkaServer id={}] started (kafka.server.KafkaServer)", *zookeeper_broker_id);
  if (is_broker) log::info("server", "Transitioning from RECOVERY to RUNNING");
  log::info("server", "Kafka Server started");
}

// With a relative path, missing data may only mean a wrong working directory, where formatting would create a second,
// empty cluster. This runs before the node creates its directories, so that such a start leaves nothing behind.
Result<> check_working_directory(const broker::config::ServerConfig& config) {
  const auto files = runtime::make_system_files();
  const auto is_unformatted = [&files](const std::string& directory) {
    const auto meta = storage::read_meta_properties(*files, directory);
    return !meta && meta.error().code == Errc::kNotFound;
  };
  const std::string path = config.metadata_log_dir();
  if (path.starts_with('/') || !is_unformatted(path) || !std::ranges::all_of(config.log_dirs(), is_unformatted)) {
    return {};
  }
  return fail(Errc::kNotFound,
              fmt::format("{} is not formatted. The path is relative to the working directory, {}. If you formatted it "
                          "from another directory, start the node there, or use an absolute path. For a new node, run "
                          "kafka-storage.sh format first.",
                          path, runtime::real_path(".").value_or("which no longer exists")));
}

// Whether the node has been in a KRaft cluster. Formatting writes only a snapshot at offset 0.
bool has_metadata_records(runtime::FileSystem& files, const std::string& directory) {
  const auto entries = files.list(runtime::join_path(directory, "__cluster_metadata-0"));
  return entries && std::ranges::any_of(*entries, [](const runtime::DirectoryEntry& entry) {
           return entry.name.ends_with(".log") && (entry.size > 0 || entry.name != "00000000000000000000.log");
         });
}

// Without migrated metadata, every partition of a ZooKeeper broker would become stray, and be deleted later. This runs
// before the node changes its directories, so that Kafka can still start on them.
Result<> check_zookeeper_migration(const broker::config::ServerConfig& config) {
  const auto files = runtime::make_system_files();
  for (const std::string& directory : config.log_dirs()) {
    const auto meta = storage::read_meta_properties(*files, directory);
    if (!meta || meta->version > 0 || has_metadata_records(*files, config.metadata_log_dir())) continue;
    return fail(Errc::kInvalidConfig,
                fmt::format("{} has the data of a ZooKeeper cluster, and there is no metadata log in {}. Nothing was "
                            "changed. Migrate the cluster to KRaft with Apache Kafka 3.9, or copy its topics with "
                            "`dohle mirror`. If it has been migrated, check metadata.log.dir, or start Kafka once more "
                            "so that it fetches the metadata log.",
                            directory, config.metadata_log_dir()));
  }
  return {};
}

}  // namespace

Result<> apply_overrides(PropertyMap& settings, std::span<const std::string> arguments) {
  for (std::size_t i = 0; i < arguments.size(); i += 2) {
    if (arguments[i] != "--override" || i + 1 == arguments.size()) {
      return fail(Errc::kInvalidConfig, "expected --override property=value, found '" + arguments[i] + "'");
    }
    DOHLE_TRY(broker::config::apply_override(settings, arguments[i + 1]));
  }
  return {};
}

Result<broker::config::ServerConfig> read_server_config(const Arguments& arguments) {
  DOHLE_ASSIGN(const std::string text, read_text_file(arguments.front()));
  auto properties = parse_java_properties(text);
  if (!properties) return fail(properties.error().code, arguments.front() + ": " + properties.error().message);
  if (const auto warning = misread_utf8_warning(text)) log::warn("config", "{}: {}", arguments.front(), *warning);
  DOHLE_TRY(apply_overrides(*properties, std::span(arguments).subspan(1)));
  auto resolved = resolve_variables(std::move(*properties));
  if (!resolved) return fail(resolved.error().code, arguments.front() + ": " + resolved.error().message);
  auto config = broker::config::ServerConfig::from(std::move(*resolved));
  if (!config) return fail(config.error().code, arguments.front() + ": " + config.error().message);
  DOHLE_TRY(broker::config::check_served(*config));
  return config;
}

int run_server(const Arguments& arguments) {
  if (arguments.empty() || asks_for_help(arguments)) return print_usage(kUsage, arguments);
  auto log_file = log_file_from_environment();
  if (!log_file) return report_failure(log_file.error());
  configure_log_from_environment();
  auto config = read_server_config(arguments);
  if (!config) return report_failure(config.error());
  if (const auto found = check_working_directory(*config); !found) return report_failure(found.error());
  if (const auto found = check_zookeeper_migration(*config); !found) return report_failure(found.error());
  log::info("broker", "Dohle {} is starting.", DOHLE_VERSION);
  for (const auto& warning : variables_without_effect()) log::warn("config", "{}", warning);
  for (const auto& warning : config->warnings()) log::warn("config", "{}", warning);
  for (const auto& setting : config->changed_settings()) log::info("config", "{}", setting);
  const bool is_broker = config->is_broker();
  const auto id = config->is_set("zookeeper.connect") ? std::optional(config->node_id()) : std::nullopt;
  return run_server_process({.nodes = {std::move(*config)},
                             .on_ready = [is_broker, id] { say_started(is_broker, id); },
                             .log_file = std::move(*log_file)});
}

}  // namespace dohle::app
