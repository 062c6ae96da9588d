// A client's address in network order, as an Envelope carries it.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include <security/ip_address.h>

namespace dohle::metadata {

// 4 or 16 bytes. `host` is an address in digits; anything else yields 0.0.0.0, which no client has.
[[nodiscard]] inline std::vector<std::uint8_t> address_bytes(const std::string& host) {
  const auto address = security::IpAddress::parse(host);
  if (!address) return {0, 0, 0, 0};
  return {address->bytes().begin(), address->bytes().end()};
}

}  // namespace dohle::metadata
