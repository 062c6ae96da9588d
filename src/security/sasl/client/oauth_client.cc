// OAUTHBEARER (RFC 7628).
#include <algorithm>
#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <base/backoff.h>
#include <base/base64.h>
#include <base/expiry.h>
#include <base/log.h>
#include <base/trim.h>
#include <runtime/shard.h>
#include <runtime/sync.h>

#include "sasl/client/client_mechanism.h"
#include "sasl/client/oauth_login_settings.h"
#include "sasl/oauth/bearer_message.h"
#include "sasl/oauth/json_web_key.h"

namespace dohle::security {
namespace {

// Members of `extra` replace those of `base`.
Json merged_objects(Json base, const Json* extra) {
  if (extra != nullptr) {
    for (const Json::Member& member : extra->members()) base.add(member.name, member.value);
  }
  base.drop_repeated();
  return base;
}

// Blocks. The files are read each time, so that they can be replaced.
Result<std::string> make_assertion(const AssertionSettings& settings, const SaslRuntime& runtime,
                                   std::int64_t now_seconds, const std::string& id) {
  if (!settings.file.empty()) return read_oauth_file(runtime, settings.file);
  Json given;
  if (!settings.template_file.empty()) {
    DOHLE_ASSIGN(const std::string text, read_oauth_file(runtime, settings.template_file));
    given = parse_json(text).value_or(Json());
    if (!given.is_object()) return fail(Errc::kInvalidConfig, settings.template_file + " is not a JSON object");
  }
  Json header = merged_objects(Json::object(), given.find("header"));
  header.add("alg", settings.algorithm).add("typ", "JWT").drop_repeated();
  Json claims = merged_objects(settings.claims, given.find("payload"));
  claims.add("iat", now_seconds).add("exp", now_seconds + settings.lifetime_seconds);
  claims.add("nbf", now_seconds - settings.not_before_seconds);
  if (settings.includes_id) claims.add("jti", id);
  claims.drop_repeated();
  DOHLE_ASSIGN(const std::string key, read_oauth_file(runtime, settings.private_key_file));
  auto assertion = sign_jwt(header, claims, key, settings.passphrase);
  if (!assertion) assertion.error().message.insert(0, settings.private_key_file + ": ");
  return assertion;
}

// How long to use a token that is valid for another `lifetime_ms` (KIP-255). `random` is in [0, 1).
std::int64_t token_refresh_delay_ms(const TokenRefreshSettings& settings, std::int64_t lifetime_ms, double random) {
  const double share = std::min(1.0, settings.window_factor + settings.window_jitter * random);
  const auto delay_ms = static_cast<std::int64_t>(static_cast<double>(lifetime_ms) * share);
  if (lifetime_ms < (settings.min_period_seconds + settings.buffer_seconds) * 1000) return delay_ms;
  return std::clamp(delay_ms, settings.min_period_seconds * 1000, lifetime_ms - settings.buffer_seconds * 1000);
}

// Holds the token of one shard, and replaces it when a login finds that its refresh time has passed.
class OAuthClient final : public ClientMechanism {
 public:
  OAuthClient(const OAuthLoginSettings& settings, const SaslRuntime& runtime)
      : settings_(settings), runtime_(runtime), client_(settings.endpoint, runtime, "sasl-token") {}

  std::unique_ptr<SaslClientExchange> begin(std::string_view host) override;
  void cancel() override { client_.cancel(); }

  // If a refresh fails, the previous token is returned until it expires.
  [[nodiscard]] runtime::Task<Result<std::string>> get() {
    if (settings_.given_token) co_return settings_.given_token();
    // While the endpoint is failing, only one login waits for the next attempt.
    if (failure_ && refreshing_.is_held() && now_ms() < token_.expires_at_ms) co_return token_.value;
    const runtime::Mutex::Hold hold = co_await refreshing_.lock();
    if (failure_ ? runtime_.shard->clock().now() >= retry_at_ : now_ms() >= refresh_at_ms_) co_await refresh();
    if (failure_ && now_ms() >= token_.expires_at_ms) co_return fail(*failure_);
    co_return token_.value;
  }

  // The server rejected `token`: the next login gets a new one.
  void invalidate(const std::string& token) {
    if (token == token_.value) refresh_at_ms_ = std::min(refresh_at_ms_, now_ms() + settings_.refresh.retry_backoff_ms);
  }

 private:
  struct Token {
    std::string value;
    std::int64_t expires_at_ms = 0;
  };

  [[nodiscard]] runtime::Task<Result<Token>> retrieve() {
    if (settings_.source == OAuthLoginSettings::Source::kFixed) co_return Token{settings_.fixed_token};
    if (settings_.source == OAuthLoginSettings::Source::kUnsigned) {
      Json claims = settings_.unsigned_claims;
      claims.add("iat", now_ms() / 1000).add("exp", now_ms() / 1000 + settings_.unsigned_lifetime_seconds);
      co_return Token{jwt_signing_input(Json::object().add("alg", "none"), claims) + '.'};
    }
    if (settings_.endpoint.server) co_return co_await request_from_server();
    DOHLE_CO_ASSIGN(const std::string content, co_await client_.fetch());
    co_return Token{std::string(trimmed(content))};
  }

