#include <algorithm>
#include <array>
#include <utility>

#include <base/hex.h>
#include <fmt/format.h>

#include "sql/dialects/dialect.h"

namespace dohle::connect {
namespace {

class MariaDbDialect final : public Dialect {
 public:
  using Dialect::quoted;
  std::string quoted(std::string_view name) const override { return enclosed(name, '`', '`'); }
  // As bytes: what a backslash means depends on a setting of the server.
  std::string literal(std::string_view text) const override {
    if (text.empty()) return "''";
    return "(_utf8mb4 0x" + hex_encode(text) + ')';
  }

  ColumnType describe(std::string_view declared) const override {
    using Kind = ColumnType::Kind;
    // By the end of the type's name. TIMESTAMP is written in the session's zone, which db.timezone is expected to name.
    constexpr auto kKinds = std::to_array<std::pair<std::string_view, Kind>>({{"point", Kind::kOther},
                                                                              {"int", Kind::kInteger},
                                                                              {"decimal", Kind::kDecimal},
                                                                              {"float", Kind::kFloat32},
                                                                              {"double", Kind::kFloat64},
                                                                              {"year", Kind::kYear},
                                                                              {"char", Kind::kText},
                                                                              {"text", Kind::kText},
                                                                              {"enum", Kind::kEnum},
                                                                              {"set", Kind::kEnum},
                                                                              {"binary", Kind::kBytes},
                                                                              {"blob", Kind::kBytes},
                                                                              {"date", Kind::kDate},
                                                                              {"datetime", Kind::kTimestamp},
                                                                              {"timestamp", Kind::kTimestamp},
                                                                              {"time", Kind::kTime}});
    const std::string_view name = declared.substr(0, declared.find_first_of("( "));
    ColumnType out{.is_padded = name == "char" || name == "binary", .declared = std::string(declared)};
    const auto* const known = std::ranges::find_if(kKinds, [&](const auto& one) { return name.ends_with(one.first); });
    if (known != kKinds.end()) out.kind = known->second;
    const auto [first, second] = type_arguments(declared);
    if (out.kind == Kind::kFloat32 || out.kind == Kind::kFloat64) out.scale = second;
    if (out.kind == Kind::kDecimal) out.scale = second.value_or(0);
    if (out.kind >= Kind::kTime) out.scale = first.value_or(0);
    if ((out.kind == Kind::kText || out.kind == Kind::kBytes) && first) out.length = static_cast<std::size_t>(*first);
    // The server drops trailing spaces beyond these lengths without an error.
    if (name == "tinytext") out.length = 255;
    if (name == "text") out.length = 65'535;
    out.holds_bits = name == "bit";
    out.rounds_json = name == "json";  // MariaDB's is a LONGTEXT
    return out;
  }

  // A database is both catalog and schema here. A pattern replaces the URL's database.
  SqlStatement tables(std::string_view catalog_pattern, std::string_view schema_pattern) const override {
    const std::string_view pattern = catalog_pattern.empty() ? schema_pattern : catalog_pattern;
    return {
        "SELECT table_schema, table_name, CONCAT(IF(table_schema IN ('information_schema', 'mysql', "
        "'performance_schema', 'sys'), 'SYSTEM ', ''), IF(table_type LIKE '%VIEW', 'VIEW', 'TABLE')), "
        "? AND table_schema <> COALESCE(DATABASE(), table_schema) FROM information_schema.tables "
        "WHERE table_type NOT IN ('SEQUENCE', 'TEMPORARY') AND table_schema LIKE ? ORDER BY 1, 2",
        {pattern.empty() ? 1 : 0, pattern.empty() ? "%" : pattern}};
  }
  SqlStatement columns(const TableName& table) const override {
    return {
        "SELECT column_name, column_type, is_nullable = 'NO', extra LIKE '%auto_increment%', column_type FROM "
        "information_schema.columns WHERE table_schema = COALESCE(?, DATABASE()) AND table_name = ? ORDER BY "
        "ordinal_position",
        {table.size() > 1 ? Value(table[table.size() - 2]) : Value(), table.back()}};
  }

  // A view has the indices of its table, whichever they are.
  SqlStatement unique_columns(const TableName& table) const override {
    const Value schema = table.size() > 1 ? Value(table[table.size() - 2]) : Value();
    return {
        "SELECT index_name, column_name FROM information_schema.statistics WHERE table_schema = COALESCE(?, "
        "DATABASE()) AND table_name = ? AND non_unique = 0 UNION ALL SELECT '', NULL FROM information_schema.views "
        "WHERE table_schema = COALESCE(?, DATABASE()) AND table_name = ?",
        {schema, table.back(), schema, table.back()}};
  }

  SqlStatement without_rollback(const TableName& table) const override {
    return {
        "SELECT 1 FROM information_schema.tables t JOIN information_schema.engines e ON e.engine = t.engine "
        "WHERE t.table_schema = COALESCE(?, DATABASE()) AND t.table_name = ? AND e.transactions <> 'YES'",
        {table.size() > 1 ? Value(table[table.size() - 2]) : Value(), table.back()}};
  }

