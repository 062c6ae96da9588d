#include "connectors/mysql/server_state.h"

#include <algorithm>
#include <map>
#include <utility>

#include <base/collections.h>
#include <base/hex.h>
#include <base/text_encoding.h>
#include <fmt/format.h>

#include "connectors/mysql/replication_filter.h"
#include "data/text_syntax.h"

namespace dohle::connect::debezium::mysql {
namespace {

std::int64_t integer_of(std::string_view text) { return take_integer<std::int64_t>(text).value_or(0); }

Result<std::map<std::string, std::string>> read_variables(ServerConnection& server) {
  DOHLE_ASSIGN(const auto rows,
               server.query("SHOW GLOBAL VARIABLES WHERE Variable_name IN ('version', 'log_bin', 'binlog_format', "
                            "'binlog_row_image', 'binlog_row_value_options', 'gtid_mode', 'lower_case_table_names', "
                            "'character_set_server', 'collation_server', 'server_id', 'server_uuid', "
                            "'log_slave_updates', 'log_replica_updates', 'wsrep_on', 'innodb_native_foreign_keys')",
                            2));
  std::map<std::string, std::string> out;
  for (const auto& row : rows) out[row[0]] = row[1];
  return out;
}

// SHOW VARIABLES truncates long values.
Result<std::string> read_variable(ServerConnection& server, std::string_view name) {
  DOHLE_ASSIGN(const auto rows, server.query(fmt::format("SELECT @@global.{}", name)));
  return rows.empty() ? std::string() : rows.front()[0];
}

constexpr std::size_t kDoDbColumn = 2;
constexpr std::size_t kIgnoreDbColumn = 3;
constexpr std::size_t kGtidColumn = 4;

Result<std::vector<std::string>> read_binlog_status(ServerConnection& server) {
  auto rows = server.query("SHOW MASTER STATUS", kGtidColumn + 1);
  // MySQL 8.4 has removed that statement.
  if (!rows && rows.error().code == Errc::kInvalidRequest)
    rows = server.query("SHOW BINARY LOG STATUS", kGtidColumn + 1);
  if (!rows) return fail(rows.error());
  if (rows->empty()) return fail(Errc::kInvalidConfig, "the server has no binlog: log_bin is off");
  return std::move(rows->front());
}

using Channel = std::map<std::string, std::string>;

// MySQL 8.0.22 has renamed the statement and its columns. Here they have the old names.
Result<std::vector<Channel>> read_channels(ServerConnection& server, bool is_mariadb) {
  auto names = server.start(is_mariadb ? "SHOW ALL SLAVES STATUS" : "SHOW REPLICA STATUS");
  if (!names && names.error().code == Errc::kInvalidRequest) names = server.start("SHOW SLAVE STATUS");
  if (!names) return fail(names.error());
  for (std::string& name : *names) {
    if (name.starts_with("Replica_")) name.replace(0, name.find('_'), "Slave");
    if (name == "Seconds_Behind_Source") name = "Seconds_Behind_Master";
  }
  std::vector<Channel> out;
  for (TextRow row;;) {
    DOHLE_ASSIGN(const bool has_row, server.next_row(row));
    if (!has_row) return out;
    Channel& channel = out.emplace_back();
    for (std::size_t i = 0; i < std::min(row.size(), names->size()); ++i) channel[(*names)[i]] = row[i].value_or("");
  }
}

// Sets `is_applying` if the server executes changes of another one at present.
Result<ReplicationState> read_replication(ServerConnection& server, const ServerInfo& info, bool& is_applying) {
  ReplicationState out;
  auto channels = read_channels(server, info.is_mariadb);
  if (!channels && channels.error().code == Errc::kPermissionDenied && info.is_mariadb) {
    DOHLE_ASSIGN(const auto running, server.query("SHOW GLOBAL STATUS LIKE 'Slaves\\_running'", 2));
    DOHLE_ASSIGN(const std::string applied, read_variable(server, "gtid_slave_pos"));
    out.is_replica = is_applying = !running.empty() && running.front()[1] != "0";
    if (out.is_replica || !applied.empty()) {
      out.unknown_because = "The server is or was a replica, and the user needs SLAVE MONITOR to see its replication";
    }
    return out;
  }
  if (!channels) return fail(channels.error());
  for (Channel& channel : *channels) {
    out.is_replica = true;
    is_applying = is_applying || channel["Slave_SQL_Running"] == "Yes";
    out.lag_ms =
        std::max(out.lag_ms, std::min<std::int64_t>(integer_of(channel["Seconds_Behind_Master"]), INT32_MAX) * 1000);
    out.has_backlog |= integer_of(channel["Seconds_Behind_Master"]) > integer_of(channel["SQL_Delay"]);
    if (channel["Slave_SQL_Running"] == "Yes" && channel["Slave_IO_Running"] == "Yes") continue;
    const std::string error = channel["Last_SQL_Error"] + channel["Last_IO_Error"];
    out.trouble = "The server is a replica whose replication is not running" +
                  (error.empty() ? "; if it was promoted, RESET REPLICA ALL" : ": " + replace_invalid_utf8(error));
  }
  return out;
}

}  // namespace

std::string quoted_table(const TableName& table) { return backquoted(table.schema) + "." + backquoted(table.table); }

Result<ServerInfo> read_server_info(ServerConnection& server) {
  DOHLE_ASSIGN(auto variables, read_variables(server));
  for (const auto& [name, needed] : {std::pair("log_bin", "ON"),
                                     {"binlog_format", "ROW"},
                                     {"binlog_row_image", "FULL"},
                                     {"binlog_row_value_options", ""}}) {
    if (same_name(variables[name], needed)) continue;
    return fail(Errc::kInvalidConfig,
                fmt::format("the server has {}={}; it must be '{}'", name, variables[name], needed));
  }
  ServerInfo out{.is_mariadb = variables["version"].contains("MariaDB"),
                 .folds_case = variables["lower_case_table_names"] != "0"};
  out.has_gtids = out.is_mariadb || variables["gtid_mode"] == "ON";
  if (variables["server_id"] == "0") {
    return fail(Errc::kInvalidConfig, "the server has server_id=0, with which it sends no binlog");
  }
  out.is_galera_node = variables["wsrep_on"] == "ON";
  out.logs_cascades = variables["innodb_native_foreign_keys"] == "OFF";
  out.identity = variables[out.is_mariadb ? "server_id" : "server_uuid"];
  DOHLE_ASSIGN(const std::string skippable, read_variable(server, out.is_mariadb ? "gtid_binlog_pos" : "gtid_purged"));
  out.skippable_gtids = GtidSet::parse(skippable);
  if (out.is_mariadb) {
    DOHLE_ASSIGN(out.binlog_state, read_variable(server, "gtid_binlog_state"));
  }
  // MariaDB 10.10 lists collations that several character sets share in the second table only.
  auto collations =
      server.query("SELECT id, character_set_name FROM information_schema.collation_character_set_applicability", 2);
  if (!collations) collations = server.query("SELECT id, character_set_name FROM information_schema.collations", 2);
  if (!collations) return fail(collations.error());
  for (const auto& row : *collations) out.charsets[static_cast<std::uint16_t>(integer_of(row[0]))] = row[1];
  return out;
}

Result<> check_same_server(ServerConnection& server, const ServerInfo& info) {
  DOHLE_ASSIGN(const std::string identity, read_variable(server, info.is_mariadb ? "server_id" : "server_uuid"));
  if (identity == info.identity) return {};
  return fail(Errc::kClosed,
              fmt::format("database.hostname has led to two servers: {} and {}", info.identity, identity));
}

Result<ReplicationState> check_replication(ServerConnection& server, const ServerInfo& info) {
  bool is_applying = false;
  DOHLE_ASSIGN(ReplicationState out, read_replication(server, info, is_applying));
  DOHLE_ASSIGN(auto variables, read_variables(server));
  const char* name = variables.contains("log_replica_updates") ? "log_replica_updates" : "log_slave_updates";
  if (variables[name] == "ON" || (!is_applying && variables["wsrep_on"] != "ON")) return out;
  return fail(Errc::kInvalidConfig,
              fmt::format("the server is a replica with {}=OFF, so its binlog lacks the changes of its source; it must "
                          "be 'ON', and changes up to then need a new snapshot",
                          name));
}

Result<> check_binlog_filters(ServerConnection& server, const CaptureFilter& filter) {
  DOHLE_ASSIGN(const std::vector<std::string> status, read_binlog_status(server));
  const std::vector<std::string> logged = split_escaped(status[kDoDbColumn], ',');
  const std::vector<std::string> ignored = split_escaped(status[kIgnoreDbColumn], ',');
  if (logged.empty() && ignored.empty()) return {};
  DOHLE_ASSIGN(const std::vector<TableName> tables, list_server_tables(server, filter, true));
  // The server looks at binlog_ignore_db only without binlog_do_db.
  const bool has_list = !logged.empty();
  for (const TableName& table : tables) {
    if ((std::ranges::count(has_list ? logged : ignored, table.schema) > 0) == has_list) continue;
    return fail(Errc::kInvalidConfig,
                fmt::format("the server has {}={}, so its binlog lacks the changes of the captured table {}",
                            has_list ? "binlog_do_db" : "binlog_ignore_db",
                            status[has_list ? kDoDbColumn : kIgnoreDbColumn], table.text()));
  }
  return {};
}

Result<std::string> check_captured_tables(ServerConnection& server, const ServerInfo& info, const CaptureRules& rules) {
  const auto channels = read_channels(server, info.is_mariadb);
  if (!channels && channels.error().code != Errc::kPermissionDenied) return fail(channels.error());
  std::vector<ReplicationFilter> filters;
  for (const Channel& channel : channels.value_or(std::vector<Channel>())) filters.emplace_back(channel);
  if (std::ranges::any_of(filters, &ReplicationFilter::is_empty)) filters.clear();
  const std::string& signals = rules.config.text("signal.data.collection");
  if (filters.empty() && signals.empty()) return std::string();
  DOHLE_ASSIGN(const std::vector<TableName> tables, list_server_tables(server, rules.filter, true));
  for (const TableName& table : tables) {
    const auto excludes = [&table](const ReplicationFilter& one) { return !one.excluding_setting(table).empty(); };
    if (filters.empty() || table.text() == signals || !std::ranges::all_of(filters, excludes)) continue;
    return fmt::format("The server is a replica whose {} leaves out the captured table {}",
                       filters.front().excluding_setting(table), table.text());
  }
  if (signals.empty() || std::ranges::find(tables, signals, &TableName::text) != tables.end()) return std::string();
  return fmt::format("signal.data.collection names {}, which does not exist or is hidden from the user", signals);
}

Result<> check_hidden_tables(ServerConnection& server, const Config& config, const CaptureFilter& filter) {
  DOHLE_ASSIGN(const std::vector<TableName> visible, list_server_tables(server, filter, false));
  const auto probe = [&server](std::string_view setting, const std::string& name, const std::string& sql) -> Result<> {
    const auto rows = server.query(sql);
    if (!rows && is_worth_another_try(rows.error())) return fail(rows.error());
    if (rows || rows.error().code != Errc::kPermissionDenied) return {};  // it may be created later
    return fail(Errc::kInvalidConfig, fmt::format("{} names {}, for which the user lacks the privilege SELECT: {}",
                                                  setting, name, rows.error().message));
  };
  for (const std::string& name : filter.tables().plain_names()) {
    const std::size_t dot = name.find('.');
    const auto is_named = [&name](const TableName& table) { return same_name(table.text(), name); };
    if (dot == std::string::npos || std::ranges::any_of(visible, is_named)) continue;
    const TableName table{name.substr(0, dot), name.substr(dot + 1)};
    if (!filter.takes(table.schema, table.table)) continue;
    DOHLE_TRY(probe("table.include.list", name, "SELECT 1 FROM " + quoted_table(table) + " LIMIT 0"));
  }
  DOHLE_ASSIGN(const NamePatterns databases, NamePatterns::parse(config.text("database.include.list")));
  for (const std::string& name : filter.tables().is_empty() ? databases.plain_names() : std::vector<std::string>()) {
    const auto is_in_it = [&name](const TableName& table) { return same_name(table.schema, name); };
    if (name.contains('.') || std::ranges::any_of(visible, is_in_it)) continue;
    DOHLE_TRY(probe("database.include.list", name, "SHOW TABLES FROM " + backquoted(name)));
  }
  return {};
}

Result<BinlogPosition> read_binlog_end(ServerConnection& server, const ServerInfo& info) {
  DOHLE_ASSIGN(const std::vector<std::string> status, read_binlog_status(server));
  BinlogPosition out{.file = status[0], .pos = integer_of(status[1]), .server = info.identity};
  if (info.has_gtids && !info.is_mariadb) out.gtids = GtidSet::parse(status[kGtidColumn]);
  return out;
}

Result<LogPosition> read_view_position(ServerConnection& server) {
  DOHLE_ASSIGN(const auto rows, server.query("SHOW STATUS LIKE 'binlog\\_snapshot\\_%'", 2));
  LogPosition out;
  for (const auto& row : rows) {
    if (same_name(row[0], "binlog_snapshot_file")) out.file = row[1];
    if (same_name(row[0], "binlog_snapshot_position")) out.offset = integer_of(row[1]);
  }
  return out;
}

Result<BinlogPosition> read_binlog_start(ServerConnection& server) {
  constexpr std::int64_t kFirstEvent = 4;
  DOHLE_ASSIGN(const auto rows, server.query("SHOW BINARY LOGS"));
  if (rows.empty()) return fail(Errc::kInvalidConfig, "the server has no binlog");
  return BinlogPosition{.file = rows.front()[0], .pos = kFirstEvent};
}

Result<> add_mariadb_gtids(ServerConnection& server, BinlogPosition& position) {
  const std::string hex = hex_encode(position.file);
  DOHLE_ASSIGN(const auto rows,
               server.query(fmt::format("SELECT COALESCE(BINLOG_GTID_POS(X'{}', {}), 'unknown')", hex, position.pos)));
  if (!rows.empty()) position.gtids = GtidSet::parse(rows.front()[0]);
  return {};
}

Result<std::vector<TableName>> list_server_tables(ServerConnection& server, const CaptureFilter& filter,
                                                  bool only_captured) {
  DOHLE_ASSIGN(const auto rows, server.query("SELECT table_schema, table_name FROM information_schema.tables "
                                             "WHERE table_type IN ('BASE TABLE', 'SYSTEM VERSIONED')",
                                             2));
  std::vector<std::pair<std::size_t, TableName>> ranked;
  for (const auto& row : rows) {
    if (filter.is_built_in(row[0]) || (only_captured && !filter.takes(row[0], row[1]))) continue;
    ranked.emplace_back(filter.rank(row[0], row[1]), TableName{row[0], row[1]});
  }
  std::ranges::sort(ranked);
  return to_vector(ranked, [](const auto& entry) { return entry.second; });
}

Result<Statement> read_create_table(ServerConnection& server, const TableName& table) {
  DOHLE_ASSIGN(const auto rows, server.query("SHOW CREATE TABLE " + quoted_table(table), 2));
  if (rows.empty()) return fail(Errc::kNotFound, "there is no table " + table.text());
  return Statement{.sql = replace_invalid_utf8(rows.front()[1]), .database = table.schema, .is_from_snapshot = true};
}

Result<std::vector<Statement>> read_definitions(ServerConnection& server, const Config& config,
                                                const CaptureFilter& filter) {
  const bool only_tables = config.flag("schema.history.internal.store.only.captured.tables.ddl");
  const bool only_databases = only_tables || config.flag("schema.history.internal.store.only.captured.databases.ddl");
  DOHLE_ASSIGN(auto variables, read_variables(server));
  DOHLE_ASSIGN(std::vector<TableName> tables, list_server_tables(server, filter, only_tables));
  std::erase_if(tables, [&](const TableName& table) {
    return only_databases && !filter.takes_schema(table.schema) && !filter.takes(table.schema, table.table);
  });
  std::ranges::sort(tables);
  std::vector<Statement> out{{fmt::format("SET character_set_server={}, collation_server={}",
                                          variables["character_set_server"], variables["collation_server"])}};
  for (const TableName& table : tables) out.push_back({"DROP TABLE IF EXISTS " + quoted_table(table), table.schema});
  DOHLE_ASSIGN(const auto databases,
               server.query("SELECT schema_name, default_character_set_name, default_collation_name "
                            "FROM information_schema.schemata ORDER BY 1",
                            3));
  for (const auto& database : databases) {
    const std::string& name = database[0];
    const auto own = std::ranges::equal_range(tables, name, {}, &TableName::schema);
    if (own.empty() && (only_databases ? !filter.takes_schema(name) : filter.is_built_in(name))) continue;
    out.push_back({"DROP DATABASE IF EXISTS " + backquoted(name), name});
    out.push_back(
        {fmt::format("CREATE DATABASE {} CHARSET {} COLLATE {}", backquoted(name), database[1], database[2]), name});
    out.push_back({"USE " + backquoted(name), name});
    for (const TableName& table : own) {
      auto statement = read_create_table(server, table);
      if (statement) {
        out.push_back(std::move(*statement));
      } else if (is_worth_another_try(statement.error()) || filter.takes(table.schema, table.table)) {
        return fail(statement.error());
      }
    }
  }
  DOHLE_ASSIGN(
      const auto sequences,
      server.query("SELECT table_schema, table_name FROM information_schema.tables WHERE table_type = 'SEQUENCE'", 2));
  for (const auto& row : sequences) out.push_back({"CREATE SEQUENCE " + quoted_table({row[0], row[1]}), row[0]});
  return out;
}

}  // namespace dohle::connect::debezium::mysql
