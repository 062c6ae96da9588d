#include "sql/url/odbc_options.h"

#include <algorithm>
#include <array>

#include <base/ascii.h>
#include <base/trim.h>

#include "data/text_syntax.h"

namespace dohle::connect {
namespace {

constexpr std::string_view kUseDataSource = "set it in the data source";
// Security properties of the vendors' Java drivers, by the start of their names in lower case.
constexpr auto kUnsupportedInDataSource = std::to_array<UrlParameters::Unsupported>({
    {"encrypt", "", kUseDataSource},
    {"truststore", "", kUseDataSource},
    {"keystore", "", kUseDataSource},
    {"columnencryption", "Disabled", kUseDataSource},
    {"wallet_", "", kUseDataSource},
    {"javax.net.ssl.", "", kUseDataSource},
    {"oracle.net.", "", kUseDataSource},
});

// Braces only where they are needed: not every driver removes them from every attribute.
std::string attribute_value(OdbcVendor vendor, std::string_view value) {
  if (vendor == OdbcVendor::kOracle) return std::string(value);  // whose driver takes braces as part of the value
  if (value.find_first_of(";{}") == std::string_view::npos && trimmed(value) == value) return std::string(value);
  return enclosed(value, '{', '}');
}

// 0 for a driver of somebody else. Microsoft's drivers before 18 ignore TLS settings that they do not know.
int driver_rank(OdbcVendor vendor, const std::string& name) {
  std::string_view digits = std::string_view(name).substr(std::min(name.find_first_of("0123456789"), name.size()));
  const int version = take_integer<int>(digits).value_or(0);
  if (vendor == OdbcVendor::kOracle) return ascii_lower(name).starts_with("oracle") ? std::max(version, 1) : 0;
  return name.starts_with("ODBC Driver ") && name.ends_with(" for SQL Server") && version >= 18 ? version : 0;
}

// Only a name: a connection string would let a REST client choose a library for the worker to load.
Result<OdbcOptions> data_source_options(const std::string& name, std::string_view dialect_name) {
  if (name.empty() || !is_alphanumeric_or(name, "_-. ")) {
    return fail(Errc::kInvalidConfig,
                "connection.url must be jdbc:odbc:NAME, with a data source of the worker's odbc.ini");
  }
  OdbcOptions out{.attributes = {{"DSN", name}}};
  if (dialect_name == "SqlServerDatabaseDialect") {
    out.vendor = OdbcVendor::kSqlServer;
  } else if (dialect_name == "PostgreSqlDatabaseDialect") {
    out.vendor = OdbcVendor::kPostgres;
  } else if (dialect_name != "OracleDatabaseDialect") {
    return fail(
        Errc::kInvalidConfig,
        "jdbc:odbc: needs dialect.name: OracleDatabaseDialect, SqlServerDatabaseDialect or PostgreSqlDatabaseDialect");
  }
  return out;
}

std::vector<std::string> session_setup(OdbcVendor vendor) {
  if (vendor == OdbcVendor::kPostgres) return {"SET TIME ZONE 'UTC'"};
  if (vendor == OdbcVendor::kOracle) return {"ALTER SESSION SET TIME_ZONE = '+00:00' NLS_NUMERIC_CHARACTERS = '.,'"};
  // Overflow and truncation are errors, and an error ends the rest of a batch.
  return {"SET ANSI_WARNINGS ON; SET ARITHABORT ON; SET XACT_ABORT ON; SET TEXTSIZE 2147483647"};
}

}  // namespace

Result<OdbcOptions> OdbcOptions::of(const JdbcUrl& url, std::string_view dialect_name) {
  UrlParameters parameters(url);
  OdbcOptions out;
  if (url.is_jtds) {
    read_jtds_parameters(parameters, out);
  } else if (url.kind == "sqlserver") {
    read_sql_server_parameters(parameters, out);
  } else if (url.kind == "oracle") {
    read_oracle_parameters(url.base, parameters, out);
  } else {
    DOHLE_ASSIGN(out, data_source_options(url.base, dialect_name));
    out.call_timeout_ms = parameters.number("socketTimeout");
    parameters.reject_unread(kUnsupportedInDataSource);
  }
  for (const auto& [name, attribute] : {std::pair("user", "UID"), {"password", "PWD"}}) {
    if (auto value = parameters.text(name); value && !value->empty())
      out.attributes.emplace_back(attribute, std::move(*value));
  }
  for (const auto& [name, value] : out.attributes) {
    if (value.contains('\0')) parameters.reject(name, "has a zero byte");
    if (out.vendor == OdbcVendor::kOracle && (value.contains(';') || trimmed(value).starts_with('{'))) {
      parameters.reject(name, "has a semicolon or a leading brace, which cannot be escaped for Oracle's ODBC driver");
    }
  }
  const std::vector<std::string> setup = session_setup(out.vendor);
  out.session_statements.insert(out.session_statements.begin(), setup.begin(), setup.end());
  DOHLE_ASSIGN(const std::vector<std::string> unread, parameters.finish());
  out.ignored.insert(out.ignored.end(), unread.begin(), unread.end());
  return out;
}

Result<std::string> OdbcOptions::connection_string(const std::vector<std::string>& installed) const {
  // Not an error of of(), which would select the original connector's jar and so send plain text.
  if (is_unencrypted_by_default) {
    return fail(
        Errc::kInvalidConfig,
        "a remote server needs TLS by default: use @tcps://HOST:PORT/SERVICE in connection.url. With @tcp:// or a "
        "descriptor, the connection is encrypted only if sqlnet.ora or the server requires it");
  }
  std::string out;
  if (attributes.empty() || attributes.front().first != "DSN") {
    const auto rank = [this](const std::string& name) { return driver_rank(vendor, name); };
    const auto newest = std::ranges::max_element(installed, {}, rank);
    if (newest == installed.end() || rank(*newest) == 0) {
      return fail(
          Errc::kUnsupported,
          vendor == OdbcVendor::kOracle
              ? "the worker's odbcinst.ini has no driver whose name begins with Oracle (Instant Client with its ODBC "
                "package)"
              : "the worker's odbcinst.ini has no ODBC Driver 18 for SQL Server or later (Microsoft's msodbcsql18)");
    }
    out = "DRIVER={" + *newest + "};";
  }
  for (const auto& [name, value] : attributes) out += name + "=" + attribute_value(vendor, value) + ";";
  return out;
}

}  // namespace dohle::connect
