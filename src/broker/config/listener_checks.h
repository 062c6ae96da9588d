// Rules for adding and removing listeners while a node runs. Controller listeners and advertised ones are fixed by the
// file, because other nodes and clients know their addresses.
#pragma once

#include <base/result.h>
#include <broker/config/node_config.h>

namespace dohle::broker::config {

// Gives the fixed listeners their addresses and protocols from the file. `texts` has the dynamic settings, whose
// `listeners` and protocol map may have been stored before the file was edited.
void restore_fixed_listeners(const ServerConfig& file, TextMap& texts);

// Whether two dynamic configurations of a broker differ in `listeners` or in the protocol map.
[[nodiscard]] bool changes_listeners(const TextMap& before, const TextMap& after);

// kInvalidRequest if the change removes or moves a fixed listener, or changes the protocol of any listener.
[[nodiscard]] Result<> check_listener_change(const NodeConfig& before, const ServerConfig& after);

}  // namespace dohle::broker::config
