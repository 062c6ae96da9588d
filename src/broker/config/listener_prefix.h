// Settings whose keys have the prefix of a listener.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <variant>

#include <base/ascii.h>
#include <broker/config/server_config.h>

namespace dohle::broker::config {

// `key` with underscores for the dots in the name of its listener, so that without_listener_prefix() can split it.
[[nodiscard]] inline std::string with_undotted_listener(const ServerConfig& config, std::string key) {
  const std::string upper = ascii_upper(key);
  const std::string prefix = "LISTENER.NAME.";
  for (const auto& [listener, protocol] : config.protocol_map()) {
    if (!upper.starts_with(prefix + listener + '.')) continue;
    const auto name = key.begin() + std::ssize(prefix);
    std::replace(name, name + std::ssize(listener), '.', '_');
  }
  return key;
}

// The integer values of the setting `name` that have a listener's prefix, by listener. Fails if one is invalid.
[[nodiscard]] inline Result<std::map<std::string, std::int32_t>> integers_by_listener(const ServerConfig& config,
                                                                                      std::string_view name) {
  std::map<std::string, std::int32_t> out;
  for (const auto& [key, text] : config.originals()) {
    if (!key.ends_with(name)) continue;
    for (const Endpoint& endpoint : config.listeners()) {
      if (ascii_upper(key) != "LISTENER.NAME." + endpoint.listener + '.' + ascii_upper(name)) continue;
      const auto value = parse_value(*find_setting(Table::kServer, name), text);
      if (!value) return fail(Errc::kInvalidConfig, key + ": " + value.error().message);
      out.insert_or_assign(endpoint.listener, std::get<std::int32_t>(*value));
    }
  }
  return out;
}

}  // namespace dohle::broker::config
