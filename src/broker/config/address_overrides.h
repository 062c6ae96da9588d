// The value of max.connections.per.ip.overrides.
#pragma once

#include <cstdint>
#include <map>
#include <string>

namespace dohle::broker::config {

struct AddressOverrides {
  // By address, as IpAddress::to_string() writes it. `localhost` stands for both loopback addresses.
  std::map<std::string, std::int32_t> limits;
  std::map<std::string, std::int32_t> by_host;  // the other hosts that are not addresses
};

// Skips items that are not host:count, which ServerConfig rejects.
[[nodiscard]] AddressOverrides address_overrides(const std::string& text);

}  // namespace dohle::broker::config
