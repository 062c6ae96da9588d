#include <algorithm>
#include <chrono>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <span>
#include <string_view>
#include <utility>

#include <base/ascii.h>
#include <base/property_lists.h>
#include <fmt/format.h>

#include "api/joined_keys.h"
#include "connectors/jdbc/database_clock.h"
#include "connectors/jdbc/database_session.h"
#include "connectors/jdbc/jdbc_connectors.h"
#include "connectors/jdbc/sink_table.h"
#include "sql/url/jdbc_url.h"

namespace dohle::connect {
namespace {

using enum KeyType;

ConfigKeys table_writing_keys() {
  return {
      insert_mode_key(),
      unavailable_values_key(),
      {.name = "pk.mode",
       .otherwise = "none",
       .about = "Where the primary key comes from: topic, partition and offset, the record's key, or its value.",
       .allowed = {"none", "kafka", "record_key", "record_value"}},
      {.name = "pk.fields", .type = kList, .otherwise = "", .about = "The fields of the primary key; otherwise all."},
      {.name = "fields.whitelist",
       .type = kList,
       .otherwise = "",
       .about = "The fields of the value that are written."},
      {.name = "table.name.format",
       .otherwise = "${topic}",
       .about = "The table's name, perhaps with its schema and a dot."},
      {.name = "auto.create", .type = kBoolean, .otherwise = "false", .about = "Whether a missing table is created."},
      {.name = "auto.evolve", .type = kBoolean, .otherwise = "false", .about = "Whether missing columns are added."},
      {.name = "delete.enabled",
       .type = kBoolean,
       .otherwise = "false",
       .about = "Whether a record without a value deletes its row; needs pk.mode=record_key."},
      {.name = "batch.size", .type = kInt, .otherwise = "3000", .about = "The most rows in one statement.", .min = 0},
      {.name = "table.types",
       .type = kList,
       .otherwise = "",
       .about = "The types of tables that may be written: TABLE, PARTITIONED TABLE, VIEW; if unset, all."},
      {.name = "max.retries",
       .type = kInt,
       .otherwise = "",
       .about = "Retries of a transient error before the task fails; if unset, errors.retry.timeout decides.",
       .min = 0},
      {.name = "retry.backoff.ms",
       .type = kInt,
       .otherwise = "",
       .about = "The shortest pause before a retry; 3000 if only max.retries is set.",
       .min = 0},
      {.name = "replace.null.with.default",
       .type = kBoolean,
       .otherwise = "",
       .about = "Whether a null field is written as its default value; if unset, only to a NOT NULL column."},
      {.name = "date.timezone",
       .otherwise = "UTC",
       .about = "With DB_TIMEZONE, a date moves to the previous day if db.timezone is west of UTC.",
       .allowed = {"UTC", "DB_TIMEZONE"}},
      {.name = "timestamp.fields.list",
       .type = kList,
       .otherwise = "",
       .about = "INT64 and STRING fields that count from 1970 and are written as timestamps."},
      {.name = "timestamp.precision.mode",
       .otherwise = "microseconds",
       .about = "The unit of those fields.",
       .allowed = {"microseconds", "nanoseconds"}},
      {.name = "string.output.value.column.name",
       .otherwise = "record_value",
       .about = "The column for a record value that is a string."},
      {.name = "trim.sensitive.log",
       .type = kBoolean,
       .otherwise = "false",
       .about = "Whether the database's message about a rejected row, which may quote values, is withheld."},
  };
}

const ConfigKeys& jdbc_sink_keys() {
  static const ConfigKey kHoldLock{.name = "mssql.use.merge.holdlock",
                                   .type = kBoolean,
                                   .otherwise = "true",
                                   .about = "Whether an upsert in SQL Server locks the key's range."};
  static const ConfigKeys kKeys =
      joined_keys({connection_keys(), {kHoldLock}, sink_vendor_keys(), table_writing_keys()});
  return kKeys;
}

class JdbcSinkTask final : public SinkTask {
 public:
  JdbcSinkTask(const TaskContext& context, Config config, SinkOptions options)
      : config_(std::move(config)),
        clock_(context.clock),
        interruption_(context.interruption),
        options_(std::move(options)),
        session_(config_, interruption_, [this](const Dialect& dialect) {
          return options_.key == KeyMode::kNone ? "" : dialect.keep_zero_keys_sql();
        }) {}

