#include <algorithm>
#include <chrono>
#include <map>
#include <optional>
#include <utility>

#include <base/collections.h>
#include <fmt/format.h>

#include <base/crc32c.h>
#include <base/log.h>
#include <base/prometheus.h>
#include <base/topic_name.h>

#include "api/joined_keys.h"
#include "api/lossless_offset.h"
#include "api/sensors.h"
#include "api/source_identity.h"
#include "connectors/jdbc/commit_gate.h"
#include "connectors/jdbc/database_clock.h"
#include "connectors/jdbc/database_session.h"
#include "connectors/jdbc/jdbc_connectors.h"
#include "connectors/jdbc/recount.h"
#include "connectors/jdbc/source_rows.h"
#include "connectors/jdbc/source_tables.h"
#include "connectors/jdbc/table_choice.h"
#include "connectors/jdbc/table_identity.h"
#include "sql/url/jdbc_url.h"

namespace dohle::connect {
namespace {

using enum KeyType;

ConfigKeys type_mapping_keys() {
  return {
      {.name = "numeric.mapping",
       .otherwise = "none",
       .about = "Whether NUMERIC may become a smaller number; none: always a Decimal.",
       .allowed = {"none", "precision_only", "best_fit", "best_fit_eager_double"}},
      {.name = "numeric.precision.mapping",
       .type = kBoolean,
       .otherwise = "false",
       .about = "An older name of numeric.mapping=precision_only."},
      {.name = "timestamp.granularity",
       .otherwise = "",
       .about = "What timestamps become: Connect's Timestamp in ms, numbers or strings. If unset, lossless: Timestamp, or "
                "a string for a finer column. A table that another implementation has read keeps Timestamp.",
       .allowed = {"connect_logical", "micros_long", "nanos_long", "micros_string", "nanos_string",
                   "nanos_iso_datetime_string", "micros_iso_datetime_string", "lossless"}},
  };
}

const ConfigKeys& jdbc_source_keys() {
  static const ConfigKeys kOwn{
      {.name = "mode",
       .about = "How new rows are found: in bulk, by an incrementing column, by a timestamp column, or by both.",
       .allowed = {"bulk", "incrementing", "timestamp", "timestamp+incrementing"}},
      {.name = "topic.prefix",
       .otherwise = "",
       .about = "A table's topic is this and its name; a query's topic is this alone."},
      {.name = "timestamp.initial", .type = kLong, .otherwise = "", .about = "Begin after this time, in ms; -1: now."},
      {.name = "timestamp.delay.interval.ms",
       .type = kLong,
       .otherwise = "0",
       .about = "How old a row has to be, so that transactions that began earlier can end.",
       .min = 0},
      {.name = "transaction.wait.mode",
       .otherwise = "",
       .about = "With all, new rows wait for the visible transactions that can commit an earlier row. With writers, "
                "only for those that have written the table. With none, such a row can be missed. If unset, all, and "
                "the task fails if it knows that rows can still be missed.",
       .allowed = {"all", "none", "writers"}},
      {.name = "recount.max.rows",
       .type = kInt,
       .otherwise = "50000",
       .about = "How many of a table's last rows are compared with what was delivered; 0 turns this off.",
       .min = 0},
      {.name = "validate.non.null",
       .type = kBoolean,
       .otherwise = "",
       .about = "true: cursor columns must be NOT NULL. false: rows without a cursor value are skipped. If unset, "
                "such a row fails the task."},
      {.name = "transaction.isolation.mode",
       .otherwise = "DEFAULT",
       .about = "The isolation level of queries.",
       .allowed = {"DEFAULT", "READ_UNCOMMITTED", "READ_COMMITTED", "REPEATABLE_READ", "SERIALIZABLE",
                   "SQL_SERVER_SNAPSHOT"}},
      {.name = "query.retry.attempts",
       .type = kInt,
       .otherwise = "-1",
       .about = "Failed queries in a row before the task fails; with -1 or 0, errors.retry.timeout decides.",
       .min = -1},
      {.name = "query.masked",
       .type = kPassword,
       .otherwise = "",
       .about = "Like query, but hidden wherever settings are shown."},
      {.name = "query", .otherwise = "", .about = "A query to read instead of tables."},
      {.name = "query.suffix", .otherwise = "", .about = "What follows each query."},
      {.name = "poll.interval.ms",
       .type = kLong,
       .otherwise = "5000",
       .about = "The interval between polls of a table.",
       .min = 0},
      {.name = "batch.max.rows",
       .type = kInt,
       .otherwise = "1000",
       .about = "Rows that are read at a time; fewer if they exceed 4 MiB.",
       .min = 1},
      {.name = "table.poll.interval.ms",
       .type = kLong,
       .otherwise = "60000",
       .about = "The interval between checks for new tables.",
       .min = 1},
  };
  static const ConfigKeys kKeys = joined_keys({connection_keys(), TableChoice::keys(), kOwn, type_mapping_keys()});
  return kKeys;
}

// For a setting whose allowed words are in the order of the enumerators. Any other value gives the first.
template <typename Enum>
Enum enum_setting(const Config& config, std::string_view name) {
  const ConfigKey& key = *find_by(jdbc_source_keys(), &ConfigKey::name, name);
  const std::string_view* word = find_allowed(key, config.text(name));
  return static_cast<Enum>(word == nullptr ? 0 : word - key.allowed.data());
}

const std::string& query_of(const Config& config) {
  return config.text(config.text("query.masked").empty() ? "query" : "query.masked");
}

std::string isolation_statement(const Config& config, const Dialect& dialect) {
  std::string level = config.text("transaction.isolation.mode");
  std::ranges::replace(level, '_', ' ');
  return level == "DEFAULT" ? "" : dialect.isolation_sql(level);
}

Result<SourceRows::Options> row_options(const Config& config) {
  SourceRows::Options out{.form = enum_setting<TimestampForm>(config, "timestamp.granularity"),
                          .mapping = enum_setting<NumericMapping>(config, "numeric.mapping")};
  if (config.flag("numeric.precision.mapping") && out.mapping == NumericMapping::kNone) {
    out.mapping = NumericMapping::kPrecisionOnly;
  }
  DOHLE_ASSIGN(out.times, TimeRules::of(config));
  return out;
}

// Tables with the same cause share a sentence of the status.
class SharedCauses {
 public:
  void add(const std::string& cause, std::string table) {
    if (!cause.empty()) tables_[cause].push_back(std::move(table));
  }
  void append_to(std::string& text, std::string_view before_tables, std::string_view before_cause) const {
    for (const auto& [cause, tables] : tables_)
      text += fmt::format("{}{} {} {}{}", text.empty() ? "" : ". ", before_tables, fmt::join(tables, ", "), before_cause, cause);
  }

