// The connection properties of Microsoft's JDBC driver and of jTDS, as attributes of Microsoft's ODBC driver.
#include <algorithm>
#include <array>
#include <utility>

#include <base/loopback.h>
#include <fmt/format.h>

#include "data/text_syntax.h"
#include "sql/url/odbc_options.h"

namespace dohle::connect {
namespace {

constexpr std::string_view kUseSystemStore = "add the authority to the system's certificates";
constexpr auto kUnsupportedInSqlServer = std::to_array<UrlParameters::Unsupported>({
    {"trustStore", "", kUseSystemStore},
    {"trustStorePassword", "", kUseSystemStore},
    {"trustStoreType", "JKS", kUseSystemStore},
    {"trustManagerClass"},
    {"trustManagerConstructorArg"},
    {"sslProtocol", "TLS", "the system's OpenSSL configuration chooses the versions"},
    {"fips", "false"},
    {"clientCertificate"},
    {"clientKey"},
    {"clientKeyPassword"},
    {"accessToken"},
    {"accessTokenCallbackClass"},
    {"gsscredential"},
    {"AADSecurePrincipalId", "", "use connection.user"},
    {"AADSecurePrincipalSecret", "", "use connection.password"},
    {"domain", "", "NTLM is not available"},
    {"domainName", "", "NTLM is not available"},
    {"realm", "", "put it into serverSpn"},
    {"columnEncryptionSetting", "Disabled"},
    {"enclaveAttestationUrl"},
    {"enclaveAttestationProtocol"},
    {"keyStoreAuthentication"},
    {"keyStoreLocation"},
    {"keyStoreSecret"},
    {"keyStorePrincipalId"},
    {"keyVaultProviderClientId"},
    {"keyVaultProviderClientKey"},
    {"socketFactoryClass"},
    {"socketFactoryConstructorArg"},
    {"serverNameAsACE", "false", "give the name in its ASCII form"},
    {"maxResultBuffer", "-1"},
    {"datetimeParameterType", "datetime2", "each column's own type is used"},
    {"quotedIdentifier", "ON"},
    {"concatNullYieldsNull", "ON"},
    {"replication", "false"},
});

// "tcp:host,port" or "tcp:host\instance". For Microsoft's driver a port overrides an instance; for jTDS, the reverse.
std::string sql_server_address(UrlParameters& parameters, bool is_jtds) {
  std::string host = parameters.text("serverName").value_or("localhost");
  std::string instance = parameters.text(is_jtds ? "instance" : "instanceName").value_or("");
  if (const auto at = host.find('\\'); at != std::string::npos) {
    instance = host.substr(at + 1);
    host.erase(at);
  }
  if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
  if (!is_alphanumeric_or(host + instance, ".-_:$#"))
    parameters.reject("serverName", "is not a host name, with an optional instance");
  const auto port = parameters.number("portNumber");
  if (port > UINT16_MAX) parameters.reject("portNumber", "is above 65535");
  if ((!port || is_jtds) && !instance.empty()) return fmt::format("tcp:{}\\{}", host, instance);
  return fmt::format("tcp:{},{}", host, port.value_or(1433));
}

// As in the JDBC driver since 10.2: the certificate is verified if either side requires TLS, unless it is trusted.
// With strict, it always is.
void read_sql_server_tls(UrlParameters& parameters, ConnectionSettings& out) {
  const std::string mode =
      parameters.word("encrypt", {"true", "false", "strict", "yes", "no", "mandatory", "optional"}).value_or("true");
  const bool is_optional = mode == "false" || mode == "no" || mode == "optional";
  // Not flag(), for which an empty value is true.
  const bool trusts = parameters.word("trustServerCertificate", {"true", "false"}) == "true" && mode != "strict";
  const char* const required = mode == "strict" ? "strict" : "yes";
  out.emplace_back("Encrypt", is_optional ? "no" : required);
  out.emplace_back("TrustServerCertificate", trusts ? "yes" : "no");
  for (const auto& [name, attribute] :
       {std::pair("hostNameInCertificate", "HostNameInCertificate"), {"serverCertificate", "ServerCertificate"}}) {
    if (const auto value = parameters.text(name); value && !value->empty() && !trusts)
      out.emplace_back(attribute, *value);
  }
}

void read_sql_server_login(UrlParameters& parameters, ConnectionSettings& out) {
  static_cast<void>(parameters.word("authenticationScheme", {"nativeauthentication", "javakerberos"}));
  if (parameters.flag("integratedSecurity").value_or(false)) {
    if (!parameters.text("password").value_or("").empty()) {
      parameters.reject("integratedSecurity", "uses the worker's Kerberos ticket, and cannot use a password");
    }
    out.emplace_back("Trusted_Connection", "yes");
  }
  const auto method = parameters.word(
      "authentication", {"notspecified", "sqlpassword", "activedirectorypassword", "activedirectoryserviceprincipal"});
  if (method == "activedirectorypassword") out.emplace_back("Authentication", "ActiveDirectoryPassword");
  if (method == "activedirectoryserviceprincipal")
    out.emplace_back("Authentication", "ActiveDirectoryServicePrincipal");
}

}  // namespace

void read_sql_server_parameters(UrlParameters& parameters, OdbcOptions& out) {
  out.vendor = OdbcVendor::kSqlServer;
  ConnectionSettings& attributes = out.attributes;
  attributes.emplace_back("Server", sql_server_address(parameters, false));
  read_sql_server_tls(parameters, attributes);
  read_sql_server_login(parameters, attributes);
  for (const auto& [name, attribute] : {std::pair("databaseName", "Database"),
                                        {"applicationName", "APP"},
                                        {"workstationID", "WSID"},
                                        {"serverSpn", "ServerSPN"},
                                        {"iPAddressPreference", "IpAddressPreference"}}) {
    if (const auto value = parameters.text(name); value && !value->empty()) attributes.emplace_back(attribute, *value);
  }
  if (parameters.word("applicationIntent", {"readwrite", "readonly"}) == "readonly")
    attributes.emplace_back("ApplicationIntent", "ReadOnly");
  if (parameters.flag("multiSubnetFailover").value_or(false)) attributes.emplace_back("MultiSubnetFailover", "yes");
  attributes.emplace_back("ConnectRetryCount", "0");  // the task connects again
  if (const std::int64_t seconds = parameters.number("loginTimeout").value_or(0); seconds > 0)
    out.login_timeout_s = seconds;
  out.call_timeout_ms = parameters.number("socketTimeout");
  // -1 is the default of these two.
  const auto limit = [&](std::string_view name) {
    return parameters.text(name) == "-1" ? std::nullopt : parameters.number(name);
  };
  if (const std::int64_t query_ms = limit("queryTimeout").value_or(0) * 1000; query_ms > 0) {
    out.call_timeout_ms = out.call_timeout_ms > 0 ? std::min(*out.call_timeout_ms, query_ms) : query_ms;
  }
  if (const auto ms = limit("lockTimeout")) out.session_statements.push_back(fmt::format("SET LOCK_TIMEOUT {}", *ms));
  parameters.reject_unsupported(kUnsupportedInSqlServer);
}

void read_jtds_parameters(UrlParameters& parameters, OdbcOptions& out) {
  out.vendor = OdbcVendor::kSqlServer;
  ConnectionSettings& attributes = out.attributes;
  attributes.emplace_back("Server", sql_server_address(parameters, true));
  // `request` does not fall back to a plain connection: every supported server has TLS.
  const auto given = parameters.word("ssl", {"off", "request", "require", "authenticate"});
  const bool is_local = is_loopback(parameters.text("serverName").value_or("localhost"));
  const std::string tls = given.value_or(is_local ? "require" : "authenticate");
  if (!given && !is_local) out.tls_hint = " (By default, the certificate is verified; ssl=require skips that)";
  attributes.emplace_back("Encrypt", tls == "off" ? "no" : "yes");
  attributes.emplace_back("TrustServerCertificate", tls == "authenticate" ? "no" : "yes");
  for (const auto& [name, attribute] : {std::pair("databaseName", "Database"), {"appName", "APP"}, {"wsid", "WSID"}}) {
    if (const auto value = parameters.text(name); value && !value->empty()) attributes.emplace_back(attribute, *value);
  }
  attributes.emplace_back("ConnectRetryCount", "0");
  if (const auto seconds = parameters.number("loginTimeout"); seconds > 0) out.login_timeout_s = *seconds;
  if (const auto seconds = parameters.number("socketTimeout")) out.call_timeout_ms = *seconds * 1000;
  constexpr std::string_view kUseMicrosoftUrl = "use a jdbc:sqlserver: URL";
  constexpr auto kUnsupported = std::to_array<UrlParameters::Unsupported>({
      {"domain", "", "NTLM is not available"},
      {"useKerberos", "false", kUseMicrosoftUrl},
      {"encrypt", "", kUseMicrosoftUrl},
      {"integratedSecurity", "false", kUseMicrosoftUrl},
      {"namedPipe", "false"},
      {"bindAddress"},
  });
  parameters.reject_unsupported(kUnsupported);
}

}  // namespace dohle::connect
