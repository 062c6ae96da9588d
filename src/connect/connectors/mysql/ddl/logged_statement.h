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

// The rows of `from` replace those of `to`, or some of them.
struct RowMove {
  TableName from;
  TableName to;
};
// The renames of a statement, and the partitions that it exchanges or converts. A table that loses a partition's rows,
// or may lose some to ALTER IGNORE, is both `from` and `to`.
[[nodiscard]] std::vector<RowMove> row_moves(const Statement& statement, bool is_mariadb);

// Whether gh-ost replaces a table by its copy, or reverts that.
[[nodiscard]] bool is_gh_ost_swap(const Statement& statement, const RowMove& move);
// Whether the name is one that gh-ost or pt-online-schema-change gives to a temporary table.
[[nodiscard]] bool is_helper_table(const TableName& name);

// Whether the statement may create, alter, rename or drop a table or column of this name. It does not rely on the DDL
// parser.
[[nodiscard]] bool may_define(const Statement& statement, const std::string& name, bool is_mariadb);

}  // namespace dohle::connect::debezium::mysql
