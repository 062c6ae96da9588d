#include "sasl/ldap/ldap_settings.h"

#include <algorithm>
#include <utility>

#include <base/ascii.h>
#include <base/loopback.h>
#include <base/percent.h>
#include <base/trim.h>
#include <fmt/format.h>
#include <http/url.h>
#include <security/options.h>

#include "ascii.h"
#include "options/option_table.h"

namespace dohle::security {
namespace {

constexpr std::string_view kLdapUrlSetting = "ldap.java.naming.provider.url";
constexpr std::string_view kUserPlaceholder = "{0}";

std::unexpected<Error> invalid_ldap(std::string message) { return fail(Errc::kInvalidConfig, std::move(message)); }

bool is_letter_or_digit(char c) { return (c >= '0' && c <= '9') || is_ascii_word({&c, 1}); }

// A backslash and two hexadecimal digits are valid for any byte, both in a DN and in a filter. A name such as
// {0}@example.com is not unescaped by the directory, so it keeps more of the characters that are not special in a DN.
std::string escaped_ldap_value(std::string_view value, bool is_account_name = false) {
  std::string out;
  for (const char c : value) {
    const bool is_plain = is_letter_or_digit(c) || c == '.' || c == '-' || c == '_' ||
                          (is_account_name && (c == '\'' || c == '$' || static_cast<std::uint8_t>(c) >= 0x80));
    out += is_plain ? std::string(1, c) : fmt::format("\\{:02x}", static_cast<std::uint8_t>(c));
  }
  return out;
}

Result<LdapServer> parse_ldap_url(std::string_view text, bool uses_ssl, bool uses_start_tls) {
  const std::string scheme = ascii_lower(consume_until(text, ':').value_or(""));
  const bool has_scheme = (scheme == "ldap" || scheme == "ldaps") && take_prefix(text, "//");
  const std::string_view authority = text.substr(0, text.find('/'));
  const auto url = http::parse_url(fmt::format("http://{}", authority));
  if (!has_scheme || !url || !url->user_info.empty() || text.contains('?') || text.contains(",ldap")) {
    return invalid_ldap(
        fmt::format("{} must have URLs such as ldaps://host:636, separated by spaces", kLdapUrlSetting));
  }
  LdapServer server{
      url->endpoint(), uses_start_tls ? LdapTransport::kStartTls : LdapTransport::kPlaintext,
      decode_percent(text.substr(std::min(authority.size() + 1, text.size())), PercentForm::kLenient).value_or("")};
  if (uses_ssl || scheme == "ldaps") server.transport = LdapTransport::kLdaps;
  const bool has_port = authority.contains(':') && !authority.ends_with(']') && !authority.ends_with(':');
  if (!has_port) server.endpoint.port = server.transport == LdapTransport::kLdaps ? 636 : 389;
  return server;
}

Result<> read_ldap_servers(const MechanismSettings& settings, LdapSettings& out) {
  bool uses_start_tls = false;
  DOHLE_TRY(settings.read({config_key("ldap.starttls", uses_start_tls)}));
  const bool uses_ssl = ascii_lower(settings.text("ldap.java.naming.security.protocol")) == "ssl";
  const std::string urls = settings.text(kLdapUrlSetting);
  for (const std::string_view url : split_fields(urls, ' ')) {
    if (url.empty()) continue;
    DOHLE_ASSIGN(out.servers.emplace_back(), parse_ldap_url(url, uses_ssl, uses_start_tls));
    const LdapServer& server = out.servers.back();
    if (server.transport == LdapTransport::kPlaintext && !is_loopback(server.endpoint.host) &&
        settings.text("ldap.starttls").empty()) {
      return invalid_ldap(
          fmt::format("{}: passwords would reach {} unencrypted; use an ldaps:// URL or ldap.starttls=true, or accept "
                      "that with ldap.starttls=false",
                      kLdapUrlSetting, server.endpoint.host));
    }
  }
  if (out.servers.empty()) return invalid_ldap(fmt::format("the LDAP callback handler needs {}", kLdapUrlSetting));
  for (const std::string_view name : split_fields(kTlsClientSettings, '|')) {
    if (auto value = settings.find(fmt::format("ldap.{}", name))) out.ssl.emplace(name, std::move(*value));
  }
  out.ssl = with_jvm_tls_defaults(std::move(out.ssl), settings.system_properties());
  return {};
}

// Parentheses in values are escaped, so all of them belong to the structure.
bool has_balanced_parentheses(std::string_view filter) {
  int depth = 0;
  for (const char c : filter) {
    if (c != '(' && depth == 0) return false;
    if (c == '(') ++depth;
    if (c == ')') --depth;
  }
  return depth == 0;
}

Result<> check_ldap_lookup(const LdapSettings& ldap) {
  if (!has_balanced_parentheses(ldap.search_filter)) {
    return invalid_ldap("ldap.user.search.filter has unbalanced parentheses");
  }
  if (ldap.search_filter.contains(kUserPlaceholder)) {
    return invalid_ldap("ldap.user.search.filter cannot contain {0}; set ldap.user.name.attribute instead");
  }
  const auto is_name_character = [](char c) { return is_letter_or_digit(c) || c == '-' || c == '.'; };
  if (!std::ranges::all_of(ldap.name_attribute, is_name_character)) {
    return invalid_ldap("ldap.user.name.attribute is not the name of an attribute");
  }
  if (ldap.search_dn.empty() != ldap.search_password.empty()) {
    return invalid_ldap("ldap.java.naming.security.principal and .credentials must be set together");
  }
  if (ldap.dn_template.empty() || ldap.dn_template.contains(kUserPlaceholder)) return {};
  return invalid_ldap("ldap.user.dn.template must contain {0}");
}

}  // namespace

Result<LdapSettings> read_ldap_settings(const MechanismSettings& settings) {
  constexpr std::int64_t kMaxTimeoutMs = 3'600'000;
  LdapSettings out;
  std::string mapping = "default";
  DOHLE_TRY(read_ldap_servers(settings, out));
  DOHLE_TRY(settings.read(
      {config_key("ldap.com.sun.jndi.ldap.connect.timeout", out.connect_timeout_ms, 1, kMaxTimeoutMs, ""),
       config_key("ldap.com.sun.jndi.ldap.read.timeout", out.read_timeout_ms, 1, kMaxTimeoutMs, ""),
       config_key("ldap.user.dn.template", out.dn_template), config_key("ldap.user.search.base", out.search_base),
       config_key("ldap.user.search.scope", out.search_scope, 0, 2, ""),
       config_key("ldap.user.search.filter", out.search_filter), config_key("ldap.user.object.class", out.object_class),
       config_key("ldap.user.name.attribute", out.name_attribute),
       config_key("ldap.user.name.exact.match", out.needs_exact_name),
       choice_key("ldap.principal.mapping", mapping, {"default", "ldap"}, "")}));
  out.takes_name_from_directory = mapping == "ldap";
  if (const auto base = settings.find("ldap.user.search.base"); base && trimmed(*base).empty()) out.search_base = "";
  if (!out.search_filter.empty() && !out.search_filter.starts_with('('))
    out.search_filter = '(' + out.search_filter + ')';
  if (ascii_lower(settings.text("ldap.java.naming.security.authentication")) != "none") {
    out.search_dn = settings.text("ldap.java.naming.security.principal");
    out.search_password = settings.find("ldap.java.naming.security.credentials").value_or("");
  }
  DOHLE_TRY(check_ldap_lookup(out));
  for (const char* unused :
       {"ldap.user.search.base", "ldap.user.search.scope", "ldap.java.naming.security.principal"}) {
    if (out.dn_template.empty() || settings.text(unused).empty()) continue;
    return invalid_ldap(fmt::format("only one of ldap.user.dn.template and {} may be set", unused));
  }
  if (!out.dn_template.empty() && settings.text("ldap.user.object.class").empty()) out.object_class = "";
  return out;
}

std::string ldap_user_dn(const LdapSettings& settings, std::string_view user) {
  std::string dn = settings.dn_template;
  const std::string value = escaped_ldap_value(user, !dn.contains('='));
  for (auto at = dn.find(kUserPlaceholder); at != std::string::npos;
       at = dn.find(kUserPlaceholder, at + value.size())) {
    dn.replace(at, kUserPlaceholder.size(), value);
  }
  return dn;
}

std::string ldap_user_filter(const LdapSettings& settings, std::string_view user) {
  return fmt::format("(&(objectClass={})({}={}){})",
                     settings.object_class.empty() ? "*" : escaped_ldap_value(settings.object_class),
                     settings.name_attribute, escaped_ldap_value(user), settings.search_filter);
}

Result<std::string> ldap_principal(const LdapSettings& settings, std::string_view user,
                                   const std::vector<std::string>& names) {
  if (std::ranges::count(names, user) > 0) return std::string(user);
  if (settings.takes_name_from_directory) {
    const auto same = std::ranges::find(names, ascii_lower(user), [](const auto& name) { return ascii_lower(name); });
    if (same != names.end()) return *same;
    if (names.size() == 1) return names.front();
  } else if (!settings.needs_exact_name) {
    return std::string(user);
  }
  return fail(Errc::kAuthenticationFailed,
              fmt::format("the attribute {} in the directory is not readable, or spells the name differently; see "
                          "ldap.principal.mapping",
                          settings.name_attribute));
}

}  // namespace dohle::security
