#include "connectors/mysql/ddl/logged_statement.h"

#include <algorithm>
#include <array>
#include <string_view>
#include <utility>

#include "connectors/mysql/ddl/table_edits.h"

namespace dohle::connect::debezium::mysql {
namespace {

// With row logging, the server removes the query from CREATE TABLE.
std::optional<TableName> table_filled_by_query(SqlTokens& in, const std::string& database) {
  in.take("OR REPLACE");
  in.take("TEMPORARY");
  if (!in.take("TABLE")) return std::nullopt;
  in.take("IF NOT EXISTS");
  TableName name = in.table_name(database);
  for (; !in.at_end(); in.next()) {
    if (in.at("SELECT") || in.at("AS TABLE") || in.at("AS VALUES")) return name;
  }
  return std::nullopt;
}

}  // namespace

bool may_define(const Statement& statement, const std::string& name, bool is_mariadb) {
  SqlTokens in(statement.sql, {.is_mariadb = is_mariadb, .sql_mode = statement.sql_mode});
  if (!in.at("CREATE") && !in.at("ALTER") && !in.at("DROP") && !in.at("RENAME") && !in.at("SET")) return false;
  while (!in.at_end()) {
    if (same_name(in.next().text, name)) return true;
  }
  return !in.error().empty();
}

std::vector<RowMove> row_moves(const Statement& statement, bool is_mariadb) {
  SqlTokens in(statement.sql, {.is_mariadb = is_mariadb, .sql_mode = statement.sql_mode});
  in.skip_statement_prefix();
  if (in.take("RENAME TABLE") || in.take("RENAME TABLES")) {
    std::vector<RowMove> renames;
    in.take("IF EXISTS");
    do {
      TableName from = in.table_name(statement.database);
      while (!in.at_end() && !in.take("TO")) in.next();
      renames.push_back({std::move(from), in.table_name(statement.database)});
    } while (in.take(","));
    return renames;
  }
  if (!in.take("ALTER")) return {};
  in.take("ONLINE");
  const bool ignores_errors = in.take("IGNORE");
  in.take("ONLINE");
  if (!in.take("TABLE")) return {};
  in.take("IF EXISTS");
  const TableName table = in.table_name(statement.database);
  SqlTokens alterations = in;
  const TableEdits edits = parse_alterations(alterations, statement.database);
  if (edits.new_name && *edits.new_name != table) return {RowMove{table, *edits.new_name}};
  // IGNORE deletes the rows that violate a new unique key, and truncates values that do not fit a changed column.
  const auto is_changed = [](const ColumnEdit& edit) { return !edit.old_name.empty() && !edit.is_rename_only; };
  if (ignores_errors &&
      (std::ranges::any_of(edits.keys, &KeyEdit::is_unique) || std::ranges::any_of(edits.columns, is_changed)))
    return {RowMove{table, table}};
  std::vector<RowMove> out;
  while (!in.at_end()) {
    if (in.take("DROP PARTITION") || in.take("TRUNCATE PARTITION") || in.take("EXCHANGE PARTITION") ||
        in.take("CONVERT PARTITION") || in.at("CONVERT TABLE")) {
      in.take("CONVERT");
      out.push_back({table, table});
    } else if (!out.empty() && in.take("TABLE")) {
      const TableName other = in.table_name(statement.database);
      out.push_back({other, table});
      out.push_back({table, other});
    } else {
      in.next();
    }
  }
  return out;
}

// A proxy may remove the comment, and a revert has no such name.
bool is_gh_ost_swap(const Statement& statement, const RowMove& move) {
  const bool has_its_comment = statement.sql.starts_with("rename /* gh-ost */");
  return is_helper_table(move.from) && !is_helper_table(move.to) &&
         (move.from.table.ends_with("_gho") || has_its_comment);
}

bool is_helper_table(const TableName& name) {
  static constexpr std::array<std::string_view, 6> kSuffixes{"_gho", "_ghc", "_ghk", "_del", "_new", "_old"};
  const auto is_suffix = [&name](std::string_view suffix) { return name.table.ends_with(suffix); };
  return name.table.starts_with('_') && std::ranges::any_of(kSuffixes, is_suffix);
}

std::optional<TableName> written_by(const Statement& statement, bool is_mariadb) {
  SqlTokens in(statement.sql, {.is_mariadb = is_mariadb, .sql_mode = statement.sql_mode});
  in.skip_statement_prefix();
  if (in.take("CREATE")) return table_filled_by_query(in, statement.database);
  if (in.take("ANALYZE")) in.take("FORMAT = JSON");  // MariaDB runs the statement that follows
  if (in.take("LOAD")) {
    while (!in.at_end() && !in.take("INTO TABLE")) in.skip();
  } else if (!in.take("INSERT") && !in.take("REPLACE") && !in.take("UPDATE") && !in.take("DELETE") &&
             !in.take("SELECT") && !in.take("DO") && !in.take("CALL")) {
    return std::nullopt;
  }
  while (in.take("LOW_PRIORITY") || in.take("HIGH_PRIORITY") || in.take("DELAYED") || in.take("QUICK") ||
         in.take("IGNORE") || in.take("INTO") || in.take("FROM") || in.take("(")) {
  }
  return in.table_name(statement.database);
}

}  // namespace dohle::connect::debezium::mysql
