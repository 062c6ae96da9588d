#include "authentication/listener_settings.h"

#include <base/ascii.h>
#include <base/collections.h>
#include <fmt/format.h>
#include <tls/tls_context.h>

namespace dohle::broker {

using config::SecurityProtocol;

ListenerSettings::ListenerSettings(const config::ServerConfig& config, const std::string& listener) {
  const std::string prefix = fmt::format("listener.name.{}.", ascii_lower(listener));
  protocol_ = find_or(config.protocol_map(), listener, SecurityProtocol::kPlaintext);
  PropertyMap own;
  for (const auto& [key, value] : config.originals()) {
    const std::string lower = ascii_lower(key);
    const bool is_own = lower.starts_with(prefix);
    if (is_own) own.insert_or_assign(lower.substr(prefix.size()), value);
    if (!is_own && key.starts_with("listener.name.")) continue;
    if (lower.contains("sasl.") || lower.contains("ldap.") || lower.ends_with("connections.max.reauth.ms") ||
        lower.ends_with("principal.builder.class")) {
      sasl_.insert_or_assign(lower, value);
    }
    if (key.starts_with("ssl.")) tls_.emplace(key, value);
  }
  if (protocol_ == SecurityProtocol::kSaslSsl && !own.contains("ssl.client.auth")) {
    ignores_client_auth_ = config.values().get_string("ssl.client.auth") != "none";
    tls_.erase("ssl.client.auth");
  }
  for (const auto& [key, value] : own) {
    if (key.starts_with("ssl.")) tls_.insert_or_assign(key, value);
  }
  if (has_sasl()) tls_.erase("ssl.principal.alternative.name");
}

void ListenerSettings::hide_store_locations() { tls_.emplace(tls::kHideStoreLocations, "true"); }

bool ListenerSettings::has_tls() const {
  return protocol_ == SecurityProtocol::kSsl || protocol_ == SecurityProtocol::kSaslSsl;
}

bool ListenerSettings::has_sasl() const {
  return protocol_ == SecurityProtocol::kSaslPlaintext || protocol_ == SecurityProtocol::kSaslSsl;
}

}  // namespace dohle::broker
