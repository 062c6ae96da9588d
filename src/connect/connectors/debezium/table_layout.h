// TableLayout: the topic and schemas of a table's records, and which columns make their key and value. It is the same
// for every database.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <connect/schema.h>

#include "connectors/debezium/capture_filter.h"
#include "connectors/debezium/value_modes.h"

namespace dohle::connect::debezium {

// Settings that shape records.
struct RecordStyle {
  std::string connector;    // "postgresql", "mysql" or "mariadb"
  SchemaRef source_schema;  // of the field "source"
  std::string server;       // topic.prefix
  std::string database;
  std::string delimiter = ".";
  std::string transaction_topic = "transaction";
  NameAdjustment schema_names = NameAdjustment::kNone;
  NameAdjustment field_names = NameAdjustment::kNone;
  ValueModes modes = {};
  bool with_tombstones = true;
  bool with_transactions = false;
  bool with_context_headers = true;
  bool skips_unchanged = false;     // skip.messages.without.change
  bool tolerates_unmasked = false;  // unmaskable.column.handling.mode=warn
  std::string skipped = "t";        // one letter for each operation without records

  // `source_fields` follow the fields that the "source" block of every connector has.
  [[nodiscard]] static RecordStyle of(const Config& config, std::string_view connector,
                                      const std::vector<Field>& source_fields);
  [[nodiscard]] bool skips(char operation) const { return skipped.contains(operation); }
};

// A struct schema with version 1.
[[nodiscard]] SchemaRef versioned_struct(std::string_view name, std::vector<Field> fields, bool optional = false);
[[nodiscard]] SchemaRef array_of(SchemaRef elements, bool optional = false);
// The schema of the field "transaction".
[[nodiscard]] const SchemaRef& transaction_block_schema();

struct SourceColumn {
  std::string name;
  std::optional<Schema> schema;             // none: the type is left out of records
  std::size_t longest = std::string::npos;  // of a text, in characters
  // For column.propagate.source.type.
  std::string type_name = {};
  std::optional<std::int32_t> length = {};
  std::optional<std::int32_t> scale = {};
};

struct RowImage {
  Value key;  // null for a table without a key
  Value value;
};

class TableLayout {
 public:
  // As in Debezium, column lists and masks apply to the value only, never to the key. See `problem`.
  TableLayout(std::string schema_name, std::string table_name, const std::vector<SourceColumn>& columns,
              const std::vector<std::string>& primary_key, const CaptureFilter& filter, const RecordStyle& style);

  std::string schema;  // in MySQL, the database
  std::string table;
  std::string topic;
  SchemaRef key_schema;  // null: it has no key
  SchemaRef envelope;
  // The value's fields with the primary key, if message.key.columns gives several rows the same key. Otherwise empty.
  std::vector<std::string> identity_fields;
  // Unless it is empty, the table must have no records: they would reveal a masked column, or lack a column.
  std::string problem;

  // Whether the key or the value contains the column. Other columns need not be read.
  [[nodiscard]] bool needs(std::size_t column) const { return needed_[column]; }
  [[nodiscard]] bool is_in_key(std::size_t column) const;
  [[nodiscard]] const std::vector<std::size_t>& key_columns() const { return key_; }
  // `cells` has one value for each source column.
  [[nodiscard]] RowImage image(Value::List cells) const;

 protected:
  // Also removes its default, which converters would put in place of null.
  void make_optional(std::size_t column);

 private:
  struct ValueColumn {
    std::size_t index = 0;
    std::optional<ColumnMask> mask = {};
    std::size_t longest = 0;
  };
  [[nodiscard]] Field add_value_column(std::size_t index, const SourceColumn& column, Schema field,
                                       const CaptureFilter& filter, const RecordStyle& style);

  void note_unmasked(const std::string& column, std::string_view why, const RecordStyle& style);
  void find_identity_fields(const std::vector<SourceColumn>& columns, const std::vector<std::string>& primary_key,
                            const Schema& value);

  std::vector<ValueColumn> value_;
  std::vector<std::size_t> key_;
  std::vector<bool> needed_;
  bool has_masks_ = false;
};

// The topic for the changes of a table, which is named "schema.table".
[[nodiscard]] std::string table_topic(const RecordStyle& style, const std::string& schema, const std::string& table);

}  // namespace dohle::connect::debezium
