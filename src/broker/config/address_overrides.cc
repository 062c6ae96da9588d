#include "config/address_overrides.h"

#include <charconv>
#include <string_view>

#include <base/ascii.h>
#include <broker/config/value.h>
#include <security/ip_address.h>

namespace dohle::broker::config {

AddressOverrides address_overrides(const std::string& text) {
  AddressOverrides out;
  for (const auto& item : split_list(text)) {
    const auto colon = item.rfind(':');
    std::int32_t count = 0;
    if (colon == std::string::npos) continue;
    if (std::from_chars(item.data() + colon + 1, item.data() + item.size(), count).ec != std::errc()) continue;
    std::string_view host = trim(std::string_view(item).substr(0, colon));
    if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
    if (const auto address = security::IpAddress::parse(host)) {
      out.limits.insert_or_assign(address->to_string(), count);
    } else if (ascii_lower(host) == "localhost") {
      out.limits.emplace("127.0.0.1", count);
      out.limits.emplace("0:0:0:0:0:0:0:1", count);
    } else {
      out.by_host.insert_or_assign(std::string(host), count);
    }
  }
  return out;
}

}  // namespace dohle::broker::config
