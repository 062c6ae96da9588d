// What kafka-storage shares with the other tools that work on a stopped node.
#pragma once

#include <string>

#include <broker/config/server_config.h>

#include "cli/tool.h"

namespace dohle::app {

// Reads a node's properties file, and resolves its config providers.
[[nodiscard]] Checked<broker::config::ServerConfig> load_server_config(const std::string& path);

}  // namespace dohle::app
