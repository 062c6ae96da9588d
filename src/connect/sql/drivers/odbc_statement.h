// OdbcStatement: one execution of a statement through ODBC, and its rows. Blocks.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <base/result.h>

#include "sql/drivers/database.h"
#include "sql/drivers/odbc_library.h"
#include "sql/drivers/odbc_parameters.h"

namespace dohle::connect {

class OdbcStatement {
 public:
  // A connection has one statement at a time. Cancellation reaches it for as long as it lives.
  [[nodiscard]] static Result<std::unique_ptr<OdbcStatement>> execute(const std::shared_ptr<void>& connection,
                                                                      OdbcVendor vendor, CallLimits limits,
                                                                      const std::string& sql,
                                                                      OdbcParameters parameters);
  ~OdbcStatement();
  OdbcStatement(const OdbcStatement&) = delete;
  OdbcStatement& operator=(const OdbcStatement&) = delete;

  // Whether an UPDATE has found no row.
  [[nodiscard]] bool is_unmatched() const { return is_unmatched_; }
  // Stops after the row that reaches `max_bytes`. Timestamps have nine fractional digits; those with an offset are in
  // UTC.
  [[nodiscard]] Result<SqlPart> fetch(std::size_t max_rows, std::size_t max_bytes);

 private:
  using Cell = std::optional<std::string>;

  OdbcStatement(std::shared_ptr<void> handle, OdbcVendor vendor, runtime::Cancellation* cancellation,
                OdbcParameters parameters);
  [[nodiscard]] Result<> bind();
  [[nodiscard]] Result<> start(const std::string& sql);
  [[nodiscard]] Result<> describe_columns();
  // Advances to the next result that has rows; false after the last one.
  [[nodiscard]] Result<bool> next_result();
  [[nodiscard]] Result<Cell> read_cell(std::size_t column);
  [[nodiscard]] Result<Cell> read_whole(std::size_t column, SQLSMALLINT c_type);
  [[nodiscard]] Result<Cell> read_text(std::size_t column);
  template <typename T, typename Format>
  [[nodiscard]] Result<Cell> read_fixed(std::size_t column, SQLSMALLINT c_type, Format format);
  [[nodiscard]] Result<> check(SQLRETURN status) const;

  OdbcVendor vendor_;
  runtime::Cancellation* cancellation_;
  OdbcParameters parameters_;           // the driver has pointers to these two
  std::vector<SQLUSMALLINT> statuses_;  // by row of parameters
  std::shared_ptr<void> handle_;
  std::vector<SqlRows::Column> columns_;
  std::string buffer_;
  bool is_unmatched_ = false;
  bool has_rows_ = false;
};

}  // namespace dohle::connect
