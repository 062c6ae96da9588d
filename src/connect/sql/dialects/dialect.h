// Dialect: what differs between databases in SQL, in their types and in how they write values. No I/O.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <base/result.h>
#include <connect/schema.h>

#include "data/text_syntax.h"
#include "sql/dialects/column_fit.h"
#include "sql/types/column_types.h"
#include "sql/types/sql_rows.h"

namespace dohle::connect {

// "shop.orders" in its parts.
using TableName = std::vector<std::string>;

enum class InsertMode : std::uint8_t { kInsert, kUpsert, kUpdate };

// What rows are written into. Names are quoted; the first `keys` columns are the primary key.
struct SqlTarget {
  std::string table;
  std::vector<std::string> columns;
  std::vector<std::string> types;  // as the database names them
  std::size_t keys = 0;
  bool holds_lock = true;  // mssql.use.merge.holdlock
  bool inserts_identity = false;  // a column is an identity column, and dialect.sqlserver.identity.insert is set
};

// Small differences in syntax and behaviour.
struct DialectTraits {
  std::string_view alias_keyword = "AS ";  // before the name of a subquery
  std::string_view add_column = "ADD COLUMN";
  std::string_view default_schema = {};  // of a sink's table; empty: the session's
  bool has_nanoseconds = false;          // timestamps may have more than six fractional digits
  bool describes_new_types = false;      // describe() accepts what column_type() returns
};

// A column that SQLite stores as text, for decimals with more digits than a double has.
inline constexpr std::string_view kSqliteDecimalText = "DECIMAL_TEXT";

class Dialect {
 public:
  virtual ~Dialect() = default;

  [[nodiscard]] virtual DialectTraits traits() const { return {}; }
  // A name, or a text where no value can be bound, whatever they hold.
  [[nodiscard]] virtual std::string quoted(std::string_view name) const { return enclosed(name, '"', '"'); }
  [[nodiscard]] virtual std::string literal(std::string_view text) const { return enclosed(text, '\'', '\''); }
  [[nodiscard]] std::string quoted(const TableName& table) const;
  // What a name is that a statement has without quotes.
  [[nodiscard]] virtual std::string unquoted(std::string_view name) const { return std::string(name); }
  // What a column can hold, from its type as columns() gives it.
  [[nodiscard]] virtual ColumnType describe(std::string_view declared) const = 0;
  // Where a value is bound, counted from 1.
  [[nodiscard]] virtual std::string place(std::size_t number) const;
  // Whether both name one column.
  [[nodiscard]] virtual bool same_name(std::string_view a, std::string_view b) const;

  // Rows of schema, name, JDBC's table type, 1 if the table is outside the URL's database, and optionally the catalog
  // that Confluent's offsets name. The patterns are for LIKE; empty ones match everything.
  [[nodiscard]] virtual SqlStatement tables(std::string_view catalog_pattern,
                                            std::string_view schema_pattern) const = 0;
  // Rows of name, type, whether it is never NULL, whether the database numbers it (1 or 0), and the type with its
  // length or scale. None: no such table.
  [[nodiscard]] virtual SqlStatement columns(const TableName& table) const = 0;
  // Rows of a unique index and one of its columns. Without SQL: the database itself refuses an upsert that no index
  // decides.
  [[nodiscard]] virtual SqlStatement unique_columns(const TableName& /*table*/) const { return {}; }

  // Has a row if a rollback leaves the table's changes in place. Without SQL if that never happens.
  [[nodiscard]] virtual SqlStatement without_rollback(const TableName& /*table*/) const { return {}; }
  // A query that returns at most one of the rows that meet `condition`.
  [[nodiscard]] virtual std::string any_row(std::string_view from, std::string_view condition) const;

  // For a column whose zone the driver would lose: an expression for its time in UTC. `type` is that of columns().
  [[nodiscard]] virtual std::string in_utc(std::string_view /*column*/, std::string_view /*type*/) const { return {}; }
  // Its values may have more digits after the point than it says: the `scale` of schema_of_column() is what was seen of
  // them. By default this holds for all decimals: SQLite enforces no scale, and ODBC drivers guess it.
  [[nodiscard]] virtual bool has_free_scale(const SqlRows::Column& column) const;
  [[nodiscard]] virtual Result<Value> value_of(const Schema& schema, std::string_view text) const;
  // Of a date and time, in microseconds since 1970.
  [[nodiscard]] virtual Result<std::int64_t> micros_of(std::string_view text) const;

