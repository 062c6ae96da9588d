#include "sql/dialects/time_rules.h"

#include <chrono>

#include "sql/types/column_types.h"
#include "sql/url/mariadb_options.h"

namespace dohle::connect {
namespace {

constexpr std::int64_t kFirstGregorianDay = -141'427;  // 1582-10-15
// Days are counted from 1 March of this Julian year, so that a leap day ends a cycle of 1461 days.
constexpr std::int64_t kJulianBaseYear = -40'000;
constexpr std::int64_t kJulianBaseDay = -719'470 + kJulianBaseYear / 4 * 1461;

std::int64_t within_day(std::int64_t micros) { return micros - day_of(micros) * kMicrosOfDay; }

}  // namespace

Result<TimeRules> TimeRules::of(const Config& config) {
  TimeRules out{.dates_in_zone = config.is("date.timezone", "DB_TIMEZONE"),
                .is_legacy_calendar = config.is("date.calendar.system", "LEGACY")};
  DOHLE_ASSIGN(out.zone, TimeZone::of(config));
  if (const auto url = JdbcUrl::of(config); url && url->kind == "mariadb") {
    const auto options = MariaDbOptions::of(*url);
    out.drops_fractions = options && !options->sends_fractional_seconds;
  }
  return out;
}

std::int64_t TimeRules::read_date(std::int64_t shown) const {
  if (!is_legacy_calendar || day_of(shown) >= kFirstGregorianDay) return shown;
  const std::chrono::year_month_day date{std::chrono::sys_days(std::chrono::days(day_of(shown)))};
  const std::int64_t month = (static_cast<unsigned>(date.month()) + 9) % 12;  // March is 0
  const std::int64_t year = static_cast<int>(date.year()) - kJulianBaseYear - month / 10;
  const std::int64_t day = year * 1461 / 4 + (153 * month + 2) / 5 + static_cast<unsigned>(date.day()) - 1;
  return (kJulianBaseDay + day) * kMicrosOfDay + within_day(shown);
}

Result<std::int64_t> TimeRules::written_date(std::int64_t micros) const {
  if (!is_legacy_calendar || day_of(micros) >= kFirstGregorianDay) return micros;
  const std::int64_t days = day_of(micros) - kJulianBaseDay;
  const std::int64_t year = (4 * days + 3) / 1461;
  const std::int64_t in_year = days - year * 1461 / 4;
  const std::int64_t month = (5 * in_year + 2) / 153;
  const auto date = std::chrono::year(static_cast<int>(year + kJulianBaseYear + month / 10)) /
                    std::chrono::month(static_cast<unsigned>((month + 2) % 12 + 1)) /
                    std::chrono::day(static_cast<unsigned>(in_year - (153 * month + 2) / 5 + 1));
  if (!date.ok()) return fail(Errc::kMalformed, "the date is a Julian leap day, which the database's calendar lacks");
  return std::chrono::sys_days(date).time_since_epoch().count() * kMicrosOfDay + within_day(micros);
}

std::int64_t TimeRules::read_time(std::int64_t shown) const {
  return zone.is_utc() ? shown : within_day(shown - zone.local_of(0));
}

std::int64_t TimeRules::written_time(std::int64_t micros) const {
  return zone.is_utc() ? micros : within_day(micros + zone.local_of(0));
}

}  // namespace dohle::connect
