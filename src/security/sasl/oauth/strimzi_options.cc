#include "sasl/oauth/strimzi_options.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include <base/ascii.h>
#include <base/collections.h>
#include <base/property_lists.h>
#include <fmt/format.h>

#include "options/option_table.h"

namespace dohle::security {

StrimziOptions::StrimziOptions(const MechanismSettings& settings, const JaasEntry& login, Use use)
    : settings_(settings) {
  const JavaEnvironment& java = settings.java();
  // The first source of a name wins. OAUTH_X sorts before oauth.x, which it overrides.
  options_ = java.properties;
  for (const auto& [variable, value] : java.oauth_variables)
    options_.emplace(strimzi_option_of_variable(variable), value);
  const bool is_trusted = use == Use::kValidation || !java.trusted_jaas_settings ||
                          java.trusted_jaas_settings->contains(settings.scoped_text("sasl.jaas.config"));
  for (const auto& option : login.options) {
    if (options_.insert(option).second && !is_trusted) untrusted_.insert(option);
  }
}

std::string StrimziOptions::text(std::string_view name, std::string_view default_value) const {
  return find_or(options_, name, std::string(default_value));
}

Result<bool> StrimziOptions::flag(std::string_view name, bool default_value) const {
  if (!has(name)) return default_value;
  const std::string value = ascii_lower(text(name));
  if (matches_pattern("true|yes|y|1", value)) return true;
  if (matches_pattern("false|no|n|0", value)) return false;
  return error(fmt::format("{} is '{}'; expected true or false", name, text(name)));
}

Result<bool> StrimziOptions::flag(std::string_view name, std::string_view inverse, bool default_value) const {
  if (!has(inverse)) return flag(name, default_value);
  if (has(name)) return error(fmt::format("only one of {} and {} may be set", name, inverse));
  DOHLE_ASSIGN(const bool value, flag(inverse, false));
  return !value;
}

Result<std::int64_t> StrimziOptions::number(std::string_view name, std::int32_t default_value) const {
  if (!has(name)) return default_value;
  if (const auto value = parse_number<std::int32_t>(trimmed_setting(text(name)))) return *value;
  return error(fmt::format("{} is '{}'; expected an integer", name, text(name)));
}

Result<std::string> StrimziOptions::file(std::string_view name) const {
  if (untrusted_.contains(name)) DOHLE_TRY(check_oauth_file(settings_, name, text(name)));
  return text(name);
}

Result<OAuthEndpoint> StrimziOptions::endpoint(std::string_view name) const {
  const std::string url = text(name);
  if (url.empty()) return error(fmt::format("{} is required", name));
  // Strimzi itself cannot read a file URL.
  if (untrusted_.contains(name) || url.starts_with("file:")) DOHLE_TRY(check_oauth_url(settings_, name, url));
  PropertyMap ssl;
  for (const auto& [option, value] : settings_under(options_, "oauth.ssl.")) ssl.emplace("ssl." + option, value);
  if (ssl.contains("ssl.truststore.certificates")) ssl.erase("ssl.truststore.location");
  if (!ssl.contains("ssl.truststore.location")) ssl.erase("ssl.truststore.password");
  DOHLE_ASSIGN(OAuthEndpoint out, make_oauth_endpoint(settings_, std::move(ssl), name, url));
  const PropertyMap& jvm = settings_.system_properties();
  if (untrusted_.contains(name)) out.redirect_urls = list_items(setting_text(jvm, kAllowedUrlsProperty));
  // Strimzi waits 60 s, but a connection has only 30 s to authenticate.
  constexpr std::int32_t kDefaultIssuerTimeoutSeconds = 10;
  for (const auto& [option, timeout] : {std::pair("oauth.connect.timeout.seconds", &out.connect_timeout),
                                        {"oauth.read.timeout.seconds", &out.read_timeout}}) {
    DOHLE_ASSIGN(const std::int64_t seconds, number(option, 0));
    *timeout = std::chrono::seconds(seconds > 0 ? seconds : kDefaultIssuerTimeoutSeconds);
  }
  DOHLE_ASSIGN(out.sends_accept_header, flag("oauth.include.accept.header", true));
  DOHLE_ASSIGN(out.retries, number("oauth.http.retries", 0));
  if (out.retries < 0) return error("oauth.http.retries is negative");
  DOHLE_ASSIGN(const std::int64_t pause_ms, number("oauth.http.retry.pause.millis", 0));
  out.retry_pause = std::chrono::milliseconds(std::max<std::int64_t>(pause_ms, 0));
  return out;
}

std::string StrimziOptions::token_form(std::string_view grant_type) const {
  const std::string grant =
      grant_type.empty() ? text("oauth.client.credentials.grant.type", "client_credentials") : std::string(grant_type);
  return "grant_type=" + http::encode_percent(grant) + form_field("scope", text("oauth.scope")) +
         form_field("audience", text("oauth.audience"));
}

std::string strimzi_authorization(std::string_view id, std::string_view secret) {
  return basic_authorization(http::encode_percent(id), http::encode_percent(secret));
}

}  // namespace dohle::security
