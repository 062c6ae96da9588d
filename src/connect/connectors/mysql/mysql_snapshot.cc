#include "connectors/mysql/mysql_snapshot.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include <fmt/format.h>

#include <base/collections.h>
#include <base/log.h>

#include "connectors/debezium/shared_settings.h"
#include "connectors/mysql/exact_labels.h"
#include "connectors/mysql/server_state.h"

namespace dohle::connect::debezium::mysql {

MysqlSnapshot::MysqlSnapshot(const ServerSession& session)
    : session_(session),
      catalog_(session.server.is_mariadb, session.server.folds_case),
      shown_(catalog_),
      records_(rules_.envelope, [this](const TableLayout& table, std::string_view place) {
        return mysql_source_block(rules_.style, origin_, table.schema, table.table, place);
      }) {}

Result<> MysqlSnapshot::lock() {
  DOHLE_ASSIGN(lock_, session_.connect());
  const std::int64_t timeout_s = std::max<std::int64_t>(rules_.config.number("snapshot.lock.timeout.ms") / 1000, 1);
  DOHLE_TRY(lock_->query(fmt::format("SET lock_wait_timeout = {}", timeout_s)));
  const auto locked = lock_->query("FLUSH TABLES WITH READ LOCK");
  if (locked) return {};
  if (locked.error().code != Errc::kPermissionDenied) return fail(locked.error());
  // Hosted services do not allow the global lock.
  DOHLE_ASSIGN(const std::vector<TableName> tables, list_server_tables(*lock_, rules_.filter, true));
  const std::string sql = fmt::format("LOCK TABLES {} READ", fmt::join(to_vector(tables, quoted_table), " READ, "));
  const auto each = tables.empty() ? ServerConnection::Rows() : lock_->query(sql);
  if (each) return {};
  if (each.error().code != Errc::kPermissionDenied) return fail(each.error());
  return fail(
      Errc::kInvalidConfig,
      "a snapshot needs the privilege RELOAD or LOCK TABLES, or snapshot.locking.mode=none: " + each.error().message);
}

// A prepared XA transaction is neither in the snapshot nor in the binlog after it. If one remains, or the user may not
// list them, BinlogChanges fails at its commit.
Result<> MysqlSnapshot::lock_between_xa_transactions(runtime::Cancellation& interruption) {
  constexpr std::int64_t kPauseMs = 100;
  const auto has_prepared = [this]() -> Result<bool> {
    const auto rows = reader_->query("XA RECOVER");
    if (!rows && is_worth_another_try(rows.error())) return fail(rows.error());
    return rows && !rows->empty();
  };
  const auto take_lock = [&] { return rules_.config.is("snapshot.locking.mode", "none") ? Result<>() : lock(); };
  for (std::int64_t waited_ms = 0; waited_ms < rules_.config.number("snapshot.lock.timeout.ms");
       waited_ms += kPauseMs) {
    DOHLE_ASSIGN(bool is_prepared, has_prepared());
    if (!is_prepared) {
      DOHLE_TRY(take_lock());
      DOHLE_ASSIGN(is_prepared, has_prepared());
      if (!is_prepared) return {};
      lock_.reset();
    }
    if (waited_ms == 0) log::info("connect", "The snapshot waits for prepared XA transactions to end");
    if (interruption.wait(std::chrono::milliseconds(kPauseMs))) return fail(Errc::kCancelled, "the task is stopping");
  }
  return take_lock();
}

// MySQL logs a transaction before it becomes visible. Its GTID set has only visible ones, but its file position does
// not wait. A rotation does.
Result<> MysqlSnapshot::await_logged_commits() {
  const auto flushed = reader_->query("FLUSH NO_WRITE_TO_BINLOG BINARY LOGS");
  if (flushed) return {};
  if (flushed.error().code != Errc::kPermissionDenied) return fail(flushed.error());
  return fail(Errc::kInvalidConfig,
              "snapshot.locking.mode=none could miss a transaction; it needs gtid_mode=ON or the privilege RELOAD: " +
                  flushed.error().message);
}

// The position comes first, so that without a lock the changes in between are sent twice rather than lost.
Result<> MysqlSnapshot::open_read_view(bool reads_rows) {
  DOHLE_ASSIGN(position_, read_binlog_end(*reader_, session_.server));
  if (reads_rows && !lock_ && !session_.server.is_mariadb && position_.usable_gtids() == nullptr)
    DOHLE_TRY(await_logged_commits());
  DOHLE_TRY(reader_->query("SET SESSION TRANSACTION ISOLATION LEVEL REPEATABLE READ"));
  DOHLE_TRY(reader_->query("START TRANSACTION WITH CONSISTENT SNAPSHOT, READ ONLY"));
  if (!session_.server.is_mariadb) return {};
  // MariaDB knows the exact position of a read view.
  DOHLE_ASSIGN(const LogPosition view, read_view_position(*reader_));
  position_.file = view.file;
  position_.pos = view.offset;
  return {};
}

Result<> MysqlSnapshot::begin(runtime::Cancellation& interruption, bool reads_rows, std::int64_t now_ms,
                              std::vector<SourceRecord>& out) {
  DOHLE_ASSIGN(reader_, session_.connect());
  DOHLE_TRY(check_same_server(*reader_, session_.server));
  DOHLE_TRY(check_hidden_tables(*reader_, rules_.config, rules_.filter));
  DOHLE_TRY(lock_between_xa_transactions(interruption));
  DOHLE_TRY(open_read_view(reads_rows));
  DOHLE_ASSIGN(definitions_, read_definitions(*reader_, rules_.config, rules_.filter));
  DOHLE_ASSIGN(const std::vector<TableName> tables, list_server_tables(*reader_, rules_.filter, true));
  if (!rules_.config.is("snapshot.locking.mode", "extended")) lock_.reset();
  if (session_.server.is_mariadb) DOHLE_TRY(add_mariadb_gtids(*reader_, position_));
  position_.in_snapshot = true;
  position_.time_s = now_ms / 1000;
  origin_ = {.time_us = now_ms * 1000, .file = position_.file, .pos = position_.pos};
  for (const TableName& table : tables) {
    if (reads_rows && rules_.filter.is_in_snapshot(table.schema, table.table)) tables_.push_back({.table = table});
  }
  const SchemaChangeRecords published(rules_);
  for (const Statement& statement : definitions_) {
    const bool is_last = tables_.empty() && &statement == &definitions_.back();
    for (const SchemaChange& change : catalog_.apply(statement)) {
      published.add(change, statement.sql, origin_, is_last ? "last" : "true", now_ms, out);
    }
  }
  DOHLE_TRY(add_exact_labels(tables));
  log::info("connect", "Snapshot of {} tables begins at {}:{}", tables_.size(), position_.file, position_.pos);
  return {};
}

Result<> MysqlSnapshot::add_exact_labels(const std::vector<TableName>& tables) {
  shown_ = catalog_;
  std::unique_ptr<ServerConnection> scratch;
  for (const TableName& table : tables) {
    const auto definition = shown_.find(table);
    for (std::size_t i = 0; definition && i < definition->columns.size(); ++i) {
      if (definition->columns[i].lossy_labels.empty()) continue;
      if (!scratch) {
        DOHLE_ASSIGN(scratch, session_.connect());
      }
      DOHLE_ASSIGN(ExactLabels labels, read_exact_labels(*scratch, *reader_, table, definition->columns[i]));
      definitions_.push_back({.sql = {}, .database = table.schema, .labels = std::move(labels)});
      catalog_.apply(definitions_.back());
    }
  }
  return {};
}

// It needs no lock and no exact position, because the changes go on from where they were before it.
Result<std::vector<TableName>> MysqlSnapshot::begin_blocking(const std::vector<ChunkQuery>& tables,
                                                             std::int64_t now_ms) {
  history_ = &session_.catalog;
  DOHLE_ASSIGN(reader_, session_.connect());
  DOHLE_TRY(check_same_server(*reader_, session_.server));
  // Without GTIDs, only a lock or a rotation waits until the changes that were sent are visible.
  if (!session_.server.has_gtids && !rules_.config.is("snapshot.locking.mode", "none")) DOHLE_TRY(lock());
  DOHLE_TRY(open_read_view(true));
  lock_.reset();
  origin_ = {.time_us = now_ms * 1000, .file = position_.file, .pos = position_.pos};
  std::vector<TableName> missing;
  for (const ChunkQuery& one : tables) {
    const auto statement = read_create_table(*reader_, one.table);
    if (!statement && statement.error().code == Errc::kNotFound) {
      missing.push_back(one.table);
      continue;
    }
    if (!statement) return fail(statement.error());
    catalog_.apply(*statement);
    tables_.push_back(one);
  }
  DOHLE_TRY(add_exact_labels(to_vector(tables_, &ChunkQuery::table)));
  log::info("connect", "Blocking snapshot of {} tables begins at {}:{}", tables_.size(), position_.file, position_.pos);
  return missing;
}

std::string MysqlSnapshot::progress() const {
  return fmt::format("snapshot: {} rows read, {} tables left", rows_, tables_.size() + (reading_ ? 1 : 0));
}

Result<std::string> MysqlSnapshot::select_from_override(const CapturedTable& table, const std::string& statement) {
  const std::string from = fmt::format("({}\n) AS `rows`", statement);
  DOHLE_ASSIGN(const std::vector<std::string> names, reader_->start("SELECT * FROM " + from + " LIMIT 0"));
  TextRow none;
  DOHLE_TRY(reader_->next_row(none));
  std::vector<std::string> selected = table.select_list();
  for (std::size_t i = 0; i < selected.size(); ++i) {
    const ColumnDefinition& column = table.definition()->columns[i];
    const auto is_same = [&column](const std::string& name) { return same_name(name, column.name); };
    if (!table.needs(i) || std::ranges::any_of(names, is_same)) continue;
    selected[i] = "NULL";
    if (column.is_nullable && !table.is_in_key(i)) continue;
    return fail(Errc::kInvalidConfig,
                fmt::format("snapshot.select.statement.overrides.{}.{} lacks the required column {}", table.schema,
                            table.table, column.name));
  }
  return fmt::format("SELECT {} FROM {}", fmt::join(selected, ", "), from);
}

Result<> MysqlSnapshot::open_table(const TableName& name, const std::string& select) {
  // Once this transaction has used the table, nobody can alter it. Before that, somebody may have.
  const auto used = reader_->query("SELECT 1 FROM " + quoted_table(name) + " LIMIT 0");
  if (!used)
    return fail(used.error().code == Errc::kNotFound ? Errc::kClosed : used.error().code, used.error().message);
  DOHLE_ASSIGN(const Statement current, read_create_table(*reader_, name));
  SchemaCatalog now(session_.server.is_mariadb, session_.server.folds_case);
  now.apply(current);
  const auto definition = shown_.find(name);
  if (!definition || !now.find(name) || *definition != *now.find(name)) {
    return fail(Errc::kClosed,
                fmt::format("table {} was altered during the snapshot, which begins again", name.text()));
  }
  auto used_definition = catalog_.find(name);
  if (const auto parsed = history_ == nullptr ? nullptr : history_->find(name); parsed && used_definition) {
    used_definition = std::make_shared<const TableDefinition>(as_declared(*used_definition, *parsed));
  }
  DOHLE_ASSIGN(reading_, CapturedTable::make(name, std::move(used_definition), rules_));
  std::string sql = fmt::format("SELECT {} FROM {}", fmt::join(reading_->select_list(), ", "), quoted_table(name));
  const std::string own = select.empty() ? snapshot_override(rules_.config, name.schema, name.table) : select;
  if (!own.empty()) {
    DOHLE_ASSIGN(sql, select_from_override(*reading_, own));
  }
  DOHLE_TRY(reader_->start(sql));
  return {};
}

Result<bool> MysqlSnapshot::read(runtime::Cancellation& interruption, const runtime::Clock& clock,
                                 std::vector<SourceRecord>& out) {
  const auto max_records = static_cast<std::size_t>(rules_.config.number("max.batch.size"));
  const std::size_t max_bytes = max_batch_bytes(rules_.config);
  TextRow row;
  for (std::size_t bytes = 0; out.size() < max_records && bytes < max_bytes && !interruption.is_cancelled();) {
    if (!reading_ && tables_.empty()) {
      records_.end(out);
      return true;
    }
    if (!reading_) {
      DOHLE_TRY(open_table(tables_.front().table, tables_.front().filter));
      tables_.pop_front();
      has_read_row_ = false;
    }
    DOHLE_ASSIGN(const bool has_row, reader_->next_row(row));
    if (!has_row) {
      records_.end_table();
      reading_.reset();
      continue;
    }
    bytes += size_of_row(row);
    ++rows_;
    if (!std::exchange(has_read_row_, true)) sent_tables_.push_back({reading_->schema, reading_->table});
    DOHLE_ASSIGN(RowImage image, reading_->read_text(row));
    records_.add(reading_, std::move(image), clock.wall_ms(), out);
  }
  return false;
}

}  // namespace dohle::connect::debezium::mysql
