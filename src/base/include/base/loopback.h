// Recognizes the hosts that traffic reaches without leaving the machine. No name is resolved.
#pragma once

#include <string_view>

#include <base/ascii.h>

namespace dohle {

// "localhost", "::1", or an IPv4 address that begins with 127.
[[nodiscard]] inline bool is_loopback(std::string_view host) {
  if (host.starts_with("127.")) return host.find_first_not_of("0123456789.") == std::string_view::npos;
  return host == "::1" || ascii_lower(host) == "localhost";
}

}  // namespace dohle
