// The checks that Oracle and SQL Server need after fit_to_column(). They guess at the format of text, replace
// characters, and do not name the column in range errors; so a value is put into one canonical form first. No I/O.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include <base/result.h>
#include <connect/value.h>

#include "sql/dialects/column_fit.h"

namespace dohle::connect {

// A date, a time of day or both in ISO 8601, with the years 1 to 9999. A space may stand for the T.
struct IsoTime {
  std::string date = {};      // "2026-12-23", or empty
  std::string clock = {};     // "01:02:03", or empty
  std::string fraction = {};  // digits, without trailing zeros
  std::optional<int> offset_seconds = {};

  [[nodiscard]] static std::optional<IsoTime> parse(std::string_view text);
};

// For a result of Dialect::bound(). Decimals become plain digits, and times "2026-12-23 01:02:03.5 +00:00" or the part
// of that which the column has. kMalformed if the column cannot hold the value; the message does not contain it.
[[nodiscard]] Result<Value> strict_value(Value value, const ColumnType& column);

}  // namespace dohle::connect
