// Rules for adding and removing listeners while a node runs. Controller listeners and advertised ones are fixed by the
// file, because other nodes and clients know their addresses.
#pragma once

#include <vector>

#include <base/result.h>
#include <broker/config/node_config.h>

namespace dohle::broker::config {

// The fixed listeners as the file has them, and the others as the dynamic settings have them.
[[nodiscard]] std::vector<Endpoint> effective_listeners(const NodeConfig& node);

// kInvalidConfig if the change removes or moves a fixed listener, or changes the protocol of any listener.
[[nodiscard]] Result<> check_listener_change(const NodeConfig& before, const NodeConfig& after);

}  // namespace dohle::broker::config
