// Database: a connection to one, whichever it is. Blocks.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <base/result.h>
#include <connect/config.h>
#include <runtime/live/cancellation.h>

#include "sql/dialects/dialect.h"
#include "sql/types/sql_rows.h"

namespace dohle::connect {

// Time-outs and cancellation of blocking calls.
struct CallLimits {
  std::int64_t timeout_ms = 0;                    // the longest silence of the server during a call; 0: no limit
  runtime::Cancellation* cancellation = nullptr;  // must outlive the connection
  bool is_fixed = false;                          // the URL cannot change the time-out

  // With the URL's socketTimeout, if it has one.
  [[nodiscard]] CallLimits with_timeout(std::optional<std::int64_t> socket_timeout_ms) const {
    return {is_fixed ? timeout_ms : socket_timeout_ms.value_or(timeout_ms), cancellation, is_fixed};
  }
};

class Database {
 public:
  virtual ~Database() = default;
  // One statement, whose values are bound; nothing of them becomes SQL. kClosed when the connection is gone, or the
  // statement may be tried again; kTimedOut after CallLimits; kMalformed for an error that a row can cause; else
  // kInvalidRequest. With the database's own words.
  [[nodiscard]] virtual Result<SqlRows> run(const std::string& sql, const SqlParameters& parameters = {}) = 0;
  [[nodiscard]] Result<SqlRows> run_query(const SqlStatement& query) { return run(query.sql, query.parameters); }
  // Like run(), but discards any rows.
  [[nodiscard]] Result<> execute(const std::string& sql, const SqlParameters& parameters = {});
  // Runs a statement that changes a setting for all later statements of this object.
  [[nodiscard]] virtual Result<> configure(const std::string& sql) { return execute(sql); }
  [[nodiscard]] virtual Result<> begin() { return execute("BEGIN"); }
  [[nodiscard]] virtual Result<> commit() { return execute("COMMIT"); }
  [[nodiscard]] virtual Result<> roll_back() { return execute("ROLLBACK"); }
  // The runs in their order, up to the first error. Only inside a transaction.
  [[nodiscard]] virtual Result<> run_batch(const SqlBatch& batch);
  // The same, but a driver may send it together with later statements, which then return its error.
  [[nodiscard]] virtual Result<> queue_batch(SqlBatch&& batch) { return run_batch(batch); }
  // A query whose rows are fetched in parts, so that a table of any size can be read. One at a time, and nothing else
  // in between.
  [[nodiscard]] virtual Result<> open(const std::string& query, const SqlParameters& parameters) = 0;
  // Stops after the row that reaches `max_bytes`. `max_rows` must be the same in all calls for one query.
  [[nodiscard]] virtual Result<SqlPart> fetch_part(std::size_t max_rows, std::size_t max_bytes) = 0;
  [[nodiscard]] virtual const Dialect& dialect() const = 0;
};

// By connection.url and its kin. kClosed when nobody answers, or the server is starting; kPermissionDenied for a wrong
// user or password.
[[nodiscard]] Result<std::unique_ptr<Database>> connect_database(const Config& config, CallLimits limits);
// The names of the URL's parameters that have no effect; kInvalidConfig if one is rejected.
[[nodiscard]] Result<std::vector<std::string>> ignored_parameters(const Config& config);

struct TableColumn {
  std::string name;
  std::string type;  // as the database names it
  bool never_null = false;
  bool is_counted = false;    // the database numbers it
  std::string declared = {};  // the type with its length, precision or scale
};
// None: there is no such table.
[[nodiscard]] Result<std::vector<TableColumn>> columns_of(Database& database, const TableName& table);

}  // namespace dohle::connect
