// What a request that sets a connector's configuration does, for Connect and for the console. No I/O.
#pragma once

#include <string>

#include <base/json.h>
#include <base/properties.h>
#include <security/grants.h>

namespace dohle::security {

// The connector, and the topics and the group that the usual settings name. `stored` is the configuration in the
// worker's response, with its secrets hidden, or null. Only its harmless values enter the details: a value that was
// rejected may be a secret under the wrong name.
[[nodiscard]] ResourceUses connector_uses(const std::string& name, const PropertyMap& settings, const Json* stored);

}  // namespace dohle::security
