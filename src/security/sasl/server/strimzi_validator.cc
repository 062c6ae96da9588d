// Token validation as Strimzi's JaasServerOauthValidatorCallbackHandler does it: by signature, or by introspection
// (RFC 7662).
#include <algorithm>
#include <array>
#include <chrono>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <base/ascii.h>
#include <base/trim.h>
#include <fmt/format.h>
#include <runtime/shard.h>

#include "ascii.h"
#include "sasl/oauth/strimzi_options.h"
#include "sasl/server/claim_query.h"
#include "sasl/server/endpoint_pool.h"
#include "sasl/server/token_validator.h"

namespace dohle::security {
namespace {

// Strimzi ignores "nbf". RFC 7519 does not allow that, so it is checked, with Kafka's default tolerance.
constexpr std::int64_t kNotBeforeSkewMs = 30'000;

struct UserNameClaim {
  ClaimPath path;
  bool is_trimmed = false;
  std::string prefix;
};

struct StrimziValidatorSettings {
  std::optional<JwksSettings> jwks;  // either this or the next
  std::optional<OAuthEndpoint> introspection;
  std::string token_parameter;
  std::optional<OAuthEndpoint> user_info;

  std::optional<std::string> issuer;
  std::optional<std::string> audience;
  std::optional<std::string> token_type;
  std::optional<ClaimFilter> custom_check;
  std::vector<UserNameClaim> user_names;  // the first that is present counts; empty: "sub"
};

// The node's own credentials at the JWKS or introspection endpoint.
Result<OAuthEndpoint> read_authenticated_endpoint(const StrimziOptions& options, std::string_view name) {
  DOHLE_ASSIGN(OAuthEndpoint endpoint, options.endpoint(name));
  endpoint.bearer_token_file = options.text("oauth.server.bearer.token.location");
  if (options.has("oauth.server.bearer.token")) {
    endpoint.authorization = "Bearer " + options.text("oauth.server.bearer.token");
  } else if (options.has("oauth.client.id") && options.has("oauth.client.secret")) {
    endpoint.authorization = basic_authorization(options.text("oauth.client.id"), options.text("oauth.client.secret"));
  }
  return endpoint;
}

Result<> read_strimzi_jwks(const StrimziOptions& options, StrimziValidatorSettings& out) {
  JwksSettings& jwks = out.jwks.emplace();
  DOHLE_ASSIGN(jwks.endpoint, read_authenticated_endpoint(options, "oauth.jwks.endpoint.uri"));
  jwks.endpoint.retries = 0;
  DOHLE_ASSIGN(const std::int64_t refresh, options.number("oauth.jwks.refresh.seconds", 300));
  if (refresh <= 0) return options.error("oauth.jwks.refresh.seconds must be positive");
  DOHLE_ASSIGN(std::int64_t expiry, options.number("oauth.jwks.expiry.seconds", 0));
  if (!options.has("oauth.jwks.expiry.seconds")) expiry = std::max<std::int64_t>(refresh, 300) + 60;
  if (expiry < refresh) return options.error("oauth.jwks.expiry.seconds is less than oauth.jwks.refresh.seconds");
  DOHLE_ASSIGN(const std::int64_t pause, options.number("oauth.jwks.refresh.min.pause.seconds", 1));
  DOHLE_ASSIGN(const bool ignores_use, options.flag("oauth.jwks.ignore.key.use", false));
  DOHLE_ASSIGN(jwks.is_needed_at_start, options.flag("oauth.fail.fast", true));
  jwks.refresh_interval = std::chrono::seconds(refresh);
  jwks.max_age = std::chrono::seconds(expiry);
  jwks.min_reload_interval = std::chrono::seconds(std::max<std::int64_t>(pause, 1));
  jwks.key_use = ignores_use ? KeyUse::kAny : KeyUse::kSignature;
  jwks.needs_same_key_id = true;
  jwks.retry_backoff = std::chrono::milliseconds(100);
  jwks.max_retry_backoff = std::chrono::seconds(10);
  DOHLE_ASSIGN(const bool is_jwt, options.flag("oauth.access.token.is.jwt", "oauth.tokens.not.jwt", true));
  if (!is_jwt) return options.error("oauth.jwks.endpoint.uri needs tokens that are JWTs (oauth.access.token.is.jwt)");
  DOHLE_ASSIGN(const bool checks_type,
               options.flag("oauth.check.access.token.type", "oauth.validation.skip.type.check", true));
  if (checks_type) out.token_type = "Bearer";
  return {};
}

Result<> read_strimzi_introspection(const StrimziOptions& options, StrimziValidatorSettings& out) {
  DOHLE_ASSIGN(out.introspection, read_authenticated_endpoint(options, "oauth.introspection.endpoint.uri"));
  // The content of a file would make every token active.
  if (!out.introspection->server) return options.error("oauth.introspection.endpoint.uri must be an HTTP URL");
  out.token_parameter = trimmed(options.text("oauth.introspection.token.param.name"));
  if (out.token_parameter.empty()) out.token_parameter = "token";
  if (options.has("oauth.userinfo.endpoint.uri")) {
    DOHLE_ASSIGN(out.user_info, options.endpoint("oauth.userinfo.endpoint.uri"));
  }
  if (options.has("oauth.valid.token.type")) out.token_type = options.text("oauth.valid.token.type");
  return {};
}

Result<std::vector<UserNameClaim>> read_user_name_claims(const StrimziOptions& options) {
  DOHLE_ASSIGN(const bool forces_path, options.flag("oauth.force.jsonpath.username.extraction", false));
  std::vector<UserNameClaim> claims;
  bool has_previous = true;
  for (const std::string option : {"oauth.username", "oauth.fallback.username"}) {
    const std::string name(trimmed(options.text(option + ".claim")));
    if (name.empty() && options.has(option + ".prefix")) {
      return options.error(fmt::format("{0}.prefix needs {0}.claim", option));
    }
    if (!name.empty() && !has_previous) return options.error(option + ".claim needs oauth.username.claim");
    has_previous = !name.empty();
    if (name.empty()) continue;
    const bool is_path = forces_path || name.starts_with('[');
    auto path = is_path ? parse_claim_path(name) : ClaimPath{name};
    if (!path) return options.error(fmt::format("{}.claim: {}", option, path.error().message));
    claims.push_back({std::move(*path), is_path, options.text(option + ".prefix")});
  }
  return claims;
}

// Empty if the claims have no user name.
std::string user_name_of(const Json& claims, const std::vector<UserNameClaim>& names) {
  const std::vector<UserNameClaim> subject = {{.path = {"sub"}}};
  for (const UserNameClaim& name : names.empty() ? subject : names) {
    const Json* claim = find_claim(claims, name.path);
    if (claim == nullptr || claim->is_array() || claim->is_object()) continue;
    if (claim->is_null()) return "";  // Strimzi would admit the user "null"
    std::string text = claim->is_string() ? claim->as_string() : claim->dump();
    if (name.is_trimmed) text = std::string(trimmed(text));
    if (!text.empty()) return name.prefix + text;
  }
  return "";
}

// A string holds audiences separated by spaces.
bool has_strimzi_audience(const Json* claim, const std::string& audience) {
  if (claim == nullptr) return false;
  if (claim->is_string()) return std::ranges::count(split_fields(claim->as_string(), ' '), audience) > 0;
  return std::ranges::count(claim->items(), Json(audience)) > 0;
}

// An introspection endpoint also reports refresh tokens and ID tokens as active. Issuers differ in the name of the
// claim with the type, and in the type of their access tokens, so the other types are listed.
Result<> check_is_access_token(const Json& claims) {
  constexpr std::array<std::string_view, 5> kOtherTypes{"refresh", "refresh_token", "offline", "id", "id_token"};
  for (const std::string_view name : {"typ", "token_type", "token_use"}) {
    const std::string type = ascii_lower(claims.text_of(name));
    if (std::ranges::count(kOtherTypes, type) == 0) continue;
    return fail(Errc::kPermissionDenied,
                fmt::format("the token's '{}' claim is {}, so it is not an access token (oauth.valid.token.type)", name,
                            describe_claim(claims, name)));
  }
  return {};
}

// Returns the time of expiry.
Result<std::int64_t> check_strimzi_claims(const Json& claims, const StrimziValidatorSettings& settings,
                                          std::int64_t now_ms) {
  const auto wrong = [&claims](std::string_view name, std::string_view option) {
    return fail(Errc::kPermissionDenied,
                fmt::format("the token's '{}' claim is {} ({})", name, describe_claim(claims, name), option));
  };
  auto expires_at_ms = time_claim_ms(claims, "exp");
  // Strimzi also reads a number in quotes.
  if (const auto seconds = parse_number<std::uint32_t>(claims.text_of("exp")); seconds && !expires_at_ms) {
    expires_at_ms = std::int64_t{*seconds} * 1000;
  }
  if (!expires_at_ms) return wrong("exp", "it must be a time in seconds");
  if (now_ms > *expires_at_ms) {
    return fail(Errc::kPermissionDenied, fmt::format("the token expired {} s ago", (now_ms - *expires_at_ms) / 1000));
  }
  const std::int64_t not_before_ms = time_claim_ms(claims, "nbf").value_or(claims.integer_of("nbf", 0));
  if (not_before_ms > now_ms + kNotBeforeSkewMs) return wrong("nbf", "it is not valid yet");
  const auto is_claim = [&claims](std::string_view name, const std::string& value) {
    return claims.find(name) != nullptr && *claims.find(name) == Json(value);
  };
  if (settings.issuer && !is_claim("iss", *settings.issuer)) return wrong("iss", "oauth.valid.issuer.uri");
  const std::string_view type = settings.jwks && claims.find("typ") != nullptr ? "typ" : "token_type";
  if (settings.token_type && !is_claim(type, *settings.token_type)) {
    return wrong(type, settings.jwks ? "oauth.check.access.token.type" : "oauth.valid.token.type");
  }
  if (settings.introspection && !settings.token_type) DOHLE_TRY(check_is_access_token(claims));
  if (settings.audience && !has_strimzi_audience(claims.find("aud"), *settings.audience)) {
    return wrong("aud", "oauth.check.audience");
  }
  if (settings.custom_check && !settings.custom_check->matches(claims)) {
    return fail(Errc::kPermissionDenied, "the token does not pass oauth.custom.claim.check");
  }
  return *expires_at_ms;
}

class StrimziTokenValidator final : public TokenValidator {
 public:
  StrimziTokenValidator(const StrimziValidatorSettings& settings, const SaslRuntime& runtime)
      : TokenValidator(settings.jwks, runtime), settings_(settings), clock_(runtime.shard->clock()) {
    if (settings.introspection) introspection_.emplace(*settings.introspection, runtime);
    if (settings.user_info) user_info_.emplace(*settings.user_info, runtime);
  }

