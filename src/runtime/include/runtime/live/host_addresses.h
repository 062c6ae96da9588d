// Name resolution for settings that name hosts.
#pragma once

#include <string>
#include <vector>

#include <base/result.h>

namespace dohle::runtime {

// The IP addresses of `host`, a name or an address; kNotFound says why it has none. Blocks while name servers respond.
[[nodiscard]] Result<std::vector<std::string>> addresses_of_host(const std::string& host);

}  // namespace dohle::runtime
