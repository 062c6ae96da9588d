// What a node says about its configuration when it starts.
#include <algorithm>

#include <fmt/format.h>

#include <base/ascii.h>
#include <base/property_lists.h>
#include <broker/config/authorizer_settings.h>
#include <broker/config/module_settings.h>
#include <broker/config/node_config.h>
#include <broker/config/server_config.h>

#include "config/listener_prefix.h"
#include "config/misspelt_settings.h"
#include "config/remote_settings.h"

namespace dohle::broker::config {
namespace {

// Prefixes whose keys belong to plug-ins or to clients made inside the node.
bool passed_on(std::string_view key) {
  return std::ranges::any_of(std::initializer_list<std::string_view>{"config.providers.", "rsm.config.", "rlmm.config.",
                                                                     "audit.log.", "confluent.ssl.", "ldap.", "plain.ldap.",
                                                                     "sasl.jaas.config", "metric.reporters.", "ssl."},
                             [&](std::string_view prefix) { return key.starts_with(prefix); });
}

// A SASL setting may have the prefix of a mechanism after that of its listener.
bool is_prefixed_sasl_setting(std::string_view key) {
  const std::size_t at = key.find(".sasl.");
  return key.starts_with("listener.name.") && at != std::string_view::npos &&
         find_setting(Table::kServer, key.substr(at + 1)) != nullptr;
}

// Whether the setting is read with a listener's prefix. Any other has one value for the whole node.
bool is_per_listener(std::string_view name) {
  if (name.starts_with("sasl.mechanism.") || name == "sasl.server.max.receive.size") return false;
  return name.starts_with("ssl.") || name.starts_with("sasl.") || name.starts_with("ldap.") ||
         name == "principal.builder.class" || name == "connections.max.reauth.ms" || name == "max.connections" ||
         name == "max.connection.creation.rate";
}

// Warns of an entry that has no effect although its setting works. `name` is that of the setting.
std::optional<std::string> misuse_warning(std::string_view key, std::string_view name) {
  if (key == name || is_per_listener(name)) return std::nullopt;
  return fmt::format("configuration {} is ignored: {} cannot be set for a single listener", key, name);
}

}  // namespace

std::optional<std::string> dynamic_setting_warning(std::string_view key) {
  const std::string_view name = without_listener_prefix(key).value_or(key);
  const Setting* setting = find_setting(Table::kServer, name);
  if (setting == nullptr) {
    // The prefix may also name a mechanism, or a listener with dots.
    if (name != key || passed_on(key)) return std::nullopt;
    return fmt::format("configuration {} is not known and is ignored", key);
  }
  if (setting->effect == Effect::kLater) return fmt::format("ignoring settings that are not implemented: {}", key);
  if (setting->effect == Effect::kMoot) return fmt::format("ignoring settings that do not apply to Dohle: {}", key);
  return misuse_warning(key, name);
}

std::optional<std::string_view> without_listener_prefix(std::string_view key) {
  constexpr std::string_view kPrefix = "listener.name.";
  if (!key.starts_with(kPrefix)) return std::nullopt;
  key.remove_prefix(kPrefix.size());
  const auto dot = key.find('.');
  if (dot == std::string_view::npos) return std::nullopt;
  return key.substr(dot + 1);
}

std::vector<std::string> ServerConfig::warnings() const {
  std::vector<std::string> out;
  std::vector<std::string_view> later;
  std::vector<std::string_view> moot;
  for (const auto& [key, text] : originals_) {
    const std::string name = with_undotted_listener(*this, key);
    const std::string_view base = without_listener_prefix(name).value_or(name);
    const Setting* setting = find_setting(Table::kServer, base == name ? name : broker_synonyms(name, true).back());
    if (setting == nullptr) {
      if (passed_on(base) || is_prefixed_sasl_setting(key)) continue;
      out.push_back(fmt::format("configuration {} is not known and is ignored", key));
      continue;
    }
    // What says the default anyway is not worth a line.
    const auto given = parse_value(*setting, text);
    const auto standard = default_value(*setting);
    if (given && standard && *given == *standard) continue;
    if (setting->dynamic_only) {
      out.push_back(fmt::format("configuration {} is ignored in the file; set it with kafka-configs.sh", key));
    } else if (setting->effect == Effect::kWorks) {
      if (auto warning = misuse_warning(key, setting->name)) out.push_back(std::move(*warning));
    }
    if (setting->effect == Effect::kLater) later.push_back(key);
    if (setting->effect == Effect::kMoot) moot.push_back(key);
  }
  const auto remote = remote_storage_config(*this).value_or(std::nullopt);
  if (remote) moot.insert(moot.end(), remote->ignored.begin(), remote->ignored.end());
  if (!later.empty()) {
    out.push_back(fmt::format("ignoring settings that are not implemented: {}", fmt::join(later, ", ")));
  }
  if (!moot.empty()) {
    out.push_back(
        fmt::format("ignoring settings that do not apply to Dohle: {}",
                    fmt::join(moot, ", ")));
  }
  for (const std::string_view name : {"socket.receive.buffer.bytes", "socket.send.buffer.bytes"}) {
    constexpr std::int32_t kAmpleBytes = 1 << 20;
    const auto bytes = values_.get_int(name);
    if (bytes <= 0 || bytes >= kAmpleBytes) continue;
    out.push_back(fmt::format("{} is fixed at {} bytes, which limits throughput between zones and regions; remove it, "
                              "so that Linux sizes the buffer for each connection",
                              name, bytes));
  }
  const auto interval_ms = values_.get_int("broker.heartbeat.interval.ms");
  const auto session_ms = values_.get_int("broker.session.timeout.ms");
  if (std::int64_t{interval_ms} * 2 > session_ms) {
    out.push_back(
        fmt::format("broker.heartbeat.interval.ms ({}) is more than half of broker.session.timeout.ms ({}): brokers "
                    "may lose their lease",
                    interval_ms, session_ms));
  }
  if (const auto selector = values_.find_string("replica.selector.class"); selector && !prefers_near_replicas(*this)) {
    out.push_back(
        fmt::format("replica.selector.class is {}, which is not supported: clients read from leaders; the supported "
                    "class is org.apache.kafka.common.replica.RackAwareReplicaSelector",
                    *selector));
  }
  if (!controller_ && controller_listener_names().size() > 1) {
    out.push_back(fmt::format("only the first of controller.listener.names is used by a broker: {}",
                              controller_listener_names().front()));
  }
  return out;
}

std::vector<std::string> ServerConfig::changed_settings() const {
  std::vector<std::string> out;
  for (const Setting& setting : settings(Table::kServer)) {
    const Value& value = values_.get(setting.name);
    const auto standard = default_value(setting);
    if ((standard && value == *standard) || setting.name == "broker.id") continue;  // broker.id repeats node.id
    out.push_back(
        fmt::format("{}={}", setting.name, setting.sensitive() ? "(hidden)" : to_text(value).value_or("null")));
  }
  return out;
}

Result<> check_served(const ServerConfig& config) {
  // Dohle writes nothing to ZooKeeper. Its snapshots omit the migration's state, which Kafka's controllers need.
  const auto migrates = setting_text(config.originals(), "zookeeper.metadata.migration.enable");
  if (config.is_controller() && ascii_lower(trim(migrates)) == "true") {
    return fail(Errc::kInvalidConfig,
                "zookeeper.metadata.migration.enable=true is not supported: finalize the migration first, by "
                "restarting each Kafka controller without this setting");
  }
  for (const auto& [key, text] : config.originals()) DOHLE_TRY(check_spelling(config.values(), key, text));
  DOHLE_TRY(remote_storage_config(config));
  return check_authorizer(config);
}

}  // namespace dohle::broker::config
