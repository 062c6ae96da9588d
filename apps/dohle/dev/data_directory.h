// The data directory of `dohle dev`. It is the log directory of a single node, or has node-1, node-2 and so on.
// Its file dohle-dev.properties has `version` (1), `cluster.id` and `nodes`. That file is written before the nodes are
// formatted, so an interrupted first start can be repeated.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include <base/result.h>
#include <broker/config/server_config.h>
#include <runtime/file_system.h>

namespace dohle::app {

struct DevCluster {
  std::string id;
  int nodes = 1;
};

[[nodiscard]] Result<DevCluster> parse_dev_cluster(std::string_view text);
// Returns nothing if `directory` is missing or empty, and fails if it belongs to another program. Changes nothing.
[[nodiscard]] Result<std::optional<DevCluster>> read_dev_cluster(runtime::FileSystem& files,
                                                                 const std::string& directory);
[[nodiscard]] Result<> write_dev_cluster(runtime::FileSystem& files, const std::string& directory,
                                         const DevCluster& cluster);
// Formats the node's directories, unless one of them is formatted. Fails if one belongs to another program, or if
// the process has one node (`nodes`) and that names other controllers, whose cluster ID is unknown.
[[nodiscard]] Result<> format_if_new(runtime::FileSystem& files, const broker::config::ServerConfig& config,
                                     const std::string& cluster_id, int nodes);

}  // namespace dohle::app
