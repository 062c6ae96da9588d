#include "connectors/jdbc/table_identity.h"

#include <algorithm>
#include <cctype>
#include <chrono>
#include <functional>
#include <sstream>
#include <utility>
#include <vector>

#include <base/ascii.h>
#include <base/crc32c.h>
#include <base/trim.h>
#include <connect/connector.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "api/source_identity.h"
#include "data/text_syntax.h"
#include "sql/types/column_types.h"

namespace dohle::connect {
namespace {

constexpr std::size_t kRememberedRows = 32;

std::uint32_t last_row_checksum(const SqlRows& rows, std::uint32_t sum) {
  for (std::size_t column = 0; rows.size() > 0 && column < rows.columns().size(); ++column) {
    sum = crc32c(as_bytes(rows.at(rows.size() - 1, column).value_or("")), sum + 1);
  }
  return sum;
}

RowChecksums row_checksums(const SqlRows& rows, std::size_t row) {
  RowChecksums out;
  for (std::size_t i = 0; i < rows.columns().size(); ++i) {
    if (rows.columns()[i].name.starts_with(kInstantColumnPrefix)) continue;
    // Removes what a wider column type adds to a value: spaces, and zeros at the end of a fraction.
    const std::string_view value = without_fraction_zeros(trimmed(rows.at(row, i).value_or("")));
    out.push_back((crc32c(as_bytes(rows.columns()[i].name), 0) << 16U) | (crc32c(as_bytes(value), 0) >> 16U));
  }
  return out;
}

// Compares the columns that both rows have, because ALTER TABLE may add or drop some.
bool has_changed_value(const RowChecksums& before, const RowChecksums& after) {
  return std::ranges::any_of(before, [&](std::uint32_t column) {
    const auto has_same_name = [column](std::uint32_t other) { return other >> 16U == column >> 16U; };
    return std::ranges::count(after, column) == 0 && std::ranges::any_of(after, has_same_name);
  });
}

bool has_row(const std::deque<RowChecksums>& rows, const RowChecksums& wanted) {
  return std::ranges::any_of(rows, [&](const RowChecksums& row) { return !has_changed_value(row, wanted); });
}

// Every offset holds this text, so it has fewer rows of a wide table.
std::string rows_text(const std::deque<RowChecksums>& rows) {
  constexpr std::size_t kEnoughBytes = 8192;
  std::string out;
  for (std::size_t i = 0; i < rows.size() && (i < 2 || out.size() < kEnoughBytes); ++i) {
    out += fmt::format(" {:x},", fmt::join(rows[i], " "));
  }
  return out;
}

RowChecksums parse_row(std::istream& in) {
  RowChecksums row;
  for (std::uint32_t column = 0; in.get() == ' ' && in >> std::hex >> column;) row.push_back(column);
  return row;
}

std::deque<RowChecksums> parse_rows(std::istream& in) {
  std::deque<RowChecksums> rows;
  for (auto row = parse_row(in); !row.empty() && rows.size() < kRememberedRows; row = parse_row(in))
    rows.push_back(row);
  return rows;
}

// A server rejects those that its version or the user's privileges do not allow. There are none for ODBC.
std::vector<SqlStatement> storage_queries(const Dialect& dialect, const std::vector<SourceTable>& tables) {
  if (&dialect == &sqlite_dialect()) return {{"PRAGMA schema_version"}};
  std::vector<SqlStatement> out;
  if (&dialect == &postgres_dialect()) {
    out.push_back({"SELECT system_identifier FROM pg_control_system()"});
    out.push_back({"SELECT left(pg_walfile_name(pg_current_wal_lsn()), 8) WHERE NOT pg_is_in_recovery()"});
    for (const SourceTable& table : tables) {
      const SqlParameters name{dialect.quoted(table.parts())};
      // Returns no row, but waits for a transaction that replaces the table, as the task's query would.
      out.push_back({"SELECT 1 WHERE pg_relation_size(to_regclass($1)) < 0", name});
      out.push_back({"SELECT to_regclass($1)::oid, pg_relation_filenode(to_regclass($1))", name});
    }
  } else if (&dialect == &mariadb_dialect()) {
    out.push_back({"SELECT @@server_id"});
    for (const SourceTable& table : tables) {
      const SqlParameters name{table.schema, table.name};
      out.push_back(
          {"SELECT create_time FROM information_schema.tables WHERE table_schema = ? AND table_name = ?", name});
      out.push_back({"SELECT table_id FROM information_schema.innodb_tables WHERE name = CONCAT(?, '/', ?)", name});
      out.push_back({"SELECT table_id FROM information_schema.innodb_sys_tables WHERE name = CONCAT(?, '/', ?)", name});
    }
  }
  return out;
}

Result<std::uint32_t> read_storage_checksum(Database& database, const IdentifiedSource& source) {
  std::uint32_t sum = 0;
  for (const SqlStatement& query : storage_queries(database.dialect(), source.tables)) {
    const auto rows = database.run_query(query);
    if (!rows && is_worth_another_try(rows.error())) return fail(rows.error());
    if (rows) sum = last_row_checksum(*rows, sum);
  }
  return sum;
}

// Not run(), for which a driver may format values differently.
Result<> for_each_row(Database& database, const SqlStatement& statement,
                      const std::function<void(const SqlRows&, std::size_t)>& visit) {
  constexpr std::size_t kPartRows = 256;
  constexpr std::size_t kPartBytes = std::size_t{4} << 20U;
  DOHLE_TRY(database.open(statement.sql, statement.parameters));
  for (SqlPart part; !part.is_last;) {
    DOHLE_ASSIGN(part, database.fetch_part(kPartRows, kPartBytes));
    for (std::size_t row = 0; row < part.rows.size(); ++row) visit(part.rows, row);
  }
  return {};
}

Result<> append_rows(Database& database, const SqlStatement& statement, std::deque<RowChecksums>& out) {
  return for_each_row(database, statement,
                      [&](const SqlRows& rows, std::size_t row) { out.push_back(row_checksums(rows, row)); });
}

// The rows between the whole seconds around a range of microseconds. All dialects compare whole seconds exactly.
SqlStatement rows_between(std::int64_t first, std::int64_t last, const SourceQuery& query, const Dialect& dialect,
                          std::string_view suffix = {}) {
  constexpr std::int64_t kSecond = 1'000'000;
  const auto floor = [](std::int64_t micros) { return micros - (((micros % kSecond) + kSecond) % kSecond); };
  return {fmt::format("SELECT * FROM {0} WHERE {1} >= {2} AND {1} <= {3} {4}", query.from, query.time(dialect),
                      dialect.whole_second_place(1), dialect.whole_second_place(2), suffix),
          {dialect.time_value(floor(first)), dialect.time_value(floor(last) + kSecond)}};
}

Error replaced(const IdentifiedSource& source, const SourceQuery& query, std::string_view evidence,
               std::int64_t position) {
  return source_changed(fmt::format("{} was replaced or rewound: {} the stored position {}={}", source.name, evidence,
                                    query.incrementing, position));
}

}  // namespace

IdentifiedSource query_source(std::string_view query, std::vector<SourceTable> tables) {
  const auto words = [](std::string_view text) {
    std::string out = " " + ascii_lower(text) + " ";
    std::ranges::replace_if(out, [](unsigned char c) { return c < 0x80 && c != '_' && std::isalnum(c) == 0; }, ' ');
    return out;
  };
  const std::string text = words(query);
  std::erase_if(tables, [&](const SourceTable& table) { return !text.contains(words(table.name)); });
  return {"a table of the query", std::move(tables), true};
}

TableIdentity::TableIdentity(std::string_view text) {
  std::istringstream in{std::string(text)};
  is_known_ = in.get() == 'i' && in >> cursor_ >> storage_ >> vacated_above_ >> vacated_through_;
  if (!is_known_) return;
  row_ = parse_row(in);
  recent_ = parse_rows(in);
  if (LastRow start; in >> std::dec >> start.position >> start.cursor) {
    query_start_ = {start.position, start.cursor, parse_row(in)};
  }
}

std::string TableIdentity::text() const {
  const auto& [position, cursor, row] = query_start_;
  return fmt::format("i {} {} {} {}{}{}{}", cursor_, storage_, vacated_above_, vacated_through_, rows_text({row_}),
                     rows_text(recent_),
                     has_advanced() ? fmt::format(";{} {}{}", position, cursor, rows_text({row})) : "");
}

void TableIdentity::advance(const SqlRows& rows, std::int64_t cursor) {
  is_known_ = true;
  cursor_ = cursor;
  for (std::size_t row = rows.size() - std::min(rows.size(), kRememberedRows); row < rows.size(); ++row) {
    if (!row_.empty()) recent_.push_front(std::move(row_));
    row_ = row_checksums(rows, row);
  }
  recent_.resize(std::min(recent_.size(), kRememberedRows));
}

Result<TableIdentity::LastRow> TableIdentity::read_last_row(Database& database, const SourceQuery& query,
                                                            const LastRow& expected) {
  const Dialect& dialect = database.dialect();
  const std::string& column = query.incrementing;
  LastRow found{.position = expected.position};
  const std::string sql = fmt::format("SELECT * FROM {0} WHERE {1} = (SELECT MAX({1}) FROM {0} WHERE {1} <= {2})",
                                      query.from, dialect.quoted(column), expected.position);
  bool is_found = false;  // a join may have several rows with this cursor value
  DOHLE_TRY(for_each_row(database, {sql}, [&](const SqlRows& rows, std::size_t row) {
    for (std::size_t i = 0; !is_found && i < rows.columns().size(); ++i) {
      if (!dialect.same_name(rows.columns()[i].name, column)) continue;
      const std::string_view cursor = rows.at(row, i).value_or("");
      found.cursor = parse_number<std::int64_t>(cursor.substr(0, cursor.find('.'))).value_or(kNoRow);
      found.row = row_checksums(rows, row);
      is_found = !has_changed_value(expected.row, found.row);
    }
  }));
  return found;
}

Result<> TableIdentity::verify(Database& database, const IdentifiedSource& source, const SourceQuery& query,
                               std::optional<std::int64_t> stored) {
  if (!stored) {
    DOHLE_ASSIGN(storage_, read_storage_checksum(database, source));
    return {};
  }
  if (has_advanced()) DOHLE_TRY(verify_result(database, source, query));
  DOHLE_ASSIGN(const bool is_needed, needs_comparison(database, source, cursor_));
  if (is_needed) DOHLE_TRY(verify_position(database, source, query, *stored));
  query_start_ = {*stored, cursor_, row_};
  return {};
}

Result<bool> TableIdentity::needs_comparison(Database& database, const IdentifiedSource& source, std::int64_t cursor) {
  // An empty table is refilled without another change of storage.
  if (!source.is_query || cursor == kNoRow) return true;
  DOHLE_ASSIGN(const std::uint32_t storage, read_storage_checksum(database, source));
  if (storage != storage_) expire();
  return storage != storage_;
}

Result<> TableIdentity::verify_result(Database& database, const IdentifiedSource& source, const SourceQuery& query) {
  const auto& [position, cursor, row] = query_start_;
  if (position == kNoPosition) return {};
  DOHLE_ASSIGN(const bool is_needed, needs_comparison(database, source, cursor));
  if (is_needed) {
    DOHLE_ASSIGN(const LastRow found, read_last_row(database, query, query_start_));
    if (found.cursor > cursor) return fail(replaced(source, query, "it has new rows at or below", position));
    if (has_changed_value(row, found.row) && !has_row(recent_, found.row)) {
      DOHLE_ASSIGN(const std::uint32_t storage, read_storage_checksum(database, source));
      if (storage != storage_) return fail(replaced(source, query, "it has other rows at or below", position));
    }
  }
  query_start_ = {};
  return {};
}

Result<> TableIdentity::verify_position(Database& database, const IdentifiedSource& source, const SourceQuery& query,
                                        std::int64_t position) {
  const Dialect& dialect = database.dialect();
  const std::string column = dialect.quoted(query.incrementing);
  const LastRow expected{position, cursor_, row_};
  DOHLE_ASSIGN(LastRow found, read_last_row(database, query, expected));
  if (!is_expired_ && found.cursor == cursor_ && found.row == row_) return {};
  // Before the storage is read, so that it vouches for these rows too.
  auto recent = found.row == row_ ? recent_ : std::deque<RowChecksums>();
  if (recent.empty() && found.cursor != kNoRow && !storage_queries(dialect, {}).empty()) {
    const std::string earlier = fmt::format("SELECT * FROM {0} WHERE {1} < {2} ORDER BY {1} DESC LIMIT {3}", query.from,
                                            column, found.cursor, kRememberedRows);
    DOHLE_TRY(append_rows(database, {earlier}, recent));
  }
  DOHLE_ASSIGN(const std::uint32_t storage, read_storage_checksum(database, source));
  const bool is_new_storage = is_known_ && storage != storage_;
  if (is_new_storage) {  // the row may still have come from the old storage
    DOHLE_ASSIGN(found, read_last_row(database, query, expected));
  }
  const auto changed = [&](std::string_view evidence) { return replaced(source, query, evidence, position); };
  if (is_known_ && found.cursor > cursor_) return fail(changed("it has new rows at or below"));
  if (is_new_storage && found.cursor != kNoRow) {
    if (found.cursor < cursor_) {
      // The missing rows were updated or deleted if the row below them has been read and new rows go above them.
      DOHLE_ASSIGN(const SqlRows above,
                   database.run(dialect.any_row(query.from, fmt::format("{} > {}", column, position))));
      if (above.size() == 0 || !has_row(recent_, found.row)) {
        recent_.clear();  // later rows must not hide that the table has ended before the position
        return fail(Errc::kWouldBlock, changed("it lacks the row at").message);
      }
      vacated_above_ = found.cursor;
      vacated_through_ = position;
    } else if (has_changed_value(row_, found.row)) {
      return fail(changed("it has another row at"));
    }
  }
  if (vacated_above_ < vacated_through_) {  // a restored table may be refilled in any order
    const auto is_vacated = fmt::format("{0} > {1} AND {0} <= {2}", column, vacated_above_, vacated_through_);
    DOHLE_ASSIGN(const SqlRows refilled, database.run(dialect.any_row(query.from, is_vacated)));
    if (refilled.size() > 0) return fail(changed("it has new rows at or below"));
  }
  cursor_ = found.cursor;
  row_ = std::move(found.row);
  recent_ = std::move(recent);
  storage_ = storage;
  is_known_ = true;
  is_expired_ = false;
  return {};
}

TimestampIdentity::TimestampIdentity(std::string_view text) {
  std::istringstream in{std::string(text)};
  auto& [oldest, last_old, newest, rows] = sample_;
  if (in.get() != 's' || !(in >> storage_ >> oldest >> last_old >> newest)) return;
  const auto [least, greatest] = std::minmax({oldest, last_old, newest});
  if (is_in_calendar(least / 1000) && is_in_calendar(greatest / 1000)) rows = parse_rows(in);
}

std::string TimestampIdentity::text() const {
  const auto& [oldest, last_old, newest, rows] = sample_;
  return rows.empty() ? "" : fmt::format("s {} {} {} {}{}", storage_, oldest, last_old, newest, rows_text(rows));
}

Result<TimestampIdentity::Sample> TimestampIdentity::read_sample(Database& database, const SourceQuery& query) {
  const Dialect& dialect = database.dialect();
  // Rows of the future, such as those of the year 9999, say nothing about what has been read.
  const std::string past = fmt::format("FROM {} WHERE {} < {}", query.from, query.time(dialect),
                                       dialect.settled_time(query.delay_ms, query.zone_offset_ms));
  // Only the times are sorted, because a large row overflows MySQL's sort buffer.
  const std::string sql =
      fmt::format("SELECT MIN(t), MAX(t), (SELECT MAX({0}) {1}) FROM (SELECT {0} AS t {1} ORDER BY 1 LIMIT {2}) oldest",
                  query.time(dialect), past, kRememberedRows - 1);
  DOHLE_ASSIGN(const SqlRows range, database.run(sql));
  std::vector<std::int64_t> times;
  for (std::size_t i = 0; range.size() == 1 && i < range.columns().size(); ++i) {
    const std::string_view text = range.at(0, i).value_or("");
    // SQLite's time_of() gives microseconds.
    const std::int64_t micros = &dialect == &sqlite_dialect() ? parse_number<std::int64_t>(text).value_or(INT64_MIN)
                                                              : dialect.micros_of(text).value_or(INT64_MIN);
    if (is_in_calendar(micros / 1000)) times.push_back(micros);
  }
  if (times.empty()) return Sample();
  Sample out{times.front(), times[times.size() / 2], times.back(), {}};
  const std::string limit = fmt::format("LIMIT {}", kRememberedRows - 1);
  DOHLE_TRY(append_rows(database, rows_between(times.back(), times.back(), query, dialect, "LIMIT 1"), out.rows));
  DOHLE_TRY(append_rows(database, rows_between(times.front(), out.last_old_micros, query, dialect, limit), out.rows));
  return out;
}

Result<bool> TimestampIdentity::has_sampled_row(Database& database, const SourceQuery& query) const {
  const auto& [oldest, last_old, newest, sampled] = sample_;
  bool is_found = false;
  const auto compare = [&](const SqlRows& rows, std::size_t row) {
    is_found = is_found || has_row(sampled, row_checksums(rows, row));
  };
  DOHLE_TRY(for_each_row(database, rows_between(newest, newest, query, database.dialect()), compare));
  if (!is_found) DOHLE_TRY(for_each_row(database, rows_between(oldest, last_old, query, database.dialect()), compare));
  return is_found;
}

Result<> TimestampIdentity::verify(Database& database, const IdentifiedSource& source, const SourceQuery& query,
                                   std::optional<std::int64_t> position_micros, const runtime::Clock& clock) {
  constexpr int kPausePerSamplingTime = 100;  // a query may be expensive
  constexpr runtime::Duration kPauseAfterFailure = std::chrono::minutes(10);
  if (!is_expired_ && (!sample_.rows.empty() || !position_micros)) return {};
  if (storage_queries(database.dialect(), {}).empty()) return {};
  DOHLE_ASSIGN(const std::uint32_t storage, read_storage_checksum(database, source));
  const bool is_new_storage = storage != storage_ && !sample_.rows.empty();
  const runtime::MonotonicTime start = clock.now();
  if (!is_new_storage && start < next_sampling_) return {};
  auto found = read_sample(database, query);
  next_sampling_ = clock.now() + (found ? kPausePerSamplingTime * (clock.now() - start) : kPauseAfterFailure);
  // A failure, such as a statement timeout, must not stop a table whose storage is unchanged.
  if (!found) return fail(is_new_storage ? found.error().code : Errc::kClosed, found.error().message);
  DOHLE_ASSIGN(const std::uint32_t storage_after, read_storage_checksum(database, source));
  if (storage_after != storage) return {};  // the sample may be from either; the next call takes another
  if (is_new_storage && position_micros && !found->rows.empty() &&
      found->oldest_micros <= std::min(*position_micros, sample_.newest_micros)) {
    DOHLE_ASSIGN(const bool is_same, has_sampled_row(database, query));
    if (!is_same) {
      return fail(source_changed(source.name +
                                 " was replaced or rewound: it has rows at or below the stored timestamp, "
                                 "and none of the rows that the task remembers"));
    }
  }
  is_expired_ = false;
  if (found->rows.empty()) return {};  // it may be empty only until it is reloaded
  sample_ = std::move(*found);
  storage_ = storage;
  return {};
}

}  // namespace dohle::connect
