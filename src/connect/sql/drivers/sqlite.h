// Sqlite: a database in a file of this machine, by SQLite's own library, which is opened when it is first needed.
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

class Sqlite final : public Database {
 public:
  // A file that is not there is an error, or made.
  [[nodiscard]] static Result<std::unique_ptr<Database>> open(const JdbcUrl& url, bool makes_file, CallLimits limits);

  [[nodiscard]] Result<SqlRows> run(const std::string& sql, const SqlParameters& parameters = {}) override;
  [[nodiscard]] Result<> open(const std::string& query, const SqlParameters& parameters) override;
  [[nodiscard]] Result<SqlPart> fetch_part(std::size_t max_rows, std::size_t max_bytes) override;
  [[nodiscard]] const Dialect& dialect() const override { return sqlite_dialect(); }

 private:
  using Statement = std::shared_ptr<void>;
  explicit Sqlite(std::shared_ptr<void> file) : file_(std::move(file)) {}
  [[nodiscard]] Error last_error() const;
  [[nodiscard]] Result<Statement> prepare(const std::string& sql) const;
  [[nodiscard]] Result<> bind(const Statement& statement, const SqlParameters& parameters) const;
  [[nodiscard]] Result<SqlPart> step(const Statement& statement, std::vector<SqlRows::Column> columns,
                                     std::size_t max_rows, std::size_t max_bytes) const;

  std::shared_ptr<void> file_;
  // The last one stays prepared: rows are mostly written by the same.
  std::string sql_;
  Statement statement_;
  Statement reading_;
  std::vector<SqlRows::Column> read_columns_;
};

}  // namespace dohle::connect
