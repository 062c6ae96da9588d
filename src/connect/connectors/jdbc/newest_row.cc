#include "connectors/jdbc/newest_row.h"

#include <algorithm>
#include <chrono>
#include <cstdlib>

#include <base/ascii.h>
#include <fmt/format.h>

#include "data/text_syntax.h"
#include "sql/types/column_types.h"

namespace dohle::connect {
namespace {

constexpr std::int64_t kStampToLockMs = 250;  // a writer reads the clock before it takes its first lock
constexpr const char* kZoneRemedy = "set db.timezone to the zone in which the column is written";

std::int64_t start_of_second(std::int64_t micros) {
  return std::chrono::microseconds(std::chrono::floor<std::chrono::seconds>(std::chrono::microseconds(micros))).count();
}

// The first time that a writer can still assign when its clock shows `micros`. A column may round to seconds.
std::int64_t first_open_time(const CursorPoll& poll, std::int64_t micros) {
  const std::int64_t delayed = micros - (std::max(poll.query.delay_ms, kStampToLockMs) * 1000);
  return poll.is_date ? day_of(delayed) * kMicrosOfDay : start_of_second(delayed);
}

std::string hours_text(std::int64_t micros) {
  const std::int64_t minutes = (std::abs(micros) + 30'000'000) / 60'000'000;
  return fmt::format("{} h {} min", minutes / 60, minutes % 60);
}

// A day is read once it has ended, because an update during the day does not move a row's cursor.
Result<CursorCandidate> read_newest_date(Database& database, const CursorPoll& poll) {
  const std::int64_t limit = first_open_time(poll, poll.times.earliest());
  DOHLE_ASSIGN(const auto newest, read_newest_time(database, poll, limit));
  return CursorCandidate{newest.value_or(kBeforeAllRows)};
}

}  // namespace

Result<std::optional<CursorValue>> read_newest_time(Database& database, const CursorPoll& poll,
                                                    std::int64_t before_micros) {
  const Dialect& dialect = database.dialect();
  DOHLE_ASSIGN(const SqlRows rows, database.run_query(poll.query.newest_after(poll.position, before_micros, dialect)));
  if (rows.size() == 0) return std::nullopt;
  // SQLite's time_of() gives microseconds. -infinity and zero dates precede the calendar.
  const std::int64_t micros =
      &dialect == &sqlite_dialect() ? rows.number(0, 0) : dialect.micros_of(rows.text(0, 0)).value_or(kFirstMicrosAd);
  return CursorValue::end_of(std::max(micros, kFirstMicrosAd));
}

Result<std::optional<CursorCandidate>> NewestRow::read(Database& database, const CursorPoll& poll) {
  if (poll.query.mode != SourceMode::kIncrementing) {
    DOHLE_ASSIGN(const CursorCandidate time,
                 poll.is_date ? read_newest_date(database, poll) : read_time(database, poll));
    return std::optional(time);
  }
  DOHLE_ASSIGN(const SqlRows rows, database.run_query(poll.query.newest_after(poll.position, 0, database.dialect())));
  if (rows.size() == 0) return CursorCandidate();
  const auto id = parse_number<std::int64_t>(without_fraction_zeros(rows.at(0, 0).value_or("")));
  return id ? std::optional(CursorCandidate{{.id = *id}}) : std::nullopt;
}

Result<CursorCandidate> NewestRow::read_time(Database& database, const CursorPoll& poll) {
  DOHLE_ASSIGN(auto newest, read_newest_time(database, poll, start_of_second(poll.times.latest_anywhere())));
  clock_.observe(poll.times, newest ? std::optional(newest->micros) : std::nullopt, poll.position.timestamp_micros);
  const std::int64_t limit = first_open_time(poll, clock_.time().lowest);
  if (clock_.lead() > 0) {  // a row of the future is no evidence of the writers' time
    DOHLE_ASSIGN(newest, read_newest_time(database, poll, limit));
  }
  if (!newest) return CursorCandidate();
  if (newest->micros >= limit) return CursorCandidate{CursorValue::end_of(limit - 1)};
  if (newest->micros < poll.times.earliest_anywhere()) return CursorCandidate{*newest};
  // The writers' clock may be behind, and still show this value.
  const bool is_whole_second = newest->micros == start_of_second(newest->micros);
  return CursorCandidate{*newest, runtime::from_ms(kStampToLockMs + (is_whole_second ? 1000 : 0))};
}

CursorValue NewestRow::before_start(const CursorPoll& poll, runtime::Duration age) const {
  const std::int64_t reached = poll.is_date ? poll.times.earliest() : clock_.reached();
  return CursorValue::end_of(first_open_time(poll, reached - (age.ms() * 1000)) - 1);
}

std::string NewestRow::waits_for() const {
  if (clock_.runs_ahead())
    return fmt::format("their time, which is {} in the future; {}", hours_text(clock_.lead()), kZoneRemedy);
  return clock_.awaits_repeated_hour() ? "the end of daylight saving time, which repeats their hour" : "";
}

std::string NewestRow::warning(bool uses_zone) const {
  if (clock_.lead() > 0 && !clock_.runs_ahead()) {
    return fmt::format("are up to {} in the future, and a row is read only at its time; if that is not intended, {}",
                       hours_text(clock_.lead()), kZoneRemedy);
  }
  const std::int64_t error = clock_.zone_error();
  if (error == 0 || !uses_zone) return {};
  return fmt::format("are {} {} db.timezone, which shifts the times in the records; {}", hours_text(error),
                     error > 0 ? "ahead of" : "behind", kZoneRemedy);
}

}  // namespace dohle::connect
