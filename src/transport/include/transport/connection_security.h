// How the connections of a listener, and outgoing connections, are secured: TLS, SASL, or both.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include <base/result.h>
#include <transport/reloadable.h>

namespace dohle::tls {
class TlsContext;
}  // namespace dohle::tls

namespace dohle::security {
class SaslClient;
class SaslServer;
}  // namespace dohle::security

namespace dohle::transport {

struct ListenerSecurity {
  std::shared_ptr<const tls::TlsContext> tls;  // null: no TLS
  // With TLS alone: the user name for the subject of a client certificate. Called on any shard. Empty: the subject.
  std::function<Result<std::string>(std::string_view subject)> user_of_subject;
  std::map<std::size_t, std::shared_ptr<security::SaslServer>> sasl;  // one for each shard, by id; empty: no SASL
};

struct ClientSecurity {
  std::shared_ptr<const tls::TlsContext> tls;                         // null: no TLS
  std::map<std::size_t, std::shared_ptr<security::SaslClient>> sasl;  // for each shard that connects; empty: no SASL

  // Kafka's id: 0 PLAINTEXT, 1 SSL, 2 SASL_PLAINTEXT, 3 SASL_SSL.
  [[nodiscard]] std::int16_t protocol_id() const {
    return static_cast<std::int16_t>((tls != nullptr ? 1 : 0) + (sasl.empty() ? 0 : 2));
  }
};

// Null stands for PLAINTEXT.
using ListenerSecurityRef = std::shared_ptr<const Reloadable<ListenerSecurity>>;
using ClientSecurityRef = std::shared_ptr<const Reloadable<ClientSecurity>>;

// What to connect with to an endpoint that is registered with `protocol_id`; none if `available` does not fit it.
[[nodiscard]] inline std::optional<ClientSecurityRef> security_for(std::int16_t protocol_id,
                                                                   const ClientSecurityRef& available) {
  if (protocol_id == 0) return ClientSecurityRef();
  if (available != nullptr && available->get()->protocol_id() == protocol_id) return available;
  return std::nullopt;
}

// Whether a connection failed for a reason that persists until a certificate, password or setting is changed. Not
// kWrongProtocol: a server that stops during the handshake looks the same.
[[nodiscard]] inline bool is_authentication_failure(Errc code) {
  return code == Errc::kTlsHandshake || code == Errc::kCertificateUntrusted || code == Errc::kCertificateExpired ||
         code == Errc::kHostNameMismatch || code == Errc::kCertificateRejected || code == Errc::kUnsupportedMechanism ||
         code == Errc::kAuthenticationFailed;
}

// Any failure of TLS or SASL.
[[nodiscard]] inline bool is_security_failure(Errc code) {
  return is_authentication_failure(code) || code == Errc::kWrongProtocol;
}

}  // namespace dohle::transport
