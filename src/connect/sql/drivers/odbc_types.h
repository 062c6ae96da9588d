// What the column types and the errors of ODBC drivers mean. No I/O.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include <base/result.h>

#include "sql/types/sql_rows.h"
#include "sql/url/odbc_options.h"

namespace dohle::connect {

// A result's column as the driver describes it.
struct OdbcColumn {
  std::string name;
  std::int16_t sql_type = 0;
  std::string type_name = {};  // the database's
  std::uint64_t precision = 0;
  std::int16_t scale = 0;
};
// With an SqlType. kInvalidConfig for a type whose values would change when they are read.
[[nodiscard]] Result<SqlRows::Column> result_column(OdbcVendor vendor, const OdbcColumn& column);

struct OdbcDiagnostic {
  std::string state;        // SQLSTATE
  std::int32_t number = 0;  // the database's
  std::string message = {};

  // Not for a warning, unless that is about a value that was truncated.
  [[nodiscard]] bool is_error() const;
};
// With the codes of Database::run(), and kPermissionDenied for a login that is rejected.
[[nodiscard]] Error odbc_error(OdbcVendor vendor, const std::vector<OdbcDiagnostic>& diagnostics);

}  // namespace dohle::connect
