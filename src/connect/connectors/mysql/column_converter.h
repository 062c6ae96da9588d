// ColumnConverter: what Debezium makes of a column of MySQL or MariaDB: its schema, and values from query results and
// from the binlog.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include <base/result.h>
#include <connect/schema.h>

#include "connectors/debezium/value_modes.h"
#include "connectors/mysql/binlog/binary_values.h"
#include "connectors/mysql/ddl/charsets.h"
#include "connectors/mysql/ddl/table_definition.h"

namespace dohle::connect::debezium::mysql {

// A value that the schema cannot hold exactly is kMalformed, with the cause. The date 0000-00-00 becomes null, or the
// epoch in a NOT NULL column, as in Debezium.
class ColumnConverter {
 public:
  ColumnConverter(ColumnDefinition column, const ValueModes& modes);

  [[nodiscard]] const ColumnDefinition& column() const { return column_; }
  [[nodiscard]] const Schema& schema() const { return schema_; }
  [[nodiscard]] bool tolerates_failures() const { return modes_.tolerates_failures; }
  // The select expression for from_text(): the server rounds the text of a FLOAT.
  [[nodiscard]] std::string select_expression() const;
  // `text` is in the column's character set. Debezium drops trailing zeros of a TIMESTAMP only here; `is_key` keeps
  // them, so that a row has one key.
  [[nodiscard]] Result<Value> from_text(std::string_view text, bool is_key) const;
  // Whether the binlog stores the column as its definition says. from_binlog() requires it.
  [[nodiscard]] bool fits(const BinlogColumn& stored) const;
  [[nodiscard]] Result<Value> from_binlog(const BinlogColumn& stored, std::string_view bytes) const;
  // Whether a value of the binlog has a label whose text is not known for certain. from_binlog() fails for it.
  [[nodiscard]] bool has_lossy_label(std::uint64_t number) const;
  // For a value that cannot be converted: null, else the default, else zero.
  [[nodiscard]] Value substitute() const;

 private:
  [[nodiscard]] Value default_value() const;
  [[nodiscard]] Result<Value> of_number_text(std::string_view text) const;
  [[nodiscard]] Result<Value> of_signed(std::int64_t number) const;
  [[nodiscard]] Result<Value> of_unsigned(std::uint64_t number) const;
  [[nodiscard]] Result<Value> of_decimal(std::string_view text) const;
  [[nodiscard]] Result<Value> of_date_time(DateTime time, int digits) const;
  [[nodiscard]] Result<Value> of_duration(std::int64_t micros) const;
  [[nodiscard]] Result<Value> of_labels(std::uint64_t number) const;
  [[nodiscard]] Result<Value> of_bytes(std::string_view bytes, std::size_t padded_size) const;

  ColumnDefinition column_;
  ValueModes modes_;
  Charset charset_;
  Schema schema_;
};

}  // namespace dohle::connect::debezium::mysql
