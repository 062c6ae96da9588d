#include <client/client_config.h>

#include <base/ascii.h>
#include <base/config_keys.h>
#include <base/properties.h>
#include <base/property_lists.h>
#include <client/security_config.h>
#include <fmt/core.h>

#include "core/foreign_settings.h"
#include "core/setting_names.h"

namespace dohle::client {

namespace {

Result<runtime::Endpoint> parse_server(std::string_view text) {
  const auto colon = text.rfind(':');
  const auto bad = [&] {
    return fail(Errc::kInvalidConfig, fmt::format("Invalid url in bootstrap.servers: {}", text));
  };
  if (colon == std::string_view::npos || colon == 0) return bad();
  std::string_view host = text.substr(0, colon);
  if (const auto scheme = host.find("://"); scheme != std::string_view::npos) host.remove_prefix(scheme + 3);
  if (host.size() > 2 && host.front() == '[' && host.back() == ']') host = host.substr(1, host.size() - 2);
  const auto port = parse_number<std::uint16_t>(text.substr(colon + 1));
  if (!port || host.empty()) return bad();
  return runtime::Endpoint{std::string(host), *port};
}

ConfigKeys common_keys(ClientConfig& config, std::string& recovery) {
  return {
      config_key("client.id", config.client_id, "Identifies the client in logs and quotas."),
      config_key("client.rack", config.client_rack, "Selects a nearby replica to fetch from."),
      choice_key("metadata.recovery.strategy", recovery, {"none", "rebootstrap"}, "When no known node is reachable."),
      config_key("metadata.recovery.rebootstrap.trigger.ms", config.metadata_recovery_rebootstrap_trigger_ms, 0,
                 INT32_MAX, "Time without metadata before a rebootstrap."),
      config_key("metadata.max.age.ms", config.metadata_max_age_ms, 0, INT32_MAX, "Metadata refresh interval."),
      config_key("request.timeout.ms", config.request_timeout_ms, 0, INT32_MAX, "Time limit of one request."),
      config_key("default.api.timeout.ms", config.default_api_timeout_ms, 0, INT32_MAX, "Time limit of a call."),
      config_key("socket.connection.setup.timeout.ms", config.socket_connection_setup_timeout_ms, 0, INT32_MAX,
                 "Time limit for connecting."),
      config_key("retry.backoff.ms", config.retry_backoff_ms, 0, INT32_MAX, "First delay before a retry."),
      config_key("retry.backoff.max.ms", config.retry_backoff_max_ms, 0, INT32_MAX, "Longest delay before a retry."),
      config_key("reconnect.backoff.ms", config.reconnect_backoff_ms, 0, INT32_MAX, "First reconnect delay."),
      config_key("reconnect.backoff.max.ms", config.reconnect_backoff_max_ms, 0, INT32_MAX,
                 "Longest reconnect delay.")};
}

}  // namespace

SettingNames common_setting_names() {
  ClientConfig config;
  std::string recovery;
  return key_names(common_keys(config, recovery), {"bootstrap.servers", "bootstrap.controllers", "security.protocol"});
}

Result<std::vector<runtime::Endpoint>> parse_servers(std::string_view text) {
  std::vector<runtime::Endpoint> out;
  for (const std::string& one : list_items(text)) {
    DOHLE_ASSIGN(auto endpoint, parse_server(one));
    out.push_back(std::move(endpoint));
  }
  if (out.empty()) return fail(Errc::kInvalidConfig, "No resolvable bootstrap urls given in bootstrap.servers");
  return out;
}

Result<ClientConfig> ClientConfig::from(const Properties& given) {
  const Properties properties = translate_librdkafka(given);
  ClientConfig config;
  const std::string_view servers = setting_text(properties, "bootstrap.servers");
  const std::string_view controllers = setting_text(properties, "bootstrap.controllers");
  if (!servers.empty() && !controllers.empty()) {
    return fail(Errc::kInvalidConfig, "bootstrap.servers and bootstrap.controllers cannot both be set");
  }
  config.bootstrap_controllers = !controllers.empty();
  DOHLE_ASSIGN(config.bootstrap_servers, parse_servers(config.bootstrap_controllers ? controllers : servers));
  DOHLE_ASSIGN(config.security, load_security_config(properties));
  std::string recovery = "rebootstrap";
  DOHLE_TRY(read_keys(properties, common_keys(config, recovery), kKafkaWording));
  config.metadata_recovery_rebootstrap = recovery == "rebootstrap";
  return config;
}

}  // namespace dohle::client
