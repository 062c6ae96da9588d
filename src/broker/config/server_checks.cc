#include "config/server_checks.h"

#include <algorithm>

#include <base/ascii.h>
#include <base/collections.h>
#include <broker/config/node_config.h>
#include <fmt/format.h>

#include "config/listener_prefix.h"

namespace dohle::broker::config {
namespace {

std::string names(const std::vector<Endpoint>& endpoints) {
  return fmt::format("{}", fmt::join(to_vector(endpoints, &Endpoint::listener), ", "));
}

bool has(const std::vector<Endpoint>& endpoints, std::string_view listener) {
  return std::ranges::find(endpoints, listener, &Endpoint::listener) != endpoints.end();
}

Result<> check_log(const ServerConfig& config) {
  const Values& v = config.values();
  if (v.get_int("node.id") != v.get_int("broker.id")) {
    return invalid("node.id is {} and broker.id is {}; they must be the same, and node.id alone is enough",
                   v.get_int("node.id"), v.get_int("broker.id"));
  }
  const auto topic_default = [&v](std::string_view name) {
    return std::get<std::int64_t>(*inherited_value(*find_setting(Table::kTopic, name), v));
  };
  if (const auto ms = topic_default("segment.ms"); ms < 1) return must_be("log.roll.ms", ms, "at least 1");
  if (const auto ms = topic_default("segment.jitter.ms"); ms < 0) {
    return must_be("log.roll.jitter.ms", ms, "at least 0");
  }
  if (topic_default("retention.ms") == 0) return must_be("log.retention.ms", 0, "-1 for no limit, or at least 1");
  if (config.log_dirs().empty()) return invalid("log.dirs and log.dir name no directory; at least one is required");
  const std::int32_t cleaner_threads = std::max(v.get_int("log.cleaner.threads"), 1);  // 0 is a valid value
  if (v.get_long("log.cleaner.dedupe.buffer.size") / cleaner_threads <= 1024 * 1024) {
    return must_be("log.cleaner.dedupe.buffer.size", v.get_long("log.cleaner.dedupe.buffer.size"),
                   fmt::format("more than 1048576 for each of the {} log.cleaner.threads", cleaner_threads));
  }
  return {};
}

Result<> check_limits(const ServerConfig& config) {
  const Values& v = config.values();
  const auto wait_ms = v.get_int("replica.fetch.wait.max.ms");
  for (const std::string_view limit : {"replica.socket.timeout.ms", "replica.lag.time.max.ms"}) {
    if (wait_ms > *v.find_integer(limit)) {
      return must_be("replica.fetch.wait.max.ms", wait_ms, "at most", limit, *v.find_integer(limit));
    }
  }
  const auto queued = v.get_long("queued.max.request.bytes");
  if (queued > 0 && queued < v.get_int("socket.request.max.bytes")) {
    return must_be("queued.max.request.bytes", queued, "at least", "socket.request.max.bytes",
                   v.get_int("socket.request.max.bytes"));
  }
  if (v.get_int("max.connections.per.ip") == 0 && v.get_string("max.connections.per.ip.overrides").empty()) {
    return invalid(
        "'0' for configuration max.connections.per.ip is only allowed with max.connections.per.ip.overrides");
  }
  const auto idle_ms = v.get_long("connections.max.idle.ms");
  const auto delay_ms = v.get_int("connection.failed.authentication.delay.ms");
  if (idle_ms >= 0 && delay_ms >= idle_ms) {
    return must_be("connection.failed.authentication.delay.ms", delay_ms, "less than", "connections.max.idle.ms",
                   idle_ms);
  }
  if (!contains(v.get_list("group.coordinator.rebalance.protocols"), "classic")) {
    return invalid("configuration group.coordinator.rebalance.protocols must contain classic");
  }
  return {};
}

Result<> check_connection_overrides(const ServerConfig& config) {
  constexpr std::string_view kKey = "max.connections.per.ip.overrides";
  for (const auto& item : split_map(config.values().get_string(kKey))) {
    const auto colon = item.rfind(':');
    const auto digits = colon == std::string::npos ? std::string() : item.substr(colon + 1);
    const bool number =
        !digits.empty() && digits.size() < 10 && digits.find_first_not_of("0123456789") == std::string::npos;
    if (colon == 0 || !number) return must_be(kKey, item, "address:count");
  }
  return {};
}

Result<> check_quorum(const ServerConfig& config) {
  if (config.voters().empty() && config.quorum_bootstrap_servers().empty()) {
    return invalid(
        "neither controller.quorum.bootstrap.servers nor controller.quorum.voters names a controller; one of them "
        "must");
  }
  const bool voter = config.voters().contains(config.node_id());
  if (config.is_controller() && !config.voters().empty() && !voter) {
    return invalid("node.id {} is not in controller.quorum.voters, but process.roles contains controller",
                   config.node_id());
  }
  if (!config.is_controller() && voter) {
    return invalid("node.id {} is in controller.quorum.voters, but process.roles does not contain controller",
                   config.node_id());
  }
  if (!config.is_controller() && config.values().get_bool("controller.quorum.auto.join.enable")) {
    return invalid(
        "'true' for configuration controller.quorum.auto.join.enable is only allowed when process.roles contains "
        "controller");
  }
  return {};
}

Result<> check_controller_listeners(const ServerConfig& config) {
  const auto& controller_names = config.controller_listener_names();
  if (!config.is_controller()) {
    if (controller_names.empty())
      return invalid("configuration controller.listener.names must name at least one listener");
    for (const auto& name : controller_names) {
      if (has(config.listeners(), name)) {
        return invalid(
            "'{}' is in listeners and in controller.listener.names, but process.roles does not contain controller",
            name);
      }
      if (!config.protocol_map().contains(ascii_upper(name))) {
        return invalid("'{}' in controller.listener.names has no protocol in listener.security.protocol.map", name);
      }
    }
    return {};
  }
  if (config.advertised_controller_listeners().empty()) {
    return invalid(
        "controller.listener.names must contain a name that is in listeners when process.roles contains controller");
  }
  for (const auto& name : controller_names) {
    if (!has(config.listeners(), name)) {
      return invalid("'{}' in controller.listener.names is not allowed; valid values are the names in listeners: {}",
                     name, names(config.listeners()));
    }
  }
  if (!config.is_broker()) {
    if (config.advertised_controller_listeners().size() != config.listeners().size()) {
      return invalid(
          "listeners may contain only names from controller.listener.names when process.roles is controller");
    }
    if (!config.values().is_null("inter.broker.listener.name") &&
        contains(controller_names, config.inter_broker_listener())) {
      return invalid(
          "controller.listener.names must not contain inter.broker.listener.name when process.roles is controller");
    }
  }
  return {};
}

Result<> check_broker_listeners(const ServerConfig& config) {
  const auto& advertised = config.advertised_broker_listeners();
  if (config.is_broker()) {
    if (advertised.empty())
      return invalid("a broker needs a listener that is advertised and not in controller.listener.names");
    if (!has(advertised, config.inter_broker_listener())) {
      return invalid(
          "'{}' for configuration inter.broker.listener.name is not allowed; valid values are the advertised "
          "listeners: {}",
          config.inter_broker_listener(), names(advertised));
    }
    for (const auto& endpoint : advertised) {
      if (!has(config.listeners(), endpoint.listener)) {
        return invalid("'{}' in advertised.listeners is not allowed; valid values are the names in listeners: {}",
                       endpoint.listener, names(config.listeners()));
      }
    }
  }
  const auto meta = [](const Endpoint& e) { return e.host == "0.0.0.0"; };
  if (std::ranges::any_of(advertised, meta) || std::ranges::any_of(config.advertised_controller_listeners(), meta)) {
    return invalid(
        "advertised.listeners must not contain 0.0.0.0, which clients cannot connect to; set it to an address clients "
        "can reach");
  }
  return {};
}

Result<> check_cordoned(const ServerConfig& config) {
  const auto& cordoned = config.values().get_list("cordoned.log.dirs");
  if (!config.is_broker()) return {};
  if (contains(cordoned, "*")) {
    if (cordoned.size() > 1)
      return invalid("configuration cordoned.log.dirs contains * and other names; * must be the only entry");
    return {};
  }
  for (const auto& dir : cordoned) {
    if (!contains(config.log_dirs(), dir)) {
      return invalid(
          "'{}' in configuration cordoned.log.dirs is not allowed; valid values are the directories in log.dirs", dir);
    }
  }
  return {};
}

}  // namespace

Result<> check_across(const ServerConfig& config) {
  DOHLE_TRY(check_log(config));
  DOHLE_TRY(check_limits(config));
  DOHLE_TRY(check_groups(config.values()));
  DOHLE_TRY(check_connection_overrides(config));
  DOHLE_TRY(integers_by_listener(config, "max.connections"));
  DOHLE_TRY(integers_by_listener(config, "max.connection.creation.rate"));
  DOHLE_TRY(check_quorum(config));
  DOHLE_TRY(check_controller_listeners(config));
  DOHLE_TRY(check_broker_listeners(config));
  return check_cordoned(config);
}

}  // namespace dohle::broker::config
