#include "sasl/server/oauth_validator_settings.h"

#include <algorithm>
#include <chrono>
#include <string>
#include <utility>

#include <base/ascii.h>
#include <base/property_lists.h>
#include <base/trim.h>
#include <fmt/format.h>

#include "ascii.h"
#include "sasl/server/server_mechanism.h"

namespace dohle::security {
namespace {

constexpr std::string_view kUnsecuredValidator =
    "oauthbearer.internals.unsecured.OAuthBearerUnsecuredValidatorCallbackHandler";
// Keys that could not be reloaded stay in use for this many refresh intervals.
constexpr int kMaxJwksRefreshes = 10;

Result<std::int64_t> integer_option(const MechanismSettings& settings, const JaasEntry& login, std::string_view name,
                                    std::int32_t default_value) {
  if (!login.options.contains(name)) return default_value;
  const auto number = parse_number<std::int32_t>(trimmed(option_of(login, name)));
  if (number && *number >= 0) return *number;
  return settings.login_error(fmt::format("{} is not a non-negative integer", name));
}

void override_claim_name(std::string& claim, std::string_view name) {
  if (!trimmed(name).empty()) claim = trimmed(name);
}

Result<JwksSettings> read_jwks_settings(const MechanismSettings& settings, const JaasEntry& login,
                                        std::string_view setting, const std::string& url, std::int64_t refresh_ms) {
  JwksSettings jwks{.refresh_interval = std::chrono::milliseconds(refresh_ms)};
  jwks.max_age = std::min(jwks.refresh_interval, runtime::Duration::max() / kMaxJwksRefreshes) * kMaxJwksRefreshes;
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
  DOHLE_ASSIGN(out.rules.clock_skew_ms, integer_option(settings, login, "unsecuredValidatorAllowableClockSkewMs", 0));
  return out;
}

}  // namespace

Result<OAuthValidatorSettings> read_oauth_validator_settings(const MechanismSettings& settings) {
  DOHLE_ASSIGN(const auto found, settings.find_login());
  const JaasEntry login = found.value_or(JaasEntry());
  const std::string handler = settings.scoped_text(kServerHandlerSetting);
  if (is_kafka_class(handler, kUnsecuredValidator)) return read_unsecured_validator(settings, login);
  DOHLE_TRY(settings.check_class(kServerHandlerSetting, {"oauthbearer.OAuthBearerValidatorCallbackHandler",
                                                         "oauthbearer.secured.OAuthBearerValidatorCallbackHandler"}));
  return read_kafka_validator(settings, login);
}

}  // namespace dohle::security
