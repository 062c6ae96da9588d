#include "core/oidc_rules.h"

#include <algorithm>
#include <utility>

#include <base/ascii.h>
#include <base/base64.h>
#include <base/loopback.h>
#include <base/trim.h>
#include <re2/re2.h>
#include <security/digest.h>

namespace dohle::console {
namespace {

std::string encoded_sha256(std::string_view text) {
  return base64url_encode(as_bytes(security::hash_of(security::HashAlgorithm::kSha256, text)));
}

// Browsers read a backslash as a slash, and drop control characters.
bool is_local_path(std::string_view path) {
  return path.starts_with('/') && !path.starts_with("//") &&
         std::ranges::all_of(path, [](char c) { return c > ' ' && c <= '~' && c != '\\'; });
}

// An LDAP name such as CN=Kafka Users,OU=Groups,DC=example,DC=com (RFC 4514). A further CN begins the next name.
constexpr std::string_view kDistinguishedName =
    R"((?i:(?:(?:cn|uid)=(?:\\.|[^,;\\])+,\s*)+(?:ou?|l|st|dc|c)=(?:\\.|[^,;\\])+)"
    R"((?:,\s*(?:ou?|l|st|dc|c)=(?:\\.|[^,;\\])+)*))";

}  // namespace

std::string canonical_group_name(std::string name) {
  static const re2::RE2 kWhole{std::string(kDistinguishedName)};
  static const re2::RE2 kSeparator(R"(,\s+)");
  if (!re2::RE2::FullMatch(name, kWhole)) return name;
  re2::RE2::GlobalReplace(&name, kSeparator, ",");
  return ascii_lower(name);
}

std::vector<std::string> parse_group_names(std::string_view list) {
  static const re2::RE2 kItem(R"re([\s,;]*(?:"([^"]+)"|()re" + std::string(kDistinguishedName) + R"(|[^\s,;][^,]*)))");
  std::vector<std::string> names;
  re2::StringPiece rest(list.data(), list.size());
  for (std::string quoted, plain; re2::RE2::Consume(&rest, kItem, &quoted, &plain);)
    names.push_back(canonical_group_name(quoted + std::string(trimmed(plain))));
  return names;
}

std::string OidcAttempt::challenge() const { return encoded_sha256(verifier); }
std::string OidcAttempt::state() const { return encoded_sha256("state " + verifier); }
std::string OidcAttempt::nonce() const { return encoded_sha256("nonce " + verifier); }

std::string OidcAttempt::to_cookie() const {
  constexpr std::size_t kMaxPathBytes = 2'000;  // a cookie may have 4 KiB
  return verifier + '.' + (return_path.size() > kMaxPathBytes ? "" : base64url_encode(as_bytes(return_path)));
}

std::optional<OidcAttempt> OidcAttempt::from_cookie(std::string_view cookie) {
  constexpr std::size_t kMinVerifierLength = 43;
  const auto dot = cookie.find('.');
  if (dot == std::string_view::npos || dot < kMinVerifierLength) return std::nullopt;
  const auto path = base64url_decode(cookie.substr(dot + 1));
  const bool is_usable = path && is_local_path(as_text(*path));
  return OidcAttempt{std::string(cookie.substr(0, dot)), std::string(is_usable ? as_text(*path) : "/")};
}

Result<OidcEndpoint> parse_oidc_endpoint(std::string_view url, bool allows_http) {
  DOHLE_ASSIGN(http::Url server, http::parse_url(url));
  if (!server.is_https && !allows_http && !is_loopback(server.host)) {
    return fail(Errc::kInvalidConfig, "it must use https, unless oidc.allow.http is set");
  }
  const std::string_view path = url.substr(0, url.find_first_of("?#"));
  std::string target = std::exchange(server.path, "");
  if (target.empty() || path.ends_with('/')) target += '/';
  if (!server.query.empty()) target += '?' + server.query;
  return OidcEndpoint{std::move(server), std::move(target)};
}

std::optional<std::vector<std::string>> claim_values(const Json& claims, std::string_view name) {
  const Json* parent = &claims;
  const Json* claim = parent->find(name);
  // The names along the path may contain dots themselves.
  for (auto dot = name.find('.'); claim == nullptr && dot != std::string_view::npos; dot = name.find('.', dot)) {
    if (const Json* child = parent->find(name.substr(0, dot)); child != nullptr) {
      parent = child;
      name.remove_prefix(std::exchange(dot, 0) + 1);
      claim = parent->find(name);
    } else {
      ++dot;
    }
  }
  if (claim == nullptr) return std::nullopt;
  std::vector<std::string> values;
  if (claim->is_string()) values.push_back(claim->as_string());
  for (const Json& item : claim->items()) {
    if (item.is_string()) values.push_back(item.as_string());
  }
  return values;
}

std::optional<std::vector<std::string>> ClaimSources::values(std::string_view name) const {
  for (const Json* claims : {&user_info, &id_token, &access_token}) {
    if (auto found = claim_values(*claims, name)) return found;
  }
  return std::nullopt;
}

bool RoleClaim::update(const ClaimSources& sources, std::string_view name) {
  is_in_user_info_ = is_in_user_info_ || claim_values(sources.user_info, name);
  if (!sources.id_token.is_null()) is_in_id_token_ = claim_values(sources.id_token, name).has_value();
  const auto found = is_in_user_info_ ? claim_values(sources.user_info, name) : sources.values(name);
  values_ = found.value_or(std::vector<std::string>());
  for (std::string& value : values_) value = canonical_group_name(std::move(value));
  return found || is_in_user_info_ || !is_in_id_token_;
}

Role role_for(const ClusterConfig& cluster, const std::vector<std::string>& values) {
  Role highest = Role::kNone;
  for (const auto& [value, role] : cluster.roles) {
    if (value == "*" || std::ranges::count(values, value) > 0) highest = std::max(highest, role);
  }
  return highest;
}

}  // namespace dohle::console
