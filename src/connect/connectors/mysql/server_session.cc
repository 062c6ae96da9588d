#include "connectors/mysql/server_session.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "connectors/mysql/exact_labels.h"

namespace dohle::connect::debezium::mysql {
namespace {

constexpr std::uint8_t kBinlogDump = 0x12;
constexpr std::uint8_t kBinlogDumpGtid = 0x1E;
constexpr std::uint64_t kFirstEventPos = 4;

// MySQL 8.0.26 has renamed the variables. The server's heartbeats end each wait for events.
std::string replica_variables(const Config& config) {
  constexpr std::int64_t kMaxHeartbeatMs = 500;
  const std::int64_t heartbeat_ns = std::min(config.number("poll.interval.ms"), kMaxHeartbeatMs) * 1'000'000;
  return fmt::format(
      "SET @master_heartbeat_period = {0}, @source_heartbeat_period = {0}, "
      "@master_binlog_checksum = @@global.binlog_checksum, "
      "@source_binlog_checksum = @@global.binlog_checksum, @mariadb_slave_capability = 4",
      heartbeat_ns);
}

// A server ends an earlier connection with the same server_id, unless that is 0, and then it does not wait for events.
std::uint64_t dump_flags(std::uint64_t server_id) {
  constexpr std::uint64_t kNonBlocking = 1;
  return server_id == 0 ? kNonBlocking : 0;
}

std::string dump_gtid_arguments(std::uint64_t server_id, const GtidSet& gtids) {
  constexpr std::uint64_t kThroughGtid = 4;
  const std::string set = gtids.encoded();
  std::string out;
  append_little_endian(out, kThroughGtid | dump_flags(server_id), 2);
  append_little_endian(out, server_id, 4);
  append_little_endian(out, 0, 4);  // no file name
  append_little_endian(out, kFirstEventPos, 8);
  append_little_endian(out, set.size(), 4);
  return out + set;
}

}  // namespace

ServerSession::ServerSession(const CaptureRules& task_rules, runtime::Cancellation& canceller,
                             std::unique_ptr<ServerConnection> queries, ServerInfo info)
    : rules(task_rules),
      connection(std::move(queries)),
      server(std::move(info)),
      catalog(server.is_mariadb, server.folds_case),
      canceller_(canceller) {}

Result<std::unique_ptr<ServerConnection>> ServerSession::connect() const {
  return ServerConnection::open(rules.config, ServerConnection::Purpose::kQueries, canceller_);
}

Result<std::unique_ptr<ServerConnection>> ServerSession::request_binlog(const BinlogPosition& from, bool follows) {
  const auto server_id = static_cast<std::uint64_t>(follows ? rules.config.number("database.server.id") : 0);
  DOHLE_ASSIGN(auto binlog, ServerConnection::open(rules.config, ServerConnection::Purpose::kBinlog, canceller_));
  DOHLE_TRY(check_same_server(*binlog, server));
  DOHLE_TRY(binlog->query(replica_variables(rules.config)));
  const GtidSet* gtids = from.requested_gtids(server.has_gtids);
  if (gtids != nullptr && !server.is_mariadb) {
    DOHLE_TRY(binlog->send_command(kBinlogDumpGtid, dump_gtid_arguments(server_id, *gtids)));
    return binlog;
  }
  if (gtids != nullptr) DOHLE_TRY(binlog->query(fmt::format("SET @slave_connect_state = '{}'", gtids->text())));
  constexpr std::uint64_t kSendAnnotations = 2;
  std::string arguments;
  const bool starts_at_first_event = gtids != nullptr || from.needs_skipping(server.has_gtids);
  append_little_endian(arguments, starts_at_first_event ? kFirstEventPos : static_cast<std::uint64_t>(from.pos), 4);
  const bool needs_annotations = server.is_mariadb && rules.config.flag("include.query");
  append_little_endian(arguments, (needs_annotations ? kSendAnnotations : 0) | dump_flags(server_id), 2);
  append_little_endian(arguments, server_id, 4);
  DOHLE_TRY(binlog->send_command(kBinlogDump, gtids != nullptr ? arguments : arguments + from.file));
  return binlog;
}

Result<EventSource> ServerSession::read_to_end(const BinlogPosition& from) {
  DOHLE_ASSIGN(const std::shared_ptr<ServerConnection> binlog, request_binlog(from, false));
  return EventSource([binlog]() -> Result<std::string_view> {
    DOHLE_ASSIGN(const std::string_view packet, binlog->read_packet());
    return packet.starts_with('\0') ? packet.substr(1) : std::string_view();
  });
}

Result<bool> ServerSession::is_available(const BinlogPosition& from) {
  DOHLE_ASSIGN(const auto binlog, request_binlog(from, true));
  // The server may send a rotation and a format event before it looks at the position.
  for (int i = 0; i < 3; ++i) {
    const auto event = binlog->read_event();
    if (!event && event.error().code == Errc::kOffsetOutOfRange) return false;
    if (!event) return fail(event.error());
  }
  return true;
}

Result<EventSource> ServerSession::read_from(const TransactionStart& start) {
  BinlogPosition from{.file = start.file, .pos = start.pos, .server = start.server};
  if (start.server == server.identity) return read_to_end(from);
  if (!start.gtid.empty()) from.gtids = GtidSet::parse(start.gtids_before);
  DOHLE_ASSIGN(const BinlogPosition translated, resume_position(std::move(from), server, rules.sources));
  return read_to_end(translated);
}

Result<std::optional<Statement>> ServerSession::current_definition(const TableName& table) {
  auto statement = read_create_table(*connection, table);
  if (statement) return std::move(*statement);
  if (is_worth_another_try(statement.error())) return fail(statement.error());
  return std::nullopt;
}

Result<ExactLabels> ServerSession::current_labels(const TableName& table, const ColumnDefinition& column) {
  return read_exact_labels(*connection, *connection, table, column);
}

}  // namespace dohle::connect::debezium::mysql
