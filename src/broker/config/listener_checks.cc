#include "config/listener_checks.h"

#include <algorithm>
#include <string>

#include <fmt/format.h>

namespace dohle::broker::config {
namespace {

const Endpoint* find_listener(const std::vector<Endpoint>& endpoints, const std::string& name) {
  const auto found = std::ranges::find(endpoints, name, &Endpoint::listener);
  return found == endpoints.end() ? nullptr : &*found;
}

bool is_fixed_listener(const ServerConfig& file, const std::string& name) {
  return contains(file.controller_listener_names(), name) ||
         find_listener(file.advertised_broker_listeners(), name) != nullptr;
}

}  // namespace

std::vector<Endpoint> effective_listeners(const NodeConfig& node) {
  std::vector<Endpoint> out;
  for (const Endpoint& endpoint : node.from_file().listeners()) {
    if (is_fixed_listener(node.from_file(), endpoint.listener)) out.push_back(endpoint);
  }
  for (const Endpoint& endpoint : node.current().listeners()) {
    if (!is_fixed_listener(node.from_file(), endpoint.listener)) out.push_back(endpoint);
  }
  return out;
}

Result<> check_listener_change(const NodeConfig& before, const NodeConfig& after) {
  const auto& proposed = after.current().listeners();
  if (proposed == before.current().listeners()) return {};  // a stored value may remain
  for (const Endpoint& open : effective_listeners(before)) {
    const Endpoint* next = find_listener(proposed, open.listener);
    if (next != nullptr && next->protocol != open.protocol) {
      return fail(Errc::kInvalidConfig,
                  fmt::format("the security protocol of listener {} cannot change dynamically; add a listener with "
                              "another name",
                              open.listener));
    }
    const bool stays = next != nullptr && next->host == open.host && (next->port == open.port || next->port == 0);
    if (!stays && is_fixed_listener(before.from_file(), open.listener)) {
      return fail(Errc::kInvalidConfig,
                  fmt::format("listener {} is advertised, so it cannot change dynamically; edit the file and restart",
                              open.listener));
    }
  }
  return {};
}

}  // namespace dohle::broker::config