  Result<> put(const std::vector<SinkRecord>& records) override {
    Result<> done = attempt(records, Grouping::kMultiRow);
    // What fails as a multi-row statement may work row by row: keys that only the database sees as equal, the size of a
    // packet. The table may also have changed.
    if (!done && done.error().code == Errc::kMalformed) done = attempt(records, Grouping::kRowByRow);
    if (!done && is_worth_another_try(done.error())) return before_retry(done.error());
    retries_ = 0;
    if (done) applied_.erase(applied_.begin(), applied_.begin() + static_cast<std::ptrdiff_t>(applied_in_put_));
    return done;
  }

  void cancel() override { session_.cancel(); }
  [[nodiscard]] bool needs_timestamp_order() const override {
    return options_.insert != InsertMode::kInsert || options_.deletes;
  }

 private:
  enum class Grouping : std::uint8_t { kMultiRow, kRowByRow };
  static constexpr std::int64_t kMaxParameters = 65'535;
  static constexpr std::size_t kMaxStatementBytes = std::size_t{1} << 20U;
  static constexpr std::size_t kMaxTables = 1000;
  // Values are checked against the columns' types, which ALTER TABLE can change at any time.
  static constexpr runtime::Duration kMaxTableAge = std::chrono::seconds(1);

  Result<> before_retry(const Error& error) {
    const bool is_limited = !config_.text("max.retries").empty();
    if (is_limited && retries_++ >= config_.number("max.retries")) {
      return fail(Errc::kIo, fmt::format("{} (max.retries is {})", error.message, config_.text("max.retries")));
    }
    const std::int64_t pause_ms =
        is_limited && config_.text("retry.backoff.ms").empty() ? 3000 : config_.number("retry.backoff.ms");
    if (pause_ms > 0) static_cast<void>(interruption_.wait(std::chrono::milliseconds(pause_ms)));
    return fail(error);
  }

  Result<> attempt(const std::vector<SinkRecord>& records, Grouping grouping) {
    DOHLE_TRY(session_.connect());
    Result<> done = write(records, grouping);
    if (done) return done;
    tables_.clear();  // somebody may have changed them
    checked_.clear();
    if (is_worth_another_try(done.error()) || !roll_back()) session_.disconnect();
    return done;
  }

  bool roll_back() { return !std::exchange(is_in_transaction_, false) || session_.database().roll_back().has_value(); }

  // One transaction. Tables are created and altered before it: in MariaDB that would end it.
  Result<> write(std::span<const SinkRecord> records, Grouping grouping) {
    is_in_transaction_ = false;
    applied_in_put_ = 0;
    batch_ = records;
    if (const auto now = clock_.now(); tables_.size() >= kMaxTables || now - tables_read_ >= kMaxTableAge) {
      tables_.clear();
      tables_read_ = now;
    }
    std::vector<const SinkTable*> tables;
    tables.reserve(records.size());
    for (const SinkRecord& record : records) {
      const bool is_same = !tables.empty() && tables.back()->fits(record);
      DOHLE_ASSIGN(const SinkTable* table, is_same ? tables.back() : table_of(record));
      tables.push_back(table);
    }
    DOHLE_TRY(session_.database().begin());
    is_in_transaction_ = true;
    for (std::size_t first = 0, end = 0; first < records.size(); first = end) {
      while (end < records.size() && tables[end] == tables[first]) ++end;
      // A table is missing only for deletes.
      if (!tables[first]->is_there()) continue;
      DOHLE_TRY(write_run(*tables[first], records.subspan(first, end - first), grouping));
    }
    if (const auto committed = session_.database().commit(); !committed) return fail(concealed(committed.error()));
    return {};
  }

