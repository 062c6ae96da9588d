#include "sql/url/jdbc_url.h"

#include <string_view>

#include <base/ascii.h>
#include <base/collections.h>
#include <base/percent.h>
#include <base/property_lists.h>
#include <base/trim.h>

#include "data/text_syntax.h"

namespace dohle::connect {
namespace {

using enum KeyType;

std::unexpected<Error> invalid_url(std::string_view why) {
  return fail(Errc::kInvalidConfig, "connection.url " + std::string(why));
}

// Up to a semicolon, or in braces with }} for a brace.
Result<std::string> take_sql_server_value(std::string_view& text) {
  if (!trimmed(text).starts_with('{')) return std::string(trimmed(take_until(text, ';')));
  text.remove_prefix(text.find('{') + 1);
  for (std::string out; text.contains('}'); text.remove_prefix(1)) {
    out += take_until(text, '}');
    if (text.starts_with('}')) {
      out += '}';
    } else if (trimmed(take_until(text, ';')).empty()) {
      return out;
    } else {
      break;
    }
  }
  return invalid_url("has a value whose braces do not enclose all of it");
}

std::string main_property_name(std::string_view name) {
  static const PropertyMap kSynonyms{
      {"database", "databaseName"}, {"username", "user"}, {"server", "serverName"}, {"port", "portNumber"}};
  return find_or(kSynonyms, ascii_lower(name), std::string(name));
}

// "host\instance:port;name=value;..."
Result<JdbcUrl> parse_sql_server_url(std::string_view text) {
  JdbcUrl out{.kind = "sqlserver"};
  const auto add = [&](const char* name, std::string_view value) {
    if (!value.empty()) out.properties.emplace_back(name, value);
  };
  std::string_view server = trimmed(take_until(text, ';'));
  if (const auto colon = server.rfind(':'); colon != std::string_view::npos && !server.ends_with(']')) {
    add("portNumber", server.substr(colon + 1));
    server = server.substr(0, colon);
  }
  add("serverName", take_until(server, '\\'));
  add("instanceName", server);
  while (!trimmed(text).empty()) {
    if (trimmed(text).starts_with(';')) {
      take_until(text, ';');
      continue;
    }
    if (text.find('=') >= text.find(';')) return invalid_url("has a property without a value; each is ;NAME=VALUE");
    std::string name = main_property_name(trimmed(take_until(text, '=')));
    DOHLE_ASSIGN(std::string value, take_sql_server_value(text));
    if (ascii_lower(name) == "databasename") out.base = value;
    out.properties.emplace_back(std::move(name), std::move(value));
  }
  return out;
}

// "host:port/database;name=value;...", without any quoting.
Result<JdbcUrl> parse_jtds_url(std::string_view text) {
  std::string_view database = take_until(text, ';');
  DOHLE_ASSIGN(JdbcUrl out, parse_sql_server_url(take_until(database, '/')));
  out.is_jtds = true;
  if (!database.empty()) out.properties.emplace_back("databaseName", database);
  while (!text.empty()) {
    std::string_view value = take_until(text, ';');
    if (const std::string_view name = trimmed(take_until(value, '=')); !name.empty())
      out.properties.emplace_back(name, value);
  }
  out.base = out.property("databaseName");
  return out;
}

// Text in double quotes, or up to the separator.
std::string take_quotable(std::string_view& text, char separator) {
  if (!text.starts_with('"')) return std::string(trimmed(take_until(text, separator)));
  text.remove_prefix(1);
  std::string out(take_until(text, '"'));
  take_until(text, separator);
  return out;
}

// "user/password@address?name=value&..."
Result<JdbcUrl> parse_oracle_url(std::string_view text) {
  JdbcUrl out{.kind = "oracle"};
  if (!text.contains('@')) return invalid_url("has no @; it is jdbc:oracle:thin:@//HOST:PORT/SERVICE");
  if (text.find('/') < text.find('@')) {
    out.properties.emplace_back("user", take_until(text, '/'));
    out.properties.emplace_back("password", take_quotable(text, '@'));
  } else if (const std::string_view user = take_until(text, '@'); !user.empty()) {
    out.properties.emplace_back("user", user);
  }
  out.base = trimmed(take_until(text, '?'));
  while (!text.empty()) {
    if (text.find('=') >= text.find('&')) return invalid_url("has a parameter without a value; each is NAME=VALUE");
    std::string name(trimmed(take_until(text, '=')));
    out.properties.emplace_back(std::move(name), take_quotable(text, '&'));
  }
  return out;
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
      return invalid_url("has the host '" + std::string(text) + "'; expected HOST:PORT");
    }
  }
  return out;
}

Result<JdbcUrl> JdbcUrl::parse(std::string_view url) {
  if (take_prefix(url, "jdbc:sqlserver://")) return parse_sql_server_url(url);
  if (take_prefix(url, "jdbc:jtds:sqlserver://")) return parse_jtds_url(url);
  if (take_prefix(url, "jdbc:oracle:thin:") || take_prefix(url, "jdbc:oracle:oci:")) return parse_oracle_url(url);
  if (take_prefix(url, "jdbc:odbc:")) return JdbcUrl{.kind = "odbc", .base = std::string(trimmed(url))};
  const std::string_view scheme = take_prefix(url, "jdbc:") && url.contains(':') ? take_until(url, ':') : "";
  JdbcUrl out{.kind = std::string(scheme == "mysql" ? "mariadb" : scheme), .is_connector_j = scheme == "mysql"};
  if (out.kind != "mariadb" && out.kind != "postgresql" && out.kind != "sqlite") {
    return invalid_url("must begin with jdbc:postgresql:, jdbc:mysql:, jdbc:mariadb:, jdbc:sqlite:, "
                       "jdbc:sqlserver:, jdbc:jtds:sqlserver:, jdbc:oracle:thin: or jdbc:odbc:");
  }
  // In all these modes the hosts are equivalent; they are tried in order.
  for (const std::string_view mode : {"sequential:", "failover:", "loadbalance:", "load-balance:"}) {
    if (out.kind == "mariadb" && url.starts_with(mode)) url.remove_prefix(mode.size());
  }
  std::string_view properties = url;
  url = take_until(properties, '?');
  if (out.kind != "sqlite" && take_prefix(url, "//")) {
    DOHLE_ASSIGN(out.hosts, parse_host_list(take_until(url, '/')));
  } else if (out.kind == "postgresql" && url.starts_with('/')) {
    url.remove_prefix(1);
  } else if (out.kind == "mariadb") {
    return invalid_url("has no host: expected jdbc:mariadb://HOST:PORT/DATABASE");
  }
  const auto wrong = [] { return invalid_url("has an invalid percent escape"); };
  // A file's name stands there as it is.
  const auto base = out.kind == "sqlite" ? std::string(url) : decode_percent(url);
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
  return key.starts_with("connection.") && !defines_key(connection_keys(), key);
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
       .otherwise = "",
       .about = "The time zone of columns that have none, such as Europe/Berlin. The default is UTC."},
  };
  return kKeys;
}

}  // namespace dohle::connect