  [[nodiscard]] runtime::Task<Result<Token>> request_from_server() {
    std::string form = settings_.form;
    if (settings_.assertion) {
      const std::int64_t now_seconds = now_ms() / 1000;
      const std::string id = base64url_encode(runtime_.shard->random().uuid().bytes());
      const auto sign = [&] { return make_assertion(*settings_.assertion, runtime_, now_seconds, id); };
      DOHLE_CO_ASSIGN(const std::string assertion, co_await client_.blocking().run(sign));
      form += http::encode_percent(trimmed(assertion));
    }
    DOHLE_CO_ASSIGN(const std::string body, co_await client_.fetch(settings_.authorization, std::move(form)));
    const Json response = parse_json(body).value_or(Json());
    const std::string value = response.text_of("access_token", response.text_of("id_token"));
    if (value.empty()) {
      co_return fail(Errc::kMalformed, settings_.endpoint.description + ": the response has no access_token");
    }
    // Counts only for a token that is not a JWT.
    const auto lifetime_seconds = std::clamp<std::int64_t>(response.integer_of("expires_in", 60), 0, INT32_MAX);
    co_return Token{std::string(trimmed(value)), now_ms() + lifetime_seconds * 1000};
  }

  [[nodiscard]] runtime::Task<void> refresh() {
    const TokenRefreshSettings& timing = settings_.refresh;
    Result<Token> token = co_await retrieve();
    if (token && !is_valid_bearer_token(token->value)) {
      token = fail(Errc::kMalformed, "the OAuth token is empty or has characters that a bearer token cannot have");
    }
    if (!token) {
      if (!failure_ && now_ms() < token_.expires_at_ms) {
        log::warn("security", "Keeping the previous OAuth token: {}", token.error().message);
      }
      retries_ = failure_ ? retries_ + 1 : 0;
      const std::int64_t backoff_ms =
          exponential_backoff(timing.retry_backoff_ms, timing.max_retry_backoff_ms, retries_);
      retry_at_ = runtime_.shard->clock().now() + std::chrono::milliseconds(backoff_ms);
      failure_ = token.error();
      co_return;
    }
    failure_.reset();
    token_ = std::move(*token);
    if (const auto jwt = parse_jwt(token_.value)) {
      token_.expires_at_ms = time_claim_ms(jwt->claims, "exp").value_or(token_.expires_at_ms);
      if (settings_.source == OAuthLoginSettings::Source::kFixed && token_.expires_at_ms > 0 && !expiry_) {
        const Expiry expiry = Expiry::of_lifetime("access token", "oauth.access.token",
                                                  time_claim_ms(jwt->claims, "iat").value_or(0), token_.expires_at_ms);
        expiry_ = watch_expiries([expiry] { return std::vector{expiry}; });
      }
    }
    if (settings_.max_lifetime_seconds > 0) {
      token_.expires_at_ms = std::min(token_.expires_at_ms, now_ms() + settings_.max_lifetime_seconds * 1000);
    }
    const double random = static_cast<double>(runtime_.shard->random().below(1000)) / 1000;
    const std::int64_t delay_ms = token_refresh_delay_ms(timing, token_.expires_at_ms - now_ms(), random);
    // A file is read for each login: whoever writes it decides when the token changes.
    refresh_at_ms_ = settings_.endpoint.server ? now_ms() + delay_ms : 0;
  }

  [[nodiscard]] std::int64_t now_ms() const { return runtime_.shard->clock().wall_ms(); }

  const OAuthLoginSettings& settings_;
  const SaslRuntime& runtime_;
  OAuthEndpointClient client_;
  runtime::Mutex refreshing_;
  Token token_;
  ExpiryWatch expiry_;  // of a token that cannot be renewed
  std::int64_t refresh_at_ms_ = 0;
  std::optional<Error> failure_;  // of the last attempt; repeated until retry_at_
  runtime::MonotonicTime retry_at_;
  std::int64_t retries_ = 0;
};

class OAuthClientExchange final : public SaslClientExchange {
 public:
  OAuthClientExchange(OAuthClient& tokens, const PropertyMap& extensions) : tokens_(tokens), extensions_(extensions) {}

  runtime::Task<ClientStep> evaluate(std::string challenge) override {
    if (token_.empty()) {
      DOHLE_CO_ASSIGN(token_, co_await tokens_.get());
      co_return format_bearer_message(token_, extensions_);
    }
    if (!error_.empty()) co_return fail(Errc::kPermissionDenied, "the server rejected the OAuth token: " + error_);
    if (challenge.empty()) co_return std::nullopt;
    error_ = challenge.substr(0, 200);
    tokens_.invalidate(token_);
    co_return std::string(kBearerErrorAcknowledgement);
  }

 private:
  OAuthClient& tokens_;
  const PropertyMap& extensions_;
  std::string token_;
  std::string error_;
};

std::unique_ptr<SaslClientExchange> OAuthClient::begin(std::string_view /*host*/) {
  return std::make_unique<OAuthClientExchange>(*this, settings_.extensions);
}

}  // namespace

ClientMechanismFactory given_token_client(std::function<std::string()> current_token) {
  return factory_of<OAuthClient>(OAuthLoginSettings{.given_token = std::move(current_token)});
}

Result<ClientMechanismFactory> configure_oauth_client(const MechanismSettings& settings) {
  DOHLE_ASSIGN(OAuthLoginSettings login, read_oauth_login_settings(settings));
  return factory_of<OAuthClient>(std::move(login));
}

}  // namespace dohle::security
