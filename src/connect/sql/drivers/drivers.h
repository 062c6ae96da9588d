// The connections that connect_database() chooses from, besides postgres.h. Each loads its library on first use.
// Blocks.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include <base/result.h>

#include "sql/drivers/database.h"
#include "sql/url/jdbc_url.h"
#include "sql/url/mariadb_options.h"
#include "sql/url/odbc_options.h"

namespace dohle::connect {

// To the first of the hosts that accepts. The session keeps the server's time zone. Values are bound to ?.
[[nodiscard]] Result<std::unique_ptr<Database>> connect_mariadb_database(const MariaDbOptions& options,
                                                                         CallLimits limits);

// kUnsupported if unixODBC or the driver is missing, or if the driver changes a test value. The driver enforces the
// time-outs.
[[nodiscard]] Result<std::unique_ptr<Database>> connect_odbc(const OdbcOptions& options, CallLimits limits);

// The parameters of SQLite's JDBC driver.
struct SqliteOptions {
  int busy_timeout_ms = 5000;
  std::vector<std::string> pragmas;  // statements
  std::vector<std::string> ignored;  // names of parameters that have no effect

  [[nodiscard]] static Result<SqliteOptions> of(const JdbcUrl& url);
};

// A missing file is an error unless `makes_file` is set.
[[nodiscard]] Result<std::unique_ptr<Database>> open_sqlite(const JdbcUrl& url, bool makes_file, CallLimits limits);

}  // namespace dohle::connect
