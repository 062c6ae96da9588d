#include "connectors/mysql/exact_labels.h"

#include <algorithm>
#include <cstdlib>
#include <string>

#include <base/collections.h>
#include <base/text_encoding.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "connectors/mysql/server_state.h"

namespace dohle::connect::debezium::mysql {
namespace {

// The number that a column has when it has only this label.
std::string label_number(const ColumnDefinition& column, std::size_t index) {
  return column.kind == ColumnKind::kEnum ? std::to_string(index + 1) : fmt::format("(1 << {})", index);
}

// Rows (i, number), with the index of each lossy label.
std::string label_numbers(const ColumnDefinition& column) {
  const auto rows = to_vector(column.lossy_labels, [&column](std::size_t index) {
    return fmt::format("SELECT {} AS i, {} AS number", index, label_number(column, index));
  });
  return fmt::format("({}) numbers", fmt::join(rows, " UNION ALL "));
}

// Each of these returns rows with an index and its label.

// The first part of a recursive query gives its column the type of the ENUM or SET. MySQL 8 returns the numbers.
Result<ServerConnection::Rows> labels_by_recursion(ServerConnection& server, const TableName& table,
                                                   const ColumnDefinition& column) {
  auto rows = server.query(
      fmt::format(
          "WITH RECURSIVE labels (i, label) AS (SELECT -1000000, t.{} FROM (SELECT 1) one LEFT JOIN {} t ON FALSE "
          "UNION ALL SELECT numbers.i, number FROM labels, {} WHERE labels.i < 0) "
          "SELECT i, CONVERT(label USING utf8mb4) FROM labels WHERE i >= 0",
          backquoted(column.name), quoted_table(table), label_numbers(column)),
      2);
  const auto is_number = [](const auto& row) { return row[1].find_first_not_of("0123456789") == std::string::npos; };
  if (rows && std::ranges::any_of(*rows, is_number)) return fail(Errc::kInvalidRequest, "the query returns no labels");
  return rows;
}

Result<ServerConnection::Rows> labels_by_temporary_table(ServerConnection& server, const TableName& table,
                                                         const ColumnDefinition& column) {
  const std::string copy = quoted_table({table.schema, "dohle enum labels"});
  DOHLE_TRY(server.query(
      fmt::format("CREATE TEMPORARY TABLE {} (i INT NOT NULL DEFAULT 0 PRIMARY KEY) SELECT {} AS label FROM {} LIMIT 0",
                  copy, backquoted(column.name), quoted_table(table))));
  auto out =
      server.query(fmt::format("INSERT INTO {} (i, label) SELECT i, number FROM {}", copy, label_numbers(column)));
  if (out) out = server.query("SELECT i, CONVERT(label USING utf8mb4) FROM " + copy, 2);
  DOHLE_TRY(server.query("DROP TEMPORARY TABLE " + copy));
  return out;
}

Result<ServerConnection::Rows> labels_by_rows(ServerConnection& server, const TableName& table,
                                              const ColumnDefinition& column) {
  const std::string name = backquoted(column.name);
  ServerConnection::Rows out;
  for (const std::size_t index : column.lossy_labels) {
    const std::string number = label_number(column, index);
    // A SET's label comes after as many others as the value has lower bits.
    const std::string sql =
        column.kind == ColumnKind::kEnum
            ? fmt::format("SELECT CONVERT({0} USING utf8mb4) FROM {1} WHERE {0} = {2} LIMIT 1", name,
                          quoted_table(table), number)
            : fmt::format(
                  "SELECT SUBSTRING_INDEX(SUBSTRING_INDEX(CONVERT({0} USING utf8mb4), ',', "
                  "BIT_COUNT(({0} + 0) & ({2} - 1)) + 1), ',', -1) FROM {1} WHERE ({0} + 0) & {2} LIMIT 1",
                  name, quoted_table(table), number);
    DOHLE_ASSIGN(const auto rows, server.query(sql));
    if (!rows.empty()) out.push_back({std::to_string(index), rows.front()[0]});
  }
  return out;
}

}  // namespace

Result<ExactLabels> read_exact_labels(ServerConnection& scratch, ServerConnection& reader, const TableName& table,
                                      const ColumnDefinition& column) {
  auto rows = labels_by_recursion(scratch, table, column);
  if (!rows && !is_worth_another_try(rows.error())) rows = labels_by_temporary_table(scratch, table, column);
  if (!rows && !is_worth_another_try(rows.error())) rows = labels_by_rows(reader, table, column);
  if (!rows && is_worth_another_try(rows.error())) return fail(rows.error());
  ExactLabels out{table.table, column.name, {}};
  for (const auto& row : rows.value_or(ServerConnection::Rows())) {
    const std::size_t index = std::strtoull(row[0].c_str(), nullptr, 10);
    if (column.lossy_labels.contains(index)) out.labels[index] = replace_invalid_utf8(row[1]);
  }
  return out;
}

}  // namespace dohle::connect::debezium::mysql
