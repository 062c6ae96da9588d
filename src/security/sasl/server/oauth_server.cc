// OAUTHBEARER (RFC 7628). A rejected token gets a challenge with the error; the client's next message ends the
// exchange.
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include <base/ascii.h>
#include <fmt/format.h>
#include <runtime/shard.h>

#include "sasl/oauth/bearer_message.h"
#include "sasl/server/oauth_validator_settings.h"
#include "sasl/server/server_mechanism.h"
#include "sasl/server/strimzi_validator.h"
#include "sasl/server/token_validator.h"

namespace dohle::security {
namespace {

constexpr std::string_view kStrimziValidator = "io.strimzi.kafka.oauth.server.JaasServerOauthValidatorCallbackHandler";

class KafkaTokenValidator final : public TokenValidator {
 public:
  KafkaTokenValidator(const OAuthValidatorSettings& settings, const SaslRuntime& runtime)
      : TokenValidator(settings.jwks, runtime), rules_(settings.rules), clock_(runtime.shard->clock()) {}

  runtime::Task<Result<ValidToken>> validate(std::string token) override {
    DOHLE_CO_ASSIGN(const Jwt jwt, parse_jwt(token));
    if (keys_) {
      if (const std::string type = ascii_lower(jwt.header.text_of("cty")); type == "jwt" || type == "application/jwt") {
        co_return fail(Errc::kPermissionDenied, "nested tokens are not supported");
      }
      DOHLE_CO_TRY(co_await keys_->verify(jwt));
    } else if (jwt.header.text_of("alg") != "none" || !jwt.signature.empty()) {
      co_return fail(Errc::kPermissionDenied,
                     "the token is signed, but the listener has the validator for unsigned tokens");
    }
    DOHLE_CO_ASSIGN(TokenSubject subject, check_claims(jwt.claims, rules_, clock_.wall_ms()));
    ValidToken valid{.subject = std::move(subject)};
    if (!has_required_scopes(jwt.claims, rules_)) valid.lacking_scopes = rules_.required_scopes;
    co_return valid;
  }

 private:
  const ClaimRules& rules_;
  runtime::Clock& clock_;
};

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
  if (settings.scoped_text(kServerHandlerSetting) == kStrimziValidator) {
    DOHLE_ASSIGN(const JaasEntry login, settings.require_login());
    DOHLE_ASSIGN(StrimziValidatorSettings validator, read_strimzi_validator(StrimziOptions(settings, login)));
    return [validator = std::move(validator)](const ServerContext& context) {
      return make_strimzi_validator(validator, context.runtime);
    };
  }
  DOHLE_ASSIGN(OAuthValidatorSettings validator, read_oauth_validator_settings(settings));
  return [validator = std::move(validator)](const ServerContext& context) {
    return std::make_unique<KafkaTokenValidator>(validator, context.runtime);
  };
}

}  // namespace dohle::security
