// OAUTHBEARER (RFC 7628). A rejected token gets a challenge with the error; the client's next message ends the
// exchange.
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include <fmt/format.h>

#include "sasl/oauth/bearer_message.h"
#include "sasl/server/server_mechanism.h"
#include "sasl/server/token_validator.h"

namespace dohle::security {
namespace {

constexpr std::string_view kStrimziValidator = "io.strimzi.kafka.oauth.server.JaasServerOauthValidatorCallbackHandler";

class OAuthServerExchange final : public SaslServerExchange {
 public:
  explicit OAuthServerExchange(TokenValidator& validator) : validator_(validator) {}

  runtime::Task<SaslServerStep> evaluate(std::string message) override {
    // Kafka would take another token here. One attempt for each exchange bounds the work before authentication.
    if (rejection_) co_return *rejection_;
    const auto request = parse_bearer_message(message);
    if (!request) co_return failed_step(request.error().message);
    auto token = co_await validator_.validate(request->token);
    if (token) co_return accept_token(std::move(*token), request->authorization_id);
    if (!is_unavailable(token.error())) co_return reject(token.error().message);
    co_return SaslServerStep{.cause = token.error().message, .is_retriable = true};
  }

 private:
  SaslServerStep accept_token(ValidToken token, const std::string& authorization_id) {
    TokenSubject& subject = token.subject;
    if (!token.lacking_scopes.empty()) {
      const Json scopes(fmt::format("[{}]", fmt::join(token.lacking_scopes, ", ")));
      return reject("the token lacks a required scope",
                    fmt::format(R"({{"status":"insufficient_scope", "scope":{}}})", scopes.dump()));
    }
    if (!authorization_id.empty() && authorization_id != subject.name) {
      return failed_step(
          fmt::format("user '{}' asked to act as '{}'", abbreviated(subject.name), abbreviated(authorization_id)),
          fmt::format("Authentication failed: Client requested an authorization id ({}) that is different from the "
                      "token's principal name ({})",
                      abbreviated(authorization_id), abbreviated(subject.name)));
    }
    return authenticated_step({.user = std::move(subject.name), .expires_at_ms = subject.expires_at_ms}, "");
  }

  SaslServerStep reject(const std::string& cause, const std::string& error = R"({"status":"invalid_token"})") {
    rejection_ = failed_step(cause, error);
    SaslServerStep step = challenge_step(error);
    step.cause = cause;
    return step;
  }

  TokenValidator& validator_;
  std::optional<SaslServerStep> rejection_;
};

}  // namespace

std::unique_ptr<SaslServerExchange> TokenValidator::begin() { return std::make_unique<OAuthServerExchange>(*this); }

Result<ServerMechanismFactory> configure_oauth_server(const MechanismSettings& settings) {
  if (settings.scoped_text(kServerHandlerSetting) != kStrimziValidator) return configure_kafka_validator(settings);
  DOHLE_ASSIGN(const JaasEntry login, settings.require_login());
  DOHLE_ASSIGN(TokenValidatorFactory factory, configure_strimzi_validator(StrimziOptions(settings, login)));
  return factory;
}

}  // namespace dohle::security
