// OdbcOptions: a JDBC URL of Oracle, SQL Server or an ODBC data source, translated for the ODBC driver. No I/O.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <base/result.h>

#include "sql/url/jdbc_url.h"
#include "sql/url/url_parameters.h"

namespace dohle::connect {

enum class OdbcVendor : std::uint8_t { kOracle, kSqlServer, kPostgres };

struct OdbcOptions {
  OdbcVendor vendor = OdbcVendor::kOracle;
  ConnectionSettings attributes = {};  // of the connection string; they begin with DSN, or lack the driver
  std::int64_t login_timeout_s = 30;
  std::optional<std::int64_t> call_timeout_ms = {};
  std::vector<std::string> session_statements = {};
  std::vector<std::string> ignored = {};   // names of parameters that have no effect
  bool is_unencrypted_by_default = false;  // the URL has a remote host of Oracle, and names no protocol
  std::string_view tls_hint = {};          // follows the error of a failed connection; static text

  // `dialect_name` counts only for jdbc:odbc:. kInvalidConfig for an invalid value, and for an unsupported parameter
  // that affects data or security.
  [[nodiscard]] static Result<OdbcOptions> of(const JdbcUrl& url, std::string_view dialect_name);

  // With the newest of the vendor's drivers among `installed`, unless there is a data source. kUnsupported if none is,
  // and kInvalidConfig if the connection is unencrypted by default.
  [[nodiscard]] Result<std::string> connection_string(const std::vector<std::string>& installed) const;
};

// The vendors' parts of OdbcOptions::of(). They report errors through `parameters`.
void read_sql_server_parameters(UrlParameters& parameters, OdbcOptions& out);
void read_jtds_parameters(UrlParameters& parameters, OdbcOptions& out);
void read_oracle_parameters(std::string_view address, UrlParameters& parameters, OdbcOptions& out);

}  // namespace dohle::connect