 private:
  std::map<std::string, std::vector<std::string>> tables_;
};

class JdbcSourceTask final : public SourceTask {
 public:
  JdbcSourceTask(TaskContext context, TableChoice choice, SourceRows::Options options)
      : context_(std::move(context)),
        config_(context_.config),
        choice_(std::move(choice)),
        options_(options),
        mode_(enum_setting<SourceMode>(config_, "mode")),
        session_(config_, context_.interruption,
                 [this](const Dialect& dialect) { return isolation_statement(config_, dialect); }),
        database_clock_(context_.clock, options_.times.zone, !config_.text("db.timezone").empty()),
        writers_(context_.clock, enum_setting<TransactionWait>(config_, "transaction.wait.mode"),
                 mode_ >= SourceMode::kTimestamp, poll_interval()) {}

  Result<std::vector<SourceRecord>> poll() override {
    if (bad_row_) return std::vector<SourceRecord>{*bad_row_};
    DOHLE_TRY(session_.connect());
    auto records = read();
    if (records) {
      failures_ = 0;
      hold_back_bad_row(*records);
    }
    if (records || records.error().code == Errc::kWouldBlock || records.error().code == kSourceChanged) return records;
    // An open query starts again after the last row that was returned.
    session_.disconnect();
    expire_identities();  // the next connection may reach another server
    for (auto& [name, reading] : readings_) reading.gate.reset();
    if (open_ != nullptr) open_->read_at.reset();
    open_ = nullptr;
    is_reading_missed_ = false;
    const std::int64_t max_failures = config_.number("query.retry.attempts");
    if (++failures_ < max_failures || max_failures <= 0) return records;
    return fail(Errc::kIo, fmt::format("{} (query.retry.attempts is {})", records.error().message, max_failures));
  }

  void cancel() override { session_.cancel(); }

  SourceHealth health() const override {
    SourceHealth out{.measure_interval = std::chrono::milliseconds(config_.number("poll.interval.ms"))};
    if (!missing_.empty()) out.unknown_because = out.warning = "The database has no table " + missing_ + " yet";
    report_tables(out);
    if (open_ != nullptr || bad_row_ || !out.trouble.empty() || std::ranges::any_of(readings_, has_missed_rows)) {
      out.backlog = Backlog::kSome;
      // The rows that are being read are at most this old.
      if (open_ != nullptr && open_->read_at && !out.lag_ms)
        out.lag_ms = context_.clock.now().ms() - open_->read_at->ms();
      return out;
    }
    if (readings_.empty()) {  // other tasks have all the tables
      out.measure_interval = std::chrono::milliseconds(config_.number("table.poll.interval.ms"));
      out.measured_at = next_look_ + -out.measure_interval;
    }
    for (const auto& [name, reading] : readings_) {
      if (!reading.read_at) return out;
      out.measured_at = std::min(out.measured_at.value_or(*reading.read_at), *reading.read_at);
    }
    const bool may_have_more = std::ranges::any_of(readings_, [](const auto& entry) { return entry.second.had_rows; });
    if (!may_have_more || config_.text("query.suffix").empty()) out.backlog = Backlog::kNone;
    return out;
  }

