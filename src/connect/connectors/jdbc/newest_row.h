// NewestRow: finds the greatest cursor value of a table or `query` that may be read once its writers have ended.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include <runtime/clock.h>

#include "connectors/jdbc/cursor/column_clock.h"
#include "connectors/jdbc/source_query.h"
#include "sql/drivers/database.h"

namespace dohle::connect {

// One poll of a table or `query`.
struct CursorPoll {
  SourceQuery query;
  SourcePosition position;  // its time is in the column's zone
  bool is_date = false;     // the timestamp column has only days
  ZoneTimes times = {};     // in the timestamp modes
};

struct CursorCandidate {
  CursorValue value = kBeforeAllRows;  // if there is no row to read
  runtime::Duration settle = {};       // after this time, a transaction that begins gets only greater values
};

// The greatest time after the position and before `before_micros`. Blocks.
[[nodiscard]] Result<std::optional<CursorValue>> read_newest_time(Database& database, const CursorPoll& poll,
                                                                  std::int64_t before_micros);

class NewestRow {
 public:
  // Blocks. Nothing for an id that is not a 64-bit integer, which the table's query then reports.
  [[nodiscard]] Result<std::optional<CursorCandidate>> read(Database& database, const CursorPoll& poll);
  // The greatest value that a transaction of this age cannot have taken from the time of its start.
  [[nodiscard]] CursorValue before_start(const CursorPoll& poll, runtime::Duration age) const;

  // For the status: what unread rows wait for, and what is wrong with the column's times. Each may be empty.
  [[nodiscard]] std::string waits_for() const;
  // `uses_zone`: whether db.timezone applies to the column's values in the records.
  [[nodiscard]] std::string warning(bool uses_zone) const;
  // How long the newest row has to wait for the clock.
  [[nodiscard]] std::int64_t lag_ms() const { return clock_.lead() / 1000; }

 private:
  [[nodiscard]] Result<CursorCandidate> read_time(Database& database, const CursorPoll& poll);

  ColumnClock clock_;
};

}  // namespace dohle::connect
