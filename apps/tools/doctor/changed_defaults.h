// The defaults of a node that have changed since the previous release. No I/O.
#pragma once

#include <string>
#include <vector>

#include <broker/config/server_config.h>

namespace dohle::app {

// One sentence for each changed default that applies to the node's roles and that `config` does not set. It names the
// setting that keeps the previous behaviour, if there is one, as the first table of docs/UPGRADING.md does.
[[nodiscard]] std::vector<std::string> changed_defaults_in_effect(const broker::config::ServerConfig& config);

}  // namespace dohle::app
