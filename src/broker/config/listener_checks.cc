#include "config/listener_checks.h"

#include <algorithm>
#include <array>
#include <string>

#include <base/collections.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <base/ascii.h>

namespace dohle::broker::config {
namespace {

constexpr std::string_view kListenersKey = "listeners";
constexpr std::string_view kProtocolMapKey = "listener.security.protocol.map";

bool is_fixed_listener(const ServerConfig& file, const std::string& name) {
  return contains(file.controller_listener_names(), name) ||
         find_by(file.advertised_broker_listeners(), &Endpoint::listener, name) != nullptr;
}

}  // namespace

void restore_fixed_listeners(const ServerConfig& file, TextMap& texts) {
  if (const auto listeners = texts.find(kListenersKey); listeners != texts.end()) {
    const auto name_of = [](const std::string& item) { return ascii_upper(item.substr(0, item.rfind("://"))); };
    auto items = split_list(listeners->second);
    for (const std::string& item : file.values().get_list(kListenersKey)) {
      if (!is_fixed_listener(file, name_of(item))) continue;
      const auto stored = std::ranges::find(items, name_of(item), name_of);
      (stored == items.end() ? items.emplace_back() : *stored) = item;
    }
    listeners->second = fmt::format("{}", fmt::join(items, ","));
  }
  const auto map = texts.find(kProtocolMapKey);
  if (map == texts.end()) return;
  const auto stored = parse_protocol_map(kProtocolMapKey, map->second);
  for (const auto& [name, protocol] : file.protocol_map()) {
    if (!stored || !is_fixed_listener(file, name) || (stored->contains(name) && stored->at(name) == protocol)) continue;
    auto items = split_map(map->second);
    items.push_back(fmt::format("{}:{}", name, to_string(protocol)));  // the last entry for a name counts
    map->second = fmt::format("{}", fmt::join(items, ","));
  }
}

bool changes_listeners(const TextMap& before, const TextMap& after) {
  return std::ranges::any_of(std::array{kListenersKey, kProtocolMapKey}, [&](std::string_view key) {
    return before.contains(key) != after.contains(key) || find_or(before, key) != find_or(after, key);
  });
}

Result<> check_listener_change(const NodeConfig& before, const ServerConfig& after) {
  for (const Endpoint& open : before.current().listeners()) {
    const Endpoint* next = find_by(after.listeners(), &Endpoint::listener, open.listener);
    if (next != nullptr && next->protocol != open.protocol) {
      return fail(Errc::kInvalidRequest,
                  fmt::format("the security protocol of listener {} cannot change dynamically; add a listener with "
                              "another name",
                              open.listener));
    }
    const bool stays = next != nullptr && next->host == open.host && (next->port == open.port || next->port == 0);
    if (!stays && is_fixed_listener(before.from_file(), open.listener)) {
      return fail(Errc::kInvalidRequest,
                  fmt::format("listener {} is advertised, so it cannot change dynamically; edit the file and restart",
                              open.listener));
    }
  }
  return {};
}

}  // namespace dohle::broker::config
