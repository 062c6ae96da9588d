// Token validation as Kafka's own callback handlers do it.
#include <algorithm>
#include <chrono>
#include <optional>
#include <string>
#include <utility>

#include <base/ascii.h>
#include <base/collections.h>
#include <base/property_lists.h>
#include <base/trim.h>
#include <fmt/format.h>
#include <runtime/shard.h>

#include "ascii.h"
#include "sasl/server/token_validator.h"

namespace dohle::security {
namespace {

constexpr std::string_view kUnsecuredValidator =
    "oauthbearer.internals.unsecured.OAuthBearerUnsecuredValidatorCallbackHandler";
// Keys that could not be reloaded stay in use for this many refresh intervals.
constexpr int kMaxJwksRefreshes = 10;

struct OAuthValidatorSettings {
  std::optional<JwksSettings> jwks;  // absent only if Kafka's unsecured validator was configured by name
  ClaimRules rules;
};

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

void override_claim_name(std::string& claim, std::string_view name) {
  if (!trimmed(name).empty()) claim = trimmed(name);
}

Result<JwksSettings> read_jwks_settings(const MechanismSettings& settings, const JaasEntry& login,
                                        std::string_view setting, const std::string& url, std::int64_t refresh_ms) {
  JwksSettings jwks{.refresh_interval = std::chrono::milliseconds(refresh_ms)};
  jwks.max_age = jwks.refresh_interval * kMaxJwksRefreshes;
  DOHLE_ASSIGN(jwks.endpoint, read_oauth_endpoint(settings, login, setting, url));
  if (!jwks.endpoint.server) jwks.refresh_interval = std::min(jwks.refresh_interval, kMinJwksReloadInterval);
  std::int64_t backoff_ms = 100;
  std::int64_t max_ms = 10'000;
  DOHLE_TRY(settings.read(
      {config_key("sasl.oauthbearer.jwks.endpoint.retry.backoff.ms", backoff_ms, 0, INT32_MAX, "First retry delay."),
       config_key("sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms", max_ms, 0, INT32_MAX, "Its limit.")}));
  jwks.retry_backoff = std::chrono::milliseconds(std::max<std::int64_t>(backoff_ms, 1));
  jwks.max_retry_backoff = std::chrono::milliseconds(max_ms);
  return jwks;
}

// The expected "audience" or "issuer". Leaving it out needs explicit consent.
Result<> require_expectation(const MechanismSettings& settings, std::string_view waiver, bool is_set) {
  const std::string_view claim = waiver.substr(waiver.rfind('.') + 1);
  bool is_waived = false;
  DOHLE_TRY(settings.read({config_key(waiver, is_waived, "Accepts any value of the claim.")}));
  if (is_set || is_waived) return {};
  return fail(Errc::kInvalidConfig,
              fmt::format("OAUTHBEARER needs sasl.oauthbearer.expected.{0}; to accept tokens of any {0}, set "
                          "sasl.oauthbearer.allow.unverified.{0}=true",
                          claim));
}

Result<OAuthValidatorSettings> read_kafka_validator(const MechanismSettings& settings, const JaasEntry& login) {
  constexpr std::string_view kUrlSetting = "sasl.oauthbearer.jwks.endpoint.url";
  constexpr std::int64_t kMaxRefreshMs = INT64_MAX / 1'000'000;
  DOHLE_TRY(settings.check_class(kServerHandlerSetting, {"oauthbearer.OAuthBearerValidatorCallbackHandler",
                                                         "oauthbearer.secured.OAuthBearerValidatorCallbackHandler"}));
  const std::string validator = settings.text("sasl.oauthbearer.jwt.validator.class");
  if (!validator.empty() && !is_kafka_class(validator, "oauthbearer.DefaultJwtValidator") &&
      !is_kafka_class(validator, "oauthbearer.BrokerJwtValidator")) {
    return fail(Errc::kInvalidConfig,
                fmt::format("sasl.oauthbearer.jwt.validator.class: {} is not supported on a listener", validator));
  }
  const std::string url = settings.text(kUrlSetting);
  if (url.empty()) {
    return fail(Errc::kInvalidConfig,
                fmt::format("OAUTHBEARER needs {} to verify tokens; to accept unsigned tokens in a test, set {} to "
                            "org.apache.kafka.common.security.{}",
                            kUrlSetting, settings.scoped_name(kServerHandlerSetting), kUnsecuredValidator));
  }
  OAuthValidatorSettings out{.rules = {.subject_claim = settings.text("sasl.oauthbearer.sub.claim.name", "sub"),
                                       .audiences = list_items(settings.text("sasl.oauthbearer.expected.audience")),
                                       .issuer = settings.text("sasl.oauthbearer.expected.issuer"),
                                       .requires_issued_at = true,
                                       .requires_distinct_scopes = true,
                                       .scope_claim = settings.text("sasl.oauthbearer.scope.claim.name", "scope")}};
  DOHLE_TRY(require_expectation(settings, "sasl.oauthbearer.allow.unverified.audience", !out.rules.audiences.empty()));
  DOHLE_TRY(require_expectation(settings, "sasl.oauthbearer.allow.unverified.issuer", !out.rules.issuer.empty()));
  std::int64_t skew_seconds = 30;
  std::int64_t refresh_ms = 3'600'000;
  DOHLE_TRY(settings.read(
      {config_key("sasl.oauthbearer.clock.skew.seconds", skew_seconds, 0, INT32_MAX, "Tolerance for a token's times."),
       config_key("sasl.oauthbearer.jwks.endpoint.refresh.ms", refresh_ms, 1, kMaxRefreshMs, "Key reload interval.")}));
  out.rules.clock_skew_ms = skew_seconds * 1000;
  DOHLE_ASSIGN(out.jwks, read_jwks_settings(settings, login, kUrlSetting, url, refresh_ms));
  return out;
}

Result<OAuthValidatorSettings> read_unsecured_validator(const MechanismSettings& settings, const JaasEntry& login) {
  OAuthValidatorSettings out;
  override_claim_name(out.rules.subject_claim, option_of(login, "unsecuredValidatorPrincipalClaimName"));
  override_claim_name(out.rules.scope_claim, option_of(login, "unsecuredValidatorScopeClaimName"));
  const std::string scopes = option_of(login, "unsecuredValidatorRequiredScope");
  for (const std::string_view scope : split_fields(scopes, ' ')) {
    if (!scope.empty()) out.rules.required_scopes.emplace_back(scope);
  }
  constexpr std::string_view kSkewOption = "unsecuredValidatorAllowableClockSkewMs";
  const auto skew_ms = parse_number<std::int32_t>(trimmed(find_or(login.options, kSkewOption, "0")));
  if (!skew_ms || *skew_ms < 0) {
    return settings.login_error(fmt::format("{} is not a non-negative integer", kSkewOption));
  }
  out.rules.clock_skew_ms = *skew_ms;
  return out;
}

}  // namespace

Result<ServerMechanismFactory> configure_kafka_validator(const MechanismSettings& settings) {
  DOHLE_ASSIGN(const JaasEntry login, settings.find_login());
  const bool is_unsecured = is_kafka_class(settings.scoped_text(kServerHandlerSetting), kUnsecuredValidator);
  DOHLE_ASSIGN(auto validator,
               is_unsecured ? read_unsecured_validator(settings, login) : read_kafka_validator(settings, login));
  return factory_of<KafkaTokenValidator>(std::move(validator));
}

}  // namespace dohle::security