 private:
  static constexpr std::size_t kMaxPartBytes = std::size_t{4} << 20U;

  struct Reading {
    SourceTable table;  // without a name: the query
    SourceRows rows;
    CommitGate gate;
    DeliveredWindow delivered;
    SqlRows::Column time_column = {};  // in the timestamp modes
    bool is_column_expired = false;
    IdentifiedSource source = {};
    TableIdentity row_identity{};  // in mode=incrementing
    TimestampIdentity time_identity{};
    std::optional<std::string> stored_identity = {};  // nothing: there is no offset yet
    runtime::MonotonicTime due = {};
    std::optional<runtime::MonotonicTime> read_at = {};  // when the last query ended
    bool had_rows = false;                               // in that query; with a query.suffix, there may be more
    runtime::MonotonicTime next_recount = {};
    std::string recount_error = {};

    [[nodiscard]] std::string label() const { return table.name.empty() ? "the query" : table.full_name(); }
  };

  static bool has_missed_rows(const std::pair<const std::string, Reading>& entry) {
    return entry.second.delivered.missed().count > 0;
  }

  void report_tables(SourceHealth& out) const {
    SharedCauses risks;
    SharedCauses times;
    SharedCauses unchecked;
    SharedCauses waits;
    for (const auto& [name, reading] : readings_) {
      const std::string cause = reading.gate.waits_for();
      risks.add(reading.gate.risk(), reading.label());
      times.add(time_warning(reading), reading.label());
      unchecked.add(reading.recount_error, reading.label());
      waits.add(cause, reading.label());
      const std::int64_t lag_ms = reading.gate.newest().lag_ms() + (&reading == open_ ? unread_ms(reading) : 0);
      if (lag_ms > out.lag_ms.value_or(0)) out.lag_ms = lag_ms;
      if (!reading.delivered.may_lack_older_rows()) continue;
      out.incomplete_because +=
          (out.incomplete_because.empty() ? "" : ". ") + older_rows_text(reading.label(), reading.rows);
    }
    risks.append_to(out.warning, "Rows of", "that commit late can be missed: ");
    times.append_to(out.warning, "The timestamps of", "");
    unchecked.append_to(out.warning, "Missed rows of", "cannot be detected, because the recount failed: ");
    waits.append_to(out.trouble, "New rows of", "wait for ");
    // The status has one reason, and a wait takes precedence.
    if (!out.trouble.empty() && !out.incomplete_because.empty())
      out.warning += (out.warning.empty() ? "" : ". ") + out.incomplete_because;
  }

  std::string time_warning(const Reading& reading) const {
    const bool uses_zone = std::ranges::count(reading.rows.query().instants, reading.time_column.name) == 0;
    if (reading.time_column.type != SqlType::kDate) return reading.gate.newest().warning(uses_zone);
    return "are dates, so a day's rows are read when it has ended; use a column with the time of day, or "
           "mode=incrementing if rows are never updated";
  }

  // From the row that was read last to the newest one.
  std::int64_t unread_ms(const Reading& reading) const {
    const auto& read = reading.rows.position().timestamp_micros;
    if (!read || !reading.had_rows || reading.gate.candidate() == kBeforeAllRows) return 0;
    return (reading.gate.candidate().micros - zone_of(reading.time_column).local_of(*read)) / 1000;
  }

  // A row that will fail the task comes alone, after the offsets of the rows before it are stored.
  void hold_back_bad_row(std::vector<SourceRecord>& records) {
    if (config_.is("errors.tolerance", "all")) return;
    const auto bad = std::ranges::find_if(records, [](const SourceRecord& record) { return record.error.has_value(); });
    if (bad == records.end()) return;
    bad_row_ = std::move(*bad);
    records.erase(bad, records.end());
  }

