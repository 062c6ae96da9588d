// CaptureFilter: which tables and columns are captured, and what their records are called.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <base/result.h>
#include <connect/config.h>

#include "connectors/debezium/column_masks.h"
#include "connectors/debezium/name_patterns.h"

namespace dohle::connect::debezium {

class CaptureFilter {
 public:
  // The container of tables: schema.include.list applies to PostgreSQL, database.include.list to MySQL.
  enum class Container : std::uint8_t { kSchema, kDatabase };
  // kInvalidConfig names the setting.
  [[nodiscard]] static Result<CaptureFilter> of(const Config& config, Container container = Container::kSchema);

  // Whether a schema or database belongs to the server itself and is never captured.
  [[nodiscard]] bool is_built_in(const std::string& schema) const;
  [[nodiscard]] bool takes_schema(const std::string& schema) const;
  // The signal table is always captured, with all its columns.
  [[nodiscard]] bool takes(const std::string& schema, const std::string& table) const;
  [[nodiscard]] bool takes_column(const std::string& schema, const std::string& table, const std::string& column) const;
  // Null: its values leave the database as they are.
  [[nodiscard]] const ColumnMask* mask(const std::string& schema, const std::string& table,
                                       const std::string& column) const;
  [[nodiscard]] bool takes_message(const std::string& prefix) const { return messages_.includes(prefix); }
  // Whether its rows are read before its changes.
  [[nodiscard]] bool is_in_snapshot(const std::string& schema, const std::string& table) const;
  // In a snapshot, tables come in the order of table.include.list.
  [[nodiscard]] std::size_t rank(const std::string& schema, const std::string& table) const;
  // Those of `columns` that message.key.columns matches, in the order of its expressions. Empty: the primary key.
  [[nodiscard]] std::vector<std::string> key_columns(const std::string& schema, const std::string& table,
                                                     const std::vector<std::string>& columns) const;
  // column.propagate.source.type and datatype.propagate.source.type
  [[nodiscard]] bool propagates_type(const std::string& schema, const std::string& table, const std::string& column,
                                     const std::string& type) const;
  [[nodiscard]] const NamePatterns& tables() const { return tables_.include; }
  // Describes what the include lists ask for and `captured`, the tables as schema.table, lacks. Empty if nothing.
  [[nodiscard]] std::string missing_tables(std::vector<std::string> captured) const;

 private:
  NameFilter schemas_;
  NameFilter tables_;
  NameFilter columns_;
  NameFilter messages_;
  NamePatterns snapshot_;
  std::vector<std::pair<NamePatterns, ColumnMask>> masks_;  // in the order of their kinds
  std::vector<NamePatterns> keys_;  // each matches schema.table.column
  NamePatterns propagated_columns_;
  NamePatterns propagated_types_;
  std::string signal_table_;
  Container container_ = Container::kSchema;
  bool ignores_built_in_ = true;
};

// schema.name.adjustment.mode and field.name.adjustment.mode
enum class NameAdjustment : std::uint8_t { kNone, kAvro, kAvroUnicode };
[[nodiscard]] NameAdjustment name_adjustment(std::string_view text);
[[nodiscard]] ConfigKey name_adjustment_key(std::string_view name, std::string_view about);
// With what Avro does not take as '_', or as "_u0024". In the name of a schema, points stay.
[[nodiscard]] std::string adjusted(std::string_view name, NameAdjustment how, bool keeps_points);
// With '_' for all that a topic's name cannot have.
[[nodiscard]] std::string topic_name(std::string_view name);

}  // namespace dohle::connect::debezium
