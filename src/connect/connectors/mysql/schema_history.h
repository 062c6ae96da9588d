// The schema history: the statements that defined the tables, each with its binlog position, in Debezium's JSON. No
// I/O.
//
// Positions cannot always be ordered: files differ between servers, and MariaDB's sequence numbers go back after a
// local write on a replica. So each record also has an id and names the record before it, and an offset names the last
// record that applies to it. Only offsets without an id, such as Debezium's, select records by their positions.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <base/result.h>

#include "connectors/mysql/binlog/binlog_position.h"
#include "connectors/mysql/ddl/schema_catalog.h"

namespace dohle::connect::debezium::mysql {

// For a statement of the binlog, `position` is its end and has the GTIDs before it. For a snapshot, it is the
// snapshot's position. `id` is that of the record before, or empty, and becomes that of the new one.
[[nodiscard]] std::string history_record(const std::string& server, const BinlogPosition& position,
                                         const Statement& statement, std::int64_t now_ms, std::string& id);
// A record that stands for all earlier ones that an offset without an id selects. Sets the offset's history_id.
[[nodiscard]] std::string history_base_record(const std::string& server, BinlogPosition& offset, std::int64_t now_ms);

// Rebuilds a catalog as it was at an offset. Statements after the offset are left out: the binlog has them again.
class HistoryReplay {
 public:
  explicit HistoryReplay(std::string server) : server_(std::move(server)) {}

  // Takes the records in the order in which they were written. kMalformed for one that is not JSON.
  [[nodiscard]] Result<> take(std::string_view record);
  // False, with `catalog` unchanged, when the records for this offset are missing.
  [[nodiscard]] bool apply(const BinlogPosition& offset, SchemaCatalog& catalog) const;

 private:
  struct Entry {
    BinlogPosition position;
    Statement statement;
    std::string previous;
    bool is_base = false;
  };
  // Considers the first `count` entries.
  [[nodiscard]] bool apply_by_position(const BinlogPosition& offset, std::size_t count, SchemaCatalog& catalog) const;

  std::string server_;
  std::vector<Entry> entries_;
  std::map<std::string, std::size_t> entries_by_id_;
};

}  // namespace dohle::connect::debezium::mysql