  Result<std::vector<SourceRecord>> read() {
    if (open_ == nullptr) {
      if (const runtime::MonotonicTime start = context_.clock.now(); start >= next_look_) {
        expire_identities();
        DOHLE_TRY(query_of(config_).empty() ? refresh_tables() : refresh_query());
        next_look_ = start + std::chrono::milliseconds(config_.number("table.poll.interval.ms"));
      }
      const runtime::MonotonicTime now = context_.clock.now();
      // After a first poll, which verifies that the table is still the same.
      for (auto& entry : readings_) {
        if (has_missed_rows(entry) && entry.second.read_at) return open_missed(entry.second);
      }
      if (Reading* const due = failures_ == 0 ? due_for_recount(now) : nullptr) return run_recount(*due);
      const auto next = std::ranges::min_element(readings_, {}, [](const auto& entry) { return entry.second.due; });
      if (next == readings_.end() || next->second.due > now) {
        const runtime::Duration until = next == readings_.end() ? std::chrono::seconds(1) : next->second.due - now;
        static_cast<void>(context_.interruption.wait(std::min<runtime::Duration>(until, std::chrono::seconds(1))));
        return {};
      }
      DOHLE_TRY(open(next->second));
      if (open_ == nullptr) return changed_identity(next->second);
    }
    const auto max_rows = static_cast<std::size_t>(config_.number("batch.max.rows"));
    DOHLE_ASSIGN(SqlPart part, session_.database().fetch_part(max_rows, kMaxPartBytes));
    DOHLE_TRY(check_instants(*open_, part.rows));
    if (is_reading_missed_) return read_missed(part);
    // Before the position moves, so that these rows are read again after a failure.
    if (part.is_last && (open_->had_rows || part.rows.size() > 0))
      DOHLE_TRY(open_->row_identity.verify_result(session_.database(), open_->source, current_query(*open_)));
    mark_instants(part.rows, open_->table);
    DOHLE_ASSIGN(std::vector<SourceRecord> out, 
                 open_->rows.convert(part, mode_ == SourceMode::kBulk ? nullptr : &open_->delivered));
    add_identity(*open_, part.rows, out);
    // A bulk source has no position. This offset keeps its schemas if its tracked topics are reset.
    if (mode_ == SourceMode::kBulk && !out.empty() && !std::exchange(open_->stored_identity, ""))
      out.back().offset = object({{kLosslessMark, open_->rows.is_lossless()}});
    if (part.rows.size() > 0) open_->had_rows = true;
    if (mode_ >= SourceMode::kTimestamp && part.rows.size() > 0)
      open_->time_column = time_column_in(part.rows, open_->rows.query());
    if (part.is_last) end_poll(*std::exchange(open_, nullptr));
    return out;
  }

  // A bulk query runs as it is written, so no column can be appended to it.
  Result<> find_instants(Reading& reading) {
    const bool is_verbatim = mode_ == SourceMode::kBulk && reading.table.name.empty();
    if (!config_.text("db.timezone").empty()) return {};
    DOHLE_ASSIGN(has_local_session_, has_local_session(session_.database()));
    std::vector<std::string> columns;
    if (has_local_session_ && !is_verbatim && reading.rows.is_lossless()) {
      DOHLE_ASSIGN(columns, session_zone_columns(session_.database(), current_query(reading).from));
    }
    reading.rows.set_instants(std::move(columns));
    return {};
  }

  Result<> check_instants(const Reading& reading, const SqlRows& rows) const {
    if (!has_local_session_) return {};
    for (const SqlRows::Column& column : rows.columns()) {
      if (column.is_in_session_zone && std::ranges::count(reading.rows.query().instants, column.name) == 0)
        return fail(unknown_session_zone(reading.label(), column.name));
    }
    return {};
  }

  Result<std::vector<SourceRecord>> open_missed(Reading& reading) {
    DOHLE_TRY(find_instants(reading));
    const auto [sql, parameters] = missed_rows_query(current_query(reading), reading.delivered.missed(),
                                                     zone_of(reading.time_column), session_.dialect());
    DOHLE_TRY(session_.database().open(sql, parameters));
    open_ = &reading;
    is_reading_missed_ = true;
    return {};
  }

  // The stored offset lists the missed rows until all of them are in the topic.
  Result<std::vector<SourceRecord>> read_missed(SqlPart& part) {
    mark_instants(part.rows, open_->table);
    DOHLE_ASSIGN(std::vector<SourceRecord> out, open_->rows.convert_missed(part.rows, open_->delivered));
    if (!part.is_last) return out;
    Reading& reading = *std::exchange(open_, nullptr);
    is_reading_missed_ = false;
    reading.delivered.forget_missed();
    export_missed_rows(reading);
    std::ranges::move(changed_identity(reading), std::back_inserter(out));
    return out;
  }

  void end_poll(Reading& reading) const {
    reading.read_at = context_.clock.now();
    reading.due = reading.gate.next_call();
    if (reading.had_rows) reading.due = std::min(reading.due, *reading.read_at + poll_interval());
  }

  runtime::Duration poll_interval() const { return runtime::from_ms(config_.number("poll.interval.ms")); }

  void add_identity(Reading& reading, const SqlRows& rows, std::vector<SourceRecord>& out) const {
    const SourcePosition& position = reading.rows.position();
    if (position == SourcePosition() || mode_ == SourceMode::kBulk || (out.empty() && !reading.stored_identity)) return;
    const bool is_incrementing = mode_ == SourceMode::kIncrementing;
    if (is_incrementing && !position.incrementing) return;
    if (is_incrementing && rows.size() > 0) reading.row_identity.advance(rows, *position.incrementing);
    const std::string text = (is_incrementing ? reading.row_identity.text() : reading.time_identity.text()) +
                             window_text(reading.delivered, zone_of(reading.time_column), position);
    if (std::exchange(reading.stored_identity, text) == text && out.empty()) return;
    if (out.empty()) out.push_back({.partition = reading.rows.partition(), .offset = reading.rows.offset(), .topic = ""});
    out.back().offset.as<Value::Map>()->push_back({kSourceIdentity, text});
  }

  // A record with only an offset, if the stored one is outdated. An identity is stored only after it was verified.
  std::vector<SourceRecord> changed_identity(Reading& reading) const {
    std::vector<SourceRecord> out;
    if (reading.read_at) add_identity(reading, {}, out);
    return out;
  }

