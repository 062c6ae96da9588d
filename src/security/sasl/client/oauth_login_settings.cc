#include "sasl/client/oauth_login_settings.h"

#include <chrono>
#include <cmath>
#include <utility>

#include <base/ascii.h>
#include <base/property_lists.h>
#include <base/trim.h>
#include <fmt/format.h>

#include "ascii.h"
#include "sasl/client/client_mechanism.h"
#include "sasl/oauth/bearer_message.h"
#include "sasl/oauth/strimzi_options.h"

namespace dohle::security {
namespace {

constexpr std::string_view kTokenUrlSetting = "sasl.oauthbearer.token.endpoint.url";
constexpr std::string_view kJwtAssertionType = "urn:ietf:params:oauth:client-assertion-type:jwt-bearer";
constexpr std::string_view kUnsecuredLogin = "oauthbearer.internals.unsecured.OAuthBearerUnsecuredLoginCallbackHandler";
constexpr std::string_view kStrimziLogin = "io.strimzi.kafka.oauth.client.JaasClientOauthLoginCallbackHandler";

Result<PropertyMap> read_extensions(const MechanismSettings& settings, const JaasEntry& login,
                                    std::string_view prefix) {
  PropertyMap extensions = settings_under(login.options, prefix);
  for (const auto& [name, value] : extensions) {
    if (!is_valid_bearer_extension(name, value)) {
      return settings.login_error(fmt::format("{}{} is not a valid SASL extension", prefix, name));
    }
  }
  return extensions;
}

Result<AssertionSettings> read_assertion_settings(const MechanismSettings& settings) {
  AssertionSettings out{.file = settings.text("sasl.oauthbearer.assertion.file")};
  DOHLE_TRY(check_oauth_file(settings, "sasl.oauthbearer.assertion.file", out.file));
  if (!out.file.empty()) return out;
  out.private_key_file = settings.text("sasl.oauthbearer.assertion.private.key.file");
  if (out.private_key_file.empty()) {
    return fail(Errc::kInvalidConfig, fmt::format("an assertion needs {} or {}", "sasl.oauthbearer.assertion.file",
                                                  "sasl.oauthbearer.assertion.private.key.file"));
  }
  DOHLE_TRY(check_oauth_file(settings, "sasl.oauthbearer.assertion.private.key.file", out.private_key_file));
  out.template_file = settings.text("sasl.oauthbearer.assertion.template.file");
  DOHLE_TRY(check_oauth_file(settings, "sasl.oauthbearer.assertion.template.file", out.template_file));
  DOHLE_TRY(settings.read(
      {password_key("sasl.oauthbearer.assertion.private.key.passphrase", out.passphrase, "Decrypts the private key."),
       choice_key("sasl.oauthbearer.assertion.algorithm", out.algorithm, {"RS256", "ES256"}, "The signature."),
       config_key("sasl.oauthbearer.assertion.claim.exp.seconds", out.lifetime_seconds, 0, 86'400, "Its lifetime."),
       config_key("sasl.oauthbearer.assertion.claim.nbf.seconds", out.not_before_seconds, 0, 3600, "Backdates it."),
       config_key("sasl.oauthbearer.assertion.claim.jti.include", out.includes_id, "Adds a unique id.")}));
  for (const std::string_view name : {"sasl.oauthbearer.assertion.claim.aud", "sasl.oauthbearer.assertion.claim.iss",
                                      "sasl.oauthbearer.assertion.claim.sub"}) {
    if (std::string value = settings.text(name); !value.empty())
      out.claims.add(std::string(name.substr(name.rfind('.') + 1)), std::move(value));
  }
  return out;
}

// The settings override the older JAAS options.
Result<> read_client_credentials(const MechanismSettings& settings, const JaasEntry& login, OAuthLoginSettings& out) {
  const auto value_of = [&](std::string_view setting, std::string_view option) {
    return settings.text(setting, trimmed(option_of(login, option)));
  };
  std::string id = value_of("sasl.oauthbearer.client.credentials.client.id", "clientId");
  std::string secret = value_of("sasl.oauthbearer.client.credentials.client.secret", "clientSecret");
  std::string scope = value_of("sasl.oauthbearer.scope", "scope");
  out.form = "grant_type=client_credentials";
  if (!settings.text("sasl.oauthbearer.assertion.file").empty() ||
      !settings.text("sasl.oauthbearer.assertion.claim.iss").empty()) {
    DOHLE_ASSIGN(out.assertion, read_assertion_settings(settings));
    out.form += form_field("client_id", id) + form_field("scope", scope) +
                form_field("client_assertion_type", kJwtAssertionType) + "&client_assertion=";
    return {};
  }
  if (id.empty() || secret.empty()) {
    return fail(Errc::kInvalidConfig,
                "OAUTHBEARER needs sasl.oauthbearer.client.credentials.client.id and "
                "sasl.oauthbearer.client.credentials.client.secret, or the JAAS options clientId and clientSecret");
  }
  bool encodes = false;
  DOHLE_TRY(settings.read({config_key("sasl.oauthbearer.header.urlencode", encodes, "URL-encodes the credentials.")}));
  if (encodes) {
    for (std::string* value : {&id, &secret, &scope}) *value = http::encode_percent(*value);
  }
  out.authorization = basic_authorization(id, secret);
  if (!scope.empty()) out.form += "&scope=" + scope;  // Kafka sends it as written, so users may have encoded it
  return {};
}

Result<OAuthLoginSettings> read_kafka_login(const MechanismSettings& settings, const JaasEntry& login) {
  const std::string url = settings.text(kTokenUrlSetting);
  if (url.empty()) return fail(Errc::kInvalidConfig, fmt::format("OAUTHBEARER needs {}", kTokenUrlSetting));
  OAuthLoginSettings out;
  DOHLE_ASSIGN(out.endpoint, read_oauth_endpoint(settings, login, kTokenUrlSetting, url));
  DOHLE_ASSIGN(out.extensions, read_extensions(settings, login, "extension_"));
  const std::string retriever = settings.text("sasl.oauthbearer.jwt.retriever.class");
  const bool is_default = retriever.empty() || is_kafka_class(retriever, "oauthbearer.DefaultJwtRetriever");
  if (!out.endpoint.server) {
    if (is_default || is_kafka_class(retriever, "oauthbearer.FileJwtRetriever")) return out;
  } else if (is_default || is_kafka_class(retriever, "oauthbearer.ClientCredentialsJwtRetriever")) {
    DOHLE_TRY(read_client_credentials(settings, login, out));
    return out;
  } else if (is_kafka_class(retriever, "oauthbearer.JwtBearerJwtRetriever")) {
    DOHLE_ASSIGN(out.assertion, read_assertion_settings(settings));
    out.form = "grant_type=" + http::encode_percent("urn:ietf:params:oauth:grant-type:jwt-bearer") +
               form_field("scope", settings.text("sasl.oauthbearer.scope")) + "&assertion=";
    return out;
  }
  return fail(Errc::kInvalidConfig, fmt::format("sasl.oauthbearer.jwt.retriever.class: {} is not supported for {} URL",
                                                retriever, out.endpoint.server ? "an HTTP" : "a file"));
}

// Ends the form with a field whose value is the option `name`, or the content of the file in `name`.location.
Result<> append_strimzi_secret(const StrimziOptions& options, std::string_view field, const std::string& name,
                               OAuthLoginSettings& out) {
  DOHLE_ASSIGN(std::string file, options.file(name + ".location"));
  out.form += file.empty() ? form_field(field, options.text(name)) : fmt::format("&{}=", field);
  if (!file.empty()) out.assertion = AssertionSettings{.file = std::move(file)};
  return {};
}

// In Strimzi's order: a refresh token, a user's password, the client's secret, a client assertion.
Result<> read_strimzi_grant(const StrimziOptions& options, OAuthLoginSettings& out) {
  const std::string id = options.text("oauth.client.id");
  const bool has_secret = options.has("oauth.client.secret");
  const auto has_token = [&](const std::string& name) { return options.has(name) || options.has(name + ".location"); };
  if (id.empty()) return options.error("oauth.client.id is required");
  const bool has_user = options.has("oauth.password.grant.username");
  if (has_secret || has_user) out.authorization = strimzi_authorization(id, options.text("oauth.client.secret"));
  if (has_token("oauth.refresh.token")) {
    out.form = options.token_form("refresh_token") + form_field("client_id", id);
    return append_strimzi_secret(options, "refresh_token", "oauth.refresh.token", out);
  }
  if (has_user) {
    if (!options.has("oauth.password.grant.password"))
      return options.error("oauth.password.grant.password is required");
    out.form = options.token_form("password") + form_field("username", options.text("oauth.password.grant.username")) +
               form_field("password", options.text("oauth.password.grant.password"));
    return {};
  }
  out.form = options.token_form();
  if (has_secret) return {};
  if (!has_token("oauth.client.assertion")) {
    return options.error("oauth.client.secret, a client assertion, a refresh token or a user's password is required");
  }
  out.form += form_field("client_id", id) +
              form_field("client_assertion_type", options.text("oauth.client.assertion.type", kJwtAssertionType));
  return append_strimzi_secret(options, "client_assertion", "oauth.client.assertion", out);
}

Result<OAuthLoginSettings> read_strimzi_login(const MechanismSettings& settings, JaasEntry login) {
  constexpr std::string_view kFileOption = "oauth.access.token.location";
  const StrimziOptions options(settings, login, StrimziOptions::Use::kLogin);
  OAuthLoginSettings out{.fixed_token = options.text("oauth.access.token")};
  for (auto& [name, value] : login.options) value = options.text(name, value);
  DOHLE_ASSIGN(out.extensions, read_extensions(settings, login, "oauth.sasl.extension."));
  DOHLE_ASSIGN(out.max_lifetime_seconds, options.number("oauth.max.token.expiry.seconds", 0));
  DOHLE_ASSIGN(const std::string path, options.file(kFileOption));
  if (!path.empty()) {
    out.endpoint = {.description = std::string(kFileOption), .path = path};
  } else if (!out.fixed_token.empty()) {
    out.source = OAuthLoginSettings::Source::kFixed;
  } else {
    DOHLE_ASSIGN(out.endpoint, options.endpoint("oauth.token.endpoint.uri"));
    DOHLE_TRY(read_strimzi_grant(options, out));
  }
  return out;
}

Result<OAuthLoginSettings> read_unsecured_login(const MechanismSettings& settings, const JaasEntry& login) {
  OAuthLoginSettings out{.source = OAuthLoginSettings::Source::kUnsigned, .unsigned_lifetime_seconds = 3600};
  DOHLE_ASSIGN(out.extensions, read_extensions(settings, login, "unsecuredLoginExtension_"));
  for (const auto& [option, value] : login.options) {
    std::string_view name = option;
    bool is_valid = true;
    if (option == "unsecuredLoginLifetimeSeconds") {
      out.unsigned_lifetime_seconds = parse_number<std::int32_t>(value).value_or(0);
      is_valid = out.unsigned_lifetime_seconds > 0;
    } else if (take_prefix(name, "unsecuredLoginStringClaim_")) {
      out.unsigned_claims.add(std::string(name), value);
    } else if (take_prefix(name, "unsecuredLoginNumberClaim_")) {
      const auto number = parse_number<double>(value);
      is_valid = number && std::isfinite(*number);
      out.unsigned_claims.add(std::string(name), Json::number(fmt::format("{}", number.value_or(0))));
    } else if (take_prefix(name, "unsecuredLoginListClaim_")) {
      Json items = Json::array();
      if (value.size() > 1) {  // the first character is the separator
        for (const auto item : split_fields(std::string_view(value).substr(1), value.front())) items.add(item);
      }
      out.unsigned_claims.add(std::string(name), std::move(items));
    }
    if (!is_valid || name == "iat" || name == "exp") return settings.login_error(option + " is invalid");
  }
  if (!out.unsigned_claims.members().empty()) return out;
  return fail(
      Errc::kInvalidConfig,
      fmt::format("OAUTHBEARER needs {}, or the JAAS option unsecuredLoginStringClaim_sub for an unsigned token",
                  kTokenUrlSetting));
}

Result<OAuthLoginSettings> read_token_source(const MechanismSettings& settings) {
  DOHLE_ASSIGN(const JaasEntry login, settings.find_login());
  const std::string handler = settings.scoped_text(kLoginHandlerSetting);
  if (handler == kStrimziLogin) return read_strimzi_login(settings, login);
  const bool has_unsigned_subject = login.options.contains("unsecuredLoginStringClaim_sub");
  if (handler.empty() ? has_unsigned_subject || settings.text(kTokenUrlSetting).empty()
                      : is_kafka_class(handler, kUnsecuredLogin)) {
    return read_unsecured_login(settings, login);
  }
  DOHLE_TRY(settings.check_class(kLoginHandlerSetting, {"oauthbearer.OAuthBearerLoginCallbackHandler",
                                                        "oauthbearer.secured.OAuthBearerLoginCallbackHandler"}));
  return read_kafka_login(settings, login);
}

}  // namespace

Result<OAuthLoginSettings> read_oauth_login_settings(const MechanismSettings& settings) {
  DOHLE_ASSIGN(OAuthLoginSettings out, read_token_source(settings));
  const bool is_strimzi = settings.scoped_text(kLoginHandlerSetting) == kStrimziLogin;
  std::int64_t connect_ms = is_strimzi ? out.endpoint.connect_timeout / std::chrono::milliseconds(1) : 10'000;
  std::int64_t read_ms = is_strimzi ? out.endpoint.read_timeout / std::chrono::milliseconds(1) : 10'000;
  TokenRefreshSettings& refresh = out.refresh;
  DOHLE_TRY(settings.read(
      {config_key("sasl.login.connect.timeout.ms", connect_ms, 0, INT32_MAX, "For the token endpoint."),
       config_key("sasl.login.read.timeout.ms", read_ms, 0, INT32_MAX, "For the token endpoint."),
       config_key("sasl.login.refresh.window.factor", refresh.window_factor, 0.5, 1, "Part of a token's lifetime."),
       config_key("sasl.login.refresh.window.jitter", refresh.window_jitter, 0, 0.25, "Random addition to it."),
       config_key("sasl.login.refresh.min.period.seconds", refresh.min_period_seconds, 0, 900, "Minimum token age."),
       config_key("sasl.login.refresh.buffer.seconds", refresh.buffer_seconds, 0, 3600, "Margin before expiry."),
       config_key("sasl.login.retry.backoff.ms", refresh.retry_backoff_ms, 0, INT32_MAX, "First retry delay."),
       config_key("sasl.login.retry.backoff.max.ms", refresh.max_retry_backoff_ms, 0, INT32_MAX, "Its limit.")}));
  // To Java, 0 means no limit.
  out.endpoint.connect_timeout = std::chrono::milliseconds(connect_ms > 0 ? connect_ms : INT32_MAX / 2);
  out.endpoint.read_timeout = std::chrono::milliseconds(read_ms > 0 ? read_ms : INT32_MAX / 2);
  return out;
}

}  // namespace dohle::security
