// The connection properties of Oracle's thin driver, as a connect descriptor for its ODBC driver.
#include <algorithm>
#include <array>
#include <cstdlib>

#include <base/ascii.h>
#include <base/loopback.h>
#include <fmt/format.h>

#include "data/text_syntax.h"
#include "sql/url/odbc_options.h"
#include "sql/url/oracle_descriptor.h"

namespace dohle::connect {
namespace {

constexpr std::string_view kUseSqlnet = "set it in the worker's sqlnet.ora";
// Families of properties about security or data, by the start of their names in lower case.
constexpr auto kUnsupportedInOracle = std::to_array<UrlParameters::Unsupported>({
    {"javax.net.ssl.", "", "use an auto-login wallet and wallet_location"},
    {"keystore", "", "use an auto-login wallet and wallet_location"},
    {"truststore", "", "use an auto-login wallet and wallet_location"},
    {"oracle.net.wallet_password", "", "use an auto-login wallet"},
    {"oracle.net.encryption_", "ACCEPTED", kUseSqlnet},
    {"oracle.net.crypto_", "ACCEPTED", kUseSqlnet},
    {"oracle.net.allow_weak_crypto", "", kUseSqlnet},
    {"oracle.net.authentication_services", "", kUseSqlnet},
    {"oracle.net.kerberos", "", kUseSqlnet},
    {"oracle.net.radius", "", kUseSqlnet},
    {"oracle.net.ssl_", "", kUseSqlnet},
    {"oracle.jdbc.allowedlogonversion", "", kUseSqlnet},
    {"oracle.net.socks"},
    {"oracle.net.httpsproxy", "", "use HTTPS_PROXY in a descriptor"},
    {"https_proxy", "", "use HTTPS_PROXY in a descriptor"},
    {"oracle.net.ldap"},
    {"oracle.net.websocket"},
    {"oracle.jdbc.proxyclientname", "", "use connection.user=PROXY[CLIENT]"},
    {"oracle.jdbc.accesstoken"},
    {"oracle.jdbc.tokenauthentication"},
    {"oracle.jdbc.passwordauthentication"},
    {"token_auth"},
    {"oracle.jdbc.newpassword"},
    {"oracle.jdbc.provider."},
    {"oracle.jdbc.config."},
    {"oracle.jdbc.editionname"},
    {"oracle.jdbc.sessiontimezone", "UTC"},
    {"oracle.jdbc.mapdatetotimestamp", "true"},
    {"internal_logon"},
    {"prelim_auth", "false"},
});

// A property that Java's driver knows under an Easy Connect name and under its own.
std::optional<std::string> either_parameter(UrlParameters& parameters, std::string_view name, std::string_view other) {
  const auto second = parameters.text(other);
  const auto first = parameters.text(name);
  return first ? first : second;
}

// What the parameters add to each DESCRIPTION.
OracleDescriptor descriptor_additions(UrlParameters& parameters) {
  OracleDescriptor out{"description"};
  for (const char* name :
       {"connect_timeout", "transport_connect_timeout", "retry_count", "retry_delay", "expire_time", "sdu", "enable",
        "failover", "load_balance", "source_route", "recv_buf_size", "send_buf_size"}) {
    if (const auto value = parameters.text(name)) out.child(name).value = *value;
  }
  if (parameters.flag("oracle.net.keepAlive").value_or(false)) out.child("enable").value = "broken";
  if (const auto ms = parameters.number("oracle.net.CONNECT_TIMEOUT"); ms > 0) {
    out.child("transport_connect_timeout").value = std::to_string((*ms + 999) / 1000);
  }
  for (const std::string name : {"ssl_server_dn_match", "ssl_server_cert_dn", "wallet_location"}) {
    auto value = either_parameter(parameters, name, "oracle.net." + name);
    if (!value) continue;
    if (name != "wallet_location") {
      out.child("security").child(name).value = *value;
      continue;
    }
    const auto source = OracleDescriptor::parse(*value);  // (SOURCE=(METHOD=FILE)(METHOD_DATA=(DIRECTORY=...)))
    if (const OracleDescriptor* directory = source ? source->find("directory") : nullptr) value = directory->value;
    if (value->starts_with("file:")) value->erase(0, std::string_view("file:").size());
    if (value->ends_with("/cwallet.sso")) value->erase(value->rfind('/'));
    out.child("security").child("my_wallet_directory").value = *value;
  }
  return out;
}

// As in Java, what the descriptor says overrides a property.
void add_missing_parts(OracleDescriptor& into, const OracleDescriptor& additions) {
  if (into.value.empty() && into.children.empty()) into.value = additions.value;
  for (const OracleDescriptor& one : additions.children) add_missing_parts(into.child(one.name), one);
}

// Oracle's client, unlike the thin driver, could also start a program or use a local socket.
Result<> check_network_only(const OracleDescriptor& part, bool& has_tls) {
  const std::string value = ascii_lower(part.value);
  const bool is_local = part.name == "program" || part.name == "argv0" || part.name == "args" || part.name == "envs" ||
                        part.name == "ifile";
  if (is_local || (part.name == "protocol" && value != "tcp" && value != "tcps")) {
    return fail(Errc::kInvalidConfig,
                fmt::format("connection.url has {}={}; only TCP and TCPS are supported", part.name, part.value));
  }
  has_tls = has_tls || (part.name == "protocol" && value == "tcps");
  for (const OracleDescriptor& one : part.children) DOHLE_TRY(check_network_only(one, has_tls));
  return {};
}

Result<> complete_description(OracleDescriptor& description, const OracleDescriptor& additions) {
  if (description.name != "description" || description.find("protocol") == nullptr ||
      description.find("host") == nullptr) {
    return fail(Errc::kInvalidConfig,
                "connection.url needs a DESCRIPTION with an ADDRESS that has a PROTOCOL and a HOST");
  }
  bool has_tls = false;
  DOHLE_TRY(check_network_only(description, has_tls));
  add_missing_parts(description, additions);
  if (!has_tls) return {};
  std::string& match = description.child("security").child("ssl_server_dn_match").value;
  // Otherwise older clients would accept any certificate of a trusted authority.
  match = match.empty() ? "on" : ascii_lower(match);
  if (match == "on" || match == "true" || match == "yes" || match == "off" || match == "false" || match == "no")
    return {};
  return fail(Errc::kInvalidConfig, "ssl_server_dn_match must be on or off");
}

Result<std::string> oracle_address(std::string_view address, const OracleDescriptor& additions) {
  if (!address.empty() && is_alphanumeric_or(address, "_.-")) {
    if (additions.find("security") == nullptr) return std::string(address);
    return fail(Errc::kInvalidConfig, "with a TNS alias, TLS settings belong in tnsnames.ora or sqlnet.ora");
  }
  DOHLE_ASSIGN(OracleDescriptor out, OracleDescriptor::of_address(address));
  if (out.name != "description_list") DOHLE_TRY(complete_description(out, additions));
  for (OracleDescriptor& one : out.children) {
    const bool is_option = one.name == "failover" || one.name == "load_balance" || one.name == "source_route";
    if (out.name == "description_list" && !(is_option && one.children.empty()))
      DOHLE_TRY(complete_description(one, additions));
  }
  return out.text();
}

bool has_remote_host(const OracleDescriptor& part) {
  return part.name == "host" ? !is_loopback(part.value) : std::ranges::any_of(part.children, has_remote_host);
}

// The client reads that directory from the environment, once for the process.
void check_tns_admin(UrlParameters& parameters) {
  const auto directory = either_parameter(parameters, "TNS_ADMIN", "oracle.net.tns_admin");
  const char* const current = std::getenv("TNS_ADMIN");
  if (directory && (current == nullptr || *directory != current)) {
    parameters.reject("TNS_ADMIN", "must equal the environment variable TNS_ADMIN of the worker");
  }
}

}  // namespace

void read_oracle_parameters(std::string_view address, UrlParameters& parameters, OdbcOptions& out) {
  out.vendor = OdbcVendor::kOracle;
  const OracleDescriptor additions = descriptor_additions(parameters);
  const auto target = oracle_address(address, additions);
  if (!target) parameters.reject(target.error());
  if (target && !target->starts_with('(')) {
    for (const OracleDescriptor& one : additions.children) out.ignored.push_back(one.name);
  }
  const bool names_protocol =
      address.starts_with('(') || address.contains("://") || ascii_lower(address).starts_with("tcps:");
  if (const auto descriptor = OracleDescriptor::parse(target.value_or("")); descriptor && !names_protocol)
    out.is_unencrypted_by_default = has_remote_host(*descriptor);
  // QTO: query time-outs. LOB: large values. FBS: the bytes of one fetch.
  out.attributes = {{"DBQ", target.value_or("")}, {"QTO", "T"}, {"LOB", "T"}, {"FBS", "1000000"}};
  check_tns_admin(parameters);
  if (const auto seconds = parameters.number("oracle.jdbc.loginTimeout"); seconds > 0) out.login_timeout_s = *seconds;
  out.call_timeout_ms = parameters.number("oracle.jdbc.ReadTimeout");
  parameters.reject_unread(kUnsupportedInOracle);
}

}  // namespace dohle::connect
