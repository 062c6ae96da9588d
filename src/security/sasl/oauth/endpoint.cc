#include "sasl/oauth/endpoint.h"

#include <algorithm>
#include <utility>

#include <base/base64.h>
#include <base/json.h>
#include <base/property_lists.h>
#include <base/text_encoding.h>
#include <base/trim.h>
#include <fmt/format.h>
#include <http/tls.h>
#include <runtime/shard.h>
#include <security/http_client_factory.h>
#include <security/options.h>

#include "ascii.h"
#include "options/jvm_network.h"

namespace dohle::security {
namespace {

constexpr std::size_t kMaxOAuthResponseBytes = 2U << 20U;  // above kMaxJwtBytes
constexpr int kMaxRedirects = 20;

Result<> check_allow_list(const MechanismSettings& settings, std::string_view property, std::string_view setting,
                          const std::string& value) {
  if (std::ranges::count(list_items(setting_text(settings.system_properties(), property)), value) > 0) return {};
  return fail(Errc::kInvalidConfig,
              fmt::format("{}: the value is not allowed; list it in -D{}=... in KAFKA_OPTS", setting, property));
}

// Of the body, only the error code of RFC 6749, section 5.2, is shown: the rest may repeat credentials.
std::unexpected<Error> http_status_error(const http::ClientResponse& response) {
  const bool is_temporary = response.status >= 500 || response.status == 408 || response.status == 429;
  const std::string code = parse_json(response.body).value_or(Json()).text_of("error").substr(0, 60);
  return fail(is_temporary ? Errc::kClosed : Errc::kPermissionDenied,
              fmt::format("HTTP status {}{}{}", response.status, code.empty() ? "" : ", ", code));
}

// From the text, because parse_url() drops a trailing slash that some providers need.
std::string request_target_of(const std::string& url) {
  const std::string without_fragment = url.substr(0, url.find('#'));
  const std::size_t start = without_fragment.find_first_of("/?", url.find("//") + 2);
  std::string target = without_fragment.substr(std::min(start, without_fragment.size()));
  return target.starts_with('/') ? target : '/' + target;
}

// RFC 3986, section 5.2, except that the server resolves dot segments.
std::string resolve_location(const http::ClientRequest& request, std::string location) {
  if (location.find("://") < location.find_first_of("/?#")) return location;
  if (location.starts_with("//")) return (request.server.is_https ? "https:" : "http:") + location;
  const std::string path = request.target.substr(0, request.target.find('?'));
  if (!location.starts_with('/')) {
    location.insert(0, location.starts_with('?') ? path : path.substr(0, path.rfind('/') + 1));
  }
  return request.server.origin() + location;
}

bool is_redirect(const http::ClientResponse& response) {
  return ((response.status >= 301 && response.status <= 303) || response.status == 307 || response.status == 308) &&
         !response.header("Location").empty();
}

// Turns `request` into the one that follows the redirect.
Result<> follow_redirect(const OAuthEndpoint& endpoint, const http::ClientResponse& response,
                         http::ClientRequest& request) {
  const std::string url = resolve_location(request, std::string(response.header("Location")));
  auto server = http::parse_url(url);
  if (!server) return fail(Errc::kMalformed, "the target of a redirect is invalid: " + server.error().message);
  const std::string shown = (server->origin() + server->path).substr(0, 200);
  if (server->is_https != request.server.is_https) {
    return fail(Errc::kPermissionDenied, fmt::format("the redirect to {} changes the scheme", shown));
  }
  if (endpoint.redirect_urls && std::ranges::count(*endpoint.redirect_urls, url) == 0) {
    return fail(Errc::kPermissionDenied,
                fmt::format("the redirect to {} is not allowed; list it in -D{}", shown, kAllowedUrlsProperty));
  }
  if (server->origin() != request.server.origin()) {
    std::erase_if(request.headers, [](const http::Header& header) { return header.name == "Authorization"; });
  }
  if (response.status < 307) {
    request.method = "GET";
    request.body = {};
  }
  server->path.clear();
  request.server = std::move(*server);
  request.target = request_target_of(url);
  return {};
}

}  // namespace

Result<OAuthEndpoint> make_oauth_endpoint(const MechanismSettings& settings, PropertyMap ssl_options,
                                          std::string_view setting, const std::string& url) {
  if (std::string_view path = url; take_prefix(path, "file:")) {
    take_prefix(path, "//");
    return OAuthEndpoint{.description = std::string(setting), .path = std::string(path)};
  }
  auto server = http::parse_url(url);
  if (!server) return fail(Errc::kInvalidConfig, fmt::format("{}: {}", setting, server.error().message));
  OAuthEndpoint endpoint{.description = fmt::format("{} ({}{})", setting, server->origin(), server->path)};
  endpoint.path = request_target_of(url);
  server->path.clear();
  endpoint.server = std::move(*server);
  const PropertyMap& jvm = settings.system_properties();
  endpoint.system_properties = jvm;
  endpoint.ssl_options = with_jvm_tls_defaults(ssl_options.empty() ? jvm_key_store(jvm) : std::move(ssl_options), jvm);
  return endpoint;
}

Result<> check_oauth_url(const MechanismSettings& settings, std::string_view setting, const std::string& url) {
  return check_allow_list(settings, kAllowedUrlsProperty, setting, url);
}

Result<OAuthEndpoint> read_oauth_endpoint(const MechanismSettings& settings, const JaasEntry& login,
                                          std::string_view setting, const std::string& url) {
  DOHLE_TRY(check_oauth_url(settings, setting, url));
  PropertyMap ssl_options;
  for (const auto& [option, value] : login.options) {
    std::string_view name = option;
    take_prefix(name, "oauth.");
    if (name.starts_with("ssl.")) ssl_options.emplace(name, value);
  }
  DOHLE_ASSIGN(OAuthEndpoint endpoint, make_oauth_endpoint(settings, std::move(ssl_options), setting, url));
  endpoint.redirect_urls = list_items(setting_text(settings.system_properties(), kAllowedUrlsProperty));
  return endpoint;
}

Result<> check_oauth_file(const MechanismSettings& settings, std::string_view setting, const std::string& path) {
  if (path.empty()) return {};
  return check_allow_list(settings, "org.apache.kafka.sasl.oauthbearer.allowed.files", setting, path);
}

std::string form_field(std::string_view name, std::string_view value) {
  return value.empty() ? "" : fmt::format("&{}={}", name, http::encode_percent(value));
}

std::string basic_authorization(const std::string& id, const std::string& secret) {
  return "Basic " + base64_encode(as_bytes(id + ':' + secret));
}

Result<std::string> read_oauth_file(const SaslRuntime& runtime, const std::string& path) {
  const auto content = runtime::read_file(runtime.shard->files(), path, kMaxOAuthResponseBytes);
  const auto text = content ? utf8_text(*content) : fail(content.error());
  if (text) return std::string(*text);
  return fail(Errc::kInvalidConfig, fmt::format("cannot read {}: {}", path, text.error().message));
}

bool is_unavailable(const Error& error) { return error.code == Errc::kClosed || error.code == Errc::kTimedOut; }

runtime::Task<Result<std::string>> OAuthEndpointClient::fetch(std::string authorization, std::string body) {
  Result<std::string> content;
  if (endpoint_.server) {
    for (std::int64_t retries = 0;; ++retries) {
      content = co_await post_or_get(authorization, body);
      if (content || !is_unavailable(content.error()) || retries == endpoint_.retries) break;
      if (!co_await pause(endpoint_.retry_pause)) break;
    }
  } else {
    content = co_await blocking_.run([this] { return read_oauth_file(runtime_, endpoint_.path); });
  }
  if (content) co_return content;
  co_return fail(content.error().code, fmt::format("{}: {}", endpoint_.description, content.error().message));
}

runtime::Task<Result<std::string>> OAuthEndpointClient::post_or_get(std::string authorization,
                                                                    const std::string& body) {
  if (!endpoint_.bearer_token_file.empty()) {
    const auto read = [this] { return read_oauth_file(runtime_, endpoint_.bearer_token_file); };
    DOHLE_CO_ASSIGN(const std::string token, co_await blocking_.run(read));
    if (authorization.empty()) authorization = fmt::format("Bearer {}", trimmed(token));
  }
  if (authorization.empty()) authorization = endpoint_.authorization;
  std::vector<http::Header> headers;
  if (!authorization.empty()) headers.push_back({"Authorization", std::move(authorization)});
  if (endpoint_.sends_accept_header) headers.push_back({"Accept", "application/json"});
  headers.push_back({"Cache-Control", "no-cache"});
  if (!body.empty()) headers.push_back({"Content-Type", "application/x-www-form-urlencoded"});
  http::ClientRequest request{.method = body.empty() ? "GET" : "POST",
                              .server = *endpoint_.server,
                              .target = endpoint_.path,
                              .headers = std::move(headers),
                              .body = body,
                              .max_response_bytes = kMaxOAuthResponseBytes};
  runtime::Clock& clock = runtime_.shard->clock();
  const runtime::MonotonicTime deadline = clock.now() + endpoint_.connect_timeout + endpoint_.read_timeout;
  for (int redirects = 0; redirects <= kMaxRedirects; ++redirects) {
    request.timeout = deadline - clock.now();
    DOHLE_CO_ASSIGN(http::ClientResponse response, co_await send(request));
    if (response.status == 200 || response.status == 201) co_return std::move(response.body);
    if (!is_redirect(response)) co_return http_status_error(response);
    DOHLE_CO_TRY(follow_redirect(endpoint_, response, request));
  }
  co_return fail(Errc::kMalformed, fmt::format("there are more than {} redirects", kMaxRedirects));
}

runtime::Task<Result<http::ClientResponse>> OAuthEndpointClient::send(const http::ClientRequest& request) {
  if (!client_) {
    DOHLE_CO_ASSIGN(client_, co_await blocking_.run([this] { return make_client(); }));
  }
  if (stop_.stopped()) co_return fail(Errc::kCancelled, "the request was cancelled");
  co_return co_await blocking_.run([&] { return client_->send(request); });
}

Result<std::unique_ptr<http::Client>> OAuthEndpointClient::make_client() const {
  http::ClientOptions options{.connect_timeout = endpoint_.connect_timeout};
  if (const PropertyMap& ssl = endpoint_.ssl_options; endpoint_.server->is_https && !ssl.empty()) {
    DOHLE_ASSIGN(options.tls, http::load_tls_settings(ssl, runtime_.shard->files()));
  }
  const HttpClientFactory factory(std::move(options), runtime_.shard->files(), endpoint_.system_properties);
  return factory.make(endpoint_.server->is_https);
}

void OAuthEndpointClient::cancel() {
  if (client_) client_->cancel();
  stop_.stop();
}

}  // namespace dohle::security
