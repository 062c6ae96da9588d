// What a server of MySQL or MariaDB says about itself, its binlog and its tables. Blocks.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include <base/result.h>

#include "connectors/debezium/change_log.h"
#include "connectors/mysql/ddl/schema_catalog.h"
#include "connectors/mysql/resume_position.h"
#include "connectors/mysql/server_connection.h"

namespace dohle::connect::debezium::mysql {

// kInvalidConfig says what has to be changed when the binlog does not have whole rows.
[[nodiscard]] Result<ServerInfo> read_server_info(ServerConnection& server);
// kClosed if the connection has reached another server than `info` describes, as it may through a proxy.
[[nodiscard]] Result<> check_same_server(ServerConnection& server, const ServerInfo& info);

struct ReplicationState {
  bool is_replica = false;
  std::string trouble = {};          // why changes of its source do not arrive
  std::string unknown_because = {};  // why the user cannot see that
  std::int64_t lag_ms = 0;
  bool has_backlog = false;  // it lags by more than its configured delay
};
// kInvalidConfig names the setting if the server applies changes of another one without logging them.
[[nodiscard]] Result<ReplicationState> check_replication(ServerConnection& server, const ServerInfo& info);
// kInvalidConfig names the setting if the binlog leaves out a database with captured tables.
[[nodiscard]] Result<> check_binlog_filters(ServerConnection& server, const CaptureFilter& filter);
// A warning, or an empty text, about a missing signal table or a captured table that a replica's filters leave out.
[[nodiscard]] Result<std::string> check_captured_tables(ServerConnection& server, const ServerInfo& info,
                                                        const CaptureRules& rules);
// The catalog hides what the user has no privilege for. kInvalidConfig if an include list names such a table or
// database.
[[nodiscard]] Result<> check_hidden_tables(ServerConnection& server, const Config& config, const CaptureFilter& filter);

// The end of the binlog. For MariaDB, without GTIDs: see add_mariadb_gtids().
[[nodiscard]] Result<BinlogPosition> read_binlog_end(ServerConnection& server, const ServerInfo& info);
[[nodiscard]] Result<BinlogPosition> read_binlog_start(ServerConnection& server);
// The server reads the file up to the position for this.
[[nodiscard]] Result<> add_mariadb_gtids(ServerConnection& server, BinlogPosition& position);

// The tables that the user can see, outside the built-in databases. Those that are captured are in snapshot order.
[[nodiscard]] Result<std::vector<TableName>> list_server_tables(ServerConnection& server, const CaptureFilter& filter,
                                                                bool only_captured);
[[nodiscard]] Result<Statement> read_create_table(ServerConnection& server, const TableName& table);
// Where the consistent snapshot of the open transaction is in MariaDB's binlog.
[[nodiscard]] Result<LogPosition> read_view_position(ServerConnection& server);
// Statements that replace all that a catalog knows of the server's databases, as Debezium's snapshot has them.
[[nodiscard]] Result<std::vector<Statement>> read_definitions(ServerConnection& server, const Config& config,
                                                              const CaptureFilter& filter);

[[nodiscard]] std::string quoted_table(const TableName& table);

}  // namespace dohle::connect::debezium::mysql
