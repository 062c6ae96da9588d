// A client's address in network order, as an Envelope carries it.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace dohle::metadata {

// 4 or 16 bytes. `host` is an address in digits; anything else yields 0.0.0.0, which no client has.
[[nodiscard]] std::vector<std::uint8_t> address_bytes(const std::string& host);

// Whether `host` is an address in digits.
[[nodiscard]] bool is_address(const std::string& host);

}  // namespace dohle::metadata
