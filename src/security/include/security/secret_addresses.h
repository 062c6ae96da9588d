// Keeps a connector's secret from following an edited address, for Connect and for the console. No I/O.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include <base/properties.h>

namespace dohle::security {

// The name of a setting that differs between `before` and `after`, and may decide where the setting `secret` is sent:
// a URL, host, port or server list, or the connector's class. The secret of a converter, a transform or a client
// override depends only on the settings with the same prefix.
[[nodiscard]] std::optional<std::string> changed_address(std::string_view secret, const PropertyMap& before,
                                                         const PropertyMap& after);

}  // namespace dohle::security