  Result<> write_run(const SinkTable& table, std::span<const SinkRecord> records, Grouping grouping) {
    const bool needs_utc = table.needs_utc_session();
    if (needs_utc) DOHLE_TRY(session_.database().execute("SET @dohle_zone = @@time_zone, time_zone = '+00:00'"));
    Result<> done = without_rollback_.contains(table.name()) ? write_once(table, records) : write_rows(table, records, grouping);
    if (needs_utc && (done || !is_worth_another_try(done.error())))
      DOHLE_TRY(session_.database().execute("SET time_zone = @dohle_zone"));
    return done;
  }

  // MyISAM and Aria keep what a failed put() has written. Its records come again in the same order, together or one by
  // one, and those that were written are skipped.
  Result<> write_once(const SinkTable& table, std::span<const SinkRecord> records) {
    for (const SinkRecord& record : records) {
      const SinkRecord* const known = applied_in_put_ < applied_.size() ? &applied_[applied_in_put_] : nullptr;
      const bool is_applied = known != nullptr && known->topic == record.topic &&
                              known->partition == record.partition && known->offset == record.offset &&
                              known->key.value == record.key.value && known->value.value == record.value.value;
      if (!is_applied) {
        applied_.resize(applied_in_put_);
        DOHLE_TRY(write_rows(table, {&record, 1}, Grouping::kRowByRow));
        applied_.push_back(record);
      }
      ++applied_in_put_;
    }
    return {};
  }

  // Every record is applied, in order: an intermediate value may free a unique value or fire a trigger.
  Result<> write_rows(const SinkTable& table, std::span<const SinkRecord> records, Grouping grouping) {
    // Not TRUNCATE, which would end the transaction in MariaDB.
    if (table.truncates())
      return session_.database().run_batch(
          {"DELETE FROM " + session_.dialect().quoted(table.name()), {SqlParameters()}});
    const auto columns = static_cast<std::int64_t>(table.columns().size());
    const auto max_rows = static_cast<std::size_t>(
        std::max<std::int64_t>(std::min(config_.number("batch.size"), kMaxParameters / columns), 1));
    // An upsert fails on a NOT NULL column that it omits, even if the row exists.
    const InsertMode mode = table.keeps_columns() ? InsertMode::kUpdate : options_.insert;
    std::vector<SqlParameters> rows;
    std::size_t bytes = 0;
    for (const SinkRecord& record : records) {
      auto row = table.row(record);
      if (!row)
        return fail(row.error().code,
                    fmt::format("table {}, {}", session_.dialect().quoted(table.name()), row.error().message));
      if (mode != options_.insert) DOHLE_TRY(require_row(table, record, *row));
      for (const Value& value : rows.emplace_back(std::move(*row))) bytes += 8 + variable_size(value);
      if (rows.size() < max_rows && bytes < kMaxStatementBytes && &record != &records.back()) continue;
      bytes = 0;
      if (grouping == Grouping::kMultiRow) {
        DOHLE_TRY(session_.database().queue_batch(table.write(mode, std::exchange(rows, {}))));
      } else if (const auto done = session_.database().run_batch(table.write_each(mode, rows)); !done) {
        return fail(explained(table, rows, done.error()));
      }
      rows.clear();
    }
    return {};
  }

  // A record that is repeated after a crash may find its row deleted already, by one that follows it.
  Result<> require_row(const SinkTable& table, const SinkRecord& record, const SqlParameters& row) {
    DOHLE_ASSIGN(const SqlRows found, session_.database().run_query(table.find(row)));
    const auto removes_row = [&record](const SinkRecord& later) {
      return later.topic == record.topic && later.value.value.is_null() &&
             (later.value.schema == truncate_marker() || later.key.value == record.key.value);
    };
    if (found.size() > 0 || std::any_of(&record, std::to_address(batch_.end()), removes_row)) return {};
    return fail(Errc::kMalformed,
                fmt::format("table {} lacks the row of a record that has a placeholder for an unchanged large value; "
                            "with REPLICA IDENTITY FULL, PostgreSQL sends such values",
                            session_.dialect().quoted(table.name())));
  }

