#include "dohle/dev/data_directory.h"

#include <algorithm>
#include <array>
#include <sstream>
#include <vector>

#include <base/ascii.h>
#include <base/properties.h>
#include <base/property_lists.h>
#include <fmt/format.h>
#include <metadata/storage_format.h>
#include <runtime/live/system.h>
#include <storage/meta_properties.h>

#include "dohle/dev/options.h"
#include "tools/storage/storage.h"

namespace dohle::app {
namespace {

constexpr std::string_view kDevClusterFile = "dohle-dev.properties";

bool is_formatted(runtime::FileSystem& files, const std::string& directory) {
  return files.exists(runtime::join_path(directory, storage::kMetaPropertiesFile));
}

Result<> require_unused(runtime::FileSystem& files, const std::string& directory) {
  // Those of a new file system, of an interrupted format, and of `make cluster`, which shares ./data with `make run`.
  constexpr std::array<std::string_view, 4> kHarmless{"lost+found", "__cluster_metadata-0", "cluster",
                                                      "secure-cluster"};
  if (!files.exists(directory)) return {};
  const auto entries = files.list(directory);
  if (!entries) return fail(entries.error().code, entries.error().message + "; choose another directory for the data");
  for (const runtime::DirectoryEntry& entry : *entries) {
    const bool is_harmless = entry.is_directory
                                 ? std::ranges::count(kHarmless, entry.name) > 0
                                 : entry.name.starts_with('.') || entry.name.starts_with(kDevClusterFile);
    if (is_harmless) continue;
    return fail(Errc::kAlreadyExists,
                fmt::format("{} has files of another program, such as {}; choose a new or empty directory for the data",
                            directory, entry.name));
  }
  return {};
}

bool is_only_controller(const broker::config::ServerConfig& config) {
  if (!config.is_controller()) return false;
  if (config.voters().empty()) return config.quorum_bootstrap_servers().size() <= 1;
  return config.voters().size() == 1 && config.voters().contains(config.node_id());
}

}  // namespace

Result<DevCluster> parse_dev_cluster(std::string_view text) {
  DOHLE_ASSIGN(const PropertyMap values, parse_java_properties(text));
  if (setting_text(values, "version") != "1") return fail(Errc::kUnsupported, "its version is not 1");
  DevCluster out{.id = std::string(setting_text(values, "cluster.id")),
                 .nodes = dohle::parse_number<int>(setting_text(values, "nodes")).value_or(0)};
  if (out.id.empty() || out.nodes < 1 || out.nodes > kMaxDevNodes) {
    return fail(Errc::kMalformed, "cluster.id or nodes is missing or invalid");
  }
  return out;
}

Result<std::optional<DevCluster>> read_dev_cluster(runtime::FileSystem& files, const std::string& directory) {
  if (const std::string path = runtime::join_path(directory, kDevClusterFile); files.exists(path)) {
    DOHLE_ASSIGN(const std::string text, runtime::read_file(files, path));
    const auto cluster = parse_dev_cluster(text);
    if (cluster) return std::optional(*cluster);
    return fail(cluster.error().code,
                fmt::format("cannot read {}: {}; use the release that wrote it, or another directory", path,
                            cluster.error().message));
  }
  // Without that node's settings, the default retention could delete records that it was configured to keep.
  if (is_formatted(files, directory)) {
    return fail(Errc::kAlreadyExists, directory +
                                          " belongs to a node with its own settings; pass its server.properties with "
                                          "--config instead, or choose a new directory");
  }
  DOHLE_TRY(require_unused(files, directory));
  return std::optional<DevCluster>();
}

Result<> write_dev_cluster(runtime::FileSystem& files, const std::string& directory, const DevCluster& cluster) {
  DOHLE_TRY(files.create_directories(directory));
  return runtime::write_file_atomically(files, runtime::join_path(directory, kDevClusterFile),
                                        fmt::format("version=1\ncluster.id={}\nnodes={}\n", cluster.id, cluster.nodes));
}

Result<> format_if_new(runtime::FileSystem& files, const broker::config::ServerConfig& config,
                       const std::string& cluster_id, int nodes) {
  std::vector<std::string> directories = config.log_dirs();
  directories.push_back(config.metadata_log_dir());
  if (std::ranges::any_of(directories, [&](const auto& directory) { return is_formatted(files, directory); }))
    return {};
  if (nodes == 1 && !is_only_controller(config)) {
    return fail(
        Errc::kInvalidConfig,
        "this node is not its cluster's only controller; format it with kafka-storage.sh and that cluster's ID first");
  }
  for (const std::string& directory : directories) DOHLE_TRY(require_unused(files, directory));
  const auto random = runtime::make_system_random();
  const auto clock = runtime::make_system_clock();
  std::ostringstream progress;
  std::ostringstream errors;
  metadata::StorageTool tool{files, *random, *clock, progress, errors};
  metadata::FormatOptions options;
  options.cluster_id = cluster_id;
  options.standalone = config.voters().empty();
  if (tool.format(storage_settings(config), options) == 0) return {};
  return fail(Errc::kIo, std::string(trimmed_setting(errors.str())));
}

}  // namespace dohle::app
