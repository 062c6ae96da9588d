#include "options/jvm_network.h"

#include <string>

#include <base/ascii.h>
#include <base/property_lists.h>
#include <security/options.h>

#include "options/option_table.h"

namespace dohle::security {
namespace {

// `property` is javax.net.ssl.trustStore or .keyStore, and `setting` the prefix of the same store in Kafka.
void copy_jvm_store(const PropertyMap& system_properties, const std::string& property, const std::string& setting,
                    PropertyMap& ssl) {
  const std::string_view location = setting_text(system_properties, property);
  if (location.empty()) return;
  ssl[setting + ".location"] = location;
  ssl[setting + ".password"] = setting_text(system_properties, property + "Password");
  ssl[setting + ".type"] = setting_text(system_properties, property + "Type");
}

bool bypasses_proxy(const std::string& host, const PropertyMap& system_properties) {
  constexpr std::string_view kLoopback = "localhost|127.*|[::1]|0.0.0.0|[::0]";
  const std::string patterns = ascii_lower(setting_text(system_properties, "http.nonProxyHosts", kLoopback));
  const std::string name = ascii_lower(host.contains(':') ? '[' + host + ']' : host);
  // Only an empty list sends loopback addresses to the proxy.
  return !patterns.empty() && (matches_pattern(patterns, name) || matches_pattern(kLoopback, name));
}

}  // namespace

PropertyMap with_jvm_tls_defaults(PropertyMap ssl, const PropertyMap& system_properties) {
  if (setting_text(ssl, "ssl.truststore.location").empty() &&
      setting_text(ssl, "ssl.truststore.certificates").empty()) {
    copy_jvm_store(system_properties, "javax.net.ssl.trustStore", "ssl.truststore", ssl);
  }
  return ssl;
}

PropertyMap jvm_key_store(const PropertyMap& system_properties) {
  PropertyMap ssl;
  copy_jvm_store(system_properties, "javax.net.ssl.keyStore", "ssl.keystore", ssl);
  return ssl;
}

std::optional<http::Url> jvm_proxy_for(const http::Url& server, const PropertyMap& system_properties) {
  const std::string own = server.is_https ? "https.proxy" : "http.proxy";
  const auto text = [&](const std::string& name) { return setting_text(system_properties, name); };
  const std::string prefix = text(own + "Host").empty() ? "proxy" : own;
  if (text(prefix + "Host").empty() || bypasses_proxy(server.host, system_properties)) return std::nullopt;
  http::Url proxy{.host = std::string(text(prefix + "Host"))};
  for (const std::string& name : {prefix, own, std::string("proxy")}) {
    if (proxy.port == 0) proxy.port = parse_number<std::uint16_t>(text(name + "Port")).value_or(0);
  }
  if (proxy.port == 0) proxy.port = server.is_https ? 443 : 80;
  return proxy;
}

}  // namespace dohle::security
