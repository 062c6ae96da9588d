#include <http/url.h>

#include <algorithm>

#include <base/ascii.h>
#include <fmt/format.h>

#include "text.h"

namespace dohle::http {
namespace {

std::uint16_t default_port(bool is_https) { return is_https ? 443 : 80; }

bool is_alphanumeric(char c) { return (c >= '0' && c <= '9') || (lower(c) >= 'a' && lower(c) <= 'z'); }

bool consists_of(std::string_view text, std::string_view punctuation) {
  return std::ranges::all_of(text, [&](char c) { return is_alphanumeric(c) || punctuation.contains(c); });
}

// Removes the scheme from `text`. Returns whether it is https.
Result<bool> take_scheme(std::string_view& text, UrlForm form) {
  constexpr std::string_view kSeparator = "://";
  const auto end = text.find(kSeparator);
  if (end == std::string_view::npos && form == UrlForm::kSchemeOptional) return false;
  const std::string_view scheme = text.substr(0, end);
  const bool is_https = is_same_name(scheme, "https");
  if (end == std::string_view::npos || (!is_https && !is_same_name(scheme, "http"))) {
    return fail(Errc::kInvalidConfig, "the URL does not start with http:// or https://");
  }
  text.remove_prefix(end + kSeparator.size());
  return is_https;
}

Result<> read_host_and_port(std::string_view text, UrlForm form, Url& url) {
  const bool is_listener = form == UrlForm::kListener;
  const auto colon = text.rfind(':');
  const bool has_port = colon != std::string_view::npos && !text.ends_with(']');
  std::string_view host = has_port ? text.substr(0, colon) : text;
  const bool has_brackets = host.starts_with('[') && host.ends_with(']');
  if (has_brackets) host = host.substr(1, host.size() - 2);
  const bool is_ipv6 = host.contains(':') && (has_brackets || is_listener);
  if (has_brackets && !is_ipv6) return fail(Errc::kInvalidConfig, "the URL has no IPv6 address in its brackets");
  if (host.empty() && !is_listener) return fail(Errc::kInvalidConfig, "the URL has no host");
  if (!consists_of(host, is_ipv6 ? ":.%-_" : ".-_")) return fail(Errc::kInvalidConfig, "the URL's host is not valid");
  url.host = host;
  url.port = default_port(url.is_https);
  if (!has_port) return is_listener ? fail(Errc::kInvalidConfig, "the URL has no port") : Result<>();
  const auto port = parse_number<std::uint16_t>(text.substr(colon + 1));
  if (!port) return fail(Errc::kInvalidConfig, "the URL's port is not a number from 0 to 65535");
  url.port = *port;
  return {};
}

}  // namespace

std::string Url::authority() const {
  const std::string name = host.contains(':') ? "[" + host + "]" : host;
  return port == default_port(is_https) ? name : fmt::format("{}:{}", name, port);
}

std::string Url::origin() const { return (is_https ? "https://" : "http://") + authority(); }

Result<Url> parse_url(std::string_view text, UrlForm form) {
  const auto is_blank_or_control = [](char c) { return static_cast<std::uint8_t>(c) <= ' ' || c == '\x7f'; };
  if (std::ranges::any_of(text, is_blank_or_control)) {
    return fail(Errc::kInvalidConfig, "the URL contains a space or a control character");
  }
  Url url;
  DOHLE_ASSIGN(url.is_https, take_scheme(text, form));
  if (text.contains('#')) return fail(Errc::kInvalidConfig, "the URL contains '#'");
  if (const auto question = text.find('?'); question != std::string_view::npos) {
    url.query = text.substr(question + 1);
    text = text.substr(0, question);
  }
  std::string_view authority = text.substr(0, text.find('/'));
  url.path = text.substr(authority.size());
  while (url.path.ends_with('/')) url.path.pop_back();
  if (const auto at = authority.rfind('@'); at != std::string_view::npos) {
    url.user_info = authority.substr(0, at);
    authority.remove_prefix(at + 1);
  }
  DOHLE_TRY(read_host_and_port(authority, form, url));
  if (form == UrlForm::kListener && !(url.user_info + url.path + url.query).empty()) {
    return fail(Errc::kInvalidConfig, "a listener has no user, path or query");
  }
  return url;
}

std::string encode_percent(std::string_view text, std::string_view keep) {
  std::string out;
  for (const char c : text) {
    if (is_alphanumeric(c) || std::string_view("-._~").contains(c) || keep.contains(c)) {
      out += c;
    } else {
      out += fmt::format("%{:02X}", static_cast<std::uint8_t>(c));
    }
  }
  return out;
}

}  // namespace dohle::http
