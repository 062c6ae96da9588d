// The ldap.* settings of a listener, by the names of Confluent's handler, and the names and filters made from them.
// No I/O.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include <base/properties.h>
#include <base/result.h>
#include <runtime/network.h>

#include "sasl/mechanism_settings.h"

namespace dohle::security {

inline constexpr std::string_view kLdapHandlerClass =
    "io.confluent.security.auth.provider.ldap.LdapAuthenticateCallbackHandler";

enum class LdapTransport : std::uint8_t { kPlaintext, kLdaps, kStartTls };

struct LdapServer {
  runtime::Endpoint endpoint;
  LdapTransport transport = LdapTransport::kPlaintext;
  std::string base_dn;  // of the URL; the search base is relative to it
};

struct LdapSettings {
  std::vector<LdapServer> servers;
  PropertyMap ssl;  // without the prefix "ldap."
  std::int64_t connect_timeout_ms = 5'000;
  std::int64_t read_timeout_ms = 5'000;  // for all that follows the TCP connection
  std::string dn_template;               // empty: search, then bind
  std::string search_dn;                 // empty: the search is anonymous
  std::string search_password;
  std::string search_base = "ou=users";
  std::int32_t search_scope = 1;
  std::string search_filter;  // in parentheses, or empty
  std::string object_class = "person";
  std::string name_attribute = "uid";
  bool takes_name_from_directory = false;
  bool needs_exact_name = true;
};

// kInvalidConfig names the setting.
[[nodiscard]] Result<LdapSettings> read_ldap_settings(const MechanismSettings& settings);

// These two escape `user`, by RFC 4514 and RFC 4515.
[[nodiscard]] std::string ldap_user_dn(const LdapSettings& settings, std::string_view user);
[[nodiscard]] std::string ldap_user_filter(const LdapSettings& settings, std::string_view user);

// The principal for a user whose entry has `names`. A directory ignores case and extra spaces, but ACLs do not, so
// another spelling could evade a DENY or be the name of a super user. kAuthenticationFailed if the settings forbid it.
[[nodiscard]] Result<std::string> ldap_principal(const LdapSettings& settings, std::string_view user,
                                                 const std::vector<std::string>& names);

}  // namespace dohle::security
