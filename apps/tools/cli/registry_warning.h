// The warning for a topic that gets schema validation although a broker has no Schema Registry.
#pragma once

#include <client/client_config.h>

#include "cli/tool.h"

namespace dohle::app {

// If `configs` turn on validation, names the brokers without a registry on standard error. Brokers accept such a topic,
// because a restore or a mirror may create it before the registry exists.
[[nodiscard]] Task<void> warn_of_brokers_without_registry(client::Admin& admin, client::Properties configs);

}  // namespace dohle::app
