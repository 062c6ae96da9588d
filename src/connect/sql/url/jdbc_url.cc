#include "sql/url/jdbc_url.h"

#include <algorithm>
#include <optional>
#include <string_view>

#include <base/percent.h>
#include <base/property_lists.h>

#include "data/text_syntax.h"
#include "sql/url/odbc_url.h"

namespace dohle::connect {
namespace {

using enum KeyType;

std::optional<std::string> kind_of(std::string_view scheme) {
  if (scheme == "mysql" || scheme == "mariadb") return "mariadb";
  if (scheme == "postgresql" || scheme == "sqlite") return std::string(scheme);
  return std::nullopt;
}

}  // namespace

Result<std::vector<JdbcUrl::Host>> parse_host_list(std::string_view text) {
  std::vector<JdbcUrl::Host> out;
  for (std::string_view rest = text; !rest.empty();) {
    const std::string_view one = take_until(rest, ',');
    const auto colon = one.rfind(':');
    const bool has_port = colon != std::string_view::npos && one.find(']', colon) == std::string_view::npos;
    std::string_view name = one.substr(0, has_port ? colon : one.size());
    if (name.starts_with('[') && name.ends_with(']')) name = name.substr(1, name.size() - 2);
    const std::string_view port = has_port ? one.substr(colon + 1) : "";
    out.push_back({std::string(name), std::string(port)});
    const bool has_number = port.find_first_not_of("0123456789") == std::string::npos && port.size() <= 5;
    // Libraries take more than a name where they expect a host: options, and paths of sockets.
    if (!is_alphanumeric_or(name, ".-_:") || !has_number) {
      return fail(Errc::kInvalidConfig, "connection.url has the host '" + std::string(text) + "'; expected HOST:PORT");
    }
  }
  return out;
}

Result<JdbcUrl> JdbcUrl::parse(std::string_view url) {
  if (auto through_odbc = parse_odbc_url(url)) return std::move(*through_odbc);
  constexpr std::string_view kJdbc = "jdbc:";
  const std::string_view rest = url.starts_with(kJdbc) ? url.substr(kJdbc.size()) : std::string_view();
  const auto colon = rest.find(':');
  const auto kind = kind_of(rest.substr(0, colon));
  if (!kind || colon == std::string_view::npos) {
    return fail(Errc::kInvalidConfig,
                "connection.url must begin with jdbc:postgresql:, jdbc:mysql:, jdbc:mariadb:, jdbc:sqlite:, "
                "jdbc:sqlserver:, jdbc:jtds:sqlserver:, jdbc:oracle:thin: or jdbc:odbc:");
  }
  JdbcUrl out{.kind = *kind, .is_connector_j = rest.starts_with("mysql")};
  url = rest.substr(colon + 1);
  // In all these modes the hosts are equivalent; they are tried in order.
  for (const std::string_view mode : {"sequential:", "failover:", "loadbalance:", "load-balance:"}) {
    if (*kind == "mariadb" && url.starts_with(mode)) url.remove_prefix(mode.size());
  }
  std::string_view properties = url;
  url = take_until(properties, '?');
  if (*kind != "sqlite" && take_prefix(url, "//")) {
    DOHLE_ASSIGN(out.hosts, parse_host_list(take_until(url, '/')));
  } else if (*kind == "postgresql" && url.starts_with('/')) {
    url.remove_prefix(1);
  } else if (*kind == "mariadb") {
    return fail(Errc::kInvalidConfig, "connection.url has no host: expected jdbc:mariadb://HOST:PORT/DATABASE");
  }
  const auto wrong = [] { return fail(Errc::kInvalidConfig, "connection.url has an invalid percent escape"); };
  // A file's name stands there as it is.
  const auto base = *kind == "sqlite" ? std::string(url) : decode_percent(url);
  if (!base) return wrong();
  out.base = *base;
  while (!properties.empty()) {
    std::string_view one = take_until(properties, '&');
    const std::string_view name = take_until(one, '=');
    const auto value = decode_percent(one);
    if (!value) return wrong();
    out.properties.emplace_back(name, *value);
  }
  return out;
}

std::string_view JdbcUrl::property(std::string_view name) const {
  std::string_view out;
  for (const auto& [key, value] : properties) {
    if (key == name) out = value;
  }
  return out;
}

Result<JdbcUrl> JdbcUrl::of(const Config& config) {
  DOHLE_ASSIGN(JdbcUrl out, parse(config.text("connection.url")));
  ConnectionSettings properties;
  for (const auto& [name, value] : settings_under(config.all(), "connection.")) {
    if (is_driver_property("connection." + name)) properties.emplace_back(name, value);
  }
  // The last value counts. The drivers of MySQL, Oracle and SQL Server prefer the properties, the others the URL.
  out.properties.insert(out.is_connector_j || out.uses_odbc() ? out.properties.end() : out.properties.begin(), properties.begin(),
                        properties.end());
  for (const std::string name : {"user", "password"}) {
    if (const std::string& value = config.text("connection." + name); !value.empty()) {
      out.properties.emplace_back(name, value);
    }
  }
  return out;
}

bool is_driver_property(std::string_view key) {
  return key.starts_with("connection.") &&
         std::ranges::find(connection_keys(), key, &ConfigKey::name) == connection_keys().end();
}

ConfigErrors permit_files(const PropertyMap& worker, const Config& config) {
  const auto url = JdbcUrl::parse(config.text("connection.url"));
  if (!url || url->kind != "sqlite") return {};
  if (setting_text(worker, "plugin.path").contains("sqlite-jdbc")) return {};
  return {{"connection.url",
           "connection.url names a file of the worker's machine, which is allowed where the worker's "
           "plugin.path names sqlite-jdbc"}};
}

const ConfigKeys& connection_keys() {
  static const ConfigKeys kKeys{
      {.name = "connection.url",
       .about = "The JDBC URL: jdbc:postgresql://HOST:PORT/DATABASE, jdbc:mariadb://..., jdbc:mysql://..., "
                "jdbc:sqlite:FILE, jdbc:sqlserver://..., jdbc:oracle:thin:@... or jdbc:odbc:DATASOURCE."},
      {.name = "connection.user", .otherwise = "", .about = "The user name."},
      {.name = "connection.password", .type = kPassword, .otherwise = "", .about = "The password of that user."},
      {.name = "connection.attempts",
       .type = kInt,
       .otherwise = "",
       .about = "Attempts to connect before the task fails; if unset, errors.retry.timeout decides.",
       .min = 1},
      {.name = "connection.backoff.ms",
       .type = kLong,
       .otherwise = "10000",
       .about = "The pause between those attempts.",
       .min = 0},
      {.name = "jdbc.credentials.provider.class",
       .otherwise = "",
       .about = "Only the default provider is supported; use config providers for secrets.",
       .allowed = {"", "io.confluent.connect.jdbc.util.DefaultJdbcCredentialsProvider"}},
      {.name = "date.calendar.system",
       .otherwise = "PROLEPTIC_GREGORIAN",
       .about = "With LEGACY, dates before 1582-10-15 in the database are Julian dates.",
       .allowed = {"PROLEPTIC_GREGORIAN", "LEGACY"}},
      {.name = "dialect.name",
       .otherwise = "",
       .about = "The kind of database; only jdbc:odbc: needs it.",
       .allowed = {"", "PostgreSqlDatabaseDialect", "MySqlDatabaseDialect", "SqliteDatabaseDialect", "OracleDatabaseDialect", "SqlServerDatabaseDialect"}},
      {.name = "quote.sql.identifiers",
       .otherwise = "always",
       .about = "With never, identifiers are not quoted, so PostgreSQL folds them to lower case.",
       .allowed = {"always", "never"}},
      {.name = "db.timezone",
       .otherwise = "UTC",
       .about = "The time zone of columns that have none, such as Europe/Berlin."},
  };
  return kKeys;
}

}  // namespace dohle::connect
