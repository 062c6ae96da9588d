// TimeRules: converts between the dates and times that a database shows and Connect's, which count from 1970 in UTC.
// All values are microseconds. No I/O.
#pragma once

#include <cstdint>

#include <base/result.h>
#include <connect/config.h>

#include "sql/types/time_zone.h"

namespace dohle::connect {

struct TimeRules {
  TimeZone zone = {};               // db.timezone
  bool dates_in_zone = false;       // date.timezone=DB_TIMEZONE
  bool is_legacy_calendar = false;  // date.calendar.system=LEGACY: Julian before 1582-10-15
  bool drops_fractions = false;     // sendFractionalSeconds=false

  [[nodiscard]] static Result<TimeRules> of(const Config& config);

  // Apply the calendar alone. Writing fails for a Julian leap day that the Gregorian calendar lacks.
  [[nodiscard]] std::int64_t read_date(std::int64_t shown) const;
  [[nodiscard]] Result<std::int64_t> written_date(std::int64_t micros) const;
  // Times of day use the zone's offset on 1970-01-01, as JDBC does, and wrap around midnight.
  [[nodiscard]] std::int64_t read_time(std::int64_t shown) const;
  [[nodiscard]] std::int64_t written_time(std::int64_t micros) const;
};

}  // namespace dohle::connect
