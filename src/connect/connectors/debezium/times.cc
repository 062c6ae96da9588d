#include "connectors/debezium/times.h"

#include <algorithm>
#include <chrono>
#include <cmath>

#include <absl/time/civil_time.h>
#include <fmt/format.h>

#include "data/text_syntax.h"

namespace dohle::connect::debezium {
namespace {

// Takes parts from the front of a text. What is not there makes all that follows fail.
class Scanner {
 public:
  explicit Scanner(std::string_view text) : rest_(text) {}
  [[nodiscard]] bool has_failed() const { return failed_; }
  [[nodiscard]] bool is_at_end() const { return !failed_ && rest_.empty(); }
  bool take(std::string_view text) { return take_prefix(rest_, text); }
  void expect(std::string_view text) { failed_ = !take(text) || failed_; }
  std::int64_t number(std::int64_t most, std::int64_t least = 0) {
    const auto out = take_integer<std::int64_t>(rest_);
    if (out && *out >= least && *out <= most) return *out;
    failed_ = true;
    return 0;
  }
  // "12:34:56.789"
  std::int64_t clock(std::int64_t most_hours = 24) {
    const std::int64_t hours = number(most_hours);
    expect(":");
    const std::int64_t minutes = number(59);
    std::int64_t seconds = 0;
    if (take(":")) seconds = number(60);
    return ((hours * 60 + minutes) * 60 + seconds) * kMicros + (take(".") ? take_fraction_micros(rest_) : 0);
  }
  // "+02:30", "-08" or nothing, as microseconds
  std::int64_t zone() {
    const bool is_east = take("+");
    if (!is_east && !take("-")) return 0;
    std::int64_t seconds = number(24) * 3600;
    if (take(":")) seconds += number(59) * 60;
    if (take(":")) seconds += number(59);
    return (is_east ? seconds : -seconds) * kMicros;
  }
  // "2020-02-29", as days since 1970. " BC" follows at the very end of the text.
  std::int64_t day(std::int64_t max_year) {
    const bool is_before_christ = rest_.ends_with(" BC");
    if (is_before_christ) rest_.remove_suffix(3);
    const std::int64_t year = number(max_year);
    expect("-");
    const std::int64_t month = number(12, 1);
    expect("-");
    return absl::CivilDay(is_before_christ ? 1 - year : year, month, number(31, 1)) - absl::CivilDay(1970, 1, 1);
  }

