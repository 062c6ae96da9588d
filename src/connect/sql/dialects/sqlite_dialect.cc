#include <algorithm>

#include <base/ascii.h>
#include <fmt/format.h>

#include "sql/dialects/dialect.h"

namespace dohle::connect {
namespace {

constexpr std::int64_t kMicrosOfMinute = 60'000'000;

// SQLite has no type for times. Java's driver writes milliseconds since 1970, SQLite's own functions text; both are
// read, and the first is written.
class SqliteDialect final : public Dialect {
 public:
  std::string place(std::size_t number) const override { return fmt::format("?{}", number); }

  // By SQLite's rules for a column's affinity.
  ColumnType describe(std::string_view declared) const override {
    const std::string type = ascii_lower(declared);
    ColumnType out{.kind = ColumnType::Kind::kIntegerOrDouble,
                   .takes_infinity = true,
                   .stores_times_as_numbers = true,
                   .declared = std::string(declared)};
    if (type.contains("int")) return out;
    if (type.contains("char") || type.contains("clob") || type.contains("text")) {
      out.kind = ColumnType::Kind::kText;
    } else if (type.contains("blob") || type.empty() || type == "any") {
      out.kind = ColumnType::Kind::kOther;
    } else if (type.contains("real") || type.contains("floa") || type.contains("doub")) {
      out.kind = ColumnType::Kind::kFloat64;
    }
    return out;
  }

  SqlStatement tables(std::string_view /*catalog_pattern*/, std::string_view /*schema_pattern*/) const override {
    return {
        "SELECT '', name, CASE WHEN name LIKE 'sqlite\\_%' ESCAPE '\\' THEN 'SYSTEM ' ELSE '' END || upper(type), 0 "
        "FROM sqlite_master WHERE type IN ('table', 'view') ORDER BY 2"};
  }
  // A single INTEGER that is the primary key is the row's own number.
  SqlStatement columns(const TableName& table) const override {
    return {
        "SELECT name, type, \"notnull\" OR (pk > 0 AND upper(type) = 'INTEGER'), pk = 1 AND upper(type) = 'INTEGER' "
        "AND (SELECT count(*) FROM pragma_table_info(?1) WHERE pk > 0) = 1, type FROM pragma_table_info(?1)",
        {table.back()}};
  }

  Result<Value> value_of(const Schema& schema, std::string_view text) const override {
    if (!schema.is(kTime)) return Dialect::value_of(schema, text);
    const auto ms = parse_number<std::int64_t>(text);
    return ms ? Result<Value>(*ms) : plain_value(schema, text);
  }
  // "2026-12-23", "2026-12-23 01:02", "2026-12-23T01:02:03.5+02:00", or a number.
  Result<std::int64_t> micros_of(std::string_view text) const override {
    if (const auto ms = parse_number<std::int64_t>(text)) {
      constexpr std::int64_t kMost = INT64_MAX / 1000;
      if (*ms >= -kMost && *ms <= kMost) return *ms * 1000;
    }
    std::string whole(text);
    std::ranges::replace(whole, 'T', ' ');
    if (whole.ends_with('Z')) whole.pop_back();
    std::int64_t east_minutes = 0;
    constexpr std::size_t kDay = 10;
    if (const auto sign = whole.find_first_of("+-", kDay); sign != std::string::npos && whole.size() == sign + 6) {
      const auto hours = parse_number<std::int64_t>(std::string_view(whole).substr(sign + 1, 2));
      const auto minutes = parse_number<std::int64_t>(std::string_view(whole).substr(sign + 4, 2));
      east_minutes = (hours.value_or(0) * 60 + minutes.value_or(0)) * (whole[sign] == '-' ? -1 : 1);
      whole.resize(sign);
    }
    if (std::ranges::count(whole, ':') == 1) whole += ":00";
    DOHLE_ASSIGN(const std::int64_t micros, parse_timestamp(whole));
    return micros - east_minutes * kMicrosOfMinute;
  }
  std::string time_of(std::string_view column) const override { return "connect_micros(" + quoted(column) + ")"; }
  Value time_value(std::int64_t micros) const override { return micros; }
  // Its own times are whole seconds, in which more rows may still come.
  std::string settled_time(std::int64_t delay_ms, std::optional<std::int64_t> /*zone_offset_ms*/) const override {
    return fmt::format("connect_micros(CURRENT_TIMESTAMP) - {}", delay_ms * 1000);
  }

  Result<std::string> column_type(const Schema& schema, bool /*is_key*/) const override {
    constexpr std::int32_t kDoubleDigits = 15;
    if (schema.is(kDecimal)) return std::string(schema.scale() >= kDoubleDigits ? kSqliteDecimalText : "NUMERIC");
    if (schema.is(kDate)) return "DATE";
    if (schema.is(kTime)) return "TIME";
    if (schema.is(kTimestamp)) return "TIMESTAMP";
    return scalar_type(schema, {"INTEGER", "INTEGER", "INTEGER", "INTEGER", "REAL", "REAL", "BOOLEAN", "TEXT", "BLOB"});
  }
  Result<Value> bound(const Schema& schema, const Value& value) const override {
    const auto* number = value.as<std::int64_t>();
    if (number == nullptr) return Dialect::bound(schema, value);
    constexpr std::int64_t kMsOfDay = 86'400'000;
    if (schema.is(kDate) && (*number < INT32_MIN || *number > INT32_MAX)) {
      return fail(Errc::kMalformed, "the date is out of range");
    }
    return schema.is(kDate) ? *number * kMsOfDay : *number;
  }
};

}  // namespace

const Dialect& sqlite_dialect() {
  static const SqliteDialect kDialect;
  return kDialect;
}

}  // namespace dohle::connect
