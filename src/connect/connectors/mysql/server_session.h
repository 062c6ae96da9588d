// ServerSession: a task's connection to one server, and the requests for that server's binlog and tables. Blocks.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "connectors/mysql/binlog_changes.h"
#include "connectors/mysql/server_state.h"

namespace dohle::connect::debezium::mysql {

class ServerSession : public ServerLookups, public ChunkSource {
 public:
  // The references must outlive this.
  ServerSession(const CaptureRules& task_rules, runtime::Cancellation& canceller,
                std::unique_ptr<ServerConnection> queries, ServerInfo info);

  const CaptureRules& rules;
  std::unique_ptr<ServerConnection> connection;
  ServerInfo server;
  SchemaCatalog catalog;  // at the position that has been read; chunks have these columns too

  // Another connection for queries.
  [[nodiscard]] Result<std::unique_ptr<ServerConnection>> connect() const;
  // Asks for the events after `from`: by its GTIDs if it has any, so that any server of the cluster can send them.
  // Unless it `follows`, the connection does not disturb an earlier one, and ends at the end of the binlog.
  [[nodiscard]] Result<std::unique_ptr<ServerConnection>> request_binlog(const BinlogPosition& from, bool follows);
  // Whether the server still has the events after `from`.
  [[nodiscard]] Result<bool> is_available(const BinlogPosition& from);
  // For BinlogPosition::file_created_s.
  [[nodiscard]] Result<std::int64_t> read_file_creation(const std::string& file);
  // kSourceChanged if the server was reset, restored or replaced, or has lost transactions in a failover.
  [[nodiscard]] Result<> verify_position(const BinlogPosition& stored);

  [[nodiscard]] Result<EventSource> read_from(const TransactionStart& start) override;
  [[nodiscard]] Result<std::optional<Statement>> current_definition(const TableName& table) override;
  [[nodiscard]] Result<ExactLabels> current_labels(const TableName& table, const ColumnDefinition& column) override;

  [[nodiscard]] Result<std::vector<TableName>> captured_tables() override;
  [[nodiscard]] Result<Chunk> read_chunk(const ChunkQuery& query) override;
  [[nodiscard]] Result<> execute(const std::string& sql) override { return connection->run_statements(sql); }
  [[nodiscard]] std::string quoted(const TableName& table) const override { return quoted_table(table); }

 private:
  [[nodiscard]] Result<EventSource> read_to_end(const BinlogPosition& from);
  [[nodiscard]] Result<> verify_failover(const BinlogPosition& stored);
  [[nodiscard]] Result<bool> has_same_binlog(const BinlogPosition& stored);

  runtime::Cancellation& canceller_;
};

}  // namespace dohle::connect::debezium::mysql