  bool has_position(const SourcePosition& position) const {
    return mode_ == SourceMode::kIncrementing ? position.incrementing.has_value() : position.timestamp_micros.has_value();
  }

  Reading* due_for_recount(runtime::MonotonicTime now) {
    if (now < next_recount_ || mode_ == SourceMode::kBulk || config_.number("recount.max.rows") == 0) return nullptr;
    Reading* due = nullptr;
    for (auto& [name, reading] : readings_) {
      if (!reading.read_at || !has_position(reading.rows.position()) || reading.next_recount > now) continue;
      if (due == nullptr || reading.next_recount < due->next_recount) due = &reading;
    }
    return due;
  }

  Result<std::vector<SourceRecord>> run_recount(Reading& reading) {
    constexpr int kPausePerRecountTime = 100;
    constexpr runtime::Duration kMaxPause = std::chrono::minutes(10);
    constexpr runtime::Duration kMinInterval = std::chrono::seconds(5);
    const runtime::MonotonicTime start = context_.clock.now();
    const Result<> done =
        recount(session_.database(), reading.table, reading.rows, zone_of(reading.time_column), reading.delivered);
    const runtime::MonotonicTime end = context_.clock.now();
    next_recount_ = end + std::min<runtime::Duration>(kPausePerRecountTime * (end - start), kMaxPause);
    reading.next_recount = end + std::max<runtime::Duration>(2 * poll_interval(), kMinInterval);
    reading.recount_error = done ? "" : done.error().message;
    if (!done && !is_rejected_statement(done.error())) return fail(done.error());
    if (const std::int64_t missed = reading.delivered.missed().count; missed > 0) {
      log::info("connect", "Connector {}: reading {} rows of {} that appeared after later rows had been read",
                config_.text("name"), missed, reading.label());
    }
    return changed_identity(reading);
  }

  void export_missed_rows(const Reading& reading) const {
    if (context_.sensors == nullptr || mode_ == SourceMode::kBulk) return;
    context_.sensors->record(Sensor::kMissedRows, reading.delivered.may_lack_older_rows() ? 1 : 0,
                             prometheus::label_text({{"connector", config_.text("name")},
                                                     {"task", std::to_string(context_.task)},
                                                     {"table", reading.table.full_name()}}));
  }

  void expire_identities() {
    writers_.expire();
    database_clock_.expire();
    for (auto& [name, reading] : readings_) {
      reading.row_identity.expire();
      reading.time_identity.expire();
      reading.gate.expire();
      reading.is_column_expired = true;
    }
  }

  Result<> refresh_query() {
    DOHLE_TRY(check_query_zones(session_.database(), query_of(config_)));
    if (readings_.empty()) DOHLE_TRY(add({}));
    if (mode_ == SourceMode::kBulk) return {};
    // A user who may not list tables still has the identity of the server.
    auto tables = list_tables(session_.database(), config_);
    if (!tables && is_worth_another_try(tables.error())) return fail(tables.error());
    readings_.begin()->second.source =
        query_source(query_of(config_), std::move(tables).value_or(std::vector<SourceTable>()));
    return {};
  }

  Result<> refresh_tables() {
    DOHLE_ASSIGN(std::vector<SourceTable> tables, list_tables(session_.database(), config_));
    DOHLE_ASSIGN(tables, choice_.choose(std::move(tables)));
    std::erase_if(readings_, [&](const auto& entry) { return !find_by(tables, &SourceTable::full_name, entry.first); });
    const std::string missing = fmt::format("{}", fmt::join(choice_.missing(tables), ", "));
    // Retriable, so that the task's status shows what it waits for.
    if (tables.empty()) {
      return fail(Errc::kWouldBlock,
                  "the database has no table " + (missing.empty() ? "that matches the settings" : missing) + " yet");
    }
    if (std::exchange(missing_, missing) != missing && !missing.empty() && context_.task == 0) {
      log::warn("connect", "Connector {}: the database has no table {} yet", config_.text("name"), missing);
    }
    for (SourceTable& table : tables) {
      const std::string name = table.full_name();
      if (crc32c(as_bytes(name)) % context_.tasks != context_.task) continue;
      if (!readings_.contains(name)) {
        DOHLE_TRY(read_columns(session_.database(), table));
        DOHLE_TRY(add(std::move(table)));
      } else if (mode_ != SourceMode::kBulk) {
        DOHLE_TRY(read_columns(session_.database(), readings_.at(name).table));
      }
      DOHLE_TRY(check_cursor_columns(readings_.at(name)));
    }
    return {};
  }

  // No query finds a row without a cursor value.
  Result<> check_cursor_columns(const Reading& reading) {
    if (config_.is("validate.non.null", "false")) return {};
    const SourceQuery& query = reading.rows.query();
    if (query.has_incrementing()) DOHLE_TRY(check_not_null(reading, {query.incrementing}));
    return mode_ >= SourceMode::kTimestamp ? check_not_null(reading, query.timestamps) : Result<>();
  }

