#include "data/simple_date_format.h"

#include <algorithm>
#include <array>
#include <cstdlib>

#include <absl/time/time.h>
#include <base/ascii.h>
#include <fmt/format.h>

#include "data/java_text.h"
#include "data/text_syntax.h"

namespace dohle::connect {
namespace {

constexpr std::int64_t kHourMs = 3'600'000;
constexpr std::int64_t kDayMs = 24 * kHourMs;
constexpr std::int64_t kFurthestMs = 950'000'000'000'000;  // some 30,000 years
constexpr std::string_view kLetters = "GyYMLwWDdFEuaHkKhmsSzZX";
constexpr std::size_t kShort = 3;  // letters of a short name
constexpr std::array<std::string_view, 12> kMonths{"January",   "February", "March",    "April",
                                                   "May",       "June",     "July",     "August",
                                                   "September", "October",  "November", "December"};
constexpr std::array<std::string_view, 7> kDays{"Sunday",   "Monday", "Tuesday", "Wednesday",
                                                "Thursday", "Friday", "Saturday"};

bool is_letter(char c) { return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z'); }

absl::CivilSecond utc_time(std::int64_t ms) {
  return absl::ToCivilSecond(absl::FromUnixMillis(ms), absl::UTCTimeZone());
}

// Sunday is 0.
int weekday_of(absl::CivilSecond time) { return (static_cast<int>(absl::GetWeekday(time)) + 1) % 7; }

// Weeks begin on Sunday, and belong to the year of their last day.
absl::CivilDay end_of_week(absl::CivilSecond time) { return absl::CivilDay(time) + (6 - weekday_of(time)); }

std::string padded(std::int64_t number, std::size_t count) { return fmt::format("{:0{}}", number, count); }

std::string year_text(std::int64_t year, std::size_t count) {
  const std::int64_t of_era = year > 0 ? year : 1 - year;
  return count == 2 ? padded(of_era % 100, 2) : padded(of_era, count);
}

std::string name(std::string_view whole, std::size_t count) {
  return std::string(count > kShort ? whole : whole.substr(0, kShort));
}

std::string text_of(absl::CivilSecond at, std::int64_t millis, char letter, std::size_t count) {
  const int hour = at.hour();
  switch (letter) {
    case 'G':
      return at.year() > 0 ? "AD" : "BC";
    case 'y':
      return year_text(at.year(), count);
    case 'Y':
      return year_text(end_of_week(at).year(), count);
    case 'M':
    case 'L':
      return count < kShort ? padded(at.month(), count)
                            : name(kMonths[static_cast<std::size_t>(at.month()) - 1], count);
    case 'w':
      return padded((absl::GetYearDay(end_of_week(at)) - 1) / 7 + 1, count);
    case 'W':
      return padded((at.day() + 5 - weekday_of(at)) / 7 + 1, count);
    case 'D':
      return padded(absl::GetYearDay(at), count);
    case 'd':
      return padded(at.day(), count);
    case 'F':
      return padded((at.day() - 1) / 7 + 1, count);
    case 'E':
      return name(kDays[static_cast<std::size_t>(weekday_of(at))], count);
    case 'u':
      return padded(weekday_of(at) == 0 ? 7 : weekday_of(at), count);
    case 'a':
      return hour < 12 ? "AM" : "PM";
    case 'H':
      return padded(hour, count);
    case 'k':
      return padded(hour == 0 ? 24 : hour, count);
    case 'K':
      return padded(hour % 12, count);
    case 'h':
      return padded(hour % 12 == 0 ? 12 : hour % 12, count);
    case 'm':
      return padded(at.minute(), count);
    case 's':
      return padded(at.second(), count);
    case 'S':
      return padded(millis, count);
    case 'z':
      return count > kShort ? "Coordinated Universal Time" : "UTC";
    case 'Z':
      return "+0000";
    default:
      return "Z";  // X
  }
}

// What a text has said so far.
struct Parsed {
  std::int64_t year = 1970;
  bool is_before_christ = false;
  std::int64_t month = 1;
  std::int64_t day = 1;
  std::optional<std::int64_t> day_of_year = {};
  std::int64_t hours = 0;
  std::int64_t half_day = 0;  // ms, of "PM"
  std::int64_t ms = 0;        // and what is smaller than hours
  std::int64_t zone = 0;      // ms that it is ahead of UTC
  std::int64_t millis = 0;    // S as a count, which `ms` includes
  std::int64_t nanos = 0;     // S as a fraction
  bool has_overflow = false;  // a field of the time of day is out of its range

  [[nodiscard]] bool is_valid() const {
    const absl::CivilDay first(is_before_christ ? 1 - year : year, day_of_year ? 1 : month, 1);
    const absl::CivilDay date = first + (day_of_year.value_or(day) - 1);
    const bool is_date = date.year() == first.year() && (day_of_year || date.month() == month);
    return is_date && !has_overflow && hours * kHourMs + half_day < kDayMs;
  }

  [[nodiscard]] std::int64_t result() const {
    // Months and days beyond their range continue in the following years and months.
    const absl::CivilDay date(is_before_christ ? 1 - year : year, day_of_year ? 1 : month, day_of_year.value_or(day));
    return (date - absl::CivilDay(1970, 1, 1)) * kDayMs + hours * kHourMs + half_day + ms - zone;
  }
};

// Reads a text from its begin on.
class Reader {
 public:
  Reader(std::string_view text, std::int64_t now_ms) : rest_(text), now_ms_(now_ms) {}

  bool take(std::string_view literal) { return take_prefix(rest_, literal); }

  // `is_followed`: by another field, so that this one has `count` digits and no more.
  bool take_field(char letter, std::size_t count, bool is_followed, Parsed& out) {
    rest_.remove_prefix(std::min(rest_.find_first_not_of(" \t"), rest_.size()));
    if (rest_.empty()) return false;
    if (letter == 'G') return take_era(out);
    if (letter == 'a') return take_half(out);
    if (letter == 'E') return take_name(kDays).has_value();
    if (letter == 'z' || letter == 'Z' || letter == 'X') return take_zone(out);
    if ((letter == 'M' || letter == 'L') && count >= kShort) {
      const auto month = take_name(kMonths);
      if (month) out.month = static_cast<std::int64_t>(*month) + 1;
      return month.has_value();
    }
    const std::size_t before = rest_.size();
    const auto number = take_number(is_followed ? count : kMostDigits, is_followed);
    if (!number) return false;
    out.has_overflow |= !is_in_range(letter, *number);
    return set(letter, *number, count, before - rest_.size(), out);
  }

  bool take_all(const DatePattern& pattern, Parsed& out) {
    for (std::size_t i = 0; i < pattern.pieces.size(); ++i) {
      const DatePattern::Piece& piece = pattern.pieces[i];
      const bool is_followed = i + 1 < pattern.pieces.size() && pattern.pieces[i + 1].letter != 0;
      if (piece.letter == 0 ? !take(piece.text) : !take_field(piece.letter, piece.count, is_followed, out))
        return false;
    }
    return true;
  }

  [[nodiscard]] bool is_at_end() const { return rest_.find_first_not_of(" \t") == std::string_view::npos; }

 private:
  static constexpr std::size_t kMostDigits = 9;  // so that nothing overflows

  std::optional<std::int64_t> take_number(std::size_t most, bool exactly) {
    if (exactly && rest_.size() < most) return std::nullopt;
    const bool is_negative = rest_.starts_with('-');
    std::size_t size = is_negative ? 1 : 0;
    std::int64_t out = 0;
    while (size < rest_.size() && size < std::min(most, kMostDigits) && is_ascii_digit(rest_[size])) {
      out = out * 10 + (rest_[size++] - '0');
    }
    const bool is_too_long = !exactly && size < rest_.size() && is_ascii_digit(rest_[size]);
    if (size == (is_negative ? 1U : 0U) || is_too_long) return std::nullopt;
    rest_.remove_prefix(size);
    return is_negative ? -out : out;
  }

  static bool is_in_range(char letter, std::int64_t number) {
    if (letter == 'm' || letter == 's') return number >= 0 && number < 60;
    if (letter == 'h' || letter == 'k') return number >= 1 && number <= (letter == 'h' ? 12 : 24);
    if (letter == 'K') return number >= 0 && number < 12;
    return number >= 0;
  }

  // `count` is the length of the field in the pattern, and `digits` that in the text.
  bool set(char letter, std::int64_t number, std::size_t count, std::size_t digits, Parsed& out) const {
    const bool is_short = count <= 2 && digits == 2;
    switch (letter) {
      case 'y':
        out.year = is_short && number >= 0 ? in_century(number) : number;
        return std::abs(out.year) < 20'000;
      case 'M':
      case 'L':
        out.month = number;
        return std::abs(number) < 100'000;
      case 'd':
        out.day = number;
        return true;
      case 'D':
        out.day_of_year = number;
        return true;
      case 'H':
      case 'K':
        out.hours = number;
        return true;
      case 'k':
        out.hours = number == 24 ? 0 : number;
        return true;
      case 'h':
        out.hours = number == 12 ? 0 : number;
        return true;
      case 'm':
        out.ms += number * 60'000;
        return true;
      case 's':
        out.ms += number * 1000;
        return true;
      case 'S':
        out.ms += number;
        out.millis += number;
        for (out.nanos = number; digits < kMostDigits; ++digits) out.nanos *= 10;
        return true;
      default:
        return false;  // weeks say no day
    }
  }

  [[nodiscard]] std::int64_t in_century(std::int64_t number) const {
    const std::int64_t first = utc_time(now_ms_).year() - 80;
    const std::int64_t out = first - first % 100 + number;
    return out < first ? out + 100 : out;
  }

  template <std::size_t kCount>
  std::optional<std::size_t> take_name(const std::array<std::string_view, kCount>& names) {
    const auto begins = [&](std::string_view with) {
      return rest_.size() >= with.size() && std::ranges::equal(rest_.substr(0, with.size()), with, [](char a, char b) {
               return (static_cast<unsigned char>(a) | 0x20U) == (static_cast<unsigned char>(b) | 0x20U);
             });
    };
    for (const bool whole : {true, false}) {
      for (std::size_t i = 0; i < kCount; ++i) {
        const std::string_view each = whole ? names[i] : names[i].substr(0, kShort);
        if (!begins(each)) continue;
        rest_.remove_prefix(each.size());
        return i;
      }
    }
    return std::nullopt;
  }

  bool take_era(Parsed& out) {
    const auto era = take_name(std::array<std::string_view, 2>{"AD", "BC"});
    out.is_before_christ = era == 1U;
    return era.has_value();
  }
  bool take_half(Parsed& out) {
    const auto half = take_name(std::array<std::string_view, 2>{"AM", "PM"});
    out.half_day = half == 1U ? 12 * kHourMs : 0;
    return half.has_value();
  }

  // "Z", "UTC", "GMT+1:00", "+0100", "+01:00", "+01"
  bool take_zone(Parsed& out) {
    const bool is_named = take("Z") || take("UTC") || take("GMT");
    if (!rest_.starts_with('+') && !rest_.starts_with('-')) return is_named;
    const std::int64_t sign = rest_.front() == '-' ? -1 : 1;
    rest_.remove_prefix(1);
    const auto two = [&]() -> std::optional<std::int64_t> {
      if (rest_.size() < 2 || !is_ascii_digit(rest_[0]) || !is_ascii_digit(rest_[1])) return std::nullopt;
      const std::int64_t number = (rest_[0] - '0') * 10 + (rest_[1] - '0');
      rest_.remove_prefix(2);
      return number;
    };
    const auto hours = two();
    if (!hours) return false;
    take(":");
    out.zone = sign * (*hours * kHourMs + two().value_or(0) * 60'000);
    return true;
  }

  std::string_view rest_;
  std::int64_t now_ms_;
};

}  // namespace

std::string java_date(std::int64_t ms) {
  const absl::CivilSecond time = utc_time(ms);
  return fmt::format("{} {} {:02} {:02}:{:02}:{:02} UTC {}", text_of(time, 0, 'E', kShort),
                     text_of(time, 0, 'M', kShort), time.day(), time.hour(), time.minute(), time.second(), time.year());
}

std::string DatePattern::Piece::format(absl::CivilSecond time, std::int64_t millis) const {
  return letter == 0 ? text : text_of(time, millis, letter, count);
}

DatePattern DatePattern::parse(std::string_view pattern, std::string_view letters) {
  DatePattern out;
  for (std::size_t size = 0; !pattern.empty() && out.unknown_letter == 0; pattern.remove_prefix(size)) {
    const char c = pattern.front();
    size = pattern.starts_with("''") ? 2 : 1;  // two quotes are a literal one
    if (c == '\'' && size == 1) {
      out.has_open_quote = !out.has_open_quote;
    } else if (out.has_open_quote || !is_letter(c)) {
      if (out.pieces.empty() || out.pieces.back().letter != 0) out.pieces.emplace_back();
      out.pieces.back().text += c;
    } else {
      size = std::min(pattern.find_first_not_of(c), pattern.size());
      out.pieces.push_back({.letter = c, .count = size});
      if (!letters.contains(c)) out.unknown_letter = c;
    }
  }
  return out;
}

Result<SimpleDateFormat> SimpleDateFormat::make(std::string_view pattern) {
  SimpleDateFormat out;
  out.pattern_ = DatePattern::parse(pattern, kLetters);
  if (const char c = out.pattern_.unknown_letter) {
    return fail(Errc::kInvalidConfig,
                fmt::format("'{}' has the unknown pattern letter {}; put literal text in single quotes", pattern, c));
  }
  if (out.pattern_.has_open_quote)
    return fail(Errc::kInvalidConfig, fmt::format("'{}' has an unclosed quote", pattern));
  return out;
}

std::string SimpleDateFormat::format(std::int64_t ms) const {
  ms = std::clamp(ms, -kFurthestMs, kFurthestMs);
  const absl::CivilSecond time = utc_time(ms);
  std::string out;
  for (const DatePattern::Piece& piece : pattern_.pieces) out += piece.format(time, (ms % 1000 + 1000) % 1000);
  return out;
}

std::optional<std::int64_t> SimpleDateFormat::parse(std::string_view text, std::int64_t now_ms) const {
  Parsed out;
  return Reader(text, now_ms).take_all(pattern_, out) ? std::optional(out.result()) : std::nullopt;
}

std::string SimpleDateFormat::format_with_fraction(absl::Time time) const {
  time = std::clamp(time, absl::FromUnixMillis(-kFurthestMs), absl::FromUnixMillis(kFurthestMs));
  const absl::TimeZone::CivilInfo at = absl::UTCTimeZone().At(time);
  std::string out;
  for (const DatePattern::Piece& piece : pattern_.pieces) {
    std::string text =
        piece.letter == 'S' ? padded(absl::ToInt64Nanoseconds(at.subsecond), 9) : piece.format(at.cs, 0);
    if (piece.letter == 'S') text.resize(piece.count, '0');
    out += text;
  }
  return out;
}

std::optional<absl::Time> SimpleDateFormat::parse_strictly(std::string_view text, std::int64_t now_ms) const {
  Reader reader(text, now_ms);
  Parsed out;
  if (!reader.take_all(pattern_, out) || !reader.is_at_end() || !out.is_valid()) return std::nullopt;
  return absl::FromUnixMillis(out.result() - out.millis) + absl::Nanoseconds(out.nanos);
}

}  // namespace dohle::connect
