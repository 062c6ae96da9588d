// The decisions of an OpenID Connect login: the values of a request, and the roles that claims give. No I/O.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <base/json.h>
#include <base/result.h>
#include <console/config.h>

namespace dohle::console {

// Directories compare distinguished names without case, and without the spaces after commas. Other names are unchanged.
[[nodiscard]] std::string canonical_group_name(std::string name);
// The groups of a role's setting, separated by commas, in the form that RoleClaim gives them. A distinguished name or
// a name in double quotes keeps its commas.
[[nodiscard]] std::vector<std::string> parse_group_names(std::string_view list);

// A login in progress. The browser keeps it in a cookie, so one that never returns costs the console nothing.
struct OidcAttempt {
  std::string verifier;     // the random secret of PKCE (RFC 7636), from which the other values derive
  std::string return_path;  // within the console; begins with one slash

  [[nodiscard]] std::string challenge() const;
  [[nodiscard]] std::string state() const;
  [[nodiscard]] std::string nonce() const;
  [[nodiscard]] std::string to_cookie() const;
  // A return path that could lead to another site becomes "/".
  [[nodiscard]] static std::optional<OidcAttempt> from_cookie(std::string_view cookie);
};

// An endpoint of the provider. Unlike a Url's path, the target keeps a trailing slash.
struct OidcEndpoint {
  http::Url server;
  std::string target;
};
// Fails with kInvalidConfig, also for plain HTTP beyond loopback unless that is allowed.
[[nodiscard]] Result<OidcEndpoint> parse_oidc_endpoint(std::string_view url, bool allows_http);

// The strings of a claim. `name` is a member of `claims`, or else a path with dots. Nothing if there is no such claim.
[[nodiscard]] std::optional<std::vector<std::string>> claim_values(const Json& claims, std::string_view name);

// The claims that a provider has made about a user. A source that is missing or out of date is null.
struct ClaimSources {
  Json user_info;
  Json id_token;
  Json access_token;

  // From the first source that has the claim. UserInfo comes first, because it is the most recent.
  [[nodiscard]] std::optional<std::vector<std::string>> values(std::string_view name) const;
};

// The roles claim of one login over time. Providers omit a claim that has become empty, so an older source must not
// stand in for a newer one.
class RoleClaim {
 public:
  // False if the values are no longer known: their only source was an ID token that has not been renewed.
  [[nodiscard]] bool update(const ClaimSources& sources, std::string_view name);
  [[nodiscard]] const std::vector<std::string>& values() const { return values_; }

 private:
  std::vector<std::string> values_;
  bool is_in_user_info_ = false;
  bool is_in_id_token_ = false;
};

// The highest role that the cluster's settings give to one of `values` or to everybody.
[[nodiscard]] Role role_for(const ClusterConfig& cluster, const std::vector<std::string>& values);

}  // namespace dohle::console