  void cancel() override {
    TokenValidator::cancel();
    if (introspection_) introspection_->cancel();
    if (user_info_) user_info_->cancel();
  }

  runtime::Task<Result<ValidToken>> validate(std::string token) override {
    if (token.size() > kMaxJwtBytes) {
      co_return fail(Errc::kMalformed, fmt::format("the token is longer than {} bytes", kMaxJwtBytes));
    }
    auto pending = keys_ ? verified_claims(token) : introspected_claims(token);
    DOHLE_CO_ASSIGN(const Json claims, co_await std::move(pending));
    DOHLE_CO_ASSIGN(const std::int64_t expires_at_ms, check_strimzi_claims(claims, settings_, clock_.wall_ms()));
    std::string user = user_name_of(claims, settings_.user_names);
    // Without oauth.username.claim, Strimzi prefers the subject of the user info.
    if (user_info_ && (user.empty() || settings_.user_names.empty())) {
      DOHLE_CO_ASSIGN(const Json info, co_await user_info_->fetch("Bearer " + token, ""));
      if (std::string name = user_name_of(info, settings_.user_names); !name.empty()) user = std::move(name);
    }
    if (user.empty()) co_return fail(Errc::kPermissionDenied, "the token has no user name (oauth.username.claim)");
    co_return ValidToken{.subject = {std::move(user), expires_at_ms}};
  }