  // Adds the table, and the column if it can be found.
  Error explained(const SinkTable& table, const std::vector<SqlParameters>& rows, const Error& error) {
    if (error.code != Errc::kMalformed) return error;
    std::string place = "table " + session_.dialect().quoted(table.name());
    for (std::size_t column = 0; column < table.columns().size(); ++column) {
      const auto [sql, parameters] = table.probe(rows, column);
      if (sql.empty()) break;
      if (!roll_back()) return {Errc::kClosed, concealed(error).message};
      const auto probed = session_.database().run(sql, parameters);
      if (probed) continue;
      if (is_worth_another_try(probed.error())) return probed.error();
      return {error.code,
              fmt::format("{}, column {}: {}", place, table.columns()[column].name, concealed(probed.error()).message)};
    }
    return {error.code, place + ": " + concealed(error).message};
  }

  [[nodiscard]] Error concealed(const Error& error) const {
    if (error.code != Errc::kMalformed || !config_.flag("trim.sensitive.log")) return error;
    return {error.code, "the database rejected a row; trim.sensitive.log withholds its message"};
  }

  Result<const SinkTable*> table_of(const SinkRecord& record) {
    const auto known =
        std::ranges::find_if(tables_, [&](const auto& table) { return table->is_there() && table->fits(record); });
    if (known != tables_.end()) return known->get();
    DOHLE_ASSIGN(SinkTable table, SinkTable::of(record, options_, session_.dialect()));
    DOHLE_TRY(prepare(table, record));
    if (unused_columns_.size() >= kMaxTables) unused_columns_.clear();
    if (!table.deletes() && !table.truncates()) unused_columns_[table.name()] = table.unused();
    tables_.push_back(std::make_unique<const SinkTable>(std::move(table)));
    return tables_.back().get();
  }

  [[nodiscard]] std::string evolution_setting(const std::string& own) const {
    return options_.evolution_setting.empty() ? own + "=true" : options_.evolution_setting;
  }

  Result<> check_existing_rows(const SinkTable& table, const SinkRecord& record) {
    Result<> checked = table.check_existing_rows(unused_columns_[table.name()]);
    // Earlier records of the batch have not been written yet.
    if (checked || &*std::ranges::find(batch_, record.topic, &SinkRecord::topic) != &record) return checked;
    const Dialect& dialect = session_.dialect();
    DOHLE_ASSIGN(const SqlRows rows,
                 session_.database().run_query({dialect.any_row(dialect.quoted(table.name()), "1 = 1"), {}}));
    return rows.size() == 0 ? Result<>() : checked;
  }

  Result<> prepare(SinkTable& table, const SinkRecord& record) {
    const std::string name = session_.dialect().quoted(table.name());
    DOHLE_TRY(look(table));
    if (!table.is_there()) {
      if (!config_.flag("auto.create")) {
        return fail(Errc::kInvalidConfig, fmt::format("the database has no table {}; {} creates it", name,
                                                      evolution_setting("auto.create")));
      }
      if (table.deletes() || table.truncates()) return {};
      if (table.keeps_columns())
        return fail(Errc::kMalformed, fmt::format("table {} cannot be created from a record with a placeholder", name));
      DOHLE_ASSIGN(const std::string sql, table.create_sql());
      DOHLE_TRY(change(table, sql, [&] { return table.is_there(); }));
    }
    if (config_.flag("auto.evolve") && !table.deletes()) DOHLE_TRY(check_existing_rows(table, record));
    for (const SinkTable::Column& column : table.missing()) {
      if (!config_.flag("auto.evolve") || table.deletes()) {
        return fail(Errc::kMalformed, fmt::format("table {} has no column {}; {} adds it", name, column.name,
                                                  evolution_setting("auto.evolve")));
      }
      DOHLE_ASSIGN(const std::string sql, table.add_column_sql(column));
      const std::size_t before = table.missing().size();
      DOHLE_TRY(change(table, sql, [&] { return table.missing().size() < before; }));
    }
    DOHLE_TRY(check_rollback(table.name()));
    DOHLE_TRY(check_session_zone(table));
    if (checked_.size() >= kMaxTables) checked_.clear();
    if (checked_.insert(name).second) DOHLE_TRY(check_type(table));
    return options_.insert == InsertMode::kUpsert && !table.deletes() && !table.truncates() ? check_index(table) : Result<>();
  }

