// The responses to SASL requests on a connection that needs no authentication.
#pragma once

#include <string_view>

#include <protocol/error_code.h>
#include <protocol/messages/sasl_authenticate_request.h>
#include <protocol/messages/sasl_handshake_request.h>

namespace dohle::metadata {

[[nodiscard]] inline protocol::SaslHandshakeResponse refuse(const protocol::SaslHandshakeRequest& /*request*/,
                                                            std::string_view /*principal*/) {
  return {.error_code = number(protocol::ErrorCode::kIllegalSaslState)};
}

[[nodiscard]] inline protocol::SaslAuthenticateResponse refuse(const protocol::SaslAuthenticateRequest& /*request*/,
                                                               std::string_view /*principal*/) {
  return {.error_code = number(protocol::ErrorCode::kIllegalSaslState),
          .error_message = "This connection needs no authentication."};
}

}  // namespace dohle::metadata
