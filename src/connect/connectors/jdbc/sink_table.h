// How records of one kind become rows: columns, key and SQL. No I/O.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <connect/connector.h>

#include "connectors/jdbc/debezium_columns.h"
#include "sql/dialects/time_rules.h"
#include "sql/drivers/database.h"

namespace dohle::connect {

enum class KeyMode : std::uint8_t { kNone, kKafka, kRecordKey, kRecordValue };

// A schema parameter with the SQL type for a new column. It counts only with SinkOptions::has_column_types.
inline constexpr std::string_view kColumnTypeParameter = "dohle.column.type";
// A record with this very object as its value schema deletes all rows of its table.
[[nodiscard]] const SchemaRef& truncate_marker();

struct SinkOptions {
  InsertMode insert = InsertMode::kInsert;
  KeyMode key = KeyMode::kNone;
  std::vector<std::string> key_fields;
  std::vector<std::string> value_fields;  // none: all
  std::string table_format;
  bool deletes = false;
  bool quotes = true;  // names are what they are, also in capital letters
  TimeRules times = {};
  std::optional<bool> replaces_null = {};          // with the field's default; nothing: only in a NOT NULL column
  std::vector<std::string> timestamp_fields = {};  // numbers or strings that count from 1970
  bool has_nanoseconds = false;                    // their unit; otherwise microseconds
  std::string string_column = "record_value";      // for a value that is a string
  bool has_column_types = false;                   // the schemas are the connector's own, not a topic's
  std::string evolution_setting = {};              // for messages, instead of auto.create and auto.evolve
  bool holds_lock = true;  // mssql.use.merge.holdlock
  bool inserts_identity = false;  // dialect.sqlserver.identity.insert
  bool empty_as_null = false;  // oracle.empty.as.null
  bool inserts_unavailable = false;  // behavior.on.unavailable.values

  [[nodiscard]] static SinkOptions from(const Config& config);
};

class SinkTable {
 public:
  struct Column {
    enum class From : std::uint8_t { kKey, kKeyField, kValue, kValueField, kTopic, kPartition, kOffset };
    std::string name;
    SchemaRef schema;
    From from = From::kValueField;
    std::size_t field = 0;
    bool is_epoch_time = false;  // it is in timestamp.fields.list
    std::optional<DebeziumColumn> semantic = {};  // for one of Debezium's types, unless has_column_types
  };

  // For records like this one: of its topic and schemas. A record without a value is to be deleted.
  [[nodiscard]] static Result<SinkTable> of(const SinkRecord& record, const SinkOptions& options,
                                            const Dialect& dialect);
  [[nodiscard]] bool fits(const SinkRecord& record) const;

  [[nodiscard]] const TableName& name() const { return name_; }
  [[nodiscard]] const std::vector<Column>& columns() const { return columns_; }
  [[nodiscard]] std::size_t keys() const { return keys_; }  // the first so many columns
  [[nodiscard]] bool deletes() const { return deletes_; }
  // Whether the records have placeholders for values that stay as they are. Those columns are not among columns().
  [[nodiscard]] bool keeps_columns() const { return !kept_fields_.empty(); }
  // After set_columns(): whether instants in UTC go to a TIMESTAMP of MariaDB, which reads them in the session's zone.
  [[nodiscard]] bool needs_utc_session() const;
  // After set_columns(): a column with this logical type that is a TIMESTAMP of MariaDB, or null.
  [[nodiscard]] const Column* session_zone_column(std::string_view logical_type) const;
  [[nodiscard]] bool truncates() const { return value_schema_ == truncate_marker(); }
  // After set_columns(). kMalformed, with the column's name, if a value would not be stored exactly.
  [[nodiscard]] Result<SqlParameters> row(const SinkRecord& record) const;

  // What the database has of it. Its types are known from then on.
  void set_columns(const std::vector<TableColumn>& there);
  [[nodiscard]] bool is_there() const { return is_there_; }
  [[nodiscard]] std::vector<Column> missing() const;
  // The names of the table's columns that the records lack.
  [[nodiscard]] const std::vector<std::string>& unused() const { return unused_; }
  // kMalformed if adding the missing columns would give existing rows other values than Debezium's source has.
  // `unused_before` is unused() for the table's previous record, or empty if that is unknown.
  [[nodiscard]] Result<> check_existing_rows(const std::vector<std::string>& unused_before) const;

  [[nodiscard]] SqlBatch write(InsertMode mode, std::vector<SqlParameters> rows) const;
  // The same with one statement for each row.
  [[nodiscard]] SqlBatch write_each(InsertMode mode, std::vector<SqlParameters> rows) const;
  // Finds the table's row with the key of this one.
  [[nodiscard]] SqlStatement find(const SqlParameters& row) const;
  [[nodiscard]] SqlStatement probe(const std::vector<SqlParameters>& rows, std::size_t column) const;
  [[nodiscard]] Result<std::string> create_sql() const;
  [[nodiscard]] Result<std::string> add_column_sql(const Column& column) const;

 private:
  [[nodiscard]] Result<> add_keys(const SinkRecord& record);
  [[nodiscard]] std::vector<std::size_t> unavailable_fields(const SinkRecord& record) const;
  [[nodiscard]] Result<> add_values(const SinkRecord& record);
  void add_fields(const SchemaRef& schema, Column::From from, const std::vector<std::string>& names);
  [[nodiscard]] Result<std::string> definition(const Column& column, bool is_key) const;
  [[nodiscard]] Result<Value> bind(const Column& column, const ColumnType& type, const Value& value) const;
  [[nodiscard]] SqlTarget target() const;

  const Dialect* dialect_ = nullptr;
  std::string topic_;
  SchemaRef key_schema_;
  SchemaRef value_schema_;
  TableName name_;
  std::vector<Column> columns_;
  SinkOptions options_;
  struct Stored {
    std::string type;  // for casts; empty: the table lacks this column
    ColumnType description;
    bool never_null = false;
    bool is_identity = false;
  };
  std::vector<Stored> stored_;  // by column
  std::vector<std::size_t> kept_fields_;  // of the value
  std::vector<std::string> unused_;
  std::size_t inner_unused_ = 0;  // how many of them precede a column that the records have
  std::size_t keys_ = 0;
  bool deletes_ = false;
  bool is_there_ = false;
};

}  // namespace dohle::connect
