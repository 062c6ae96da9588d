// kafka-storage: formats log directories and says what is in them.
#include "storage/storage.h"

#include <iostream>

#include <broker/config/server_config.h>
#include <fmt/core.h>
#include <metadata/storage_format.h>
#include <runtime/live/system.h>
#include <base/properties.h>

#include "cli/config_providers.h"
#include "cli/subcommands.h"
#include "cli/tool.h"
#include "tools.h"

namespace dohle::app {

using broker::config::ServerConfig;

namespace {

SubcommandParser parser() {
  const Argument config{"config", 'c', Takes::kText, "The properties of the node.", false, true};
  const Argument release{"release-version", 'r', Takes::kText,
                         "The release version that determines the feature levels."};
  return {"kafka-storage",
          "The Kafka storage tool.",
          {},
          {{"info", "Get information about the Kafka log directories on this node.", {config}, {}},
           {"format",
            "Format the Kafka log directories on this node.",
            {config,
             {"cluster-id", 't', Takes::kText, "The id of the cluster, from random-uuid.", false, true},
             {"add-scram", 'S', Takes::kText, "An initial SCRAM credential.", true},
             {"ignore-formatted", 'g', Takes::kNothing, "Skip directories that are already formatted."},
             release,
             {"feature", 'f', Takes::kText, "name=level: the level of one feature.", true},
             {"standalone", 's', Takes::kNothing, "This node is the first voter of a new quorum."},
             {"no-initial-controllers", 'N', Takes::kNothing, "This node joins an existing quorum."},
             {"initial-controllers", 'I', Takes::kText, "id@host:port:directory,...: the voters of a new quorum."}},
            {{{"standalone", "no-initial-controllers", "initial-controllers"}}}},
           {"version-mapping", "Look up the corresponding features for a given metadata version.", {release}, {}},
           {"feature-dependencies",
            "Look up dependencies for a given feature version.",
            {{"feature", 'f', Takes::kText, "name=level: the feature to look up.", true, true}},
            {}},
           {"random-uuid", "Print a random UUID.", {}, {}}}};
}

metadata::FormatOptions format_options(const ParsedOptions& options) {
  metadata::FormatOptions out;
  out.cluster_id = options.text("cluster-id", "");
  out.release_version = options.text("release-version");
  out.features = options.all("feature");
  out.ignore_formatted = options.has("ignore-formatted");
  out.standalone = options.has("standalone");
  out.no_initial_controllers = options.has("no-initial-controllers");
  out.initial_controllers = options.text("initial-controllers");
  out.add_scram = options.all("add-scram");
  return out;
}

// Kafka's default directory is in /tmp, which systems empty at a restart or by age. It stays usable once formatted.
Result<> check_directory_is_chosen(runtime::FileSystem& files, const ServerConfig& config) {
  const std::string& directory = config.log_dirs().front();
  if (config.is_set("log.dirs") || config.is_set("log.dir") ||
      (!config.is_broker() && config.is_set("metadata.log.dir")) ||
      files.exists(runtime::join_path(directory, "meta.properties"))) {
    return {};
  }
  return fail(Errc::kInvalidConfig,
              fmt::format("log.dirs is not set, and the system may delete the files in its default, {0}. Set log.dirs "
                          "to a permanent directory, or to {0} if the data may be lost.",
                          directory));
}

Checked<int> execute(std::string_view command, const ParsedOptions& options) {
  const auto files = runtime::make_system_files();
  const auto random = runtime::make_system_random();
  const auto clock = runtime::make_system_clock();
  metadata::StorageTool tool{*files, *random, *clock, std::cout, std::cerr};
  if (command == "random-uuid") return tool.random_uuid();
  if (command == "version-mapping") return tool.version_mapping(options.text("release-version"));
  if (command == "feature-dependencies") return tool.feature_dependencies(options.all("feature"));
  DOHLE_ASSIGN(const auto config, load_server_config(options.text("config", "")));
  const metadata::StorageSettings settings = storage_settings(config);
  if (command == "info") return tool.info(settings);
  DOHLE_TRY(check_directory_is_chosen(*files, config));
  return tool.format(settings, format_options(options));
}

}  // namespace

metadata::StorageSettings storage_settings(const ServerConfig& config) {
  metadata::StorageSettings out;
  out.node_id = config.node_id();
  out.has_roles = config.is_broker() || config.is_controller();
  out.is_controller = config.is_controller();
  out.log_dirs = config.log_dirs();
  out.metadata_log_dir = config.metadata_log_dir();
  out.has_static_voters = !config.voters().empty();
  if (!config.controller_listener_names().empty()) out.controller_listener = config.controller_listener_names().front();
  const auto& controllers = config.advertised_controller_listeners();
  if (!controllers.empty()) {
    out.controller_host = controllers.front().host.value_or("");
    out.controller_port = static_cast<std::uint16_t>(controllers.front().port);
  }
  out.unstable_features = config.values().get_bool("unstable.feature.versions.enable");
  return out;
}

Checked<ServerConfig> load_server_config(const std::string& path) {
  DOHLE_ASSIGN(const auto text, load_text(path));
  DOHLE_ASSIGN(auto properties, parse_java_properties(text));
  DOHLE_ASSIGN(auto resolved, resolve_variables(std::move(properties)));
  return ServerConfig::from(std::move(resolved));
}

int run_storage(const Arguments& arguments) { return run_subcommand(parser(), arguments, execute); }

Result<std::unique_ptr<runtime::FileLock>> hold_directory(runtime::FileSystem& files,
                                                          const std::string& log_directory) {
  const std::string path = runtime::join_path(log_directory, ".lock");
  if (!files.exists(path)) return nullptr;
  auto held = files.lock(path);
  if (!held && held.error().code != Errc::kLocked) return nullptr;
  return held;
}

}  // namespace dohle::app
