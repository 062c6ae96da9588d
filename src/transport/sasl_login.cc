#include "sasl_login.h"

#include <vector>

#include <fmt/format.h>

#include <protocol/error_code.h>
#include <protocol/messages/sasl_authenticate_request.h>
#include <protocol/messages/sasl_handshake_request.h>
#include <transport/api_versions.h>

namespace dohle::transport {
namespace {

constexpr int kMaxLoginMessages = 16;

Result<> check_handshake_response(const protocol::SaslHandshakeResponse& response, std::string_view mechanism) {
  const auto code = protocol::error_code_from(response.error_code);
  if (code == protocol::ErrorCode::kNone) return {};
  if (code != protocol::ErrorCode::kUnsupportedSaslMechanism) {
    return fail(Errc::kUnsupportedMechanism,
                fmt::format("The server does not expect SASL on this port ({}); check security.protocol",
                            protocol::name(code)));
  }
  std::vector<std::string_view> enabled(response.mechanisms.begin(), response.mechanisms.end());
  return fail(Errc::kUnsupportedMechanism,
              fmt::format("Client SASL mechanism '{}' not enabled in the server, enabled mechanisms are [{}]",
                          mechanism, fmt::join(enabled, ", ")));
}

// An unavailable KDC or token endpoint is retriable. It is not reported as kClosed, which would point at the server.
Error as_login_error(Error error) {
  const bool is_temporary =
      error.code == Errc::kClosed || error.code == Errc::kTimedOut || error.code == Errc::kCancelled;
  return {is_temporary ? Errc::kIo : Errc::kAuthenticationFailed, std::move(error.message)};
}

}  // namespace

runtime::Task<Result<std::int16_t>> negotiate_sasl_version(ClientConnection& connection, runtime::Duration timeout) {
  DOHLE_CO_ASSIGN(const ApiVersions versions, co_await ask_api_versions(connection, timeout));
  co_return versions.usable<protocol::SaslAuthenticateRequest>();
}

runtime::Task<Result<std::int64_t>> log_in(ClientConnection& connection, security::SaslClient& client, std::string host,
                                           std::int16_t version, runtime::Duration timeout) {
  protocol::SaslHandshakeRequest handshake;
  handshake.mechanism = Text(to_string(client.mechanism()));
  DOHLE_CO_ASSIGN(const auto accepted, co_await connection.call(handshake, 1, timeout));
  DOHLE_CO_TRY(check_handshake_response(accepted.message, handshake.mechanism));
  const auto exchange = client.begin(host);
  std::string challenge;
  std::int64_t lifetime_ms = 0;
  for (int sent = 0; sent < kMaxLoginMessages; ++sent) {
    auto message = co_await exchange->evaluate(std::move(challenge));
    if (!message) co_return fail(as_login_error(std::move(message).error()));
    if (!*message) co_return lifetime_ms;
    protocol::SaslAuthenticateRequest request;
    request.auth_bytes = Blob::copy_of(as_bytes(**message));
    DOHLE_CO_ASSIGN(const auto reply, co_await connection.call(request, version, timeout));
    if (const auto code = protocol::error_code_from(reply.message.error_code); code != protocol::ErrorCode::kNone) {
      const std::string text = reply.message.error_message.value_or(Text()).str();
      co_return fail(Errc::kAuthenticationFailed, text.empty() ? std::string(protocol::message(code)) : text);
    }
    challenge = std::string(as_text(reply.message.auth_bytes.get()));
    lifetime_ms = reply.message.session_lifetime_ms;
  }
  co_return fail(Errc::kAuthenticationFailed, "The server does not end the SASL exchange");
}

}  // namespace dohle::transport
