// TableEdits: what one CREATE TABLE, ALTER TABLE, CREATE INDEX or DROP INDEX does to a table.
#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "connectors/mysql/ddl/column_parser.h"
#include "connectors/mysql/ddl/sql_tokens.h"
#include "connectors/mysql/ddl/table_definition.h"

namespace dohle::connect::debezium::mysql {

struct ColumnEdit {
  std::string old_name;  // empty: the column is added
  ParsedColumn column;
  bool is_rename_only = false;
  bool is_conditional = false;  // IF EXISTS or IF NOT EXISTS
  bool is_first = false;
  std::string after = {};
};

// A primary key or an index.
struct KeyEdit {
  std::string index;                      // "PRIMARY"; empty: named after its first column
  std::vector<std::string> columns = {};  // empty when a part is an expression
  bool is_in_column = false;              // declared as an attribute of its column
  bool is_unique = true;
  bool is_conditional = false;  // IF NOT EXISTS
};

struct TableEdits {
  std::vector<ColumnEdit> columns;
  std::vector<std::string> dropped_columns;
  std::vector<std::pair<std::string, std::optional<SqlToken>>> defaults;
  std::vector<KeyEdit> keys;
  std::vector<std::string> dropped_indexes;
  std::vector<std::pair<std::string, std::string>> renamed_indexes;
  std::vector<ForeignKey> foreign_keys;
  std::vector<std::string> dropped_foreign_keys;
  std::string charset;            // the table's default; "default" is the database's
  std::string converted_charset;  // CONVERT TO CHARACTER SET
  bool converts_json = false;     // in MariaDB it is text
  std::optional<TableName> new_name;
  std::optional<bool> is_versioned;
  std::optional<TableName> table_from_partition;  // CONVERT PARTITION ... TO TABLE creates it
  std::optional<TableName> table_to_partition;    // CONVERT TABLE ... TO PARTITION drops it
};

// The parsers leave failures in `in`.

// What follows the name in CREATE TABLE: the list of columns and the options.
[[nodiscard]] TableEdits parse_table_body(SqlTokens& in);
// What follows the name in ALTER TABLE.
[[nodiscard]] TableEdits parse_alterations(SqlTokens& in, const std::string& default_database);
// "(a, b(10) DESC)", after an optional index type.
[[nodiscard]] std::vector<std::string> parse_key_columns(SqlTokens& in);

// As the server does: names in DROP, CHANGE and MODIFY refer to the table before the statement, those in AFTER and in
// keys to the table after it. Sets the table's `problem` when the edits do not fit it.
void apply_edits(const TableEdits& edits, const std::string& database_charset, TableDefinition& table);

}  // namespace dohle::connect::debezium::mysql
