// MysqlSnapshot: the definitions and rows of all captured tables at one position of the binlog. Blocks.
#pragma once

#include <deque>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <base/result.h>
#include <connect/connector.h>

#include "connectors/debezium/snapshot_records.h"
#include "connectors/mysql/server_session.h"

namespace dohle::connect::debezium::mysql {

class MysqlSnapshot {
 public:
  // `session` must outlive this.
  explicit MysqlSnapshot(const ServerSession& session);

  // Opens a consistent read and reads the definitions, while a lock holds the binlog still. Appends the records for the
  // schema change topic.
  [[nodiscard]] Result<> begin(runtime::Cancellation& interruption, bool reads_rows, std::int64_t now_ms,
                               std::vector<SourceRecord>& out);
  // The same for a blocking snapshot of some tables, with the types that the session's catalog declares. The filter of
  // each is empty, or a whole SELECT. Returns the tables that no longer exist.
  [[nodiscard]] Result<std::vector<TableName>> begin_blocking(const std::vector<ChunkQuery>& tables,
                                                              std::int64_t now_ms);
  [[nodiscard]] std::string progress() const;
  [[nodiscard]] const BinlogPosition& position() const { return position_; }
  [[nodiscard]] const std::vector<Statement>& definitions() const { return definitions_; }
  [[nodiscard]] const SchemaCatalog& catalog() const { return catalog_; }

  // Appends a batch of rows; true after the last one. kClosed when a table was altered since begin().
  [[nodiscard]] Result<bool> read(runtime::Cancellation& interruption, const runtime::Clock& clock,
                                  std::vector<SourceRecord>& out);
  // The tables whose first row was read since the last call.
  [[nodiscard]] std::vector<TableName> take_sent_tables() { return std::exchange(sent_tables_, {}); }

 private:
  [[nodiscard]] Result<> lock();
  [[nodiscard]] Result<> lock_between_xa_transactions(runtime::Cancellation& interruption);
  [[nodiscard]] Result<> await_logged_commits();
  [[nodiscard]] Result<> open_read_view(bool reads_rows);
  [[nodiscard]] Result<> add_exact_labels(const std::vector<TableName>& tables);
  [[nodiscard]] Result<> open_table(const TableName& name, const std::string& select);
  [[nodiscard]] Result<std::string> select_from_override(const CapturedTable& table, const std::string& statement);

  const ServerSession& session_;
  const CaptureRules& rules_ = session_.rules;
  std::unique_ptr<ServerConnection> reader_;
  std::unique_ptr<ServerConnection> lock_;  // the lock ends with this connection
  BinlogPosition position_;
  Origin origin_;
  std::vector<Statement> definitions_;
  SchemaCatalog catalog_;
  SchemaCatalog shown_;                     // without exact labels
  const SchemaCatalog* history_ = nullptr;  // in a blocking snapshot
  SnapshotRecords records_;
  std::deque<ChunkQuery> tables_;  // that are left; several signals may name one table
  std::shared_ptr<const CapturedTable> reading_;
  bool has_read_row_ = false;  // of that table
  std::vector<TableName> sent_tables_;
  std::int64_t rows_ = 0;
};

}  // namespace dohle::connect::debezium::mysql
