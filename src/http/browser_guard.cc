#include <http/browser_guard.h>

#include <algorithm>
#include <array>

#include <fmt/format.h>
#include <http/url.h>

#include "text.h"

namespace dohle::http {
namespace {

constexpr const char* kRequestMethodHeader = "Access-Control-Request-Method";

bool is_listed(const std::vector<std::string>& list, std::string_view item) {
  return std::ranges::any_of(list, [&](const std::string& one) { return one == "*" || is_same_name(one, item); });
}

bool is_ipv4(std::string_view host) { return host.find_first_not_of("0123456789.") == std::string_view::npos; }

bool is_private_name(std::string_view host) {
  constexpr std::array<std::string_view, 4> kPrivateDomains{"localhost", "localdomain", "local", "internal"};
  if (host.ends_with('.')) host.remove_suffix(1);
  const auto dot = host.rfind('.');
  if (dot == std::string_view::npos || host.contains(':') || is_ipv4(host)) return true;
  return std::ranges::any_of(kPrivateDomains, [&](auto domain) { return is_same_name(host.substr(dot + 1), domain); });
}

bool is_allowed_host(const BrowserGuard& guard, std::string_view header) {
  const auto url = parse_url(header, UrlForm::kSchemeOptional);
  return is_listed(guard.allowed_hosts, header) ||
         (url && (is_listed(guard.allowed_hosts, url->host) || is_private_name(url->host)));
}

// Whether the page is served under the same name as the API. A reverse proxy may have replaced the Host header. Over
// HTTPS a browser then says so itself, in a header that no page can set; otherwise the name must be listed.
bool is_same_origin(const BrowserGuard& guard, const Request& request, std::string_view origin, std::string_view host) {
  const auto url = parse_url(origin);
  if (!url) return false;
  const auto is_origin = [&url](std::string_view name) { return is_same_name(url->authority(), name); };
  const std::string* site = request.find_header("Sec-Fetch-Site");
  return is_origin(host) ||
         (site != nullptr ? *site == "same-origin" : std::ranges::any_of(guard.allowed_hosts, is_origin));
}

}  // namespace

bool is_preflight(const Request& request) {
  return request.method == "OPTIONS" && request.find_header("Origin") != nullptr &&
         request.find_header(kRequestMethodHeader) != nullptr;
}

std::optional<std::string> BrowserGuard::check(const Request& request, bool is_loopback_listener) const {
  const std::string* host = request.find_header("Host");
  const bool has_allowed_host = host == nullptr || host->empty() || is_allowed_host(*this, *host);
  if (is_loopback_listener && !has_allowed_host) {
    return fmt::format("The host {} is not allowed on a loopback listener; see the setting rest.allowed.hosts", *host);
  }
  const std::string* origin = request.find_header("Origin");
  if (origin == nullptr || (host != nullptr && has_allowed_host && is_same_origin(*this, request, *origin, *host)))
    return std::nullopt;
  if (!is_listed(allowed_origins, *origin)) {
    return fmt::format(
        "The origin {} is not allowed; see the setting access.control.allow.origin, or behind a proxy "
        "rest.allowed.hosts",
        *origin);
  }
  const std::string& method = is_preflight(request) ? *request.find_header(kRequestMethodHeader) : request.method;
  if (is_listed(allowed_methods, method)) return std::nullopt;
  return fmt::format("Web pages may not use the method {}; see the setting access.control.allow.methods", method);
}

std::vector<Header> BrowserGuard::response_headers(const Request& request) const {
  const std::string* origin = request.find_header("Origin");
  if (origin == nullptr || !is_listed(allowed_origins, *origin)) return {};
  std::vector<Header> out{{"Access-Control-Allow-Origin", *origin}, {"Vary", "Origin"}};
  if (!is_preflight(request)) return out;
  out.push_back({"Access-Control-Allow-Methods", *request.find_header(kRequestMethodHeader)});
  if (const std::string* names = request.find_header("Access-Control-Request-Headers")) {
    out.push_back({"Access-Control-Allow-Headers", *names});
  }
  return out;
}

}  // namespace dohle::http
