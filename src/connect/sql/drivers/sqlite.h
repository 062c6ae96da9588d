// A database in a file of this machine, by SQLite's own library, which is opened when it is first needed.
// Blocks.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include <base/result.h>

#include "sql/drivers/database.h"
#include "sql/url/jdbc_url.h"

namespace dohle::connect {

// The parameters of SQLite's JDBC driver.
struct SqliteOptions {
  int busy_timeout_ms = 5000;
  std::vector<std::string> pragmas;  // statements
  std::vector<std::string> ignored;  // names of parameters that have no effect

  [[nodiscard]] static Result<SqliteOptions> of(const JdbcUrl& url);
};

// A file that is not there is an error, or made.
[[nodiscard]] Result<std::unique_ptr<Database>> open_sqlite(const JdbcUrl& url, bool makes_file, CallLimits limits);

}  // namespace dohle::connect
