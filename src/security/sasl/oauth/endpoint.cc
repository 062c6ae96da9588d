#include "sasl/oauth/endpoint.h"

#include <algorithm>
#include <array>
#include <utility>

#include <base/ascii.h>
#include <base/json.h>
#include <base/property_lists.h>
#include <base/text_encoding.h>
#include <fmt/format.h>
#include <runtime/shard.h>

#include "ascii.h"

namespace dohle::security {
namespace {

constexpr std::size_t kMaxOAuthResponseBytes = 1U << 20U;

Result<> check_allow_list(const MechanismSettings& settings, std::string_view property, std::string_view setting,
                          const std::string& value) {
  const auto found = settings.system_properties().find(property);
  if (found != settings.system_properties().end() && std::ranges::count(list_items(found->second), value) > 0)
    return {};
  return fail(Errc::kInvalidConfig,
              fmt::format("{}: the value is not allowed; list it in -D{}=... in KAFKA_OPTS", setting, property));
}

Result<http::TlsSettings> pem_trust_settings(const PropertyMap& ssl_options) {
  http::TlsSettings tls;
  for (const auto& [name, value] : ssl_options) {
    if (name == "ssl.truststore.location") {
      tls.trusted_file = value;
    } else if (name == "ssl.truststore.certificates") {
      tls.trusted_text = value;
    } else if (name == "ssl.endpoint.identification.algorithm") {
      tls.checks_name = !value.empty();
    } else if (name != "ssl.truststore.type" || ascii_lower(value) != "pem") {
      return fail(Errc::kInvalidConfig,
                  fmt::format("the JAAS option {} is not supported; use a PEM trust store", name));
    }
  }
  return tls;
}

// Of the body, only the error code of RFC 6749, section 5.2, is shown: the rest may repeat credentials.
std::unexpected<Error> http_status_error(const http::ClientResponse& response) {
  const bool is_temporary = response.status >= 500 || response.status == 408 || response.status == 429;
  const std::string code = parse_json(response.body).value_or(Json()).text_of("error").substr(0, 60);
  return fail(is_temporary ? Errc::kClosed : Errc::kPermissionDenied,
              fmt::format("HTTP status {}{}{}", response.status, code.empty() ? "" : ", ", code));
}

}  // namespace

Result<OAuthEndpoint> read_oauth_endpoint(const MechanismSettings& settings, const JaasEntry& login,
                                          std::string_view setting, const std::string& url) {
  DOHLE_TRY(check_allow_list(settings, "org.apache.kafka.sasl.oauthbearer.allowed.urls", setting, url));
  OAuthEndpoint endpoint;
  if (std::string_view path = url; consume_prefix(path, "file:")) {
    consume_prefix(path, "//");
    endpoint.path = path;
    endpoint.description = setting;
    return endpoint;
  }
  auto server = http::parse_url(url);
  if (!server) return fail(Errc::kInvalidConfig, fmt::format("{}: {}", setting, server.error().message));
  endpoint.description = fmt::format("{} ({}{})", setting, server->origin(), server->path);
  // From the text, because parse_url() drops a trailing slash that some providers need.
  const std::string without_fragment = url.substr(0, url.find('#'));
  const std::size_t start = without_fragment.find_first_of("/?", url.find("//") + 2);
  endpoint.path = without_fragment.substr(std::min(start, without_fragment.size()));
  if (!endpoint.path.starts_with('/')) endpoint.path.insert(0, "/");
  server->path.clear();
  endpoint.server = std::move(*server);
  for (const auto& [option, value] : login.options) {
    std::string_view name = option;
    consume_prefix(name, "oauth.");  // Strimzi
    if (name.starts_with("ssl.")) endpoint.ssl_options.emplace(name, value);
  }
  return endpoint;
}

Result<> check_oauth_file(const MechanismSettings& settings, std::string_view setting, const std::string& path) {
  if (path.empty()) return {};
  return check_allow_list(settings, "org.apache.kafka.sasl.oauthbearer.allowed.files", setting, path);
}

Result<> check_strimzi_options(const MechanismSettings& settings, const JaasEntry& login) {
  constexpr std::array<std::string_view, 14> kSupported = {
      "oauth.access.token",   "oauth.access.token.location", "oauth.audience",
      "oauth.check.audience", "oauth.check.issuer",          "oauth.check.access.token.type",
      "oauth.client.id",      "oauth.client.secret",         "oauth.jwks.endpoint.uri",
      "oauth.scope",          "oauth.jwks.refresh.seconds",  "oauth.token.endpoint.uri",
      "oauth.username.claim", "oauth.valid.issuer.uri"};
  for (const auto& [name, value] : login.options) {
    if (!name.starts_with("oauth.") || name.starts_with("oauth.ssl.") || name.starts_with("oauth.sasl.extension.")) {
      continue;
    }
    if (std::ranges::count(kSupported, name) == 0) {
      return settings.login_error(fmt::format("the option {} is not supported", name));
    }
  }
  return {};
}

Result<std::string> read_oauth_file(const SaslRuntime& runtime, const std::string& path) {
  const auto content = runtime::read_file(runtime.shard->files(), path, kMaxOAuthResponseBytes);
  if (content) return plain_text(*content);
  return fail(Errc::kInvalidConfig, fmt::format("cannot read {}: {}", path, content.error().message));
}

bool is_unavailable(const Error& error) { return error.code == Errc::kClosed || error.code == Errc::kTimedOut; }

runtime::Task<Result<std::string>> OAuthEndpointClient::fetch(std::vector<http::Header> headers, std::string body) {
  Result<std::string> content;
  if (endpoint_.server) {
    headers.push_back({"Accept", "application/json"});
    headers.push_back({"Cache-Control", "no-cache"});
    if (!body.empty()) headers.push_back({"Content-Type", "application/x-www-form-urlencoded"});
    http::ClientRequest request{.method = body.empty() ? "GET" : "POST",
                                .server = *endpoint_.server,
                                .target = endpoint_.path,
                                .headers = std::move(headers),
                                .body = body,
                                .timeout = endpoint_.connect_timeout + endpoint_.read_timeout,
                                .max_response_bytes = kMaxOAuthResponseBytes};
    content = co_await send(std::move(request));
  } else {
    content = co_await blocking_.run([this] { return read_oauth_file(runtime_, endpoint_.path); });
  }
  if (content) co_return content;
  co_return fail(content.error().code, fmt::format("{}: {}", endpoint_.description, content.error().message));
}

runtime::Task<Result<std::string>> OAuthEndpointClient::send(http::ClientRequest request) {
  if (!client_) {
    DOHLE_CO_ASSIGN(client_, co_await blocking_.run([this] { return make_client(); }));
  }
  if (is_cancelled_) co_return fail(Errc::kCancelled, "the request was cancelled");
  DOHLE_CO_ASSIGN(http::ClientResponse response, co_await blocking_.run([&] { return client_->send(request); }));
  if (response.status != 200 && response.status != 201) co_return http_status_error(response);
  co_return std::move(response.body);
}

Result<std::unique_ptr<http::Client>> OAuthEndpointClient::make_client() const {
  http::ClientOptions options{.connect_timeout = endpoint_.connect_timeout};
  if (const PropertyMap& ssl = endpoint_.ssl_options; endpoint_.server->is_https && !ssl.empty()) {
    DOHLE_ASSIGN(options.tls, runtime_.load_http_tls ? runtime_.load_http_tls(ssl) : pem_trust_settings(ssl));
  }
  return http::Client::make(std::move(options));
}

void OAuthEndpointClient::cancel() {
  is_cancelled_ = true;
  if (client_) client_->cancel();
}

}  // namespace dohle::security
