// The schema history: the statements that defined the tables, each with its binlog position, in Debezium's JSON. No
// I/O.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include <base/result.h>

#include "connectors/mysql/binlog/binlog_position.h"
#include "connectors/mysql/ddl/schema_catalog.h"

namespace dohle::connect::debezium::mysql {

// For a statement of the binlog, `position` is its end and has the GTIDs before it. For a snapshot, it is the
// snapshot's position.
[[nodiscard]] std::string history_record(const std::string& server, const BinlogPosition& position,
                                         const Statement& statement, std::int64_t now_ms);

// Rebuilds a catalog as it was at an offset. Statements after the offset are left out: the binlog has them again.
class HistoryReplay {
 public:
  // `catalog` must outlive this.
  HistoryReplay(std::string server, BinlogPosition offset, SchemaCatalog& catalog)
      : server_(std::move(server)), offset_(std::move(offset)), catalog_(catalog) {}

  // Takes the records in the order in which they were written. kMalformed for one that is not JSON.
  [[nodiscard]] Result<> take(std::string_view record);
  [[nodiscard]] bool is_empty() const { return is_empty_; }

 private:
  std::string server_;
  BinlogPosition offset_;
  SchemaCatalog& catalog_;
  // A statement is recorded again when the task stops before it has stored an offset after it.
  std::set<std::pair<std::string, std::size_t>> applied_;
  bool is_empty_ = true;
};

}  // namespace dohle::connect::debezium::mysql
