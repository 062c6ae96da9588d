// The settings of the web console: docs/CONSOLE.md lists them.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <base/properties.h>
#include <base/result.h>
#include <http/server.h>
#include <http/url.h>
#include <security/grants.h>

namespace dohle::console {

// A REST API beside a cluster.
struct ServiceConfig {
  std::vector<http::Url> urls;  // tried in order; empty: there is none
  std::string user_info;        // "user:password"; empty: no login
  PropertyMap ssl;
};

// Reads PREFIX.url, PREFIX.basic.auth.user.info and PREFIX.ssl.*. Fails with kInvalidConfig.
[[nodiscard]] Result<ServiceConfig> read_service(const PropertyMap& settings, const std::string& prefix);

// Fields of records that users do not see.
struct MaskConfig {
  std::string name;
  std::string topics;               // a valid regular expression for whole names
  std::vector<std::string> fields;  // valid paths; at least one
};

enum class LoginKind : std::uint8_t { kNone, kPasswordFile, kKafka, kOidc };
using security::Role;

// The OpenID Connect provider, and the console as its client.
struct OidcConfig {
  std::string issuer;
  std::string client_id;
  std::string client_secret;  // empty: a public client
  std::string redirect_uri;
  std::string scope = "openid profile";
  std::string user_claim = "preferred_username";
  std::string roles_claim = "groups";
  PropertyMap parameters;  // further ones of the authorization request
  ServiceConfig provider;
  bool allows_http = false;
  std::int64_t refresh_interval_ms = 60'000;
};

struct ClusterConfig {
  std::string name;
  PropertyMap client;  // the settings of its Kafka clients
  LoginKind login = LoginKind::kNone;
  std::map<std::string, Role> roles;  // with kOidc: by the values of the roles claim, where "*" is everybody
  security::Grants grants;
  // Each user has connections of their own, with their Kafka password or their OIDC access token.
  bool has_kafka_login = false;
  bool is_read_only = false;
  ServiceConfig registry;
  ServiceConfig connect;
  ServiceConfig mirrors;                      // their metrics pages
  ServiceConfig backups;                      // their metrics pages
  ServiceConfig metrics_service;              // without URLs
  std::map<std::int32_t, http::Url> metrics;  // by broker
  std::int64_t refresh_interval_ms = 15'000;
  std::int64_t hanging_transaction_ms = 900'000;
  std::int64_t lag_warning_ms = 300'000;
  std::vector<MaskConfig> masks;
};

struct ConsoleConfig {
  http::Url listener;
  PropertyMap https;  // the ssl.* settings of an https listener
  http::ServerOptions server;
  std::string base_path = "/";  // under which a proxy serves the console; begins and ends with a slash
  std::vector<ClusterConfig> clusters;
  std::string password_file;  // its path; empty: none
  std::optional<OidcConfig> oidc;
  std::int64_t session_timeout_ms = std::int64_t{8} * 3'600'000;

  // Fails with kInvalidConfig, naming the setting.
  [[nodiscard]] static Result<ConsoleConfig> from(const PropertyMap& settings);
};

// Fails with kInvalidConfig for an unknown or misplaced name, which may have been meant to restrict users. The names in
// `client_settings` are exempt, because other programs share their file. A cluster that has its own bootstrap.servers
// may be missing from `clusters`.
[[nodiscard]] Result<> check_setting_names(const PropertyMap& settings, const PropertyMap& client_settings = {});

// The rights that authorization.* and oidc.role.* give to a user. `names` are the values of the roles claim with OpenID
// Connect, and otherwise the user's name.
[[nodiscard]] security::Rights rights_in(const ClusterConfig& cluster, const std::vector<std::string>& names);

// The client settings of `cluster` with a user's SASL credentials.
[[nodiscard]] PropertyMap with_credentials(const ClusterConfig& cluster, std::string_view user,
                                           std::string_view password);

// The client settings of `cluster` with TLS, if it has it, and no SASL.
[[nodiscard]] PropertyMap without_sasl(const ClusterConfig& cluster);

}  // namespace dohle::console
