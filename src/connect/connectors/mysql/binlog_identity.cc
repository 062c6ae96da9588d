// The part of ServerSession that verifies that the binlog is the one of a stored position, or continues it.
#include <base/ascii.h>
#include <fmt/format.h>

#include "api/source_identity.h"
#include "connectors/mysql/server_session.h"

namespace dohle::connect::debezium::mysql {

// The new server need not know every source: the old one may have been a replica with writes of its own.
Result<> ServerSession::verify_failover(const BinlogPosition& stored) {
  DOHLE_ASSIGN(const BinlogPosition end, read_binlog_end(*connection, server));
  // MariaDB itself rejects a GTID that it lacks.
  if (!end.gtids || !stored.gtids) return {};
  const GtidSet read = stored.gtids->of_sources([&](const std::string& one) { return rules.sources.includes(one); });
  const GtidSet shared = read.of_sources([&](const std::string& one) { return end.gtids->has_source(one); });
  if (read.is_empty() || (!shared.is_empty() && (server.is_replica || end.gtids->reaches(shared)))) return {};
  return fail(source_changed(fmt::format("the server {} was replaced by {}, which has executed '{}' instead of '{}'",
                                         stored.server, server.identity, end.gtids->text(), read.text())));
}

Result<bool> ServerSession::has_same_binlog(const BinlogPosition& stored) {
  DOHLE_ASSIGN(const auto files, connection->query("SHOW BINARY LOGS", 2));
  for (const auto& file : files) {
    if (file[0] != stored.file) continue;
    DOHLE_ASSIGN(const std::int64_t created_s, read_file_creation(stored.file));
    return created_s == stored.file_created_s && parse_number<std::int64_t>(file[1]) >= stored.pos;
  }
  // If the file was purged, the transactions that were read lie before the oldest file.
  if (stored.usable_gtids() == nullptr) return true;  // the server rejects the position
  BinlogPosition start{.gtids = server.skippable_gtids};
  if (server.is_mariadb) {
    DOHLE_ASSIGN(start, read_binlog_start(*connection));
    DOHLE_TRY(add_mariadb_gtids(*connection, start));
  }
  return !start.gtids || (!start.gtids->is_empty() && start.gtids->reaches(*stored.gtids));
}

Result<std::int64_t> ServerSession::read_file_creation(const std::string& file) {
  DOHLE_ASSIGN(const EventSource next, read_to_end({.file = file, .pos = 4}));
  for (;;) {
    DOHLE_ASSIGN(const std::string_view bytes, next());
    DOHLE_ASSIGN(const BinlogEvent event, parse_event(bytes, false));
    if (event.kind == EventKind::kFormat) return event.time_s;
  }
}

Result<> ServerSession::verify_position(const BinlogPosition& stored) {
  if (stored.file_created_s == 0 || server.is_galera_node) return {};
  if (stored.server != server.identity) return verify_failover(stored);
  DOHLE_ASSIGN(const bool is_same, has_same_binlog(stored));
  if (is_same) return {};
  return fail(source_changed(
      fmt::format("the server was reset, restored or replaced: its binlog is not the one that was read up to {}:{}",
                  stored.file, stored.pos)));
}

}  // namespace dohle::connect::debezium::mysql
