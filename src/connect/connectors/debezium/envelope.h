// Envelope: makes the records that Debezium makes of changes, for every database. Their offsets are up to the task.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <connect/connector.h>

#include "connectors/debezium/table_layout.h"

namespace dohle::connect::debezium {

// The number of changes in the open transaction, by "schema.table".
using ChangeCounts = std::map<std::string, std::int64_t>;

struct ChangeRecord {
  std::string_view operation;  // c, u, d, t, r
  Value key = {};
  Value before = {};
  Value after = {};
  std::vector<Header> headers = {};
};
// For an operation with one row image, which is "before" in a delete and "after" otherwise.
[[nodiscard]] ChangeRecord row_record(std::string_view operation, RowImage&& row, std::vector<Header> headers = {});

// Where and when a change happened.
struct ChangeContext {
  Value source;
  std::int64_t now_ms = 0;
  std::string transaction_id = {};
  ChangeCounts* counts = nullptr;  // updated for each record; null: records have no "transaction" block
};

// The first fields of a "source" block; the connector appends its own. `snapshot` is "false", "first", "last" ...
[[nodiscard]] Value::Struct source_block(const RecordStyle& style, std::int64_t time_us, std::string_view snapshot,
                                         std::string_view database, Value sequence = {});
// Counts one more change of `table`, and returns its place in the transaction.
[[nodiscard]] Value transaction_block(const std::string& id, ChangeCounts& counts, const std::string& table);

class Envelope {
 public:
  explicit Envelope(RecordStyle style);
  [[nodiscard]] const RecordStyle& style() const { return style_; }

  [[nodiscard]] SourceRecord change(const TableLayout& table, ChangeRecord change, ChangeContext context) const;
  // Appends the record, and a tombstone after a delete, unless skipped.operations names the operation.
  void add(const TableLayout& table, ChangeRecord record, ChangeContext context, std::vector<SourceRecord>& out) const;
  // An update that changes the key becomes a delete and a create.
  void add_update(const TableLayout& table, std::optional<RowImage> before, RowImage after, ChangeContext context,
                  std::vector<SourceRecord>& out) const;
  // "BEGIN" and "END" of a transaction.
  [[nodiscard]] SourceRecord transaction(std::string_view status, const std::string& id, const ChangeCounts& counts,
                                         std::int64_t time_ms) const;
  // An offset alone: nothing is sent.
  [[nodiscard]] SourceRecord progress() const { return bare(""); }
  // A record with only its source partition and topic.
  [[nodiscard]] SourceRecord bare(std::string topic) const;

 private:
  RecordStyle style_;
  Value partition_;
  std::vector<Header> headers_;
};

}  // namespace dohle::connect::debezium
