#include "connectors/mysql/binlog_stream.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include <base/collections.h>
#include <base/log.h>

#include "connectors/debezium/incremental_snapshot.h"
#include "connectors/debezium/shared_settings.h"

namespace dohle::connect::debezium::mysql {

BinlogStream::BinlogStream(ServerSession& session, std::unique_ptr<ServerConnection> binlog, BinlogPosition from)
    : session_(session),
      binlog_(std::move(binlog)),
      changes_(session.rules, session.server, session.catalog, session, std::move(from)) {}

Result<std::size_t> BinlogStream::pass_event(std::int64_t now_ms, std::vector<SourceRecord>& out) {
  if (changes_.has_pending()) return changes_.take_pending(now_ms, out);
  const auto event = binlog_->read_event();
  if (event) return changes_.take(*event, now_ms, out);
  if (event.error().code != Errc::kOffsetOutOfRange) return fail(event.error());
  return fail(Errc::kInvalidConfig,
              "the server cannot send the changes since the last one that was read; "
              "snapshot.mode=when_needed reads all rows again. " +
                  event.error().message);
}

Result<std::vector<SourceRecord>> BinlogStream::read(runtime::Cancellation& interruption, const runtime::Clock& clock,
                                                     const std::optional<LogPosition>& until_position) {
  if (error_) return fail(*error_);
  std::vector<SourceRecord> out;
  const Config& config = session_.rules.config;
  const auto max_records = static_cast<std::size_t>(config.number("max.batch.size"));
  const std::size_t max_bytes = max_batch_bytes(config);
  const runtime::MonotonicTime until = clock.now() + std::chrono::milliseconds(config.number("poll.interval.ms"));
  for (std::size_t bytes = 0; out.size() < max_records && bytes < max_bytes && !interruption.is_cancelled();) {
    const std::size_t before = out.size();
    const auto size = pass_event(clock.wall_ms(), out);
    if (!size) {
      if (before == 0) return fail(size.error());
      error_ = size.error();
      out.resize(before);
      break;
    }
    bytes += *size;
    const bool has_result = !out.empty() || (until_position && converted_up_to() >= *until_position);
    const bool is_idle = has_result && !changes_.is_in_transaction() && !binlog_->is_readable();
    if (is_idle || clock.now() >= until) break;
  }
  return out;
}

Result<> BinlogStream::measure_if_due(const runtime::Clock& clock) {
  if (measured_at_ && clock.now() - *measured_at_ < kMeasureInterval) return {};
  DOHLE_ASSIGN(replication_, check_replication(*session_.connection, session_.server));
  if (const runtime::MonotonicTime now = clock.now(); !catalog_check_at_ || now >= *catalog_check_at_) {
    DOHLE_TRY(check_binlog_filters(*session_.connection, session_.rules.filter));  // a table may be new
    DOHLE_ASSIGN(warning_, check_captured_tables(*session_.connection, session_.server, session_.rules));
    DOHLE_ASSIGN(const auto tables, session_.captured_tables());
    const std::string missing = session_.rules.filter.missing_tables(to_vector(tables, &TableName::text));
    if (std::exchange(missing_tables_, missing) != missing && !missing.empty()) log::warn("connect", "{}", missing);
    catalog_check_at_ = next_catalog_check(now, clock.now());
  }
  const std::string stale = changes_.describe_stale_copy();
  if (std::exchange(stale_copy_, stale) != stale && !stale.empty()) log::warn("connect", "{}", stale);
  DOHLE_ASSIGN(end_, read_end());
  changes_.set_backlog_end(end_);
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
                   .position = changes_.progress(),
                   .incomplete_because = stale_copy_};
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
  DOHLE_ASSIGN(const BinlogPosition end, read_binlog_end(*session_.connection, session_.server));
  return LogPosition{end.file, end.pos};
}

Result<bool> BinlogStream::are_sent_changes_visible() {
  ServerConnection& queries = *session_.connection;
  if (session_.server.is_mariadb) {
    DOHLE_TRY(queries.query("SET SESSION TRANSACTION ISOLATION LEVEL REPEATABLE READ"));
    DOHLE_TRY(queries.query("START TRANSACTION WITH CONSISTENT SNAPSHOT, READ ONLY"));
    DOHLE_ASSIGN(const LogPosition view, read_view_position(queries));
    DOHLE_TRY(queries.query("COMMIT"));
    return view > changes_.last_sent();
  }
  if (!session_.server.has_gtids) {
    return fail(Errc::kInvalidConfig, "an incremental snapshot that writes no watermarks needs gtid_mode=ON");
  }
  GtidSet sent = changes_.read_gtids();
  // After a failover, a replica may not yet have applied what another server has sent.
  if (const auto& all = changes_.position().gtids; all && replication_.is_replica && replication_.lag_ms > 0) {
    DOHLE_ASSIGN(const BinlogPosition end, read_binlog_end(queries, session_.server));
    sent.add(all->of_sources([&end](const std::string& source) { return end.gtids && end.gtids->has_source(source); }));
  }
  // A GTID is added to gtid_executed after its transaction has become visible.
  DOHLE_ASSIGN(const auto rows, queries.query("SELECT GTID_SUBSET('" + sent.text() + "', @@global.gtid_executed)"));
  return !rows.empty() && rows.front()[0] == "1";
}

}  // namespace dohle::connect::debezium::mysql
