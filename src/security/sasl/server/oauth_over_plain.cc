// Strimzi's OAuth over PLAIN: the password is an access token, or the secret with which the node requests one.
#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include <fmt/format.h>

#include "ascii.h"
#include "sasl/server/endpoint_pool.h"
#include "sasl/server/server_mechanism.h"
#include "sasl/server/token_validator.h"

namespace dohle::security {
namespace {

struct OAuthOverPlainSettings {
  TokenValidatorFactory make_validator;
  std::optional<OAuthEndpoint> token_endpoint;  // without it, every password is a token
  std::string token_form;
  bool takes_user_from_token = false;  // only Strimzi's principal builder does; Kafka's takes the PLAIN user name
};

class OAuthOverPlainServer final : public SingleStepMechanism {
 public:
  OAuthOverPlainServer(const OAuthOverPlainSettings& settings, const SaslRuntime& runtime)
      : settings_(settings), validator_(settings.make_validator(runtime)) {
    if (settings.token_endpoint) tokens_.emplace(*settings.token_endpoint, runtime);
  }

  runtime::Task<Result<>> start() override { return validator_->start(); }
  JwksCache* key_set() override { return validator_->key_set(); }
  void cancel() override {
    validator_->cancel();
    if (tokens_) tokens_->cancel();
  }

  runtime::Task<SaslServerStep> evaluate(std::string message) override {
    std::string_view password = message;
    const auto authorization_id = consume_until(password, '\0');
    const auto user = consume_until(password, '\0');
    if (!user || user->empty() || password.empty() || password.contains('\0')) {
      co_return failed_step("malformed PLAIN message");
    }
    if (!authorization_id->empty() && authorization_id != user) {
      co_return failed_step(
          fmt::format("user '{}' asked to act as '{}'", abbreviated(*user), abbreviated(*authorization_id)),
          kForeignAuthorizationId);
    }
    auto login = co_await authenticate(*user, password);
    if (login) co_return authenticated_step(std::move(*login), "");
    SaslServerStep step = failed_login(*user, fmt::format("user '{}': {}", abbreviated(*user), login.error().message));
    step.is_retriable = is_unavailable(login.error());
    co_return step;
  }

 private:
  // Unlike in Kafka, the session ends with the token. The arguments must outlive the task.
  runtime::Task<Result<SaslIdentity>> authenticate(std::string_view user, std::string_view password) {
    const bool is_token = take_prefix(password, "$accessToken:") || !tokens_;
    std::string token(password);
    if (!is_token) {
      DOHLE_CO_ASSIGN(const Json response,
                      co_await tokens_->fetch(strimzi_authorization(user, password), settings_.token_form));
      token = response.text_of("access_token");
    }
    // An opaque token may have more characters than OAUTHBEARER allows. It may be sent in a header.
    if (token.empty() || !std::ranges::all_of(token, [](char c) { return c > ' ' && c <= '~'; })) {
      co_return fail(Errc::kMalformed, "there is no valid access token");
    }
    DOHLE_CO_ASSIGN(ValidToken valid, co_await validator_->validate(std::move(token)));
    if (is_token && valid.subject.name != user) {
      co_return fail(Errc::kPermissionDenied, fmt::format("the token is for '{}'", abbreviated(valid.subject.name)));
    }
    if (!settings_.takes_user_from_token) valid.subject.name = user;
    co_return SaslIdentity{.user = std::move(valid.subject.name), .expires_at_ms = valid.subject.expires_at_ms};
  }

  const OAuthOverPlainSettings& settings_;
  std::unique_ptr<TokenValidator> validator_;
  std::optional<EndpointPool> tokens_;
};

}  // namespace

Result<ServerMechanismFactory> configure_oauth_over_plain(const MechanismSettings& settings) {
  constexpr std::string_view kTokenUrl = "oauth.token.endpoint.uri";
  DOHLE_ASSIGN(const JaasEntry login, settings.require_login());
  const StrimziOptions options(settings, login);
  OAuthOverPlainSettings plain{.token_form = options.token_form()};
  plain.takes_user_from_token = settings.text("principal.builder.class").ends_with(".OAuthKafkaPrincipalBuilder");
  DOHLE_ASSIGN(plain.make_validator, configure_strimzi_validator(options));
  if (options.has(kTokenUrl)) {
    DOHLE_ASSIGN(plain.token_endpoint, options.endpoint(kTokenUrl));
    // A file would not check the secret.
    if (!plain.token_endpoint->server) return options.error(fmt::format("{} must be an HTTP URL", kTokenUrl));
  }
  return factory_of<OAuthOverPlainServer>(std::move(plain));
}

}  // namespace dohle::security