 private:
  runtime::Task<Result<Json>> verified_claims(const std::string& token) {
    DOHLE_CO_ASSIGN(Jwt jwt, parse_jwt(token));
    DOHLE_CO_TRY(co_await keys_->verify(jwt));
    co_return std::move(jwt.claims);
  }

  runtime::Task<Result<Json>> introspected_claims(const std::string& token) {
    std::string form = http::encode_percent(settings_.token_parameter) + '=' + http::encode_percent(token);
    DOHLE_CO_ASSIGN(Json claims, co_await introspection_->fetch("", std::move(form)));
    const Json* active = claims.find("active");
    if (active != nullptr && active->as_bool()) co_return claims;
    co_return fail(Errc::kPermissionDenied, "the introspection endpoint does not report the token as active");
  }

  const StrimziValidatorSettings& settings_;
  runtime::Clock& clock_;
  std::optional<EndpointPool> introspection_;
  std::optional<EndpointPool> user_info_;
};

}  // namespace

Result<TokenValidatorFactory> configure_strimzi_validator(const StrimziOptions& options) {
  StrimziValidatorSettings out;
  const bool has_keys = options.has("oauth.jwks.endpoint.uri");
  if (has_keys == options.has("oauth.introspection.endpoint.uri")) {
    return options.error("exactly one of oauth.jwks.endpoint.uri and oauth.introspection.endpoint.uri is required");
  }
  DOHLE_TRY(has_keys ? read_strimzi_jwks(options, out) : read_strimzi_introspection(options, out));
  DOHLE_ASSIGN(const bool checks_issuer, options.flag("oauth.check.issuer", true));
  if (options.has("oauth.valid.issuer.uri")) out.issuer = options.text("oauth.valid.issuer.uri");
  if (checks_issuer && !out.issuer) {
    return options.error("oauth.valid.issuer.uri is required unless oauth.check.issuer is false");
  }
  DOHLE_ASSIGN(const bool checks_audience, options.flag("oauth.check.audience", false));
  if (checks_audience) out.audience = options.text("oauth.client.id");
  if (checks_audience && out.audience->empty()) return options.error("oauth.check.audience needs oauth.client.id");
  if (options.has("oauth.custom.claim.check")) {
    auto filter = ClaimFilter::parse(options.text("oauth.custom.claim.check"));
    if (!filter) return options.error("oauth.custom.claim.check: " + filter.error().message);
    out.custom_check = std::move(*filter);
  }
  DOHLE_ASSIGN(out.user_names, read_user_name_claims(options));
  return factory_of<StrimziTokenValidator>(std::move(out));
}

}  // namespace dohle::security
