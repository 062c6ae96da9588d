// The check that a setting which was meant to restrict users has an effect. No I/O.
#pragma once

#include <span>

#include <base/properties.h>
#include <base/result.h>
#include <console/config.h>

namespace dohle::console {

// Other unknown settings are left to the client. A cluster that has its own bootstrap.servers may be missing from
// `clusters`. Fails with kInvalidConfig, naming the key.
[[nodiscard]] Result<> check_protective_settings(const PropertyMap& settings, std::span<const ClusterConfig> clusters);

}  // namespace dohle::console