  // Each row needs a value in one of `columns`.
  Result<> check_not_null(const Reading& reading, const std::vector<std::string>& columns) {
    const Dialect& dialect = session_.dialect();
    for (const std::string& known : reading.table.not_null) {
      if (std::ranges::any_of(columns, [&](const std::string& name) { return dialect.same_name(name, known); }))
        return {};
    }
    if (!config_.flag("validate.non.null")) {
      const auto is_null = [&](std::size_t i) { return dialect.quoted(columns[i]) + " IS NULL"; };
      DOHLE_ASSIGN(const SqlRows found, session_.database().run(dialect.any_row(
                                            reading.table.from, joined(0, columns.size(), " AND ", is_null))));
      if (found.size() == 0) return {};
    }
    return fail(Errc::kInvalidConfig,
                fmt::format("the cursor column {} of {} {}; validate.non.null=false skips rows without a value",
                            fmt::join(columns, ", "), reading.table.full_name(),
                            config_.flag("validate.non.null") ? "is nullable" : "is NULL in a row"));
  }

  Result<SourceQuery> query_for(const SourceTable& table) const {
    const Dialect& dialect = session_.dialect();
    const bool is_query = table.name.empty();
    const std::string text = &dialect == &postgres_dialect() ? unescape_pgjdbc(query_of(config_)) : query_of(config_);
    SourceQuery out{.from = is_query ? subquery(text, dialect.traits()) : table.from,
                    .mode = mode_,
                    .incrementing = choice_.incrementing_column(table),
                    .timestamps = choice_.timestamp_columns(table),
                    .delay_ms = runtime::from_ms(config_.number("timestamp.delay.interval.ms")).ms(),
                    .suffix = config_.text("query.suffix"),
                    .statement = is_query ? bare_query(text) : ""};
    if (mode_ >= SourceMode::kTimestamp && out.timestamps.empty()) {
      return fail(Errc::kInvalidConfig,
                  "timestamp.columns.mapping has no columns for " + (is_query ? "a query" : table.full_name()));
    }
    if (config_.is("quote.sql.identifiers", "never")) {
      out.incrementing = dialect.unquoted(out.incrementing);
      for (std::string& name : out.timestamps) name = dialect.unquoted(name);
    }
    if (out.incrementing.empty() && out.has_incrementing()) {
      if (table.counted.size() != 1) {
        return fail(Errc::kInvalidConfig,
                    fmt::format("{} has {} auto-increment columns: name one in incrementing.column.name",
                                table.full_name(), table.counted.size()));
      }
      out.incrementing = table.counted.front();
    }
    return out;
  }

  Result<> add(SourceTable table) {
    const bool is_query = table.name.empty();
    DOHLE_ASSIGN(SourceQuery query, query_for(table));
    const std::string catalog = table.catalog.empty() ? "" : table.catalog + ".";
    SourceRows::Origin origin{.table = table.name,
                              .topic = config_.text("topic.prefix") + table.name,
                              .partition = is_query
                                               ? object({{"query", "query"}})
                                               : object({{"protocol", "1"}, {"table", catalog + table.full_name()}}),
                              .not_null = table.not_null};
    if (const auto valid = validate_topic_name(origin.topic); !valid && config_.text("transforms").empty()) {
      return fail(Errc::kInvalidConfig,
                  fmt::format("'{}' cannot be a topic: {}. A RegexRouter in transforms gives it another name",
                              origin.topic, valid.error().message));
    }
    Value offset = context_.stored_offset(origin.partition);
    // Old versions of Confluent's connector stored offsets under the table's bare name.
    if (offset.is_null() && !is_query) offset = context_.stored_offset(object({{"table", table.name}}));
    SourcePosition position = SourcePosition::from(offset);
    DOHLE_ASSIGN(SqlRows::Column column, time_column(query, table));
    const std::string_view stored = offset.text_at(kSourceIdentity);
    std::optional<StoredWindow> window = resume_window(stored, zone_of(column), position);
    // The window of another mode has other values.
    if (position.timestamp_micros.has_value() != (mode_ >= SourceMode::kTimestamp) ||
        position.incrementing.has_value() != query.has_incrementing()) {
      window.reset();
    }
    if (mode_ >= SourceMode::kTimestamp && !position.timestamp_micros && !config_.text("timestamp.initial").empty()) {
      DOHLE_ASSIGN(position.timestamp_micros, initial_time(query, column));
      window = StoredWindow{.start = CursorValue::end_of(*position.timestamp_micros)};
    }
    const CursorValue start{mode_ == SourceMode::kIncrementing ? 0 : position.cursor().micros,
                            position.incrementing.value_or(INT64_MAX)};
    const auto max_recounted = static_cast<std::size_t>(config_.number("recount.max.rows"));
    const std::string name = table.full_name();
    SourceRows::Options options = options_;
    const bool is_lossless = has_lossless_schemas(context_, offset, origin.topic);
    if (config_.text("timestamp.granularity").empty())
      options.form = is_lossless ? TimestampForm::kLossless : TimestampForm::kCheckedLogical;
    readings_.emplace(name, Reading{std::move(table),
                                    {options, std::move(origin), std::move(query), position, session_.dialect()},
                                    {context_.clock, writers_, poll_interval()},
                                    {max_recounted, has_position(position) ? start : kBeforeAllRows, window},
                                    std::move(column)});
    Reading& reading = readings_.at(name);
    reading.source = {"the table " + name, {reading.table}};
    if (!offset.is_null()) reading.stored_identity = stored;
    const std::string_view identity = stored.substr(0, stored.find(kWindowSeparator));
    reading.row_identity = TableIdentity(identity);
    reading.time_identity = TimestampIdentity(identity);
    export_missed_rows(reading);
    return {};
  }