  Result<> check_session_zone(const SinkTable& table) {
    const SinkTable::Column* column = table.session_zone_column(kTimestamp);
    if (column == nullptr || table.needs_utc_session() || !config_.text("db.timezone").empty()) return {};
    DOHLE_ASSIGN(const bool is_local, has_local_session(session_.database()));
    return is_local ? fail(unknown_session_zone(session_.dialect().quoted(table.name()), column->name)) : Result<>();
  }

  Result<> check_rollback(const TableName& table) {
    const auto [sql, parameters] = session_.dialect().without_rollback(table);
    if (sql.empty()) return {};
    DOHLE_ASSIGN(const SqlRows rows, session_.database().run(sql, parameters));
    without_rollback_.erase(table);
    if (rows.size() > 0) without_rollback_.insert(table);
    return {};
  }

  Result<> check_type(const SinkTable& table) {
    const std::vector<std::string> types = list_items(ascii_lower(config_.text("table.types")));
    if (types.empty()) return {};
    const TableName& name = table.name();
    const SqlStatement listing = session_.dialect().tables("", name.size() > 1 ? name[name.size() - 2] : "");
    DOHLE_ASSIGN(const SqlRows rows, session_.database().run_query(listing));
    for (std::size_t row = 0; row < rows.size(); ++row) {
      const bool is_it = session_.dialect().same_name(rows.text(row, 1), name.back()) && rows.at(row, 3) != "1";
      if (is_it && std::ranges::find(types, ascii_lower(rows.text(row, 2))) != types.end()) return {};
    }
    return fail(Errc::kInvalidConfig,
                fmt::format("the type of {} is not in table.types", session_.dialect().quoted(name)));
  }

  // Rows with one key would be added again and again.
  Result<> check_index(const SinkTable& table) {
    const Dialect& dialect = session_.dialect();
    const auto [sql, parameters] = dialect.unique_columns(table.name());
    if (sql.empty()) return {};
    DOHLE_ASSIGN(const SqlRows rows, session_.database().run(sql, parameters));
    const std::span<const SinkTable::Column> keys(table.columns().data(), table.keys());
    std::map<std::string_view, bool> indices;  // whether all columns of each are keys
    for (std::size_t row = 0; row < rows.size(); ++row) {
      const auto column = rows.at(row, 1);
      const auto is_it = [&](const SinkTable::Column& key) { return !column || dialect.same_name(key.name, *column); };
      bool& decides = indices.try_emplace(*rows.at(row, 0), true).first->second;
      decides = decides && std::ranges::any_of(keys, is_it);
    }
    if (std::ranges::any_of(indices, &std::pair<const std::string_view, bool>::second)) return {};
    return fail(Errc::kInvalidConfig,
                fmt::format("table {} has no primary key and no unique index of {}, which insert.mode=upsert needs",
                            dialect.quoted(table.name()),
                            joined(0, keys.size(), ", ", [&](std::size_t i) { return keys[i].name; })));
  }

  // Another task may do the same at the same time; what counts is what is there then.
  Result<> change(SinkTable& table, const std::string& sql, const std::function<bool()>& is_done) {
    const auto changed = session_.database().run(sql);
    DOHLE_TRY(look(table));
    return is_done() || changed ? Result<>() : fail(changed.error());
  }

