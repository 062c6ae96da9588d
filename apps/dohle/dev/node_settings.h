// The settings of the nodes of `dohle dev`. No I/O.
#pragma once

#include <cstdint>
#include <string>

#include <base/properties.h>
#include <base/result.h>
#include <broker/config/server_config.h>

#include "dohle/dev/options.h"

namespace dohle::app {

// The replication factor of all topics.
[[nodiscard]] int dev_replicas(int nodes);

struct DevLayout {
  int nodes = 1;
  std::string directory;
  // On 127.0.0.1. Nodes in one process fail together, so only the first is a controller.
  std::uint16_t controller_port = 0;
};

// The settings of node `id`, which counts from 1, without --config.
[[nodiscard]] Result<PropertyMap> generated_node_settings(const DevOptions& options, const DevLayout& layout, int id);
// The settings with --config. A listener without a host gets --host, by default 127.0.0.1.
[[nodiscard]] PropertyMap configured_node_settings(const DevOptions& options, const broker::config::ServerConfig& file);
// Adds what the other servers and the sample need, unless it is set. `registry_url` may be empty.
void add_platform_settings(const DevOptions& options, const std::string& registry_url, PropertyMap& settings);

// The listener whose address is printed and which the other servers use. kUnsupported if all are secured.
[[nodiscard]] Result<broker::config::Endpoint> client_listener(const broker::config::ServerConfig& config);
// Whether it has no authentication, and an address that other hosts may reach.
[[nodiscard]] bool is_exposed(const broker::config::Endpoint& listener);

}  // namespace dohle::app
