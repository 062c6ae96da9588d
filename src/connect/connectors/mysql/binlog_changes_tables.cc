// The part of BinlogChanges that finds the definition for a table map.
//
// The schema history decides, because the server's catalog only knows the present. But where no later statement in the
// binlog names the table, the present is the time of these rows too. The catalog then confirms what the DDL parser has
// made of a statement, and replaces a definition that is wrong or missing.
//
// The binlog lacks some statements: those with sql_log_bin=0, and those whose default database a binlog filter leaves
// out. An altered table always gets a new id in its table maps, so the catalog is also asked for each new id.
#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include <base/log.h>

#include "connectors/debezium/shared_settings.h"
#include "connectors/mysql/binlog_changes.h"
#include "connectors/mysql/ddl/logged_statement.h"

namespace dohle::connect::debezium::mysql {

BinlogChanges::KnownTable& BinlogChanges::known_table(const TableName& name) {
  const auto [at, is_new] = known_tables_.try_emplace(name);
  if (is_new) at->second.is_captured = rules_.filter.takes(name.schema, name.table);
  return at->second;
}

bool BinlogChanges::is_captured(const TableName& name) {
  return !is_source_excluded_ && known_table(name).is_captured && !catalog_.is_sequence(name);
}

Result<std::shared_ptr<const CapturedTable>> BinlogChanges::captured(const TableName& name) {
  if (!is_captured(name)) return nullptr;
  KnownTable& known = known_table(name);
  auto definition = catalog_.find(name);
  if (!known.table || known.table->definition() != definition) {
    DOHLE_ASSIGN(known.table, CapturedTable::make(name, std::move(definition), rules_));
  }
  return known.table;
}

Result<std::shared_ptr<const CapturedTable>> BinlogChanges::fitting(const TableName& name,
                                                                    const std::vector<BinlogColumn>& columns) {
  DOHLE_ASSIGN(auto table, captured(name));
  DOHLE_TRY(table->check(columns, server_.is_mariadb));
  return table;
}

Result<> BinlogChanges::on_table_map(const Step& step) {
  DOHLE_ASSIGN(const TableMapEvent map, parse_table_map(step.event));
  MappedTable& mapped = mapped_tables_[map.id] = {.name = map.table};
  mapped.is_parent = may_cascade(map.table, true) || may_cascade(map.table, false);
  if (!is_captured(map.table)) {
    if (mapped.is_parent) mapped.columns = parse_columns(map).value_or(std::vector<BinlogColumn>());
    return {};
  }
  DOHLE_ASSIGN(mapped.columns, parse_columns(map));
  auto table = fitting(map.table, mapped.columns);
  KnownTable& known = known_table(map.table);
  const bool has_new_id = !known.confirmed_id || (known.confirmed_id != map.id && take_lookup_allowance(step.now_ms));
  if (!table || known.is_unconfirmed || has_new_id) {
    auto question = std::pair(catalog_.find(map.table), fmt::format("{}/{}", map.types, map.metadata));
    if (question != known.looked_up || (table && has_new_id)) {
      DOHLE_TRY(confirm_definition(step, map, mapped.columns));
      known.looked_up = std::move(question);
      table = fitting(map.table, mapped.columns);
    }
    known.is_unconfirmed = false;
    known.confirmed_id = map.id;
  }
  if (!table) return handle_failure(kSchemaMode, table.error().message);
  mapped.table = std::move(*table);
  return {};
}

bool BinlogChanges::take_lookup_allowance(std::int64_t now_ms) {
  constexpr std::int64_t kIntervalMs = 20;
  constexpr std::int64_t kMaxBurst = 100;
  if (now_ms < next_lookup_ms_) return false;
  next_lookup_ms_ = std::max(next_lookup_ms_, now_ms - kMaxBurst * kIntervalMs) + kIntervalMs;
  return true;
}

Result<> BinlogChanges::confirm_definition(const Step& step, const TableMapEvent& map,
                                           const std::vector<BinlogColumn>& columns) {
  // A definition that fits is probably right, and not worth reading a long backlog twice.
  constexpr std::size_t kMaxBytesToConfirm = std::size_t{256} << 20U;
  const TableName& name = map.table;
  DOHLE_ASSIGN(const std::optional<Statement> statement, lookups_.current_definition(name));
  if (!statement) return {};
  SchemaCatalog present(server_.is_mariadb, server_.folds_case);
  present.apply(*statement);
  const auto current = CapturedTable::make(name, present.find(name), rules_);
  if (!current || !(*current)->check(columns, server_.is_mariadb)) return {};
  const auto own = fitting(name, columns);
  const std::string doubt =
      own ? definition_difference(*(*own)->definition(), *(*current)->definition()) : own.error().message;
  if (doubt.empty()) return {};
  // A difference that no logged statement explains may begin at a later id.
  const TableMapEvent* same_id = own && !known_table(name).is_unconfirmed ? &map : nullptr;
  DOHLE_ASSIGN(const bool is_altered, may_be_altered_later({name.table}, own ? kMaxBytesToConfirm : SIZE_MAX, same_id));
  if (is_altered) return {};
  // Without an earlier id to compare, nothing shows whether delayed rows precede the unlogged statement or follow it.
  const bool is_delayed = LogPosition{origin_.file, origin_.pos} < backlog_end_;
  if (same_id != nullptr && !known_table(name).confirmed_id && is_delayed && !ignores_unlogged_changes(rules_.config)) {
    return fail(unlogged_change(fmt::format("{} was altered without the binlog ({}), and its new definition may not "
                                            "apply to the unread rows",
                                            name.text(), doubt),
                                kRebuildSteps));
  }
  log::warn("connect", "Using the server's definition of {} from {}:{} on, instead of the schema history's ({})",
            name.text(), origin_.file, origin_.pos, doubt);
  adopt(step, *statement);
  return {};
}

Result<> BinlogChanges::resolve_labels(const Step& step, const RowsEvent& rows, ByteCursor in, MappedTable& mapped) {
  // Where the value may be dropped, not every row is worth a query that may read the whole table.
  constexpr std::int64_t kPauseMs = 10'000;
  const auto is_exact = [](const ColumnDefinition& column) { return column.lossy_labels.empty(); };
  if (std::ranges::all_of(mapped.table->definition()->columns, is_exact)) return {};
  KnownTable& known = known_table(mapped.name);
  for (bool is_second = false; !in.rest().empty() && step.now_ms >= known.labels_due_ms;) {
    const ByteCursor row = in;
    const std::string_view present = is_second ? rows.second_columns : rows.first_columns;
    const ColumnDefinition* column = mapped.table->find_lossy_label(in, mapped.columns, present);
    if (column == nullptr) {
      is_second = rows.operation == 'u' && !is_second;
      continue;
    }
    DOHLE_ASSIGN(ExactLabels labels, lookups_.current_labels(mapped.name, *column));
    DOHLE_ASSIGN(const bool is_altered, may_be_altered_later({mapped.name.table, column->name}, SIZE_MAX));
    const auto before = mapped.table->definition();
    if (!is_altered && !labels.labels.empty()) {
      adopt(step, {.sql = {}, .database = mapped.name.schema, .labels = std::move(labels)});
      DOHLE_ASSIGN(mapped.table, captured(mapped.name));
    }
    if (*before == *mapped.table->definition()) {
      if (rules_.style.modes.tolerates_failures) known.labels_due_ms = step.now_ms + kPauseMs;
      break;
    }
    in = row;  // another column may have one too
  }
  return {};
}

Result<bool> BinlogChanges::may_be_altered_later(const std::vector<std::string>& names, std::size_t max_bytes,
                                                 const TableMapEvent* map) {
  DOHLE_ASSIGN(EventsFrom events, read_again(transaction_start()));
  DOHLE_TRY(events.scan_transaction());
  for (std::size_t bytes = 0; bytes < max_bytes;) {
    DOHLE_ASSIGN(const std::optional<BinlogEvent> event, events.next());
    if (!event) return false;
    bytes += event->size;
    if (map != nullptr && event->kind == EventKind::kTableMap) {
      DOHLE_ASSIGN(const TableMapEvent later, parse_table_map(*event));
      if (later.table == map->table && later.id != map->id) break;
    }
    if (event->kind != EventKind::kQuery) continue;
    DOHLE_ASSIGN(const QueryEvent query, parse_query_event(*event));
    const Statement statement = statement_of(query);
    const auto is_named = [&](const std::string& name) { return may_define(statement, name, server_.is_mariadb); };
    if (std::ranges::all_of(names, is_named)) break;
  }
  return true;
}

// The statement also holds for a task that resumes within this transaction, unless the transaction has DDL of its own.
void BinlogChanges::adopt(const Step& step, const Statement& statement) {
  const bool has_own_ddl = position_.history_id != history_id_;
  catalog_.apply(statement);
  record_history(step, statement);
  if (has_own_ddl) return;
  position_.history_id = history_id_;
  if (resumed_) resumed_->history_id = history_id_;
}

}  // namespace dohle::connect::debezium::mysql