 private:
  std::string_view rest_;
  bool failed_ = false;
};

std::unexpected<Error> no_time(std::string_view text) {
  return fail(Errc::kMalformed, fmt::format("'{}' is not a valid PostgreSQL time", text));
}

std::string fraction_text(std::int64_t micros, int digits) {
  std::string out = fmt::format("{:06}", micros);
  if (digits >= 0) return digits == 0 ? "" : "." + out.substr(0, static_cast<std::size_t>(digits));
  while (out.ends_with('0')) out.pop_back();
  return out.empty() ? "" : "." + out;
}

}  // namespace

Result<std::int64_t> parse_day(std::string_view text) {
  // PostgreSQL's own representation. Debezium's overflows to a day long before 1970.
  if (text == "infinity") return INT32_MAX;
  if (text == "-infinity") return INT32_MIN;
  Scanner in(text);
  constexpr std::int64_t kMaxYear = 5'874'897;
  const std::int64_t day = in.day(kMaxYear);
  if (!in.is_at_end()) return no_time(text);
  return day;
}

Result<std::int64_t> parse_time(std::string_view text) {
  Scanner in(text);
  const std::int64_t micros = in.clock();
  const std::int64_t zone = in.zone();
  if (!in.is_at_end()) return no_time(text);
  return micros - zone;
}

Result<std::int64_t> parse_moment(std::string_view text) {
  if (text == "infinity") return kInfiniteMicros;
  if (text == "-infinity") return kMinusInfiniteMicros;
  Scanner in(text);
  constexpr std::int64_t kMaxYear = 294'276;
  const std::int64_t day = in.day(kMaxYear);
  in.expect(" ");
  const std::int64_t micros = in.clock();
  const std::int64_t zone = in.zone();
  if (!in.is_at_end()) return no_time(text);
  // PostgreSQL counts from 2000, so that its last thirty years do not fit into 64 bits from 1970 on.
  const __int128 moment = __int128{day} * kDayMicros + micros - zone;
  return static_cast<std::int64_t>(std::clamp<__int128>(moment, kMinusInfiniteMicros, kInfiniteMicros));
}

Result<Interval> parse_interval(std::string_view text) {
  constexpr std::int64_t kMostHours = 2'500'000'000;  // whose microseconds 64 bits hold
  Scanner in(text);
  Interval out;
  while (!in.is_at_end() && !in.has_failed()) {
    in.take("+");  // PostgreSQL has it behind a negative part
    Scanner before = in;
    const std::int64_t number = in.number(INT32_MAX, INT32_MIN);
    if (in.take(" year")) {
      out.years = number;
    } else if (in.take(" mon")) {
      out.months = number;
    } else if (in.take(" day")) {
      out.days = number;
    } else {
      in = before;
      const bool is_negative = in.take("-");
      out.micros = in.clock(kMostHours);
      if (is_negative) out.micros = -out.micros;
    }
    in.take("s");
    in.take(" ");
  }
  if (in.has_failed()) return no_time(text);
  return out;
}

std::int64_t Interval::in_micros() const {
  constexpr double kDaysAMonth = 365.25 / 12;
  const double whole_days = static_cast<double>(years * 12 + months) * kDaysAMonth + static_cast<double>(days);
  const std::int64_t minutes = micros / (60 * kMicros);
  const double seconds = static_cast<double>(micros % (60 * kMicros)) / 1e6;
  // In this order, because doubles round.
  const double hours = whole_days * 24 + static_cast<double>(minutes / 60);
  const double all = ((hours * 60 + static_cast<double>(minutes % 60)) * 60 + seconds) * 1e6;
  // What does not fit becomes the nearest number that does, as in Java.
  if (std::abs(all) >= 0x1p63) return all < 0 ? INT64_MIN : INT64_MAX;
  return static_cast<std::int64_t>(all);
}

std::string Interval::iso() const {
  const std::int64_t seconds = micros / kMicros;
  const std::int64_t rest = micros % kMicros;
  const bool needs_sign = rest < 0 && seconds % 60 == 0;
  return fmt::format("P{}Y{}M{}DT{}H{}M{}{}{}S", years, months, days, seconds / 3600, seconds / 60 % 60,
                     needs_sign ? "-" : "", seconds % 60, fraction_text(rest < 0 ? -rest : rest, -1));
}

std::string day_text(std::int64_t day) {
  constexpr std::int64_t kDaysIn400Years = 146'097;
  const std::int64_t rounds = day / kDaysIn400Years;
  const std::chrono::year_month_day date{std::chrono::sys_days(std::chrono::days(day % kDaysIn400Years))};
  const std::int64_t year = static_cast<int>(date.year()) + rounds * 400;
  const auto month = static_cast<unsigned>(date.month());
  const auto of_month = static_cast<unsigned>(date.day());
  if (year < 0) return fmt::format("-{:04}-{:02}-{:02}", -year, month, of_month);
  return fmt::format("{}{:04}-{:02}-{:02}", year > 9999 ? "+" : "", year, month, of_month);
}

std::string time_text(std::int64_t micros, int digits) {
  const std::int64_t seconds = micros / kMicros;
  return fmt::format("{:02}:{:02}:{:02}{}", seconds / 3600, seconds / 60 % 60, seconds % 60,
                     fraction_text(micros % kMicros, digits));
}

}  // namespace dohle::connect::debezium
