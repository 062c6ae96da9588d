// BinlogPosition: where reading resumes, as Debezium keeps it among Connect's offsets. No I/O.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

#include <connect/value.h>

#include "connectors/debezium/chunk_source.h"
#include "connectors/debezium/envelope.h"
#include "connectors/mysql/binlog/gtid_set.h"

namespace dohle::connect::debezium::mysql {

// Where a transaction begins, so that it can be read again.
struct TransactionStart {
  std::string file = {};
  std::int64_t pos = 0;
  std::string server = {};        // that has this file
  std::string gtid = {};          // its own, if it has one
  std::string gtids_before = {};  // for any other server
};

struct BinlogPosition {
  // The start of the open transaction, or the end of the last event.
  std::string file = {};
  std::int64_t pos = 0;
  std::optional<GtidSet> gtids = {};  // of complete transactions; nothing: the server has no GTIDs
  // What has been sent of the open transaction: so many events from its BEGIN on, and so many rows of the next one.
  std::int64_t event = 0;
  std::int64_t row = 0;
  std::string open_gtid = {};       // the transaction that these counts belong to; Debezium does not store it
  bool counts_annotations = false;  // `event` includes MariaDB's annotations, which it sends only on request
  std::int64_t server_id = 0;
  std::int64_t time_s = 0;
  bool in_snapshot = false;
  // With provide.transaction.metadata.
  std::string transaction_id = {};
  ChangeCounts changes = {};

  // Debezium does not store the rest.

  // Prepared XA transactions by their ids: those whose rows are sent when they commit,
  std::map<std::string, TransactionStart> deferred_xids = {};
  std::set<std::string> prepared_xids = {};    // those whose rows an older version has sent already,
  std::set<std::string> uncaptured_xids = {};  // and those without captured rows.
  std::string server = {};                     // ServerInfo::identity of the server that has `file`; empty: unknown
  // `gtids` without the most recent local writes of a MariaDB replica, which no other server has.
  std::optional<GtidSet> replicated_gtids = {};
  // `gtids` were learned while reading by file. Transactions without GTIDs may follow, which only the file can find.
  bool prefers_file = false;
  // The last record of the schema history that applies here. Empty if unknown, or if somebody has edited the offset.
  std::string history_id = {};
  // When `file` was created, in seconds. A server that is reset or restored reuses names and GTIDs. 0: unknown.
  std::int64_t file_created_s = 0;
  // The tables that have had a record since their last truncate event, also dropped ones. Nothing if unknown.
  std::optional<std::set<TableName>> sent_tables = {};

  // Nothing when the offset names no file.
  [[nodiscard]] static std::optional<BinlogPosition> of(const Value& offset);
  [[nodiscard]] Value offset() const;
  // Forgets what has been sent of the open transaction, so that a reader with other events sends it from its start.
  void restart_transaction();
  // Null unless the server can be asked to resume by GTIDs.
  [[nodiscard]] const GtidSet* usable_gtids() const { return gtids && !gtids->is_empty() ? &*gtids : nullptr; }
  [[nodiscard]] const GtidSet* requested_gtids(bool server_has_gtids) const {
    return server_has_gtids && !prefers_file ? usable_gtids() : nullptr;
  }
  // A request by file and position has 32 bits. Beyond that, the file is read from its start, and events are skipped.
  [[nodiscard]] bool needs_skipping(bool server_has_gtids) const {
    return pos > UINT32_MAX && requested_gtids(server_has_gtids) == nullptr;
  }
};

}  // namespace dohle::connect::debezium::mysql