  // timestamp.initial=-1 starts after the newest row, because the column may be behind the database's clock.
  Result<std::int64_t> initial_time(const SourceQuery& query, const SqlRows::Column& column) {
    const std::int64_t initial = config_.number("timestamp.initial");
    if (initial != -1) {
      if (is_in_calendar(initial)) return initial * 1000;
      return fail(Errc::kInvalidConfig, "timestamp.initial is out of range; it is in milliseconds");
    }
    DOHLE_ASSIGN(const ZoneTimes times, database_clock_.times_for(session_.database(), column));
    const CursorPoll poll{query, {.incrementing = std::nullopt, .timestamp_micros = times.earliest_anywhere()}};
    DOHLE_ASSIGN(const auto newest, read_newest_time(session_.database(), poll, times.zones[times.assumed].now));
    return zone_of(column).moment_of(newest ? newest->micros : times.earliest_anywhere());
  }

  Result<SqlRows::Column> time_column(const SourceQuery& query, const SourceTable& table) {
    if (mode_ < SourceMode::kTimestamp) return SqlRows::Column();
    DOHLE_ASSIGN(SqlRows none, session_.database().run("SELECT * FROM " + query.from + " WHERE 1 = 0"));
    mark_instants(none, table);
    return time_column_in(none, query);
  }

  SqlRows::Column time_column_in(const SqlRows& rows, const SourceQuery& query) const {
    const auto at = std::ranges::find_if(rows.columns(), [&](const SqlRows::Column& column) {
      return session_.dialect().same_name(column.name, query.timestamps.front());
    });
    return at == rows.columns().end() ? SqlRows::Column() : *at;
  }

  // Converts between the column's values and the times in offsets.
  TimeZone zone_of(const SqlRows::Column& column) const {
    return column.is_local || column.is_in_session_zone ? options_.times.zone : TimeZone();
  }

  static SourceQuery current_query(const Reading& reading) {
    SourceQuery query = reading.rows.query();
    if (!reading.table.name.empty()) query.from = reading.table.from;
    return query;
  }

  Result<CursorPoll> next_poll(Reading& reading) {
    // Such a query lists the columns, and must not miss a new one.
    if (!reading.table.utc_columns.empty()) DOHLE_TRY(read_columns(session_.database(), reading.table));
    CursorPoll poll{current_query(reading), reading.rows.position()};
    if (mode_ < SourceMode::kTimestamp) return poll;
    if (std::exchange(reading.is_column_expired, false)) {
      DOHLE_ASSIGN(reading.time_column, time_column(poll.query, reading.table));
    }
    const TimeZone zone = zone_of(reading.time_column);
    const std::int64_t now = context_.clock.wall_ms() * 1000;
    if (!zone.is_utc() && reading.time_column.is_local) poll.query.zone_offset_ms = (zone.local_of(now) - now) / 1000;
    poll.position = poll.position.in_zone(zone);
    poll.is_date = reading.time_column.type == SqlType::kDate;
    DOHLE_ASSIGN(poll.times, database_clock_.times_for(session_.database(), reading.time_column));
    return poll;
  }

  // Leaves open_ null if there are no new rows, or if they have to wait.
  Result<> open(Reading& reading) {
    DOHLE_ASSIGN(CursorPoll poll, next_poll(reading));
    Admission admission{};
    do {  // a retry must reach the query, because a poll without an error counts as a recovery
      DOHLE_ASSIGN(admission, reading.gate.admit(session_.database(), reading.source, poll));
    } while (failures_ > 0 && admission == Admission::kPostponed && reading.gate.awaits_list() &&
             !context_.interruption.wait(std::max(reading.gate.next_call() - context_.clock.now(), runtime::Duration(0))));
    const SourceQuery& query = poll.query;
    const SourcePosition& position = poll.position;
    if (const std::string& risk = reading.gate.risk(); !risk.empty() && config_.text("transaction.wait.mode").empty()) {
      return fail(Errc::kInvalidConfig, fmt::format("Rows of {} that commit late can be missed: {}. To accept that, set "
                                                    "transaction.wait.mode=all explicitly", reading.label(), risk));
    }
    if (admission == Admission::kPostponed) {
      reading.due = reading.gate.next_call();
      return {};
    }
    if (mode_ == SourceMode::kIncrementing) {
      DOHLE_TRY(reading.row_identity.verify(session_.database(), reading.source, query, position.incrementing));
    } else if (mode_ != SourceMode::kBulk) {
      DOHLE_TRY(reading.time_identity.verify(session_.database(), reading.source, query, position.timestamp_micros,
                                             context_.clock));
    }
    reading.had_rows = false;
    if (admission == Admission::kNoRows) {
      end_poll(reading);
      return {};
    }
    DOHLE_TRY(find_instants(reading));
    poll.query.instants = reading.rows.query().instants;
    const auto [sql, parameters] = query.after(position, session_.dialect());
    DOHLE_TRY(session_.database().open(sql, parameters));
    open_ = &reading;
    return {};
  }

