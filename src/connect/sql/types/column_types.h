// Columns and Connect's types: what a column becomes, and what a column has to be. First PostgreSQL's; then what every
// database needs.
#pragma once

#include <string>
#include <string_view>

#include <base/result.h>
#include <connect/schema.h>

#include "sql/types/sql_rows.h"

namespace dohle::connect {

// In the order of the values of numeric.mapping.
enum class NumericMapping : std::uint8_t { kNone, kPrecisionOnly, kBestFit, kBestFitEagerDouble };

// `scale` is for a NUMERIC that does not say how many digits it has after the point.
[[nodiscard]] SchemaRef schema_of_column(const SqlRows::Column& column, bool optional, NumericMapping mapping,
                                         std::int32_t scale);

// As the server reads it; nothing: NULL.
[[nodiscard]] Result<std::optional<std::string>> column_text(const Schema& schema, const Value& value);

// Of a NUMERIC with so many digits and so many of them after the point.
[[nodiscard]] std::int32_t numeric_modifier(std::int32_t precision, std::int32_t scale);

// What all databases have in common: a value that is written as a number, a text, or a time of day; the text of a
// date or time, and a refusal of what no column takes.
[[nodiscard]] Result<Value> plain_value(const Schema& schema, std::string_view text);
[[nodiscard]] Result<std::string> time_text(const Schema& schema, std::int64_t number);
[[nodiscard]] std::unexpected<Error> no_column(const Schema& schema);

inline constexpr std::int64_t kMicrosOfDay = 86'400'000'000;
inline constexpr std::int64_t kFirstMicrosAd = -719'162 * kMicrosOfDay;  // 0001-01-01
// "01:02:03.000004", up to "24:00:00".
[[nodiscard]] Result<std::string> time_of_day_text(std::int64_t micros);
// Like timestamp_text(), followed by `offset`; years before 1 are written with " BC".
[[nodiscard]] std::string sql_timestamp_text(std::int64_t micros, std::string_view offset = {});

// Microseconds since 1970 and "2026-12-23 01:02:03.000004"; a day alone is its beginning.
[[nodiscard]] Result<std::int64_t> parse_timestamp(std::string_view text);
[[nodiscard]] std::string timestamp_text(std::int64_t micros);
// What PostgreSQL's "infinity" and "-infinity" are as a Timestamp of Connect, by its Java driver.
inline constexpr std::int64_t kEndlessMs = 9'223'372'036'825'200'000;
inline constexpr std::int64_t kBeginlessMs = -9'223'372'036'832'400'000;
// Whether that is a day of the calendar, in milliseconds since 1970.
[[nodiscard]] bool is_in_calendar(std::int64_t ms);
// Days and milliseconds since 1970.
[[nodiscard]] std::int64_t day_of(std::int64_t micros);
[[nodiscard]] std::int64_t ms_of(std::int64_t micros);

}  // namespace dohle::connect
