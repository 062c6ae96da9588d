// CapturedTable: the layout of a MySQL table's records, and how one of its rows becomes a key and a value.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <base/result.h>

#include "connectors/debezium/envelope.h"
#include "connectors/mysql/column_converter.h"

namespace dohle::connect::debezium::mysql {

// A row of a query result; nothing stands for NULL.
using TextRow = std::vector<std::optional<std::string_view>>;

[[nodiscard]] std::size_t size_of_row(const TextRow& row);

// For each of `stored`, whether any row of an update changes it. It needs no definition of the table.
[[nodiscard]] Result<std::vector<bool>> changed_columns(const RowsEvent& update,
                                                        const std::vector<BinlogColumn>& stored);

// A task's settings, shared by all tables.
struct CaptureRules {
  Config config;
  CaptureFilter filter;
  NameFilter sources;  // gtid.source.includes and excludes: server UUIDs in MySQL, domains in MariaDB
  RecordStyle style;
  Envelope envelope{style};

  // kInvalidConfig names the setting.
  [[nodiscard]] static Result<CaptureRules> of(const Config& config, bool is_mariadb_connector);
};

// Errors are kMalformed and name the table and the column.
class CapturedTable : public TableLayout {
 public:
  // Fails when the definition is null or has a problem.
  [[nodiscard]] static Result<std::shared_ptr<const CapturedTable>> make(
      const TableName& name, std::shared_ptr<const TableDefinition> definition, const CaptureRules& rules);
  CapturedTable(TableLayout layout, std::shared_ptr<const TableDefinition> definition,
                std::vector<ColumnConverter> converters)
      : TableLayout(std::move(layout)), definition_(std::move(definition)), converters_(std::move(converters)) {}

  [[nodiscard]] const std::shared_ptr<const TableDefinition>& definition() const { return definition_; }
  // One expression for each column; NULL where records do not need the column.
  [[nodiscard]] std::vector<std::string> select_list() const;
  // The row begins with the columns of select_list().
  [[nodiscard]] Result<RowImage> read_text(const TextRow& row) const;

  // Whether a table map agrees with the definition. read_binlog() requires it.
  [[nodiscard]] Result<> check(const std::vector<BinlogColumn>& stored, bool is_mariadb) const;
  // Reads one row image. `present` has a bit for each of `stored`.
  // The value is null for a row of the history of a system-versioned table.
  [[nodiscard]] Result<RowImage> read_binlog(ByteCursor& in, const std::vector<BinlogColumn>& stored,
                                             std::string_view present) const;
  // Passes over one row image like read_binlog(). Returns a column of it that has a lossy label, or null.
  [[nodiscard]] const ColumnDefinition* find_lossy_label(ByteCursor& in, const std::vector<BinlogColumn>& stored,
                                                         std::string_view present) const;

 private:
  // Of a system-versioned table, among the columns of the binlog; otherwise SIZE_MAX.
  [[nodiscard]] std::size_t row_end_column() const;
  [[nodiscard]] Result<> store(std::size_t column, Result<Value> value, Value::List& cells) const;
  [[nodiscard]] std::unexpected<Error> column_error(std::size_t column, std::string_view cause) const;

  std::shared_ptr<const TableDefinition> definition_;
  std::vector<ColumnConverter> converters_;
};

}  // namespace dohle::connect::debezium::mysql
