// What a source asks its database for next. No I/O.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <connect/value.h>

#include "connectors/jdbc/cursor/cursor_value.h"
#include "sql/dialects/dialect.h"
#include "sql/types/time_zone.h"

namespace dohle::connect {

// In the order of the values of the setting `mode`.
enum class SourceMode : std::uint8_t { kBulk, kIncrementing, kTimestamp, kTimestampIncrementing };

// The last row that was read, as far as the mode looks at it.
struct SourcePosition {
  std::optional<std::int64_t> incrementing;
  std::optional<std::int64_t> timestamp_micros;
  std::int64_t timestamp_nanos = 0;  // 0 to 999, after timestamp_micros
  // Above 0 for a local time that db.timezone skips when summer time begins: the length of that gap. Such a time has
  // the timestamp_micros of one after the gap.
  std::int64_t gap_micros = 0;

  [[nodiscard]] static SourcePosition from(const Value& offset);
  // It cannot express a time in a gap, and has an earlier one instead.
  [[nodiscard]] Value offset() const;
  // With the time that its column shows.
  [[nodiscard]] SourcePosition in_zone(const TimeZone& zone) const;
  [[nodiscard]] CursorValue cursor() const { return {timestamp_micros.value_or(0), incrementing.value_or(0)}; }
  friend bool operator==(const SourcePosition&, const SourcePosition&) = default;
};

// A query as a table that others select from. It may end as in a shell: with a semicolon, or a comment.
[[nodiscard]] std::string subquery(std::string_view query, const DialectTraits& traits = {});
// The query without its semicolon, ending with a line break.
[[nodiscard]] std::string bare_query(std::string_view query);
// pgjdbc reads ?? outside strings, names and comments as the operator ?.
[[nodiscard]] std::string unescape_pgjdbc(std::string_view query);

// Starts the names of the columns that are appended for SourceQuery::instants.
inline constexpr std::string_view kInstantColumnPrefix = "dohle_instant_";

struct SourceQuery {
  std::string from;  // a quoted table, or a query in brackets with a name
  SourceMode mode = SourceMode::kBulk;
  std::string incrementing;             // the column
  std::vector<std::string> timestamps;  // the first that is not null counts
  std::int64_t delay_ms = 0;            // rows that are younger wait
  std::string suffix;
  std::string statement = {};                       // of a query: without brackets, as bulk mode runs it
  std::optional<std::int64_t> zone_offset_ms = {};  // for Dialect::settled_time()
  // From CommitGate: the last value to read, in the column's zone. It replaces Dialect::settled_time().
  std::optional<CursorValue> bound = {};
  // TIMESTAMP columns of MariaDB. after() and between() append a column for each, with its microseconds since 1970.
  std::vector<std::string> instants = {};

  [[nodiscard]] bool has_incrementing() const {
    return mode == SourceMode::kIncrementing || mode == SourceMode::kTimestampIncrementing;
  }
  // The expression of the timestamp cursor.
  [[nodiscard]] std::string time(const Dialect& dialect) const;
  // At most one row, with the greatest time or id after `position`. `before_micros` limits the time.
  [[nodiscard]] SqlStatement newest_after(const SourcePosition& position, std::int64_t before_micros,
                                          const Dialect& dialect) const;
  // The cursor columns of the last `max_rows` rows from about `start` up to `position`.
  [[nodiscard]] SqlStatement cursors_through(const SourcePosition& position, CursorValue start, std::size_t max_rows,
                                             const Dialect& dialect) const;
  // Rows after `position`, in order.
  [[nodiscard]] SqlStatement after(const SourcePosition& position, const Dialect& dialect) const;
  // At least the rows whose cursors are in this range; in the timestamp modes, only the times count.
  [[nodiscard]] SqlStatement between(CursorValue first, CursorValue last, const Dialect& dialect) const;
};

}  // namespace dohle::connect
