#include "connectors/mysql/binlog_stream.h"

#include <algorithm>
#include <utility>

#include <base/log.h>

#include "connectors/debezium/incremental_snapshot.h"
#include "connectors/mysql/exact_labels.h"

namespace dohle::connect::debezium::mysql {

BinlogStream::BinlogStream(const Parts& parts, BinlogReader reader, BinlogPosition from)
    : parts_(parts),
      reader_(std::move(reader)),
      changes_(parts.config, parts.rules, parts.envelope, parts.server, parts.catalog, *this, std::move(from)) {}

Result<std::vector<SourceRecord>> BinlogStream::read(runtime::Cancellation& interruption, const runtime::Clock& clock,
                                                     const std::optional<LogPosition>& until) {
  return reader_.read(changes_, interruption, clock, until);
}

Result<> BinlogStream::measure_if_due(const runtime::Clock& clock) {
  if (measured_at_ && clock.now() - *measured_at_ < kMeasureInterval) return {};
  DOHLE_ASSIGN(replication_, check_replication(parts_.queries, parts_.server));
  if (const runtime::MonotonicTime now = clock.now(); !catalog_check_at_ || now >= *catalog_check_at_) {
    DOHLE_TRY(check_binlog_filters(parts_.queries, parts_.rules.filter));  // a table may be new
    DOHLE_ASSIGN(warning_, check_captured_tables(parts_.queries, parts_.server, parts_.config, parts_.rules.filter));
    DOHLE_ASSIGN(const auto tables, list_server_tables(parts_.queries, parts_.rules.filter, true));
    std::vector<std::string> names(tables.size());
    std::ranges::transform(tables, names.begin(), &TableName::text);
    const std::string missing = parts_.rules.filter.missing_tables(std::move(names));
    if (std::exchange(missing_tables_, missing) != missing && !missing.empty()) log::warn("connect", "{}", missing);
    catalog_check_at_ = next_catalog_check(now, clock.now());
  }
  DOHLE_ASSIGN(end_, read_end());
  // A new connection verifies the position.
  if (end_ < converted_up_to()) return fail(Errc::kClosed, "the binlog ends before the position that was read");
  measured_at_ = clock.now();
  return {};
}

SourceHealth BinlogStream::health(const runtime::Clock& clock) const {
  SourceHealth out{.trouble = replication_.trouble,
                   .warning = joined_warnings({warning_, missing_tables_}),
                   .unknown_because = joined_warnings({replication_.unknown_because, missing_tables_}),
                   .measured_at = measured_at_,
                   .measure_interval = kMeasureInterval,
                   .position = changes_.progress()};
  if (!measured_at_) return out;
  const LogPosition converted = converted_up_to();
  const bool is_behind = converted < end_;
  const std::int64_t time_s = changes_.position().time_s;
  out.backlog = is_behind || replication_.has_backlog ? Backlog::kSome : Backlog::kNone;
  if (!is_behind || time_s > 0) {
    out.lag_ms = std::max(replication_.lag_ms, is_behind ? clock.wall_ms() - time_s * 1000 : 0);
  }
  if (!is_behind || converted.file == end_.file) out.lag_bytes = is_behind ? end_.offset - converted.offset : 0;
  return out;
}

Result<LogPosition> BinlogStream::read_end() {
  DOHLE_ASSIGN(const BinlogPosition end, read_binlog_end(parts_.queries, parts_.server));
  return LogPosition{end.file, end.pos};
}

Result<bool> BinlogStream::are_sent_changes_visible() {
  ServerConnection& queries = parts_.queries;
  if (parts_.server.is_mariadb) {
    DOHLE_TRY(queries.query("SET SESSION TRANSACTION ISOLATION LEVEL REPEATABLE READ"));
    DOHLE_TRY(queries.query("START TRANSACTION WITH CONSISTENT SNAPSHOT, READ ONLY"));
    DOHLE_ASSIGN(const LogPosition view, read_view_position(queries));
    DOHLE_TRY(queries.query("COMMIT"));
    return view > changes_.last_sent();
  }
  if (!parts_.server.has_gtids) {
    return fail(Errc::kInvalidConfig, "an incremental snapshot that writes no watermarks needs gtid_mode=ON");
  }
  GtidSet sent = changes_.read_gtids();
  // After a failover, a replica may not yet have applied what another server has sent.
  if (const auto& all = changes_.position().gtids; all && replication_.is_replica && replication_.lag_ms > 0) {
    DOHLE_ASSIGN(const BinlogPosition end, read_binlog_end(queries, parts_.server));
    sent.add(all->of_sources([&end](const std::string& source) { return end.gtids && end.gtids->has_source(source); }));
  }
  // A GTID is added to gtid_executed after its transaction has become visible.
  DOHLE_ASSIGN(const auto rows, queries.query("SELECT GTID_SUBSET('" + sent.text() + "', @@global.gtid_executed)"));
  return !rows.empty() && rows.front()[0] == "1";
}

Result<EventSource> BinlogStream::read_from(const TransactionStart& start) {
  DOHLE_ASSIGN(const BinlogPosition from, position_before(start, parts_.server, parts_.sources));
  return BinlogReader::read_to_end(parts_.config, parts_.server, from, parts_.canceller);
}

Result<std::optional<Statement>> BinlogStream::current_definition(const TableName& table) {
  auto statement = read_create_table(parts_.queries, table);
  if (statement) return std::move(*statement);
  if (is_worth_another_try(statement.error())) return fail(statement.error());
  return std::nullopt;
}

Result<ExactLabels> BinlogStream::current_labels(const TableName& table, const ColumnDefinition& column) {
  return read_exact_labels(parts_.queries, parts_.queries, table, column);
}

}  // namespace dohle::connect::debezium::mysql
