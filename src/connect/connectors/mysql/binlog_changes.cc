#include "connectors/mysql/binlog_changes.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include <base/collections.h>
#include <base/log.h>
#include <base/text_encoding.h>
#include <base/trim.h>

#include "connectors/debezium/shared_settings.h"
#include "connectors/debezium/times.h"
#include "connectors/mysql/ddl/logged_statement.h"
#include "connectors/mysql/schema_history.h"

namespace dohle::connect::debezium::mysql {
namespace {

// A binary literal may have any bytes, but the schema history is JSON.
std::string statement_text(std::string_view bytes, const std::string& charset) {
  const auto text = Charset(charset).to_utf8(bytes);
  return replace_invalid_utf8(text ? std::string_view(*text) : bytes);
}

// The server logs the id in hexadecimal, as in XA END X'78',X'',1.
std::string xid_after(std::string_view keywords, std::string_view sql) {
  return replace_invalid_utf8(trimmed(sql.substr(keywords.size())));
}

}  // namespace

BinlogChanges::BinlogChanges(const CaptureRules& rules, ServerInfo server, SchemaCatalog& catalog,
                             ServerLookups& lookups, BinlogPosition from)
    : rules_(rules),
      server_(std::move(server)),
      catalog_(catalog),
      lookups_(lookups),
      schema_records_(rules),
      includes_query_(rules.config.flag("include.query")),
      checks_cascades_(!server_.logs_cascades && rules.config.is("unlogged.changes.handling.mode", "fail")),
      ignored_statements_(NamePatterns::of(rules.config, "statement.ignore.list").value_or(NamePatterns())),
      sources_(rules.config.flag("gtid.source.filter.dml.events") ? rules.sources : NameFilter()),
      max_held_bytes_(2 * max_batch_bytes(rules.config)),
      position_(std::move(from)),
      origin_{.file = position_.file},
      skip_until_(position_.needs_skipping(server_.has_gtids) ? position_.pos : 0),
      is_located_(skip_until_ > 0),
      history_id_(position_.history_id) {
  if (is_located_) position_.server = server_.identity;
  if (skip_until_ == 0) end_pos_ = position_.pos;
  position_.in_snapshot = false;
  if (!position_.sent_tables) {
    position_.sent_tables.emplace();
    for (const auto& [name, definition] : catalog_.tables()) {
      if (is_copied(name)) note_sent(name);
    }
  }
  const bool has_annotations = server_.is_mariadb && includes_query_;
  if (position_.counts_annotations && !has_annotations) position_.restart_transaction();
  // Between transactions, Debezium's offsets have event=1.
  if (position_.event > 1 || position_.row > 0 || !position_.open_gtid.empty()) resumed_ = position_;
  position_.event = position_.row = 0;
  position_.counts_annotations = has_annotations;
  position_.changes.clear();
  position_.transaction_id.clear();
}

LogPosition BinlogChanges::converted_up_to() const {
  if (!is_located_) return {};
  return {position_.file, is_in_group_ ? position_.pos : std::max(end_pos_, heartbeat_pos_)};
}

std::string BinlogChanges::progress() const {
  const std::string place = fmt::format("{}:{}", position_.file, std::max(end_pos_, heartbeat_pos_));
  return is_in_group_ ? fmt::format("{}, event {}", place, steps_) : place;
}

Result<> BinlogChanges::handle_failure(std::string_view setting, const std::string& why) const {
  if (rules_.config.is(setting, "fail"))
    return fail(Errc::kMalformed, fmt::format("{} ({}=warn skips it)", why, setting));
  if (rules_.config.is(setting, "warn"))
    log::warn("connect", "Skipping the event at {}:{}: {}", origin_.file, origin_.pos, why);
  return {};
}

Result<std::size_t> BinlogChanges::take(std::string_view bytes, std::int64_t now_ms, std::vector<SourceRecord>& out) {
  DOHLE_ASSIGN(const BinlogEvent event, parse_event(bytes, has_checksums_));
  if (event.kind == EventKind::kHeartbeat) {
    on_heartbeat(event);
    return 0;
  }
  if (event.kind == EventKind::kFormat) {
    has_checksums_ = announces_checksums(event);
    position_.file_created_s = event.time_s;
    if (event.end_pos != 0) heartbeat_pos_ = event.end_pos;
    return 0;
  }
  ++steps_;
  if (event.kind == EventKind::kTableMap && !is_holding_ && skip_until_ == 0 && !scan_.is_complete()) {
    DOHLE_ASSIGN(const TableMapEvent map, parse_table_map(event));
    is_holding_ = is_captured(map.table);
  }
  if (!is_holding_) return process({event, now_ms, out});
  if (const auto held = hold(event); !held) return located(held.error());
  return 0;
}

// The server does not send every event: it skips the transactions of a GTID set, and those that were not asked for.
void BinlogChanges::on_heartbeat(const BinlogEvent& event) {
  if (!event.body.starts_with(position_.file)) return;
  const std::uint32_t distance = event.end_pos - static_cast<std::uint32_t>(end_pos_);
  if (event.end_pos != 0 && distance <= INT32_MAX) heartbeat_pos_ = end_pos_ + distance;
}

Result<> BinlogChanges::hold(const BinlogEvent& event) {
  DOHLE_TRY(scan_.take(event));
  held_bytes_ += held_.emplace_back(event).memory();
  if (!scan_.is_complete() && held_bytes_ > max_held_bytes_) {
    DOHLE_ASSIGN(EventsFrom again, read_again(transaction_start()));
    DOHLE_ASSIGN(scan_, again.scan_transaction());
  }
  is_holding_ = !scan_.is_complete();
  if (!is_holding_) held_bytes_ = 0;
  return {};
}

TransactionStart BinlogChanges::transaction_start() const {
  return {.file = position_.file,
          .pos = position_.pos,
          .server = server_.identity,
          .gtid = origin_.gtid,
          .gtids_before = position_.gtids ? position_.gtids->text() : ""};
}

Result<EventsFrom> BinlogChanges::read_again(const TransactionStart& start) {
  DOHLE_ASSIGN(EventSource source, lookups_.read_from(start));
  return EventsFrom(std::move(source), start);
}

Result<std::size_t> BinlogChanges::process(const Step& step) {
  const BinlogEvent& event = step.event;
  track_position(event);
  if (skip_until_ > 0 && end_pos_ <= skip_until_) {
    if (event.kind != EventKind::kRotate || event.end_pos == 0) return event.size;
    return fail(Errc::kInvalidConfig, fmt::format("{} ends before the stored position {}", origin_.file, skip_until_));
  }
  skip_until_ = 0;
  if (const auto scanned = scan_.is_complete() ? Result<>() : scan_.take(event); !scanned) {
    return located(scanned.error());
  }
  if (event.kind != EventKind::kPayload) return apply(step);
  DOHLE_ASSIGN(payload_, TransactionPayload::open(event.body));
  return 0;
}

// An event has only the low 32 bits of its position, but one large transaction can grow a file beyond 4 GiB.
void BinlogChanges::track_position(const BinlogEvent& event) {
  const std::uint32_t distance = event.end_pos - static_cast<std::uint32_t>(end_pos_);
  if (event.end_pos == 0 && distance != event.size) return;  // not in the file
  // No event is larger than 1 GiB. A longer distance is a step back, or a jump to the first GTID that was requested.
  const std::int64_t end = distance <= INT32_MAX ? end_pos_ + distance : (end_pos_ >> 32 << 32) + event.end_pos;
  if (end < event.size) return;
  origin_.pos = end - event.size;
  end_pos_ = end;
}

Result<std::size_t> BinlogChanges::take_pending(std::int64_t now_ms, std::vector<SourceRecord>& out) {
  ++steps_;
  if (committed_xa_) return take_committed_xa(*committed_xa_, now_ms, out);
  if (!payload_) {
    if (is_holding_ || held_.empty()) return 0;
    const HeldEvent held = std::move(held_.front());
    held_.pop_front();
    if (held.event().kind == EventKind::kPayload) {
      return located({Errc::kMalformed, "the binlog has a compressed transaction within another one"});
    }
    return process({held.event(), now_ms, out});
  }
  DOHLE_ASSIGN(const std::string_view bytes, payload_->next());
  if (bytes.empty()) {
    payload_.reset();
    if (is_in_transaction_) return fail(Errc::kMalformed, "the binlog has a compressed transaction without an end");
    return 0;
  }
  DOHLE_ASSIGN(const BinlogEvent event, parse_event(bytes, false));
  return apply({event, now_ms, out});
}

Result<std::size_t> BinlogChanges::apply(const Step& step) {
  converted_bytes_ = step.event.size;
  if (step.event.time_s != 0) {
    origin_.server_id = position_.server_id = step.event.server_id;
    position_.time_s = step.event.time_s;
    origin_.time_us = group_.commit_time_us != 0 ? group_.commit_time_us : position_.time_s * kMicros;
  }
  if (scan_.is_prepared()) keep_until_commit(step.event);
  if (const auto done = dispatch(step); !done) return located(done.error());
  if (is_in_transaction_) count_event();
  return converted_bytes_;
}

void BinlogChanges::count_event() {
  ++position_.event;
  if (resumed_ && position_.event >= resumed_->event + (resumed_->row > 0 ? 1 : 0)) resumed_.reset();
}

std::unexpected<Error> BinlogChanges::located(const Error& error) const {
  return fail(error.code, fmt::format("{} (at {}:{})", error.message, origin_.file, origin_.pos));
}

Result<> BinlogChanges::dispatch(const Step& step) {
  switch (step.event.kind) {
    case EventKind::kRotate:
      return on_rotate(step);
    case EventKind::kGtid:
      return on_gtid(step);
    case EventKind::kPreviousGtids:
      on_previous_gtids(step.event);
      return {};
    case EventKind::kQuery:
      return on_query(step);
    case EventKind::kCommit:
      if (scan_.is_prepared()) DOHLE_TRY(on_xa_prepare());
      end_group(step);
      return {};
    case EventKind::kTableMap:
      return on_table_map(step);
    case EventKind::kRows:
      return on_rows(step);
    case EventKind::kRowsQuery:
      // MySQL's has a length byte in front.
      if (includes_query_ && !step.event.body.empty()) {
        origin_.query = statement_text(step.event.body.substr(server_.is_mariadb ? 0 : 1), "utf8mb4");
      }
      return {};
    case EventKind::kIncident:
      return handle_failure(kProcessingMode, "the server reports that changes are missing from the binlog");
    case EventKind::kUnknown:
    case EventKind::kPayload:
      return handle_failure(kProcessingMode,
                            fmt::format("the binlog has an event of unknown type {}", step.event.type));
    default:
      return {};
  }
}

Result<> BinlogChanges::on_rotate(const Step& step) {
  ByteCursor in(step.event.body);
  const auto pos = static_cast<std::int64_t>(in.number(8));
  if (!in.ok() || !looks_like_utf8(in.rest())) return fail(Errc::kMalformed, "the binlog has a malformed rotate event");
  origin_.file = in.rest();
  // A transaction never spans files: one that is open was cut off by a crash of the server.
  is_in_group_ = is_in_transaction_ = false;
  scan_ = {};
  is_located_ = true;
  if (position_.file != origin_.file || position_.server != server_.identity) position_.file_created_s = 0;
  position_.server = server_.identity;
  position_.file = origin_.file;
  position_.pos = end_pos_ = pos;
  position_.event = heartbeat_pos_ = 0;
  return {};
}

// Each file begins with this event, and a server begins a new file when its gtid_mode changes. A position that began
// without GTIDs gets them here, and can then survive a failover.
void BinlogChanges::on_previous_gtids(const BinlogEvent& event) {
  if (position_.gtids || event.end_pos == 0 || !server_.skippable_gtids) return;
  position_.gtids = parse_previous_gtids(event);
  position_.prefers_file = true;
  // A server that was restored from a backup has never logged the transactions in it.
  if (position_.gtids && !server_.is_mariadb) position_.gtids->add(*server_.skippable_gtids);
}

void BinlogChanges::begin_group() {
  xid_.clear();
  scan_ = {};
  preparing_ = {};
  mapped_tables_.clear();
  rows_events_ = captured_rows_events_ = 0;
  is_in_group_ = true;
  is_in_transaction_ = is_source_excluded_ = false;
  position_.pos = origin_.pos;
  position_.event = 0;
}

Result<> BinlogChanges::on_gtid(const Step& step) {
  DOHLE_ASSIGN(group_, parse_gtid_event(step.event));
  begin_group();
  origin_.gtid = position_.open_gtid = group_.gtid ? group_.gtid->text() : "";
  if (!group_.gtid) position_.gtids.reset();  // the set no longer says what has been read
  if (group_.gtid) read_gtids_.add(*group_.gtid);
  is_source_excluded_ = group_.gtid && !sources_.includes(group_.gtid->source);
  if (group_.begins_transaction) begin_transaction(step);
  return {};
}

void BinlogChanges::begin_transaction(const Step& step) {
  if (!is_in_group_) begin_group();
  is_in_transaction_ = true;
  // After a failover, another transaction may come first.
  if (resumed_ && !resumed_->open_gtid.empty() && resumed_->open_gtid != origin_.gtid) resumed_.reset();
  if (!rules_.style.with_transactions) return;
  position_.transaction_id =
      origin_.gtid.empty() ? fmt::format("file={},pos={}", origin_.file, origin_.pos) : origin_.gtid;
  position_.changes = resumed_ ? resumed_->changes : ChangeCounts();
  if (resumed_) return;
  step.out.push_back(
      rules_.envelope.transaction("BEGIN", position_.transaction_id, position_.changes, origin_.time_us / 1000));
}

void BinlogChanges::end_group(const Step& step) {
  if (is_in_transaction_ && rules_.style.with_transactions && !is_replayed()) {
    step.out.push_back(
        rules_.envelope.transaction("END", position_.transaction_id, position_.changes, origin_.time_us / 1000));
  }
  if (group_.gtid && server_.is_mariadb) track_replicated_gtids(*group_.gtid);
  if (position_.gtids && group_.gtid) position_.gtids->add(*group_.gtid);
  position_.history_id = history_id_;
  // Debezium's offset after a DDL statement lacks its GTID, so that statement comes before the resumed transaction.
  if (is_in_transaction_ || (resumed_ && !resumed_->open_gtid.empty())) resumed_.reset();
  position_.pos = end_pos_;
  position_.restart_transaction();
  origin_ = {.file = origin_.file};
  is_in_group_ = is_in_transaction_ = false;
  group_ = {};
  mapped_tables_.clear();
  scan_ = {};
  rows_events_ = 0;
}

// Before the position has the group's GTID.
void BinlogChanges::track_replicated_gtids(const Gtid& gtid) {
  std::optional<GtidSet>& replicated = position_.replicated_gtids;
  if (!position_.gtids) return;
  if (server_.is_replica && std::to_string(gtid.server_id.value_or(0)) == server_.identity) {
    if (!replicated) replicated = position_.gtids;
  } else if (replicated) {
    GtidSet all = *position_.gtids;
    all.add(gtid);
    replicated->add(gtid);
    if (replicated->text() == all.text()) replicated.reset();
  }
}

Result<> BinlogChanges::on_query(const Step& step) {
  DOHLE_ASSIGN(const QueryEvent query, parse_query_event(step.event));
  // The server writes these statements itself, so their spelling is fixed.
  const std::string& sql = query.sql;
  if (sql == "BEGIN" || sql.starts_with("XA START")) {
    origin_.thread = query.thread;
    if (!is_in_transaction_) begin_transaction(step);
    return {};
  }
  bool ends_group = !is_in_transaction_ || sql == "COMMIT" || sql == "ROLLBACK";
  if (sql.starts_with("XA END")) {
    xid_ = xid_after("XA END", sql);
  } else if (sql.starts_with("XA COMMIT")) {
    DOHLE_TRY(on_xa_commit(step, xid_after("XA COMMIT", sql)));
    ends_group = !committed_xa_;
  } else if (sql.starts_with("XA ROLLBACK")) {
    DOHLE_TRY(on_xa_rollback(xid_after("XA ROLLBACK", sql)));
    ends_group = true;
  } else if (sql != "COMMIT" && !group_.is_unfinished_alter) {
    DOHLE_TRY(on_statement(step, query));
  }
  if (ends_group) end_group(step);
  return {};
}

Statement BinlogChanges::statement_of(const QueryEvent& query) const {
  const std::string client_charset = find_or(server_.charsets, query.client_collation, "utf8mb4");
  return {.sql = statement_text(trimmed(query.sql), client_charset),
          .database = statement_text(query.database, "utf8mb4"),
          .sql_mode = query.sql_mode,
          .server_charset = find_or(server_.charsets, query.server_collation),
          .is_binary = client_charset == "binary"};
}

Result<> BinlogChanges::on_statement(const Step& step, const QueryEvent& query) {
  const Statement statement = statement_of(query);
  bool changes_schema = false;
  DOHLE_TRY(check_moved_rows(statement));
  for (const SchemaChange& change : catalog_.apply(statement)) {
    changes_schema |= change.type != SchemaChange::Type::kRowsWritten && change.type != SchemaChange::Type::kTruncate;
    if (change.type == SchemaChange::Type::kDrop) known_tables_.erase(change.table);
    if (change.old_name) known_tables_.erase(*change.old_name);
    if (change.definition) known_table(change.table).is_unconfirmed = true;
    if (!is_replayed()) DOHLE_TRY(on_schema_change(step, change, statement.sql));
  }
  if (!is_replayed() && !is_source_excluded_) DOHLE_TRY(check_indirect_write(statement));
  if (changes_schema) record_history(step, statement);
  return {};
}

void BinlogChanges::record_history(const Step& step, const Statement& statement) {
  const BinlogPosition at{.file = origin_.file,
                          .pos = end_pos_,
                          .gtids = position_.gtids,
                          .server_id = position_.server_id,
                          .time_s = position_.time_s};
  history_.push_back(history_record(rules_.style.server, at, statement, step.now_ms, history_id_));
}

// The connector's user cannot see triggers and function bodies, so any statement may have reached a captured table.
Result<> BinlogChanges::check_indirect_write(const Statement& statement) const {
  const auto target = written_by(statement, server_.is_mariadb);
  // Hosted services log heartbeats to the system database, which cannot have triggers.
  if (!target || target->schema == "mysql" || ignored_statements_.find(target->text())) return {};
  return handle_failure(kProcessingMode,
                        fmt::format("a write through {} is logged as a statement, and may reach a captured table by a "
                                    "trigger, a view or a function; every session needs binlog_format=ROW, or "
                                    "statement.ignore.list must name it",
                                    target->text()));
}

Result<> BinlogChanges::on_schema_change(const Step& step, const SchemaChange& change, const std::string& sql) {
  if (change.type == SchemaChange::Type::kRowsWritten) {
    if (is_source_excluded_ || !rules_.filter.takes(change.table.schema, change.table.table)) return {};
    return handle_failure(kProcessingMode, fmt::format("a change of {} is logged as a statement; every session needs "
                                                       "binlog_format=ROW",
                                                       change.table.text()));
  }
  if (change.type == SchemaChange::Type::kCopyTrigger) return {};
  const bool is_truncation = change.type == SchemaChange::Type::kTruncate;
  if (!is_truncation) schema_records_.add(change, sql, origin_, "false", step.now_ms, step.out);
  // The rows of an earlier table of this name got no delete events.
  const bool is_recreated = change.type == SchemaChange::Type::kCreate && has_sent(change.table);
  if ((!is_truncation && !is_recreated) || is_source_excluded_) return {};
  if (!rules_.style.skips('t')) {
    const auto table = captured(change.table);
    if (!table) return handle_failure(kSchemaMode, table.error().message);
    if (!*table) return {};
    rules_.envelope.add(**table, {.operation = "t"}, context(step, **table), step.out);
  }
  position_.sent_tables->erase(change.table);
  return {};
}

ChangeContext BinlogChanges::context(const Step& step, const TableLayout& table) {
  ChangeContext out{.source = mysql_source_block(rules_.style, origin_, table.schema, table.table, "false"),
                    .now_ms = step.now_ms};
  converted_bytes_ += origin_.query.size();
  if (rules_.style.with_transactions && is_in_transaction_) {
    out.transaction_id = position_.transaction_id;
    out.counts = &position_.changes;
  }
  return out;
}

Result<> BinlogChanges::on_rows(const Step& step) {
  DOHLE_ASSIGN(const RowsEvent rows, parse_rows_event(step.event));
  if (scan_.is_rolled_back(rows_events_++) || rows.rows.empty()) return {};
  const auto mapped = mapped_tables_.find(rows.table_id);
  if (mapped == mapped_tables_.end()) return fail(Errc::kMalformed, "the binlog has rows without a table map");
  if (!is_replayed()) DOHLE_TRY(check_cascades(rows, mapped->second));
  if (!mapped->second.table) return {};
  ++captured_rows_events_;
  if (scan_.is_prepared()) return {};
  last_sent_ = {position_.file, position_.pos};
  const bool may_delete = rows.operation == 'u' && mapped->second.table->definition()->is_versioned;
  const bool is_skipped = rules_.style.skips(rows.operation) && !may_delete;
  if (is_replayed() || is_skipped) return {};
  if (rows.width != mapped->second.columns.size()) return fail(Errc::kMalformed, "rows do not match their table map");
  if (rows.has_partial_json) {
    return fail(Errc::kMalformed, fmt::format("an update of {}.{} has only part of a JSON value; every session needs "
                                              "binlog_row_value_options=''",
                                              mapped->second.table->schema, mapped->second.table->table));
  }
  std::string inflated;
  if (rows.is_compressed) {
    DOHLE_ASSIGN(inflated, inflate_event_data(rows.rows));
    converted_bytes_ += inflated.size();
  }
  ByteCursor in(rows.is_compressed ? std::string_view(inflated) : rows.rows);
  DOHLE_TRY(resolve_labels(step, rows, in, mapped->second));
  for (origin_.row = 0; !in.rest().empty(); ++origin_.row) DOHLE_TRY(add_row(step, rows, mapped->second, in));
  origin_.row = 0;
  note_sent(mapped->second.name);
  return {};
}

Result<> BinlogChanges::add_row(const Step& step, const RowsEvent& rows, const MappedTable& mapped, ByteCursor& in) {
  const CapturedTable& table = *mapped.table;
  DOHLE_ASSIGN(RowImage first, table.read_binlog(in, mapped.columns, rows.first_columns));
  RowImage second;
  if (rows.operation == 'u') {
    DOHLE_ASSIGN(second, table.read_binlog(in, mapped.columns, rows.second_columns));
  }
  if (resumed_ && origin_.row < resumed_->row) return {};
  // The history of a system-versioned table has no records, and a row that moves there is deleted.
  if (first.value.is_null()) return {};
  if (rows.operation == 'u' && !second.value.is_null()) {
    if (rules_.style.skips('u')) return {};
    rules_.envelope.add_update(table, std::move(first), std::move(second), context(step, table), step.out);
    return {};
  }
  rules_.envelope.add(table, row_record(rows.operation == 'c' ? "c" : "d", std::move(first)), context(step, table),
                      step.out);
  return {};
}

}  // namespace dohle::connect::debezium::mysql
