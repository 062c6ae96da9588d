// Fits a value to the column that it is written to. Databases round, truncate and reinterpret values without an error;
// here a value is either converted exactly or rejected. No I/O.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <base/result.h>
#include <connect/schema.h>

#include "sql/dialects/time_rules.h"

namespace dohle::connect {

struct ColumnType {
  enum class Kind : std::uint8_t {
    kOther,  // the database parses the value and rejects what it cannot keep
    kInteger,
    kDecimal,
    kFloat32,
    kFloat64,
    kIntegerOrDouble,  // SQLite's NUMERIC and INTEGER affinities
    kYear,
    kText,
    kEnum,
    kBytes,
    kDate,
    kTime,
    kTimestamp,  // written in db.timezone
    kInstant,    // written with an offset
  };
  Kind kind = Kind::kOther;
  std::optional<std::int32_t> scale = {};  // digits after the point, of a number or of seconds
  std::optional<std::size_t> length = {};  // of text or bytes
  bool counts_bytes = false;               // the length of text is not in characters
  bool is_padded = false;                  // CHAR(n), BINARY(n)
  bool is_array = false;                   // the rest describes the elements
  bool takes_bytes = true;                 // for kinds that are not numbers or times
  bool takes_nan = false;
  bool takes_infinity = false;
  bool stores_times_as_numbers = false;
  std::string declared = {};       // as the database shows it
  bool takes_time_of_day = false;  // a kTimestamp stores it on 1970-01-01
  bool holds_bits = false;         // MySQL's BIT, which stores bytes but compares numbers
  bool rounds_json = false;        // MySQL's JSON, which stores numbers as 64-bit integers or doubles

  // For strict_value().
  struct Limits {
    std::int64_t min = INT64_MIN;  // of a kInteger
    std::int64_t max = INT64_MAX;
    std::optional<std::int32_t> integer_digits = {};  // of a kDecimal
    std::optional<std::int32_t> significant_digits = {};
    std::string charset = {};   // as iconv names it; empty: Unicode
    bool counts_utf16 = false;  // the unit of `length`
    bool counts_charset_bytes = false;
    bool empty_is_null = false;
  };
  Limits limits = {};
};

// The numbers in the first parentheses of "numeric(10, 2)".
struct TypeArguments {
  std::optional<std::int32_t> first;
  std::optional<std::int32_t> second;
};
[[nodiscard]] TypeArguments type_arguments(std::string_view declared);

// kMalformed, with `why` and the column's type.
[[nodiscard]] std::unexpected<Error> does_not_fit(const ColumnType& column, std::string_view why);

// The value to pass to Dialect::bound(), or nothing if that is `value` itself. kMalformed if the column cannot hold it;
// the message does not contain the value.
[[nodiscard]] Result<std::optional<Value>> fit_to_column(const Schema& schema, const Value& value,
                                                         const ColumnType& column, const TimeRules& rules);
// The same for microseconds since 1970.
[[nodiscard]] Result<Value> fit_instant(std::int64_t micros, const ColumnType& column, const TimeRules& rules);

}  // namespace dohle::connect