  bool has_free_scale(const SqlRows::Column& /*column*/) const override { return false; }
  // Columns mostly keep whole seconds, in which more rows may still come.
  std::string settled_time(std::int64_t delay_ms, std::optional<std::int64_t> zone_offset_ms) const override {
    return fmt::format("{} - INTERVAL {} MICROSECOND", zone_offset_ms ? "UTC_TIMESTAMP()" : "NOW()",
                       (delay_ms - zone_offset_ms.value_or(0)) * 1000);
  }
  std::string isolation_sql(std::string_view level) const override {
    return fmt::format("SET SESSION TRANSACTION ISOLATION LEVEL {}", level);
  }
  std::string keep_zero_keys_sql() const override {
    return "SET sql_mode = CONCAT(@@sql_mode, ',NO_AUTO_VALUE_ON_ZERO')";
  }
  // In MySQL, the default of a TEXT or BLOB has to be an expression in parentheses.
  std::string default_sql(const Value& value, std::string_view type) const override {
    const auto* octets = value.as<Value::Octets>();
    const std::string out = Dialect::default_sql(value, type);
    if (out == "''") return type.starts_with("VAR") ? out : "('')";
    return octets == nullptr ? out : "(_binary" + out.substr(out.find(' '));
  }
  std::string microsecond_timestamp_type() const override { return "DATETIME(6)"; }

  Result<std::string> column_type(const Schema& schema, bool is_key) const override {
    if (schema.is(kDecimal)) return fmt::format("DECIMAL(65,{})", schema.scale());
    if (schema.is(kDate)) return "DATE";
    if (schema.is(kTime)) return "TIME(3)";
    if (schema.is(kTimestamp)) return "DATETIME(3)";
    // A key has to have a length.
    return scalar_type(schema, {"TINYINT", "SMALLINT", "INT", "BIGINT", "FLOAT", "DOUBLE", "TINYINT(1)",
                                is_key ? "VARCHAR(256)" : "LONGTEXT", is_key ? "VARBINARY(256)" : "LONGBLOB"});
  }
  // Any text can be kept, and keys differ when their bytes do, trailing spaces included. MariaDB skips the comments for
  // MySQL, where the last collation counts; 5.7 has none without padding.
  std::string table_options() const override {
    return " DEFAULT CHARACTER SET utf8mb4 /*M!100202 COLLATE utf8mb4_nopad_bin */ /*!50700 COLLATE utf8mb4_bin */ "
           "/*!80017 COLLATE utf8mb4_0900_bin */";
  }

  SqlBatch write(InsertMode mode, const SqlTarget& into, std::vector<SqlParameters> rows) const override {
    if (mode == InsertMode::kUpdate) return write_each(mode, into, std::move(rows));
    return {insert_head(into) + "VALUES " + places(into.columns.size(), rows.size()) +
                (mode == InsertMode::kUpsert ? upsert_tail(into) : ""),
            {flat(rows)}};
  }

 protected:
  // A value with the top bit is bound as a negative number.
  std::string typed_place(std::size_t /*number*/, std::string_view type) const override {
    return type == "bit(64)" ? "CAST(? AS UNSIGNED)" : "?";
  }
  // The server updates a row that collides in any unique index. If that row has another key, the first assignment
  // evaluates a subquery that fails.
  std::string upsert_tail(const SqlTarget& into) const override {
    const std::string has_key = joined(0, into.keys, " AND ", [&](std::size_t i) {
      return fmt::format("{0} <=> VALUES({0})", into.columns[i]);
    });
    std::string out = fmt::format(" ON DUPLICATE KEY UPDATE {0} = IF(IF({1}, 1, (SELECT {0} IS NULL UNION ALL SELECT 1)), {0}, {0})",
                                  into.columns.front(), has_key);
    for (std::size_t i = into.keys; i < into.columns.size(); ++i) out += fmt::format(", {0} = VALUES({0})", into.columns[i]);
    return out;
  }

 private:
  // "(?,?),(?,?)"
  static std::string places(std::size_t columns, std::size_t rows) {
    const std::string row = "(" + joined(0, columns, ",", [](std::size_t) { return "?"; }) + ")";
    return joined(0, rows, ",", [&](std::size_t) { return row; });
  }
  static SqlParameters flat(std::vector<SqlParameters>& rows) {
    SqlParameters out;
    out.reserve(rows.empty() ? 0 : rows.size() * rows.front().size());
    for (SqlParameters& row : rows) std::ranges::move(row, std::back_inserter(out));
    return out;
  }
};

}  // namespace

const Dialect& mariadb_dialect() {
  static const MariaDbDialect kDialect;
  return kDialect;
}

}  // namespace dohle::connect