  TaskContext context_;
  const Config& config_;
  TableChoice choice_;
  SourceRows::Options options_;
  SourceMode mode_;
  DatabaseSession session_;
  DatabaseClock database_clock_;
  TableWriters writers_;
  std::map<std::string, Reading> readings_;  // by the tables' full names
  runtime::MonotonicTime next_look_;
  runtime::MonotonicTime next_recount_;  // of any table
  std::string missing_;      // the tables last reported as missing
  Reading* open_ = nullptr;  // the one whose query is open
  bool is_reading_missed_ = false;  // that query is for missed rows
  bool has_local_session_ = false;  // for that query, while db.timezone is unset
  std::optional<SourceRecord> bad_row_;
  std::int64_t failures_ = 0;
};

// Tables that do not exist yet are no error: the task waits for them.
ConfigErrors check_database(const Config& config, const TableChoice& choice) {
  auto database = connect_for_validation(config);
  if (!database) return {{"connection.url", database.error().message}};
  if (config.is("transaction.isolation.mode", "SQL_SERVER_SNAPSHOT") &&
      &(*database)->dialect() != &sql_server_dialect()) {
    return {{"transaction.isolation.mode", "transaction.isolation.mode=SQL_SERVER_SNAPSHOT needs SQL Server"}};
  }
  if (!query_of(config).empty()) return {};
  auto tables = list_tables(**database, config);
  if (!tables) return {{"connection.url", tables.error().message}};
  if (const auto chosen = choice.choose(std::move(*tables)); !chosen)
    return {{"table.whitelist", chosen.error().message}};
  return {};
}

ConfigErrors check_source(const Config& config) {
  const auto choice = TableChoice::of(config);
  if (!choice) return {choice.error()};
  ConfigErrors out;
  const SourceMode mode = enum_setting<SourceMode>(config, "mode");
  if (mode >= SourceMode::kTimestamp && config.list("timestamp.column.name").empty() &&
      config.list("timestamp.columns.mapping").empty()) {
    out.push_back(
        {"timestamp.column.name", "timestamp.column.name is missing, which mode " + config.text("mode") + " needs"});
  }
  const bool has_query = !query_of(config).empty();
  if (!config.text("query").empty() && !config.text("query.masked").empty()) {
    out.push_back({"query.masked", "query and query.masked cannot both be set"});
  }
  if (has_query && (!config.list("table.whitelist").empty() || !config.list("table.include.list").empty()))
    out.push_back({"query", "set either query or table.whitelist, not both"});
  if (has_query && config.text("topic.prefix").empty()) {
    out.push_back({"topic.prefix", "topic.prefix is missing, which is the topic of a query"});
  }
  if (has_query && mode != SourceMode::kBulk && mode != SourceMode::kTimestamp &&
      config.text("incrementing.column.name").empty()) {
    out.push_back({"incrementing.column.name", "incrementing.column.name is missing, which a query needs"});
  }
  if (const auto zone = TimeZone::of(config); !zone) out.push_back({"db.timezone", zone.error().message});
  return out.empty() ? check_database(config, *choice) : out;
}

}  // namespace

Plugin jdbc_source() {
  return {.class_name = "io.confluent.connect.jdbc.JdbcSourceConnector",
          .is_source = true,
          .keys = jdbc_source_keys,
          .check = check_source,
          .check_offline = check_connection_url,
          .tasks =
              [](const Config& config, std::size_t most) {
                if (!query_of(config).empty()) return std::size_t{1};
                const std::size_t tables = config.list("table.whitelist").size();
                return tables == 0 ? most : std::min(most, tables);
              },
          .make_source = [](TaskContext context) -> Result<std::unique_ptr<SourceTask>> {
            DOHLE_ASSIGN(const SourceRows::Options options, row_options(context.config));
            auto choice = TableChoice::of(context.config);
            if (!choice) return fail(Errc::kInvalidConfig, choice.error().why);
            return std::make_unique<JdbcSourceTask>(std::move(context), std::move(*choice), options);
          },
          .permit = permit_files,
          .takes_key = is_driver_property};
}

}  // namespace dohle::connect
