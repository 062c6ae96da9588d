#include "security/client_address.h"

#include <security/ip_address.h>

namespace dohle::metadata {

std::vector<std::uint8_t> address_bytes(const std::string& host) {
  const auto address = security::IpAddress::parse(host);
  if (!address) return {0, 0, 0, 0};
  return {address->bytes().begin(), address->bytes().end()};
}

bool is_address(const std::string& host) { return security::IpAddress::parse(host).has_value(); }

}  // namespace dohle::metadata
