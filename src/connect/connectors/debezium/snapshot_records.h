// SnapshotRecords: records of rows that were there before the first change. Each tells whether it is the first or the
// last one, so one row waits until it is known what follows. No I/O.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "connectors/debezium/envelope.h"

namespace dohle::connect::debezium {

class SnapshotRecords {
 public:
  // Returns the "source" block for a row of the table; `place` is the value of its field "snapshot".
  using SourceOf = std::function<Value(const TableLayout& table, std::string_view place)>;
  SnapshotRecords(const Envelope& envelope, SourceOf source_of)
      : envelope_(envelope), source_of_(std::move(source_of)) {}

  void add(std::shared_ptr<const TableLayout> table, RowImage row, std::int64_t now_ms, std::vector<SourceRecord>& out);
  void end_table();
  void end(std::vector<SourceRecord>& out);

 private:
  struct Waiting {
    std::shared_ptr<const TableLayout> table;
    RowImage row;
    std::int64_t now_ms = 0;
    std::string_view place;
  };
  void release(std::vector<SourceRecord>& out);

  const Envelope& envelope_;
  SourceOf source_of_;
  std::optional<Waiting> waiting_;
  std::string_view next_place_ = "first";
};

}  // namespace dohle::connect::debezium
