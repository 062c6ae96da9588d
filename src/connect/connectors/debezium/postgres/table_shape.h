// TableShape: the layout of a PostgreSQL table's records, and how one of its rows becomes a key and a value.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <base/result.h>
#include <connect/schema.h>

#include "connectors/debezium/capture_filter.h"
#include "connectors/debezium/postgres/column_codec.h"
#include "connectors/debezium/postgres/pgoutput.h"
#include "connectors/debezium/table_layout.h"

namespace dohle::connect::debezium {

// What the catalog says of a table.
struct CatalogColumn {
  std::string name;
  std::uint32_t type = 0;
  std::int32_t modifier = -1;
  bool never_null = false;
  bool is_generated = false;
  std::string default_expression = {};
};
struct CatalogTable {
  std::string schema;
  std::string name;
  std::vector<CatalogColumn> columns = {};
  std::vector<std::string> key = {};  // the primary key, or a unique index
  bool is_key_deferrable = false;
};

class TableShape : public TableLayout {
 public:
  // Of rows with these columns, in this order. The catalog may be ahead of them: a column that it does not have may be
  // null and has no default.
  [[nodiscard]] static TableShape make(const CatalogTable& table, const std::vector<Relation::Column>& columns,
                                       const TypeCatalog& types, const CaptureFilter& filter, const RecordStyle& style);

  // For a whole row that was written before SET NOT NULL: a copy in which its NULL columns are optional. Null if this
  // shape allows them already.
  [[nodiscard]] std::shared_ptr<const TableShape> allowing_nulls_of(const Row& row) const;

  // Columns that are never null have a zero where the server has sent the key alone.
  // `old` has values that an update has left as they were, if the server sends them. kMalformed names the column.
  [[nodiscard]] Result<RowImage> read(const Row& row, const Row* old = nullptr) const;
  // For an old row that has only the replica identity: a key column that it lacks, or null.
  [[nodiscard]] const std::string* missing_key_column(const Row& identity) const;
  // The same for an update: whether a key column that the old row does have gets another value.
  [[nodiscard]] bool changes_known_key_column(const Row& identity, const Row& row) const;
  [[nodiscard]] const std::string& column_name(std::size_t index) const { return columns_[index].name; }
  // Whether the records' key is unique only at the end of a transaction.
  [[nodiscard]] bool has_deferrable_key() const { return has_deferrable_key_; }
  // The value of a row in which the server has omitted every column.
  [[nodiscard]] Value placeholders() const;

 private:
  struct Column {
    std::string name;
    std::optional<ColumnCodec> codec;
    Value default_value;
    bool is_optional = false;
  };
  TableShape(TableLayout layout, std::vector<Column> columns)
      : TableLayout(std::move(layout)), columns_(std::move(columns)) {}

  std::vector<Column> columns_;
  bool has_deferrable_key_ = false;
};

}  // namespace dohle::connect::debezium
