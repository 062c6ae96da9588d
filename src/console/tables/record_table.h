// RecordTable: records as the rows of a CSV or Parquet file. No I/O.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include <formats/avro/schema.h>
#include <formats/parquet/writer.h>

#include "records/record_view.h"

namespace dohle::console {

enum class TableFormat : std::uint8_t { kCsv, kParquet };

// Each path is a column, and value.* is one for each member of the surveyed values. Errors are sentences for the user.
class RecordTable {
 public:
  // `view` outlives the table, and has loaded the schemas of each record.
  RecordTable(const RecordView& view, std::span<const NamedPath> paths, TableFormat format);

  // Whether survey() has to see all records before the first is appended.
  [[nodiscard]] bool needs_survey() const;
  [[nodiscard]] Result<> survey(const client::ConsumerRecord& record);
  [[nodiscard]] Result<> append(const client::ConsumerRecord& record, std::string& out);
  [[nodiscard]] Result<> finish(std::string& out);

  // For a CSV file that is written in several requests, each with a table of its own and without a survey. A row with a
  // new member of value.* adds a column, so the rows are valid only if members() has not grown.
  void add_member(std::string_view name);
  [[nodiscard]] std::vector<std::string> members() const;
  [[nodiscard]] std::size_t column_count() const;
  [[nodiscard]] std::string csv_header() const;
  [[nodiscard]] Result<> append_csv_row(const client::ConsumerRecord& record, std::string& out);

 private:
  struct Column {
    std::string name;  // of the member, for value.*
    std::string cell;  // JSON; the items of an array if `values` is more than one
    std::size_t values = 0;
    // For Parquet: what the cells have held, and the types that their schemas declare.
    std::uint8_t kinds = 0;
    std::vector<const registry::avro::Schema*> declared_types;
  };
  struct Group {
    std::string title;
    std::vector<Column> columns;
    std::map<std::string, std::size_t, std::less<>> positions;
    std::size_t next = 0;
  };

  [[nodiscard]] Result<> read_cells(const client::ConsumerRecord& record);
  [[nodiscard]] Column* find_column(Group& group, std::string_view name) const;
  [[nodiscard]] std::vector<std::string> titles() const;
  [[nodiscard]] const registry::avro::Schema* parquet_type(const Column& column);
  [[nodiscard]] Result<> begin(std::string& out);
  [[nodiscard]] Result<> append_parquet_row();
  void append_csv_cells(const client::ConsumerRecord& record, std::string& out);

  const RecordView& view_;
  TableFormat format_;
  std::vector<FieldPath> paths_;
  std::vector<Group> groups_;  // one for each path
  std::set<std::int32_t> surveyed_schemas_;
  bool has_begun_ = false;

  std::deque<registry::avro::Schema> types_;
  registry::avro::Schema row_type_;
  std::shared_ptr<const parquet::Layout> layout_;
  parquet::WriterOptions options_;
  std::string parquet_bytes_;
  std::optional<parquet::Writer> writer_;
};

}  // namespace dohle::console
