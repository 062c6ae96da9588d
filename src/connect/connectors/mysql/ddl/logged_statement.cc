#include "connectors/mysql/ddl/logged_statement.h"

#include <algorithm>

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

std::vector<TableName> tables_with_moved_rows(const Statement& statement, bool is_mariadb) {
  SqlTokens in(statement.sql, {.is_mariadb = is_mariadb, .sql_mode = statement.sql_mode});
  in.skip_statement_prefix();
  if (in.take("RENAME TABLE") || in.take("RENAME TABLES")) {
    std::vector<TableName> targets;
    while (!in.at_end()) {
      if (in.take("TO")) {
        targets.push_back(in.table_name(statement.database));
      } else {
        in.next();
      }
    }
    return targets;
  }
  if (!in.take("ALTER")) return {};
  while (in.take("ONLINE") || in.take("IGNORE")) {
  }
  if (!in.take("TABLE")) return {};
  in.take("IF EXISTS");
  std::vector<TableName> out{in.table_name(statement.database)};
  SqlTokens alterations = in;
  const std::optional<TableName> new_name = parse_alterations(alterations, statement.database).new_name;
  if (new_name && *new_name != out.front()) return {*new_name};
  bool moves_rows = false;
  while (!in.at_end()) {
    if (in.take("DROP PARTITION") || in.take("TRUNCATE PARTITION") || in.take("EXCHANGE PARTITION") ||
        in.take("CONVERT PARTITION") || in.take("CONVERT TABLE")) {
      moves_rows = true;
    } else if (moves_rows && in.take("TABLE")) {
      out.push_back(in.table_name(statement.database));
    } else {
      in.next();
    }
  }
  return moves_rows ? out : std::vector<TableName>();
}

bool is_online_schema_change(const Statement& statement, bool is_mariadb) {
  SqlTokens in(statement.sql, {.is_mariadb = is_mariadb, .sql_mode = statement.sql_mode});
  const auto name_after = [&](std::string_view words) {
    return in.take(words) ? in.table_name(statement.database) : TableName();
  };
  const TableName table = name_after("RENAME TABLE");
  name_after("TO");
  const TableName copy = name_after(",");
  if (name_after("TO") != table || !in.at_end()) return false;
  // pt-online-schema-change adds underscores until the name is free.
  const auto stem = [](const std::string& name) {
    return name.substr(std::min(name.find_first_not_of('_'), name.size()));
  };
  if (copy.schema != table.schema || !copy.table.starts_with('_')) return false;
  return stem(copy.table) == stem(table.table + "_gho") || stem(copy.table) == stem(table.table + "_new");
}

bool has_cascading_key(const Statement& statement, bool is_mariadb) {
  for (SqlTokens in(statement.sql, {.is_mariadb = is_mariadb, .sql_mode = statement.sql_mode}); !in.at_end();
       in.next()) {
    if ((in.take("ON DELETE") || in.take("ON UPDATE")) && (in.at("CASCADE") || in.at("SET"))) return true;
  }
  return false;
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
