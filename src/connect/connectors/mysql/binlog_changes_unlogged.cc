// The part of BinlogChanges for changes whose rows the binlog lacks.
//
// A copy has rows of a table from its first record to its next truncate event. Only then can it keep rows that the
// source has lost. It is emptied only when the source's table is known to be empty: at TRUNCATE and CREATE TABLE.
#include <algorithm>

#include <fmt/format.h>

#include "connectors/debezium/shared_settings.h"
#include "connectors/mysql/binlog_changes.h"
#include "connectors/mysql/ddl/logged_statement.h"

namespace dohle::connect::debezium::mysql {

bool BinlogChanges::is_copied(const TableName& name) const {
  return rules_.filter.takes(name.schema, name.table) && !is_helper_table(name) && !catalog_.original_of(name);
}

bool BinlogChanges::has_sent(const TableName& name) const {
  return position_.sent_tables->contains(catalog_.folded(name)) && is_copied(name);
}

void BinlogChanges::note_sent(const TableName& name) {
  if (is_helper_table(name) || catalog_.original_of(name)) return;
  position_.sent_tables->insert(catalog_.folded(name));
  if (resumed_) resumed_->sent_tables->insert(catalog_.folded(name));
}

std::string BinlogChanges::describe_stale_copy() const {
  if (ignores_unlogged_changes(rules_.config)) return {};
  for (const TableName& name : *position_.sent_tables) {
    if (!catalog_.find(name) && is_copied(name)) return dropped_table(name.text()).message;
  }
  return {};
}

Result<> BinlogChanges::check_moved_rows(const Statement& statement) const {
  if (is_source_excluded_ || ignores_unlogged_changes(rules_.config)) return {};
  const std::vector<RowMove> moves = row_moves(statement, server_.is_mariadb);
  // The copy of an online schema change has the rows of the table that it replaces.
  for (const RowMove& move : moves) {
    if (is_gh_ost_swap(statement, move) || catalog_.original_of(move.from) == catalog_.folded(move.to)) return {};
  }
  for (const auto& [from, to] : moves) {
    const bool may_bring_rows = !is_copied(from) || has_sent(from);
    if (has_sent(to) || (is_copied(to) && may_bring_rows))
      return fail(moved_rows(
          to.text(), "a table was renamed or altered with IGNORE, or a partition dropped, truncated or exchanged"));
  }
  return {};
}

bool BinlogChanges::may_cascade(const TableName& parent, bool on_delete) const {
  return checks_cascades_ && !is_source_excluded_ &&
         catalog_.foreign_keys().has_action(catalog_.folded(parent), on_delete);
}

// The binlog does not show whether any row referred to the parent's, so the action counts as soon as it may have run.
Result<> BinlogChanges::check_cascades(const RowsEvent& rows, const MappedTable& parent) const {
  if (!parent.is_parent || rows.operation == 'c' || !rows.checks_foreign_keys) return {};
  const auto definition = catalog_.find(parent.name);
  const auto check = [&](const ForeignKeys::Change& change) -> Result<> {
    const auto child = catalog_.foreign_keys().find_cascade(catalog_.folded(parent.name), change,
                                                            [this](const TableName& name) { return has_sent(name); });
    if (!child) return {};
    return fail(cascaded_rows(child->text(),
                              fmt::format("{} {}", change ? "a key update of" : "a delete from", parent.name.text())));
  };
  // A system-versioned table logs a delete as an update.
  if (rows.operation == 'd' || (definition && definition->is_versioned)) DOHLE_TRY(check(std::nullopt));
  const bool is_readable = definition && rows.width == parent.columns.size() && !rows.has_partial_json;
  if (rows.operation != 'u' || !is_readable || !may_cascade(parent.name, false)) return {};
  DOHLE_ASSIGN(const std::vector<bool> is_changed, changed_columns(rows, parent.columns));
  std::vector<std::string> changed;
  for (std::size_t i = 0; i < std::min(is_changed.size(), definition->columns.size()); ++i) {
    if (is_changed[i]) changed.push_back(definition->columns[i].name);
  }
  return check(changed);
}

}  // namespace dohle::connect::debezium::mysql
