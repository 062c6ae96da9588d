#include "sql/url/jdbc_url.h"

#include <algorithm>
#include <optional>
#include <string_view>

#include <base/property_lists.h>

#include "sql/url/odbc_url.h"

namespace dohle::connect {
namespace {

using enum KeyType;

std::optional<std::string> percent_decoded(std::string_view text) {
  std::string out;
  const auto digit = [](char c) {
    return std::string_view("0123456789abcdef").find(c >= 'A' && c <= 'F' ? c + 32 : c);
  };
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] != '%') {
      out += text[i];
      continue;
    }
    if (i + 2 >= text.size()) return std::nullopt;
    const std::size_t high = digit(text[i + 1]);
    const std::size_t low = digit(text[i + 2]);
    if (high > 15 || low > 15) return std::nullopt;
    out += static_cast<char>(high * 16 + low);
    i += 2;
  }
  return out;
}

std::vector<JdbcUrl::Host> parse_hosts(std::string_view text) {
  std::vector<JdbcUrl::Host> out;
  while (!text.empty()) {
    const auto comma = text.find(',');
    const std::string_view one = text.substr(0, comma);
    const auto colon = one.rfind(':');
    const bool has_port = colon != std::string_view::npos && one.find(']', colon) == std::string_view::npos;
    std::string_view name = one.substr(0, has_port ? colon : one.size());
    if (name.starts_with('[') && name.ends_with(']')) name = name.substr(1, name.size() - 2);
    out.push_back({std::string(name), std::string(has_port ? one.substr(colon + 1) : "")});
    text = comma == std::string_view::npos ? std::string_view() : text.substr(comma + 1);
  }
  return out;
}

// Libraries take more than a name where they expect a host: options, and paths of sockets.
bool is_host_name(std::string_view name) {
  return std::ranges::all_of(name, [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
           std::string_view(".-_:").find(c) != std::string_view::npos;
  });
}

std::optional<std::string> kind_of(std::string_view scheme) {
  if (scheme == "mysql" || scheme == "mariadb") return "mariadb";
  if (scheme == "postgresql" || scheme == "sqlite") return std::string(scheme);
  return std::nullopt;
}

}  // namespace

Result<std::vector<JdbcUrl::Host>> parse_host_list(std::string_view text) {
  std::vector<JdbcUrl::Host> out = parse_hosts(text);
  for (const JdbcUrl::Host& host : out) {
    const bool has_number = host.port.find_first_not_of("0123456789") == std::string::npos && host.port.size() <= 5;
    if (!is_host_name(host.name) || !has_number) {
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
  const auto question = url.find('?');
  std::string_view properties = question == std::string_view::npos ? std::string_view() : url.substr(question + 1);
  url = url.substr(0, question);
  if (*kind != "sqlite" && url.starts_with("//")) {
    url.remove_prefix(2);
    const std::string_view hosts = url.substr(0, url.find('/'));
    DOHLE_ASSIGN(out.hosts, parse_host_list(hosts));
    url.remove_prefix(std::min(url.size(), hosts.size() + 1));
  } else if (*kind == "postgresql" && url.starts_with('/')) {
    url.remove_prefix(1);
  } else if (*kind == "mariadb") {
    return fail(Errc::kInvalidConfig, "connection.url has no host: expected jdbc:mariadb://HOST:PORT/DATABASE");
  }
  const auto wrong = [] { return fail(Errc::kInvalidConfig, "connection.url has an invalid percent escape"); };
  // A file's name stands there as it is.
  const auto base = *kind == "sqlite" ? std::string(url) : percent_decoded(url);
  if (!base) return wrong();
  out.base = *base;
  while (!properties.empty()) {
    const std::string_view one = properties.substr(0, properties.find('&'));
    properties.remove_prefix(std::min(properties.size(), one.size() + 1));
    const auto equals = one.find('=');
    const auto value = percent_decoded(equals == std::string_view::npos ? "" : one.substr(equals + 1));
    if (!value) return wrong();
    out.properties.emplace_back(one.substr(0, equals), *value);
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
  const auto path = worker.find("plugin.path");
  if (path != worker.end() && path->second.find("sqlite-jdbc") != std::string::npos) return {};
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
