#include <broker/config/server_config.h>

#include <algorithm>

#include <base/ascii.h>
#include <base/collections.h>
#include <fmt/format.h>

#include "config/server_checks.h"

namespace dohle::broker::config {
namespace {

constexpr std::string_view kNodeId = "node.id";
constexpr std::string_view kBrokerId = "broker.id";

// node.id and broker.id stand for each other.
void fill_synonyms(TextMap& properties) {
  const auto node = properties.find(kNodeId);
  const auto broker = properties.find(kBrokerId);
  if (node == properties.end() && broker != properties.end()) properties.emplace(kNodeId, broker->second);
  if (node != properties.end() && broker == properties.end()) properties.emplace(kBrokerId, node->second);
}

// Checked first: other settings are missing from such a file too, but this one explains why.
Result<> require_roles(const TextMap& properties) {
  if (properties.contains("process.roles")) return {};
  const bool zookeeper =
      std::ranges::any_of(properties, [](const auto& entry) { return entry.first.starts_with("zookeeper."); });
  return fail(Errc::kInvalidConfig,
              fmt::format("{}the configuration process.roles is required: set it to broker, controller or "
                          "broker,controller, as config/server.properties does{}",
                          zookeeper ? "ZooKeeper is not supported, and " : "",
                          zookeeper ? "; migrate existing data to KRaft with Apache Kafka 3.9 first" : ""));
}

// Directories are compared as text, with each other and with the paths in requests.
TextMap without_trailing_slashes(TextMap properties) {
  for (const char* name : {"log.dirs", "log.dir", "metadata.log.dir", "cordoned.log.dirs"}) {
    const auto at = properties.find(name);
    if (at == properties.end()) continue;
    std::vector<std::string> paths = split_list(trim(at->second));
    for (std::string& path : paths) {
      while (path.size() > 1 && path.ends_with('/')) path.pop_back();
    }
    at->second = to_text(paths).value_or("");
  }
  return properties;
}

bool encrypted_or_authenticated(std::string_view name) {
  const auto protocol = security_protocol(name);
  return protocol && *protocol != SecurityProtocol::kPlaintext;
}

}  // namespace

Result<ServerConfig> ServerConfig::from(TextMap properties) {
  DOHLE_TRY(require_roles(properties));
  fill_synonyms(properties);
  DOHLE_ASSIGN(auto values, Values::parse(Table::kServer, without_trailing_slashes(properties)));
  ServerConfig config(std::move(properties), std::move(values));
  DOHLE_TRY(config.read_roles());
  DOHLE_TRY(config.read_listeners());
  DOHLE_TRY(config.read_advertised());
  DOHLE_TRY(config.read_inter_broker());
  DOHLE_TRY(config.read_metrics_listener());
  DOHLE_TRY(check_across(config));
  return config;
}

Result<> ServerConfig::read_roles() {
  const auto& roles = values_.get_list("process.roles");
  broker_ = contains(roles, "broker");
  controller_ = contains(roles, "controller");
  DOHLE_ASSIGN(voters_, parse_voters(values_.get_list("controller.quorum.voters")));
  DOHLE_ASSIGN(bootstrap_, parse_host_ports(values_.get_list("controller.quorum.bootstrap.servers")));
  return {};
}

Result<> ServerConfig::read_listeners() {
  constexpr std::string_view kMap = "listener.security.protocol.map";
  DOHLE_ASSIGN(protocols_, parse_protocol_map(kMap, values_.get_string(kMap)));
  const auto& items = values_.get_list("listeners");
  if (!is_set(kMap)) {
    // Controller listeners speak PLAINTEXT without being told, as long as nothing speaks anything else.
    const bool secured = std::ranges::any_of(controller_listener_names(), encrypted_or_authenticated) ||
                         std::ranges::any_of(items, [](const std::string& item) {
                           return encrypted_or_authenticated(ascii_upper(item.substr(0, item.find(':'))));
                         });
    for (const auto& name : controller_listener_names()) {
      if (!secured) protocols_.emplace(name, SecurityProtocol::kPlaintext);
    }
  }
  DOHLE_ASSIGN(listeners_, parse_endpoints("listeners", items, protocols_, true));
  return {};
}

Result<> ServerConfig::read_advertised() {
  constexpr std::string_view kAdvertised = "advertised.listeners";
  std::vector<Endpoint> given;
  const bool set = !values_.is_null(kAdvertised);
  if (set) {
    DOHLE_ASSIGN(given, parse_endpoints(kAdvertised, values_.get_list(kAdvertised), protocols_, false));
  }
  for (const auto& endpoint : set ? given : listeners_) {
    if (!contains(controller_listener_names(), endpoint.listener)) advertised_broker_.push_back(endpoint);
  }
  bool first = true;
  for (const auto& name : controller_listener_names()) {
    if (auto endpoint = advertised_controller(name, given, first))
      advertised_controller_.push_back(std::move(*endpoint));
    first = false;
  }
  return {};
}

std::optional<Endpoint> ServerConfig::advertised_controller(std::string_view name, const std::vector<Endpoint>& given,
                                                            bool first) const {
  const std::string listener = ascii_upper(name);
  if (!contains(controller_listener_names(), listener)) return std::nullopt;
  if (const Endpoint* advertised = find_by(given, &Endpoint::listener, listener)) return *advertised;
  const Endpoint* at = find_by(listeners_, &Endpoint::listener, listener);
  if (at == nullptr) return std::nullopt;
  Endpoint endpoint = *at;
  const bool wildcard = !endpoint.host || *endpoint.host == "0.0.0.0";
  const auto voter = voters_.find(node_id());
  if (first && wildcard && voter != voters_.end()) {
    endpoint.host = voter->second.host;
    endpoint.port = voter->second.port;
  } else if (endpoint.host == "0.0.0.0") {
    endpoint.host.reset();  // the canonical host name takes its place
  }
  return endpoint;
}

Result<> ServerConfig::read_inter_broker() {
  constexpr std::string_view kName = "inter.broker.listener.name";
  constexpr std::string_view kProtocol = "security.inter.broker.protocol";
  if (values_.is_null(kName)) {
    inter_broker_listener_ = values_.get_string(kProtocol);
    return {};
  }
  if (is_set(kProtocol))
    return fail(Errc::kInvalidConfig, fmt::format("only one of {} and {} may be set", kName, kProtocol));
  inter_broker_listener_ = ascii_upper(values_.get_string(kName));
  if (!protocols_.contains(inter_broker_listener_)) {
    return must_be(kName, inter_broker_listener_, "a name in listener.security.protocol.map");
  }
  return {};
}

Result<> ServerConfig::read_metrics_listener() {
  const auto& text = values_.get_string("metrics.listener");
  if (text.empty()) return {};
  const std::string address = text.substr(metrics_use_https() ? text.find("://") + 3 : 0);
  const auto parsed = parse_host_port(address);
  if (!parsed || address.contains("://")) {
    return must_be("metrics.listener", text, "host:port");
  }
  metrics_listener_ = *parsed;
  return {};
}

const std::vector<std::string>& ServerConfig::log_dirs() const {
  return values_.get_list(values_.is_null("log.dirs") ? "log.dir" : "log.dirs");
}

std::string ServerConfig::metadata_log_dir() const {
  return values_.find_string("metadata.log.dir").value_or(log_dirs().front());
}

const std::vector<std::string>& ServerConfig::controller_listener_names() const {
  return values_.get_list("controller.listener.names");
}

std::vector<Endpoint> ServerConfig::broker_listeners() const {
  std::vector<Endpoint> out = listeners_;
  std::erase_if(out, [&](const Endpoint& e) { return contains(controller_listener_names(), e.listener); });
  return out;
}

std::vector<Endpoint> ServerConfig::controller_listeners() const {
  std::vector<Endpoint> out = listeners_;
  std::erase_if(out, [&](const Endpoint& e) { return !contains(controller_listener_names(), e.listener); });
  return out;
}

}  // namespace dohle::broker::config