  // What times are compared by: an expression of a column, a value to bind, and a moment before which a row has to be
  // from, so that none can come any more that has its time.
  [[nodiscard]] virtual std::string time_of(std::string_view column) const;
  [[nodiscard]] virtual Value time_value(std::int64_t micros) const;
  [[nodiscard]] virtual std::string time_place(std::size_t number) const { return place(number); }
  [[nodiscard]] virtual std::string whole_second_place(std::size_t number) const { return time_place(number); }
  // `zone_offset_ms` is set for a column that has the times of db.timezone, whatever the session's zone is.
  [[nodiscard]] virtual std::string settled_time(std::int64_t delay_ms,
                                                 std::optional<std::int64_t> zone_offset_ms) const = 0;

  // Statements for a new session, or nothing: one sets an isolation level such as "READ COMMITTED", the other makes
  // the database store a key of 0 instead of generating one.
  [[nodiscard]] virtual std::string isolation_sql(std::string_view /*level*/) const { return {}; }
  [[nodiscard]] virtual std::string keep_zero_keys_sql() const { return {}; }

  // The type of a column that is made for it: "DOUBLE PRECISION".
  [[nodiscard]] virtual Result<std::string> column_type(const Schema& schema, bool is_key) const = 0;
  [[nodiscard]] virtual std::string microsecond_timestamp_type() const { return "TIMESTAMP"; }
  // What follows the columns of a new table.
  [[nodiscard]] virtual std::string table_options() const { return {}; }
  [[nodiscard]] virtual Result<Value> bound(const Schema& schema, const Value& value) const;
  // The last step for a result of bound(): what the driver sends for this column, or kMalformed.
  [[nodiscard]] virtual Result<Value> for_column(Value value, const ColumnType& /*column*/) const { return value; }
  // What follows DEFAULT in a new column of that type, for a result of for_column().
  [[nodiscard]] virtual std::string default_sql(const Value& value, std::string_view type) const;

  // Rows have the values of all columns; those to remove, of the keys. The batch has the effect of one statement for
  // each row, in order, or it fails.
  [[nodiscard]] virtual SqlBatch write(InsertMode mode, const SqlTarget& into, std::vector<SqlParameters> rows) const;
  [[nodiscard]] SqlBatch remove(const SqlTarget& from, std::vector<SqlParameters> rows) const;
  // Compares the key columns with the first parameters.
  [[nodiscard]] std::string key_condition(const SqlTarget& of) const;
  // One run for each row.
  [[nodiscard]] virtual SqlBatch write_each(InsertMode mode, const SqlTarget& into, std::vector<SqlParameters> rows) const;
  // A query that fails if a value of one column is invalid for `type`. Without SQL if errors name the column anyway.
  [[nodiscard]] virtual SqlStatement probe(std::string_view /*type*/, const std::vector<SqlParameters>& /*rows*/,
                                           std::size_t /*column*/) const {
    return {};
  }

 protected:
  // The name of a scalar type in `names`, which are in the order of Type: INT8 to INT64, the floats, BOOLEAN, STRING
  // and BYTES. kMalformed for any other type.
  [[nodiscard]] static Result<std::string> scalar_type(const Schema& schema,
                                                       const std::array<std::string_view, 9>& names);
  // Like place(), for a value of a column of that type.
  [[nodiscard]] virtual std::string typed_place(std::size_t number, std::string_view /*type*/) const {
    return place(number);
  }
  [[nodiscard]] virtual BindAs binding(std::string_view /*type*/) const { return BindAs::kUnicode; }
  // Binds all columns in their order. By default, an INSERT with upsert_tail().
  [[nodiscard]] virtual SqlBatch upsert_each(const SqlTarget& into, std::vector<SqlParameters> rows) const;
  // An upsert as an UPDATE, and an INSERT if that finds no row. Only for ODBC, and only with columns besides the keys.
  [[nodiscard]] SqlBatch update_or_insert(const SqlTarget& into, std::vector<SqlParameters> rows) const;
  [[nodiscard]] std::vector<BindAs> bindings(const SqlTarget& into) const;
  // "INSERT INTO t (a, b) ", and what makes that replace rows that are there.
  [[nodiscard]] static std::string insert_head(const SqlTarget& into);
  [[nodiscard]] virtual std::string upsert_tail(const SqlTarget& into) const;
};

[[nodiscard]] const Dialect& postgres_dialect();
[[nodiscard]] const Dialect& mariadb_dialect();
[[nodiscard]] const Dialect& sqlite_dialect();
// These need ODBC.
[[nodiscard]] const Dialect& oracle_dialect();
[[nodiscard]] const Dialect& sql_server_dialect();
[[nodiscard]] const Dialect& odbc_postgres_dialect();

// "a, b", each as `text` makes it of its place.
template <typename Text>
[[nodiscard]] std::string joined(std::size_t from, std::size_t to, std::string_view between, Text text) {
  std::string out;
  for (std::size_t i = from; i < to; ++i) {
    if (i > from) out += between;
    out += text(i);
  }
  return out;
}

}  // namespace dohle::connect
