// DatabaseClock: the database's time, in each zone that a timestamp column may follow. Shared by a task's tables.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <runtime/clock.h>

#include "connectors/jdbc/cursor/column_clock.h"
#include "sql/drivers/database.h"
#include "sql/types/time_zone.h"

namespace dohle::connect {

class DatabaseClock {
 public:
  // `configured` is db.timezone, or its default unless `is_zone_set`. `clock` outlives this object.
  DatabaseClock(const runtime::Clock& clock, TimeZone configured, bool is_zone_set)
      : clock_(clock), configured_(configured), is_zone_set_(is_zone_set) {}

  // Blocks. Asks PostgreSQL, MySQL and MariaDB at most once a second, and uses the worker's clock for other databases.
  [[nodiscard]] Result<ZoneTimes> times_for(Database& database, const SqlRows::Column& column);
  // Makes the next call read the server's time and zone again.
  void expire() { read_at_.reset(); }

 private:
  [[nodiscard]] Result<> read(Database& database);

  const runtime::Clock& clock_;
  TimeZone configured_;
  bool is_zone_set_;
  std::optional<runtime::MonotonicTime> read_at_;
  std::string postgres_zone_;
  std::int64_t utc_micros_ = 0;
  ZoneTime server_;
};

// Whether MySQL or MariaDB shows and reads TIMESTAMP columns in a zone other than UTC. Blocks.
[[nodiscard]] Result<bool> has_local_session(Database& database);
// The error for such a column of Connect's Timestamp while db.timezone is unset. Confluent's connectors and release 1.3
// take its local time for UTC, and only the user knows whether the other side of the topic relies on that.
[[nodiscard]] Error unknown_session_zone(const std::string& table, const std::string& column);
// The TIMESTAMP columns of a table or subquery. Blocks.
[[nodiscard]] Result<std::vector<std::string>> session_zone_columns(Database& database, const std::string& from);

}  // namespace dohle::connect
