#include <algorithm>
#include <array>
#include <span>
#include <utility>

#include <base/ascii.h>
#include <base/hash_map.h>
#include <fmt/format.h>

#include "sql/dialects/dialect.h"
#include "sql/dialects/postgres_quoting.h"

namespace dohle::connect {
namespace {

// "{"a","b",NULL}", whatever the texts hold.
std::string array_of(std::span<const SqlParameters> rows, std::size_t column) {
  std::string out = "{";
  for (const SqlParameters& row : rows) {
    if (out.size() > 1) out += ',';
    const auto* text = row[column].as<std::string>();
    if (text == nullptr) {
      out += "NULL";
      continue;
    }
    append_backslash_quoted(out, *text);
  }
  return out + "}";
}

std::string bytes_of_hex(std::string_view text) {
  const auto digit = [](char c) { return c <= '9' ? c - '0' : c - 'a' + 10; };
  std::string out;
  out.reserve(text.size() / 2);
  for (std::size_t i = 2; i + 1 < text.size(); i += 2)
    out += static_cast<char>(digit(text[i]) * 16 + digit(text[i + 1]));
  return out;
}

class PostgresDialect final : public Dialect {
 public:
  std::string literal(std::string_view text) const override { return quoted_text(text); }
  std::string unquoted(std::string_view name) const override { return ascii_lower(name); }
  std::string place(std::size_t number) const override { return fmt::format("${}", number); }
  bool same_name(std::string_view a, std::string_view b) const override { return a == b; }

  ColumnType describe(std::string_view declared) const override {
    using Kind = ColumnType::Kind;
    constexpr auto kKinds =
        std::to_array<std::pair<std::string_view, Kind>>({{"smallint", Kind::kInteger},
                                                          {"integer", Kind::kInteger},
                                                          {"bigint", Kind::kInteger},
                                                          {"numeric", Kind::kDecimal},
                                                          {"money", Kind::kDecimal},
                                                          {"real", Kind::kFloat32},
                                                          {"double precision", Kind::kFloat64},
                                                          {"text", Kind::kText},
                                                          {"character", Kind::kText},
                                                          {"character varying", Kind::kText},
                                                          {"name", Kind::kText},
                                                          {"\"char\"", Kind::kText},
                                                          {"bytea", Kind::kBytes},
                                                          {"date", Kind::kDate},
                                                          {"time without time zone", Kind::kTime},
                                                          {"timestamp without time zone", Kind::kTimestamp},
                                                          {"timestamp with time zone", Kind::kInstant}});
    ColumnType out{.is_array = declared.ends_with("[]"),
                   .takes_nan = true,
                   .takes_infinity = true,
                   .declared = std::string(declared)};
    std::string name(declared.substr(0, declared.size() - (out.is_array ? 2 : 0)));
    if (const auto open = name.find('('); open != std::string::npos) name.erase(open, name.find(')', open) - open + 1);
    const auto* const known = std::ranges::find(kKinds, name, &std::pair<std::string_view, Kind>::first);
    if (known != kKinds.end()) out.kind = known->second;
    const auto [first, second] = type_arguments(declared);
    if (name == "money") out.scale = 2;
    if (name == "numeric" && first) out.scale = second.value_or(0);
    if (out.kind >= Kind::kTime) out.scale = first;
    if (out.kind == Kind::kText && first) out.length = static_cast<std::size_t>(*first);
    out.counts_bytes = name == "name" || name == "\"char\"";
    if (out.counts_bytes) out.length = name == "name" ? 63 : 1;
    out.is_padded = name == "character";
    out.takes_bytes = out.kind == Kind::kBytes;
    return out;
  }

  SqlStatement tables(std::string_view catalog_pattern, std::string_view schema_pattern) const override {
    return {
        "SELECT n.nspname, c.relname, CASE WHEN n.nspname IN ('pg_catalog', 'information_schema') THEN 'SYSTEM ' ELSE "
        "'' END || "
        "CASE c.relkind WHEN 'r' THEN 'TABLE' WHEN 'p' THEN 'PARTITIONED TABLE' WHEN 'v' THEN 'VIEW' "
        "WHEN 'm' THEN 'MATERIALIZED VIEW' ELSE 'FOREIGN TABLE' END, 0 "
        "FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace "
        "WHERE c.relkind IN ('r', 'p', 'v', 'm', 'f') AND c.relpersistence <> 't' "
        "AND current_database() LIKE $1 AND n.nspname LIKE $2 ORDER BY 1, 2",
        {catalog_pattern.empty() ? "%" : catalog_pattern, schema_pattern.empty() ? "%" : schema_pattern}};
  }
  // Values are cast to the base type without its length, also for domains and their arrays. A cast to the column's own
  // type would truncate a long value; the assignment that follows rejects it.
  SqlStatement columns(const TableName& table) const override {
    return {
        "WITH RECURSIVE base (number, type, modifier, brackets, depth) AS ("
        "SELECT attnum, atttypid, atttypmod, ''::text, 0 FROM pg_attribute "
        "WHERE attrelid = to_regclass($1) AND attnum > 0 AND NOT attisdropped UNION ALL "
        "SELECT b.number, CASE t.typtype WHEN 'd' THEN t.typbasetype ELSE t.typelem END, "
        "CASE t.typtype WHEN 'd' THEN t.typtypmod ELSE b.modifier END, "
        "CASE t.typtype WHEN 'd' THEN b.brackets ELSE '[]' END, b.depth + 1 "
        "FROM base b JOIN pg_type t ON t.oid = b.type WHERE t.typtype = 'd' OR t.typinput = 'array_in'::regproc) "
        "SELECT DISTINCT ON (a.attnum) a.attname, format_type(b.type, -1) || b.brackets, a.attnotnull::int, "
        "(a.attidentity <> '' OR COALESCE(pg_get_expr(d.adbin, d.adrelid), '') LIKE 'nextval(%')::int, "
        "format_type(b.type, b.modifier) || b.brackets "
        "FROM base b JOIN pg_attribute a ON a.attrelid = to_regclass($1) AND a.attnum = b.number "
        "LEFT JOIN pg_attrdef d ON d.adrelid = a.attrelid AND d.adnum = a.attnum ORDER BY a.attnum, b.depth DESC",
        {quoted(table)}};
  }

