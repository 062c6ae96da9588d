#include "connectors/jdbc/table_identity.h"

#include <algorithm>
#include <sstream>
#include <vector>

#include <base/ascii.h>
#include <base/crc32c.h>
#include <base/trim.h>
#include <connect/connector.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "api/source_identity.h"

namespace dohle::connect {
namespace {

std::uint32_t last_row_checksum(const SqlRows& rows, std::uint32_t sum) {
  for (std::size_t column = 0; rows.size() > 0 && column < rows.columns().size(); ++column) {
    sum = crc32c(as_bytes(rows.at(rows.size() - 1, column).value_or("")), sum + 1);
  }
  return sum;
}

// Removes what a wider column type adds to a value: spaces, and zeros at the end of a fraction.
std::string_view without_padding(std::string_view value) {
  value = trimmed(value);
  if (!value.contains('.')) return value;
  while (value.ends_with('0')) value.remove_suffix(1);
  if (value.ends_with('.')) value.remove_suffix(1);
  return value;
}

// Compares the columns that both versions of TableIdentity::row_ have, because ALTER TABLE may add or drop some.
bool has_changed_value(const std::vector<std::uint32_t>& before, const std::vector<std::uint32_t>& after) {
  return std::ranges::any_of(before, [&](std::uint32_t column) {
    const auto has_same_name = [column](std::uint32_t other) { return other >> 16U == column >> 16U; };
    return std::ranges::count(after, column) == 0 && std::ranges::any_of(after, has_same_name);
  });
}

// A server rejects those that its version or the user's privileges do not allow.
std::vector<SqlStatement> storage_queries(const Dialect& dialect, const SourceTable& table) {
  if (&dialect == &sqlite_dialect()) return {{"PRAGMA schema_version"}};
  if (&dialect == &postgres_dialect()) {
    return {{"SELECT to_regclass($1)::oid, pg_relation_filenode(to_regclass($1))", {table.from}},
            {"SELECT system_identifier FROM pg_control_system()"},
            {"SELECT left(pg_walfile_name(pg_current_wal_lsn()), 8) WHERE NOT pg_is_in_recovery()"}};
  }
  if (&dialect != &mariadb_dialect()) return {};
  const SqlParameters name{table.schema, table.name};
  return {{"SELECT @@server_id, create_time FROM information_schema.tables WHERE table_schema = ? AND table_name = ?",
           name},
          {"SELECT table_id FROM information_schema.innodb_tables WHERE name = CONCAT(?, '/', ?)", name},
          {"SELECT table_id FROM information_schema.innodb_sys_tables WHERE name = CONCAT(?, '/', ?)", name}};
}

Result<std::uint32_t> read_storage_checksum(Database& database, const SourceTable& table) {
  std::uint32_t sum = 0;
  for (const auto& [sql, parameters] : storage_queries(database.dialect(), table)) {
    const auto rows = database.run(sql, parameters);
    if (!rows && is_worth_another_try(rows.error())) return fail(rows.error());
    if (rows) sum = last_row_checksum(*rows, sum);
  }
  return sum;
}

}  // namespace

TableIdentity::TableIdentity(std::string_view text) {
  std::istringstream in{std::string(text)};
  is_known_ = static_cast<bool>(in >> cursor_ >> storage_);
  for (std::uint32_t column = 0; in >> std::hex >> column;) row_.push_back(column);
}

std::string TableIdentity::text() const { return fmt::format("{} {} {:x}", cursor_, storage_, fmt::join(row_, " ")); }

void TableIdentity::advance(const SqlRows& rows, std::int64_t cursor) {
  is_known_ = true;
  cursor_ = cursor;
  row_.clear();
  for (std::size_t i = 0; i < rows.columns().size(); ++i) {
    const std::string_view value = without_padding(rows.at(rows.size() - 1, i).value_or(""));
    row_.push_back((crc32c(as_bytes(rows.columns()[i].name), 0) << 16U) | (crc32c(as_bytes(value), 0) >> 16U));
  }
}

Result<> TableIdentity::verify(Database& database, const SourceTable& table, const std::string& column,
                               std::optional<std::int64_t> stored) {
  if (!stored) {
    DOHLE_ASSIGN(storage_, read_storage_checksum(database, table));
    return {};
  }
  const std::int64_t position = *stored;
  const Dialect& dialect = database.dialect();
  TableIdentity found;
  // Not run(), for which a driver may format values differently.
  DOHLE_TRY(database.open(fmt::format("SELECT * FROM {0} WHERE {1} = (SELECT MAX({1}) FROM {0} WHERE {1} <= {2})",
                                      table.from, dialect.quoted(column), position),
                          {}));
  for (SqlPart part; !part.is_last;) {
    DOHLE_ASSIGN(part, database.fetch_part(16, SIZE_MAX));
    for (std::size_t i = 0; part.rows.size() > 0 && i < part.rows.columns().size(); ++i) {
      if (!dialect.same_name(part.rows.columns()[i].name, column)) continue;
      const std::string_view cursor = part.rows.at(0, i).value_or("");
      found.advance(part.rows, parse_number<std::int64_t>(cursor.substr(0, cursor.find('.'))).value_or(kNoRow));
    }
  }
  if (!is_expired_ && found.cursor_ == cursor_ && found.row_ == row_) return {};
  DOHLE_ASSIGN(found.storage_, read_storage_checksum(database, table));
  const auto changed = [&](std::string_view evidence) {
    return source_changed(fmt::format("the table {} was replaced or rewound: {} the stored position {}={}",
                                      table.full_name(), evidence, column, position));
  };
  if (is_known_ && found.cursor_ > cursor_) return fail(changed("it has new rows at or below"));
  if (is_known_ && found.storage_ != storage_ && found.cursor_ != kNoRow) {
    if (found.cursor_ < cursor_) return fail(Errc::kWouldBlock, changed("it lacks the row at").message);
    if (has_changed_value(row_, found.row_)) return fail(changed("it has another row at"));
  }
  *this = found;
  is_known_ = true;
  is_expired_ = false;
  return {};
}

}  // namespace dohle::connect
