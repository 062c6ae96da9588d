#include "sql/url/mariadb_options.h"

#include <algorithm>
#include <array>
#include <cstdlib>

#include <base/ascii.h>
#include <base/loopback.h>
#include <base/property_lists.h>
#include <fmt/format.h>

#include "sql/types/time_zone.h"
#include "sql/url/url_parameters.h"

namespace dohle::connect {
namespace {

constexpr std::string_view kUsePemAuthority = "export the certificate as PEM and name the file in serverSslCert";
constexpr std::string_view kUsePemKey = "export certificate and key as PEM, for clientSslCert and clientSslKey";

constexpr auto kUnsupportedByMariaDb = std::to_array<UrlParameters::Unsupported>({
    // TLS
    {"trustCertificateKeyStoreUrl", "", kUsePemAuthority},
    {"trustStore", "", kUsePemAuthority},
    {"clientCertificateKeyStoreUrl", "", kUsePemKey},
    {"keyStore", "", kUsePemKey},
    {"tlsCiphersuites"},
    {"enabledSslCipherSuites"},
    {"tlsSocketType"},
    {"sslContextProvider"},
    {"keyStoreProvider"},
    {"keyManagerFactoryProvider"},
    {"trustManagerFactoryProvider"},
    {"fipsCompliantJsse", "false"},
    // Authentication
    {"credentialType"},
    {"authenticationPlugins"},
    {"disabledAuthenticationPlugins", "", "list the allowed ones in restrictedAuth"},
    {"password1", "", "use connection.password"},
    {"password2"},
    {"password3"},
    {"idTokenFile"},
    {"ociConfigFile"},
    {"servicePrincipalName"},
    // The route to the server
    {"socketFactory"},
    {"socksProxyHost"},
    {"localSocket"},
    {"localSocketAddress"},
    {"pipe"},
    {"dnsSrv", "false"},
    {"galeraAllowedState"},
    {"host", "", "name the host in the URL"},
    {"port", "", "name the port in the URL"},
    {"dbname", "", "name the database in the URL"},
    // Java classes that can change anything
    {"propertiesTransform"},
    {"queryInterceptors"},
    {"connectionLifecycleInterceptors"},
    // Results
    {"maxRows", "-1"},
    {"blobsAreStrings", "false"},
    {"functionsNeverReturnBlobs", "false"},
    {"padCharsWithSpace", "false"},
    {"useOldAliasMetadataBehavior", "false"},
    {"customCharsetMapping"},
    {"clobCharacterEncoding", "UTF-8"},
});

bool is_local_host(std::string_view host) { return host.empty() || is_loopback(host); }

MariaDbTls::Mode tls_mode_of(UrlParameters& parameters, const JdbcUrl& url, bool has_ca_file) {
  using enum MariaDbTls::Mode;
  const auto mode = parameters.word("sslMode", {"disabled", "disable", "preferred", "required", "trust", "verify-ca",
                                                "verify-identity", "verify-full", "true", "false", "1", "0"});
  const auto uses = parameters.flag("useSSL");
  const auto is_required = parameters.flag("requireSSL");
  const auto verifies = parameters.flag("verifyServerCertificate");
  const bool trusts = parameters.flag("trustServerCertificate").value_or(false);
  const bool skips_name = parameters.flag("disableSslHostnameVerification").value_or(false);
  if (mode) {
    if (mode->starts_with("disable") || mode == "false" || mode == "0") return kDisabled;
    if (mode == "preferred") return kPreferred;
    if (mode == "required" || mode == "trust") return kRequired;
    return mode == "verify-ca" ? kVerifyCa : kVerifyIdentity;
  }
  if (uses == false) return kDisabled;
  if (!url.is_connector_j && uses == true) {
    if (trusts) return kRequired;
    return skips_name ? kVerifyCa : kVerifyIdentity;
  }
  // Connector/J's verifyServerCertificate never includes the host name.
  const bool needs_name =
      !verifies && !trusts && !skips_name && !std::ranges::all_of(url.hosts, is_local_host, &JdbcUrl::Host::name);
  if (has_ca_file && needs_name) return kVerifyIdentity;
  if (has_ca_file || verifies == true) return kVerifyCa;
  if (!is_required) return kUnset;
  return *is_required ? kRequired : kPreferred;
}

MariaDbTls tls_options_of(UrlParameters& parameters, const JdbcUrl& url) {
  MariaDbTls out{.ca_file = parameters.text("serverSslCert").value_or(""),
                 .certificate_file = parameters.text("clientSslCert").value_or(""),
                 .key_file = parameters.text("clientSslKey").value_or(""),
                 .key_password = parameters.text("keyPassword").value_or("")};
  out.mode = tls_mode_of(parameters, url, !out.ca_file.empty());
  if (parameters.flag("verifyServerCertificate") == false || parameters.flag("trustServerCertificate") == true)
    out.remote_default = MariaDbTls::Mode::kRequired;
  if (out.ca_file.starts_with("classpath:") || out.ca_file.starts_with("-----")) {
    parameters.reject("serverSslCert", "must name a PEM file");
  }
  const bool uses_system_certificates = out.mode >= MariaDbTls::Mode::kVerifyCa && out.ca_file.empty();
  if (parameters.flag("fallbackToSystemTrustStore") == false && uses_system_certificates) {
    parameters.reject("fallbackToSystemTrustStore", "is false, which needs serverSslCert");
  }
  for (const std::string_view name : {"enabledSslProtocolSuites", "enabledTLSProtocols", "tlsVersions"}) {
    const auto versions = parameters.text(name);
    if (!versions) continue;
    // As in Connector/J, older versions in the list are skipped.
    std::vector<std::string> known = list_items(*versions);
    std::erase_if(known, [](const std::string& version) { return version != "TLSv1.2" && version != "TLSv1.3"; });
    if (known.empty()) parameters.reject(name, "must include TLSv1.2 or TLSv1.3");
    out.versions = fmt::format("{}", fmt::join(known, ","));
  }
  return out;
}

// For values that become part of a statement.
std::optional<std::string> plain_name(UrlParameters& parameters, std::string_view name) {
  auto value = parameters.text(name);
  if (!value || value->find_first_of("'\\") == std::string::npos) return value;
  parameters.reject(name, "must not contain a quote or a backslash");
  return std::nullopt;
}

// The connectors convert times with db.timezone, so the driver's zone matters only if it is set in the session.
std::optional<std::string> session_zone_of(UrlParameters& parameters) {
  std::optional<std::string> zone = plain_name(parameters, "timezone");
  const auto older = plain_name(parameters, "serverTimezone");
  const auto newer = plain_name(parameters, "connectionTimeZone");
  if (parameters.flag("forceConnectionTimeZoneToSession") == true) zone = newer.value_or(older.value_or("LOCAL"));
  const std::string word = ascii_lower(zone.value_or("server"));
  if (word == "server" || word.starts_with("disable")) return std::nullopt;
  // The worker's own zone counts as UTC. Offsets work without the server's time zone tables.
  const auto offset = word == "local" || word == "auto" ? 0 : TimeZone::fixed_offset_seconds(*zone);
  if (!offset) return zone;
  return fmt::format("{}{:02}:{:02}", *offset < 0 ? '-' : '+', std::abs(*offset) / 3600, std::abs(*offset) / 60 % 60);
}

// "a=1;b='x;y'" as "a=1,b='x;y'".
std::string comma_separated(std::string variables) {
  char quote = 0;
  for (char& c : variables) {
    if (quote == 0 && (c == '\'' || c == '"')) {
      quote = c;
    } else if (c == quote) {
      quote = 0;
    } else if (quote == 0 && c == ';') {
      c = ',';
    }
  }
  if (variables.ends_with(',')) variables.pop_back();
  return variables;
}

std::vector<std::string> session_statements_of(UrlParameters& parameters) {
  std::vector<std::string> out;
  if (const auto zone = session_zone_of(parameters)) out.push_back(fmt::format("SET time_zone = '{}'", *zone));
  if (const auto collation = plain_name(parameters, "connectionCollation")) {
    out.push_back(fmt::format("SET collation_connection = '{}'", *collation));
    if (!ascii_lower(*collation).starts_with("utf8mb4")) out.pop_back();  // another character set would lose characters
  }
  if (auto level = parameters.word("transactionIsolation",
                                   {"read-uncommitted", "read-committed", "repeatable-read", "serializable"})) {
    std::ranges::replace(*level, '-', ' ');
    out.push_back("SET SESSION TRANSACTION ISOLATION LEVEL " + *level);
  }
  if (const std::string variables = parameters.text("sessionVariables").value_or(""); !variables.empty()) {
    out.push_back("SET " + comma_separated(variables));
  }
  if (const std::string sql = parameters.text("initSql").value_or(""); !sql.empty()) out.push_back(sql);
  return out;
}

MariaDbTypeOptions type_options_of(UrlParameters& parameters) {
  MariaDbTypeOptions out;
  const auto zero = parameters.word("zeroDateTimeBehavior", {"convert-to-null", "converttonull", "exception", "round"});
  if (zero == "exception") out.zero_date = MariaDbTypeOptions::ZeroDate::kError;
  if (zero == "round") out.zero_date = MariaDbTypeOptions::ZeroDate::kRound;
  out.year_is_date = parameters.flag("yearIsDateType").value_or(true);
  const bool is_bit = parameters.flag("tinyInt1isBit").value_or(true);
  out.tiny_is_boolean = parameters.flag("transformedBitIsBoolean").value_or(false) && is_bit;
  return out;
}

}  // namespace

MariaDbTls::Mode MariaDbTls::mode_for(std::string_view host) const {
  if (mode != Mode::kUnset) return mode;
  return is_local_host(host) ? Mode::kPreferred : remote_default;
}

Result<MariaDbOptions> MariaDbOptions::of(const JdbcUrl& url) {
  UrlParameters parameters(url);
  MariaDbOptions out{.hosts = url.hosts,
                     .database = parameters.text("database").value_or(url.base),
                     .user = parameters.text("user").value_or(""),
                     .password = parameters.text("password").value_or(""),
                     .tls = tls_options_of(parameters, url),
                     .server_public_key_file = parameters.text("serverRsaPublicKeyFile").value_or(""),
                     .authentication_plugins = parameters.text("restrictedAuth").value_or(""),
                     .socket_timeout_ms = parameters.number("socketTimeout"),
                     .creates_database = parameters.flag("createDatabaseIfNotExist").value_or(false),
                     .session_statements = session_statements_of(parameters),
                     .types = type_options_of(parameters),
                     .sends_fractional_seconds = parameters.flag("sendFractionalSeconds").value_or(true)};
  // Connecting cannot be cancelled, so 0 does not mean "no limit".
  if (const std::int64_t ms = parameters.number("connectTimeout").value_or(0); ms > 0) out.connect_timeout_ms = ms;
  for (const std::string_view name : {"nullCatalogMeansCurrent", "nullDatabaseMeansCurrent"}) {
    if (const auto value = parameters.flag(name)) out.lists_current_database_only = value;
  }
  // The library asks for the key whenever it has neither TLS nor a file.
  const bool may_retrieve_key = out.tls.mode < MariaDbTls::Mode::kRequired && out.server_public_key_file.empty();
  if (parameters.flag("allowPublicKeyRetrieval") == false && may_retrieve_key) {
    parameters.reject("allowPublicKeyRetrieval", "is false, which needs sslMode=REQUIRED or serverRsaPublicKeyFile");
  }
  parameters.reject_unsupported(kUnsupportedByMariaDb);
  DOHLE_ASSIGN(out.ignored, parameters.finish());
  return out;
}

}  // namespace dohle::connect
