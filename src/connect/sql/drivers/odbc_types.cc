#include "sql/drivers/odbc_types.h"

#include <sqlext.h>

#include <algorithm>
#include <initializer_list>
#include <optional>

#include <base/ascii.h>
#include <base/trim.h>
#include <fmt/format.h>

#include "sql/types/column_types.h"

namespace dohle::connect {
namespace {

constexpr std::int32_t kIdentityInsertIsOff = 544;
constexpr std::int32_t kIdentityUpdate = 8102;

// Types of Microsoft's driver.
constexpr std::int16_t kSsVariant = -150;
constexpr std::int16_t kSsUserDefined = -151;
constexpr std::int16_t kSsTime = -154;
constexpr std::int16_t kSsTimestampOffset = -155;

// As Confluent maps the JDBC types that the vendors' Java drivers report.
SqlType odbc_sql_type(OdbcVendor vendor, std::int16_t type, std::string_view name) {
  if (name == "bool" || name == "boolean") return SqlType::kBoolean;
  if (name == "binary_float") return SqlType::kFloat32;
  if (name == "binary_double") return SqlType::kFloat64;
  const bool is_oracle = vendor == OdbcVendor::kOracle;
  switch (type) {
    case SQL_BIT:
      return SqlType::kInt8;
    case SQL_TINYINT:  // unsigned
    case SQL_SMALLINT:
      return SqlType::kInt16;
    case SQL_INTEGER:
      return SqlType::kInt32;
    case SQL_BIGINT:
      return SqlType::kInt64;
    case SQL_REAL:
      return SqlType::kFloat32;
    case SQL_FLOAT:
    case SQL_DOUBLE:  // also an Oracle NUMBER without a precision
      return is_oracle ? SqlType::kDecimal : SqlType::kFloat64;
    case SQL_DECIMAL:
    case SQL_NUMERIC:
      return SqlType::kDecimal;
    case SQL_BINARY:
    case SQL_VARBINARY:
    case SQL_LONGVARBINARY:
    case kSsUserDefined:
      return SqlType::kBytes;
    case SQL_TYPE_DATE:  // Oracle's has a time
      return is_oracle ? SqlType::kTimestamp : SqlType::kDate;
    case SQL_TYPE_TIME:
    case kSsTime:
      return SqlType::kTime;
    case SQL_TYPE_TIMESTAMP:
    case kSsTimestampOffset:
      return SqlType::kTimestamp;
    default:
      return SqlType::kText;
  }
}

bool is_among(std::int32_t number, std::initializer_list<std::int32_t> numbers) {
  return std::ranges::find(numbers, number) != numbers.end();
}

// By the numbers in the vendors' manuals, where SQLSTATE says too little.
std::optional<Errc> oracle_error_code(std::int32_t number) {
  const auto within = [number](std::int32_t first, std::int32_t last) { return number >= first && number <= last; };
  if (is_among(number, {1005, 1017, 1045, 28000, 28001})) return Errc::kPermissionDenied;
  if (number == 12154) return Errc::kInvalidConfig;  // an unknown alias
  // Sessions that end, locks, a full tablespace, a standby, the network, and failover.
  if (is_among(number, {18,   20,   28,   51,   54,   60,   257,  1012, 1033, 1034, 1089,  1092,
                        1109, 1555, 1653, 1654, 2396, 3113, 3114, 3135, 4068, 8177, 16000, 30006}) ||
      within(12150, 12699) || within(25400, 25409)) {
    return Errc::kClosed;
  }
  // Constraints, values, partitions, policies, dates, and RAISE_APPLICATION_ERROR.
  if (is_among(number, {1,    1400, 1401, 1402, 1407, 1426,  1438,  1450,  1461,  1465, 1476,
                        1722, 2290, 2291, 2292, 6502, 12899, 14400, 28115, 31011, 40441}) ||
      within(1830, 1899) || within(20000, 20999)) {
    return Errc::kMalformed;
  }
  return std::nullopt;
}

std::optional<Errc> sql_server_error_code(std::int32_t number) {
  // Locks, full files, a secondary, a shutdown, and Azure's throttling and failover.
  if (is_among(number, {596, 976, 1105, 1205, 1222, 3906, 3960, 4221, 6005, 9002, 10928, 10929, 40197, 40501, 40613,
                        49918, 49919, 49920})) {
    return Errc::kClosed;
  }
  // Their SQLSTATE may be that of a constraint, but every record would fail.
  if (number == kIdentityInsertIsOff || number == kIdentityUpdate) return Errc::kInvalidConfig;
  if (is_among(number, {4060, 18456})) return Errc::kPermissionDenied;
  // Conversions, sizes, constraints, triggers, policies, XML, and RAISERROR.
  if (is_among(number, {220,  232,  235,  241,  242,  244,  245,  248,  511,  515,  547,  550,
                        1946, 2601, 2627, 2628, 3609, 8114, 8115, 8152, 8169, 8672, 33504}) ||
      (number >= 9400 && number < 9500) || number >= 50'000) {
    return Errc::kMalformed;
  }
  return std::nullopt;
}

Errc odbc_error_code(OdbcVendor vendor, const OdbcDiagnostic& error) {
  const std::string_view state = error.state;
  if (state == "HYT00" || state == "HYT01" || state == "HY008" || state == "57014") return Errc::kTimedOut;
  if (state.starts_with("08")) return Errc::kClosed;
  const auto known =
      vendor == OdbcVendor::kOracle ? oracle_error_code(error.number) : sql_server_error_code(error.number);
  if (known && vendor != OdbcVendor::kPostgres) return *known;
  if (state.starts_with("40") || state.starts_with("57P")) return Errc::kClosed;
  if (state.starts_with("28")) return Errc::kPermissionDenied;
  if (state.starts_with("IM")) return Errc::kInvalidConfig;
  const bool is_about_data = state.starts_with("21") || state.starts_with("22") || state.starts_with("23") ||
                             state.starts_with("44") || state == "01004" || state == "01S07" || state == "P0001";
  return is_about_data ? Errc::kMalformed : Errc::kInvalidRequest;
}

}  // namespace

Result<SqlRows::Column> result_column(OdbcVendor vendor, const OdbcColumn& column) {
  const std::string name = ascii_lower(column.type_name);
  if (vendor == OdbcVendor::kOracle && name.ends_with("time zone")) {
    return fail(Errc::kInvalidConfig,
                fmt::format("column {}: {} cannot be read in a query; convert it with SYS_EXTRACT_UTC", column.name,
                            column.type_name));
  }
  if (column.sql_type == kSsVariant || name == "sql_variant") {
    return fail(Errc::kInvalidConfig,
                "column " + column.name + ": sql_variant cannot be read; cast it in a query or a view");
  }
  const SqlType type = odbc_sql_type(vendor, column.sql_type, name);
  SqlRows::Column out{.name = column.name, .type = type};
  out.is_local =
      (type == SqlType::kTime || type == SqlType::kTimestamp) && name != "datetimeoffset" && name != "timestamptz";
  out.stays_decimal = vendor == OdbcVendor::kSqlServer && column.sql_type == SQL_DECIMAL;
  out.is_rounded = vendor == OdbcVendor::kSqlServer && name == "datetime";
  out.has_microseconds = column.scale > 3;
  constexpr std::int16_t kNoScale = -127;  // Oracle's
  const bool has_precision = (column.sql_type == SQL_DECIMAL || column.sql_type == SQL_NUMERIC) &&
                             column.precision > 0 && column.precision <= 1000 && column.scale > kNoScale &&
                             column.scale <= 1000;
  if (has_precision) {
    // NUMBER(3,-2) is an integer of five digits.
    out.modifier =
        numeric_modifier(static_cast<std::int32_t>(column.precision) - std::min<std::int32_t>(column.scale, 0),
                         std::max<std::int32_t>(column.scale, 0));
  }
  return out;
}

bool OdbcDiagnostic::is_error() const {
  return state == "01004" || state == "01S07" ||
         !(state.starts_with("00") || state.starts_with("01") || state.starts_with("02"));
}

Error odbc_error(OdbcVendor vendor, const std::vector<OdbcDiagnostic>& diagnostics) {
  if (diagnostics.empty()) return {Errc::kClosed, "the ODBC driver failed without a message"};
  auto first = std::ranges::find_if(diagnostics, &OdbcDiagnostic::is_error);
  if (first == diagnostics.end()) first = diagnostics.begin();
  Error out{odbc_error_code(vendor, *first), fmt::format("ODBC error {}: {}", first->state, trimmed(first->message))};
  if (vendor == OdbcVendor::kSqlServer && first->number == kIdentityInsertIsOff) {
    out.message += " Set dialect.sqlserver.identity.insert=true, or omit the field";
  }
  // The cause of a failed connection is in the records that follow.
  for (auto next = first + 1; out.code != Errc::kMalformed && next != diagnostics.end() && next - first < 3; ++next) {
    out.message += fmt::format("; {}", trimmed(next->message));
  }
  return out;
}

}  // namespace dohle::connect
