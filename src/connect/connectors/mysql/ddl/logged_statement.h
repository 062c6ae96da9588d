// Recognizes a change of data that the binlog has as a statement instead of rows. No I/O.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "connectors/mysql/ddl/schema_catalog.h"

namespace dohle::connect::debezium::mysql {

// The first table or view that the statement writes to, or the stored function that it calls. Triggers and functions
// may write to any other table as well. Nothing for a statement that changes no rows.
[[nodiscard]] std::optional<TableName> written_by(const Statement& statement, bool is_mariadb);

// The tables that lose or gain rows because the statement drops, truncates, exchanges or converts a partition, or
// gives their name to another table.
[[nodiscard]] std::vector<TableName> tables_with_moved_rows(const Statement& statement, bool is_mariadb);

// Whether the statement is the swap with which gh-ost or pt-online-schema-change replaces a table by its copy.
[[nodiscard]] bool is_online_schema_change(const Statement& statement, bool is_mariadb);

// Whether a CREATE or ALTER TABLE has a foreign key whose action changes the table's rows.
[[nodiscard]] bool has_cascading_key(const Statement& statement, bool is_mariadb);

// Whether the statement may create, alter, rename or drop a table or column of this name. It does not rely on the DDL
// parser.
[[nodiscard]] bool may_define(const Statement& statement, const std::string& name, bool is_mariadb);

}  // namespace dohle::connect::debezium::mysql