  Result<> look(SinkTable& table) {
    DOHLE_ASSIGN(const std::vector<TableColumn> columns, columns_of(session_.database(), table.name()));
    table.set_columns(columns);
    return {};
  }

  const Config config_;
  runtime::Clock& clock_;
  runtime::Cancellation& interruption_;
  SinkOptions options_;
  DatabaseSession session_;
  std::vector<std::unique_ptr<const SinkTable>> tables_;
  runtime::MonotonicTime tables_read_;
  std::set<std::string> checked_;  // tables whose type is in table.types
  std::set<TableName> without_rollback_;
  std::map<TableName, std::vector<std::string>> unused_columns_;  // by each table's latest schema
  std::span<const SinkRecord> batch_;  // during write()
  std::deque<SinkRecord> applied_;  // to those tables, by a put() that has not succeeded
  std::size_t applied_in_put_ = 0;  // how many of them the current attempt has passed
  bool is_in_transaction_ = false;
  std::int64_t retries_ = 0;
};

ConfigErrors check_sink(const Config& config) {
  ConfigErrors out;
  const SinkOptions options = SinkOptions::from(config);
  if (options.insert != InsertMode::kInsert && options.key == KeyMode::kNone) {
    out.push_back({"pk.mode", "pk.mode is none; insert.mode=" + config.text("insert.mode") + " needs a primary key"});
  }
  if (options.deletes && options.key != KeyMode::kRecordKey) {
    out.push_back({"delete.enabled", "delete.enabled needs pk.mode=record_key"});
  }
  if (options.key == KeyMode::kKafka && !options.key_fields.empty() && options.key_fields.size() != 3) {
    out.push_back({"pk.fields",
                   "pk.fields must name three columns with pk.mode=kafka: for topic, partition and offset"});
  }
  for (const std::string& type : list_items(ascii_lower(config.text("table.types")))) {
    if (type == "table" || type == "partitioned table" || type == "view") continue;
    out.push_back({"table.types", "table.types has '" + type + "'; the types are TABLE, PARTITIONED TABLE, VIEW"});
  }
  if (const auto zone = TimeZone::of(config); !zone) out.push_back({"db.timezone", zone.error().message});
  if (!out.empty()) return out;
  if (const auto database = connect_for_validation(config); !database) {
    return {{"connection.url", database.error().message}};
  }
  return out;
}

}  // namespace

ConfigKey insert_mode_key() {
  return {.name = "insert.mode",
          .about = "Records can be repeated after a crash, which is harmless with upsert or update. With insert, a "
                   "repeated record adds a second row, or violates a key.",
          .allowed = {"insert", "upsert", "update"}};
}

ConfigKeys sink_vendor_keys() {
  return {
      {.name = "dialect.sqlserver.identity.insert",
       .type = kBoolean,
       .otherwise = "false",
       .about = "Whether fields are written to identity columns of SQL Server, which needs ALTER on the table."},
      {.name = "oracle.empty.as.null",
       .type = kBoolean,
       .otherwise = "false",
       .about = "Whether empty strings and bytes are written to Oracle, which stores them as NULL."},
  };
}

std::unique_ptr<SinkTask> make_jdbc_sink_task(const TaskContext& context, Config config, SinkOptions options) {
  return std::make_unique<JdbcSinkTask>(context, std::move(config), std::move(options));
}

Plugin jdbc_sink() {
  return {.class_name = "io.confluent.connect.jdbc.JdbcSinkConnector",
          .keys = jdbc_sink_keys,
          .check = check_sink,
          .check_offline = check_connection_url,
          .make_sink = [](TaskContext context) -> Result<std::unique_ptr<SinkTask>> {
            return make_jdbc_sink_task(context, context.config, SinkOptions::from(context.config));
          },
          .permit = permit_files,
          .takes_key = is_driver_property};
}

}  // namespace dohle::connect