  bool has_free_scale(const SqlRows::Column& column) const override {
    return column.type == SqlType::kDecimal && column.modifier < numeric_modifier(0, 0);
  }
  Result<Value> value_of(const Schema& schema, std::string_view text) const override {
    if (schema.type == Type::kBytes && !schema.is(kDecimal)) return Value::Octets{bytes_of_hex(text)};
    if (schema.type == Type::kBoolean) return text == "t";
    return Dialect::value_of(schema, text);
  }
  Value time_value(std::int64_t micros) const override { return sql_timestamp_text(micros); }
  std::string settled_time(std::int64_t delay_ms, std::optional<std::int64_t> zone_offset_ms) const override {
    return fmt::format("CURRENT_TIMESTAMP - INTERVAL '{} milliseconds'", delay_ms - zone_offset_ms.value_or(0));
  }
  std::string isolation_sql(std::string_view level) const override {
    return fmt::format("SET SESSION CHARACTERISTICS AS TRANSACTION ISOLATION LEVEL {}", level);
  }

  Result<std::string> column_type(const Schema& schema, bool is_key) const override {
    if (schema.is(kDecimal)) return "DECIMAL";
    if (schema.is(kDate)) return "DATE";
    if (schema.is(kTime)) return "TIME";
    if (schema.is(kTimestamp)) return "TIMESTAMP";
    if (schema.type == Type::kArray && schema.values) {
      DOHLE_ASSIGN(const std::string element, column_type(*schema.values, is_key));
      return element + "[]";
    }
    return scalar_type(
        schema, {"SMALLINT", "SMALLINT", "INT", "BIGINT", "REAL", "DOUBLE PRECISION", "BOOLEAN", "TEXT", "BYTEA"});
  }
  Result<Value> bound(const Schema& schema, const Value& value) const override {
    DOHLE_ASSIGN(std::optional<std::string> text, column_text(schema, value));
    return text ? Value(std::move(*text)) : Value();
  }

  // A statement with an array for each column: its text, and what the server does to plan it, are the same for any
  // number of rows. UPDATE has no order among its rows, so it runs for each one.
  SqlBatch write(InsertMode mode, const SqlTarget& into, std::vector<SqlParameters> rows) const override {
    if (mode == InsertMode::kUpdate) return write_each(mode, into, std::move(rows));
    const std::size_t count = into.columns.size();
    const auto value = [&](std::size_t i) { return fmt::format("v.c{}::{}", i, into.types[i]); };
    SqlBatch out{insert_head(into) + "SELECT " + joined(0, count, ", ", value) + " FROM " + arrays(count) +
                     (mode == InsertMode::kUpsert ? upsert_tail(into) : ""),
                 {}};
    // An upsert cannot change a row twice, so a repeated key starts the next run.
    const std::span<const SqlParameters> all(rows);
    std::size_t first = 0;
    HashMap<std::string, std::size_t> last_rows;  // by key
    for (std::size_t row = 0; mode == InsertMode::kUpsert && row < all.size(); ++row) {
      const auto [last, is_new] = last_rows.try_emplace(key_text(all[row], into.keys), row);
      if (!is_new && std::exchange(*last, row) >= first) {
        out.runs.push_back(bound_arrays(count, all.subspan(first, row - first)));
        first = row;
      }
    }
    out.runs.push_back(bound_arrays(count, all.subspan(first)));
    return out;
  }
  SqlStatement probe(std::string_view type, const std::vector<SqlParameters>& rows, std::size_t column) const override {
    return {fmt::format("SELECT count(v::{}) FROM unnest($1::text[]) AS v", type), {array_of(rows, column)}};
  }

 protected:
  std::string typed_place(std::size_t number, std::string_view type) const override {
    return fmt::format("${}::{}", number, type);
  }

 private:
  static std::string arrays(std::size_t count) {
    return fmt::format("unnest({}) AS v ({})",
                       joined(0, count, ", ", [](std::size_t i) { return fmt::format("${}::text[]", i + 1); }),
                       joined(0, count, ", ", [](std::size_t i) { return fmt::format("c{}", i); }));
  }
  static std::string key_text(const SqlParameters& row, std::size_t keys) {
    std::string out;
    for (std::size_t i = 0; i < keys; ++i) {
      if (const auto* text = row[i].as<std::string>()) out += *text;
      out += '\0';
    }
    return out;
  }
  static SqlParameters bound_arrays(std::size_t count, std::span<const SqlParameters> rows) {
    SqlParameters out;
    for (std::size_t column = 0; column < count; ++column) out.emplace_back(array_of(rows, column));
    return out;
  }
};

}  // namespace

const Dialect& postgres_dialect() {
  static const PostgresDialect kDialect;
  return kDialect;
}

}  // namespace dohle::connect
