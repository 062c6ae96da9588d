// ListenerSettings: the security settings of one listener, with its `listener.name.<name>.` overrides. No I/O.
#pragma once

#include <string>

#include <base/properties.h>
#include <broker/config/server_config.h>

namespace dohle::broker {

class ListenerSettings {
 public:
  // `listener` is in upper case. The prefix is recognized in any case, where Kafka would silently ignore all but lower.
  ListenerSettings(const config::ServerConfig& config, const std::string& listener);

  // Keeps the paths of the stores out of messages.
  void hide_store_locations();

  [[nodiscard]] config::SecurityProtocol protocol() const { return protocol_; }
  [[nodiscard]] bool has_tls() const;
  [[nodiscard]] bool has_sasl() const;
  // The ssl.* settings, without prefixes. On SASL_SSL, ssl.client.auth counts only with the prefix (KIP-684).
  [[nodiscard]] const PropertyMap& tls() const { return tls_; }
  [[nodiscard]] bool ignores_client_auth() const { return ignores_client_auth_; }
  // Everything that SASL reads, with prefixes.
  [[nodiscard]] const PropertyMap& sasl() const { return sasl_; }

 private:
  config::SecurityProtocol protocol_ = config::SecurityProtocol::kPlaintext;
  PropertyMap tls_;
  PropertyMap sasl_;
  bool ignores_client_auth_ = false;
};

}  // namespace dohle::broker
