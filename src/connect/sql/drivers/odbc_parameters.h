// OdbcParameters: rows of values as the arrays that ODBC binds, one for each parameter. No I/O.
#pragma once

#include <sqlext.h>

#include <cstddef>
#include <span>
#include <string>
#include <vector>

#include <base/result.h>

#include "sql/types/sql_rows.h"
#include "sql/url/odbc_options.h"

namespace dohle::connect {

struct OdbcParameters {
  // The arguments of SQLBindParameter.
  struct Array {
    SQLSMALLINT c_type = SQL_C_WCHAR;
    SQLSMALLINT sql_type = SQL_WVARCHAR;
    SQLULEN column_size = 0;
    std::size_t width = 0;  // bytes of each element
    std::string elements = {};
    std::vector<SQLLEN> lengths = {};  // in bytes, or SQL_NULL_DATA
  };
  std::vector<Array> arrays;
  std::size_t rows = 0;

  // Takes at least the first of `runs`, and as many as have the same types and fit in about 4 MiB. A row with a long
  // value goes alone. kMalformed for invalid UTF-8.
  [[nodiscard]] static Result<OdbcParameters> of(OdbcVendor vendor, std::span<const SqlParameters> runs,
                                                 std::span<const BindAs> bindings);
};

}  // namespace dohle::connect
