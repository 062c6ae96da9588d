// The value of max.connections.per.ip.overrides.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace dohle::broker::config {

struct AddressOverrides {
  // By address, as IpAddress::to_string() writes it. `localhost` stands for both loopback addresses.
  std::map<std::string, std::int32_t> limits;
  // The other hosts that are not addresses. They are not resolved.
  std::vector<std::string> host_names;
};

// Skips items that are not host:count, which ServerConfig rejects.
[[nodiscard]] AddressOverrides address_overrides(const std::string& text);

}  // namespace dohle::broker::config
