#include <broker/config/listeners.h>

#include <algorithm>
#include <array>
#include <set>

#include <base/ascii.h>
#include <fmt/format.h>

#include <broker/config/quorum.h>
#include <broker/config/value.h>
#include <security/ip_address.h>

namespace dohle::broker::config {
namespace {

// In the order of SecurityProtocol.
constexpr std::array<std::string_view, 4> kProtocolNames = {"PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"};

bool is_address(const Endpoint& e) { return e.host && security::IpAddress::parse(*e.host); }

// Endpoints that share a port: allowed only for exactly one IPv4 and one IPv6 address.
bool may_share(const std::vector<const Endpoint*>& same_port) {
  if (same_port.size() == 1) return true;
  if (same_port.size() != 2 || !is_address(*same_port[0]) || !is_address(*same_port[1])) return false;
  return same_port[0]->host->contains(':') != same_port[1]->host->contains(':');
}

std::unexpected<Error> bad(std::string_view key, std::string_view item, std::string_view why) {
  return fail(Errc::kInvalidConfig, fmt::format("'{}' in configuration {} is not allowed: {}", item, key, why));
}

Result<Endpoint> parse_endpoint(std::string_view key, std::string_view item, const ProtocolMap& protocols) {
  constexpr std::string_view kForm = "expected NAME://host:port";
  const auto scheme = item.rfind("://");
  const auto colon = item.rfind(':');
  if (scheme == std::string_view::npos || colon == scheme) return bad(key, item, kForm);
  Endpoint out;
  out.listener = ascii_upper(item.substr(0, scheme));
  if (trim(out.listener).empty()) return bad(key, item, "the listener has no name");
  const auto host = parse_host(item.substr(scheme + 3, colon - scheme - 3));
  const auto port = parse_number<std::int32_t>(item.substr(colon + 1));
  if (!host || !port) return bad(key, item, kForm);
  if (!host->empty()) out.host = host;
  out.port = *port;
  if (out.port < 0 || out.port > 65535) return bad(key, item, "a port must be a number from 0 to 65535");
  const auto protocol = protocols.find(out.listener);
  if (protocol == protocols.end()) {
    return bad(key, item, fmt::format("listener.security.protocol.map has no protocol for {}", out.listener));
  }
  out.protocol = protocol->second;
  return out;
}

Result<> check_distinct(std::string_view key, const std::vector<Endpoint>& endpoints, bool distinct_ports) {
  std::set<std::string> names;
  std::map<std::int32_t, std::vector<const Endpoint*>> by_port;
  for (const auto& endpoint : endpoints) {
    if (!names.insert(endpoint.listener).second) {
      return bad(key, endpoint.listener, "each listener must have a different name");
    }
    if (endpoint.port != 0) by_port[endpoint.port].push_back(&endpoint);
  }
  for (const auto& [port, same] : by_port) {
    if (distinct_ports && !may_share(same)) {
      return bad(key, std::to_string(port),
                 "each listener must have a different port, unless one has an IPv4 and the other an IPv6 address");
    }
  }
  return {};
}

}  // namespace

std::string_view to_string(SecurityProtocol protocol) { return kProtocolNames.at(static_cast<std::size_t>(protocol)); }

std::optional<SecurityProtocol> security_protocol(std::string_view name) {
  const auto* found = std::ranges::find(kProtocolNames, name);
  if (found == kProtocolNames.end()) return std::nullopt;
  return static_cast<SecurityProtocol>(found - kProtocolNames.begin());
}

Result<ProtocolMap> parse_protocol_map(std::string_view key, std::string_view text) {
  ProtocolMap out;
  for (const auto& item : split_map(text)) {
    const auto colon = item.rfind(':');
    if (colon == std::string::npos) return bad(key, item, "expected NAME:PROTOCOL");
    const std::string name = ascii_upper(trim(std::string_view(item).substr(0, colon)));
    const auto protocol = security_protocol(ascii_upper(trim(std::string_view(item).substr(colon + 1))));
    if (name.empty()) return bad(key, item, "the listener has no name");
    if (!protocol) return bad(key, item, "a protocol must be one of PLAINTEXT, SSL, SASL_PLAINTEXT, SASL_SSL");
    out.insert_or_assign(name, *protocol);
  }
  return out;
}

Result<std::vector<Endpoint>> parse_endpoints(std::string_view key, const std::vector<std::string>& items,
                                              const ProtocolMap& protocols, bool distinct_ports) {
  std::vector<Endpoint> out;
  for (const auto& item : items) {
    DOHLE_ASSIGN(auto endpoint, parse_endpoint(key, item, protocols));
    out.push_back(std::move(endpoint));
  }
  DOHLE_TRY(check_distinct(key, out, distinct_ports));
  return out;
}

std::vector<Endpoint> with_hosts(std::vector<Endpoint> endpoints, std::string_view canonical_host_name) {
  for (auto& endpoint : endpoints) {
    if (!endpoint.host || trim(*endpoint.host).empty()) endpoint.host = std::string(canonical_host_name);
  }
  return endpoints;
}

}  // namespace dohle::broker::config
