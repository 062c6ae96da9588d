#include "sql/url/postgres_options.h"

#include <openssl/x509.h>

#include <algorithm>
#include <array>
#include <utility>

#include <base/collections.h>
#include <base/loopback.h>
#include <base/property_lists.h>
#include <fmt/format.h>

#include "sql/url/url_parameters.h"

namespace dohle::connect {
namespace {

constexpr auto kUnsupportedByPostgres = std::to_array<UrlParameters::Unsupported>({
    {"authenticationPluginClassName"},
    {"socketFactory"},
    {"localSocketAddress"},
    {"replication", "false"},
    {"service"},
    {"sslhostnameverifier"},
    {"sslpasswordcallback", "", "use sslpassword"},
    {"PGHOST", "", "name the host in the URL"},
    {"PGPORT", "", "name the port in the URL"},
    {"PGDBNAME", "", "name the database in the URL"},
    {"host", "", "name the host in the URL"},
    {"port", "", "name the port in the URL"},
    {"dbname", "", "name the database in the URL"},
});

// The driver's names and libpq's.
constexpr auto kRenamedForLibpq = std::to_array<std::pair<std::string_view, std::string_view>>({
    {"user", "user"},
    {"password", "password"},
    {"ApplicationName", "application_name"},
    {"sslcert", "sslcert"},
    {"sslkey", "sslkey"},
    {"sslpassword", "sslpassword"},
    {"channelBinding", "channel_binding"},
    {"kerberosServerName", "krbsrvname"},
    {"requireAuth", "require_auth"},
});

void add_postgres_hosts(ConnectionSettings& out, const std::vector<JdbcUrl::Host>& hosts) {
  std::string names;
  std::string ports;
  for (const JdbcUrl::Host& host : hosts) {
    names += (names.empty() ? "" : ",") + (host.name.empty() ? "localhost" : host.name);
    ports += (ports.empty() ? "" : ",") + (host.port.empty() ? "5432" : host.port);
  }
  out.emplace_back("host", names.empty() ? "localhost" : names);
  out.emplace_back("port", ports.empty() ? "5432" : ports);
}

void add_postgres_tls(ConnectionSettings& out, UrlParameters& parameters) {
  std::string mode;  // empty: connect_libpq() decides
  if (const auto uses_ssl = parameters.flag("ssl")) mode = *uses_ssl ? "verify-full" : "prefer";
  mode =
      parameters.word("sslmode", {"disable", "allow", "prefer", "require", "verify-ca", "verify-full"}).value_or(mode);
  const std::string hosts = find_by(out, &ConnectionSettings::value_type::first, "host")->second;
  const auto verifies = [&] { return (mode.empty() ? default_sslmode(hosts) : mode).starts_with("verify"); };
  std::optional<std::string> authority = parameters.text("sslrootcert");
  const std::string factory = parameters.text("sslfactory").value_or("org.postgresql.ssl.LibPQFactory");
  if (factory == "org.postgresql.ssl.NonValidatingFactory") {
    if (verifies()) mode = "require";
  } else if (factory == "org.postgresql.ssl.DefaultJavaSSLFactory") {
    authority = X509_get_default_cert_file();
    if (mode != "disable" && !verifies()) mode = "verify-ca";
  } else if (factory != "org.postgresql.ssl.LibPQFactory") {
    parameters.reject("sslfactory", "names a class that is not supported: use sslmode and sslrootcert");
  }
  // libpq verifies in every mode if it finds a root certificate; the Java driver only in the verify modes.
  if (!verifies()) authority = "/dev/null/none";
  if (!mode.empty()) out.emplace_back("sslmode", mode);
  if (authority) out.emplace_back("sslrootcert", *authority);
  const std::string key = parameters.text("sslkey").value_or("");
  if (key.ends_with(".p12") || key.ends_with(".pfx")) {
    parameters.reject("sslkey", "names a PKCS #12 file, which is not supported: use PEM files in sslcert and sslkey");
  }
  if (parameters.word("sslNegotiation", {"postgres", "direct"}) == "direct")
    out.emplace_back("sslnegotiation", "direct");
  if (const auto gss = parameters.word("gssEncMode", {"disable", "allow", "prefer", "require"})) {
    out.emplace_back("gssencmode", gss == "allow" ? "disable" : *gss);
  }
  static_cast<void>(parameters.number("sslResponseTimeout"));  // connectTimeout covers the handshake
}

void add_server_type(ConnectionSettings& out, UrlParameters& parameters) {
  const auto type = parameters.word("targetServerType", {"any", "primary", "master", "secondary", "slave",
                                                         "prefersecondary", "preferslave", "preferprimary"});
  if (!type || type == "any") return;
  std::string_view wanted = type->starts_with("prefer") ? "prefer-standby" : "read-only";
  if (type == "primary" || type == "master") wanted = "read-write";
  if (type == "preferprimary") wanted = kPreferPrimary;
  out.emplace_back("target_session_attrs", wanted);
}

void add_startup_options(ConnectionSettings& out, UrlParameters& parameters) {
  std::string options = parameters.text("options").value_or("");
  // "-c+name=value" is the form encoding of a space.
  for (auto at = options.find("-c+"); at != std::string::npos; at = options.find("-c+", at)) {
    options[at + 2] = ' ';
    if (at > 0 && options[at - 1] == '+') options[at - 1] = ' ';
  }
  if (const auto schema = parameters.text("currentSchema")) {
    options += options.empty() ? "-c search_path=" : " -c search_path=";
    for (const char c : *schema) options += c == ' ' || c == '\\' ? std::string{'\\', c} : std::string(1, c);
  }
  if (!options.empty()) out.emplace_back("options", std::move(options));
}

}  // namespace

std::string_view default_sslmode(std::string_view hosts) {
  const auto is_local = [](const std::string& host) {
    return host.starts_with('/') || host.starts_with('@') || is_loopback(host);
  };
  // Without a host, libpq takes one from the environment.
  const std::vector<std::string> names = list_items(hosts);
  return !names.empty() && std::ranges::all_of(names, is_local) ? "prefer" : "verify-full";
}

Result<PostgresOptions> PostgresOptions::of(const JdbcUrl& url) {
  UrlParameters parameters(url);
  PostgresOptions out;
  // Keepalives detect a vanished server within two minutes, whatever socketTimeout is.
  out.settings = {{"application_name", "dohle connect"},
                  {"client_encoding", "UTF8"},
                  {"keepalives_idle", "60"},
                  {"keepalives_interval", "10"},
                  {"keepalives_count", "6"}};
  add_postgres_hosts(out.settings, url.hosts);
  if (!url.base.empty()) out.settings.emplace_back("dbname", url.base);
  for (const auto& [name, in_libpq] : kRenamedForLibpq) {
    if (const auto value = parameters.text(name)) out.settings.emplace_back(in_libpq, *value);
  }
  add_postgres_tls(out.settings, parameters);
  add_server_type(out.settings, parameters);
  add_startup_options(out.settings, parameters);
  // libpq has one limit for connecting and logging in. It cannot be cancelled meanwhile, so 0 is not passed on.
  const std::int64_t connect_s =
      std::max(parameters.number("connectTimeout").value_or(0), parameters.number("loginTimeout").value_or(0));
  out.settings.emplace_back("connect_timeout", std::to_string(connect_s > 0 ? connect_s : 10));
  if (const auto seconds = parameters.number("socketTimeout")) out.socket_timeout_ms = *seconds * 1000;
  if (const auto seconds = parameters.number("queryTimeout"); seconds > 0) {
    out.session_statements.push_back(fmt::format("SET statement_timeout = '{}s'", *seconds));
  }
  const auto read_only_mode = parameters.word("readOnlyMode", {"ignore", "transaction", "always"});
  if (parameters.flag("readOnly") == true && read_only_mode != "ignore") {
    out.session_statements.emplace_back("SET SESSION CHARACTERISTICS AS TRANSACTION READ ONLY");
  }
  // Always in effect: keepalives, and the conversion of strings to the column's type.
  static_cast<void>(parameters.flag("tcpKeepAlive"));
  static_cast<void>(parameters.word("stringtype", {"unspecified", "varchar"}));
  parameters.reject_unsupported(kUnsupportedByPostgres);
  DOHLE_ASSIGN(out.ignored, parameters.finish());
  return out;
}

}  // namespace dohle::connect
