#include <formats/avro/logical_types.h>

#include <algorithm>
#include <chrono>
#include <utility>

namespace dohle::registry::avro {
namespace {

constexpr std::int64_t kSecondsPerDay = 86'400;
constexpr std::int64_t kNanosPerSecond = 1'000'000'000;
constexpr std::size_t kMaxDecimalBytes = 64;

struct TimeUnit {
  std::size_t digits;
  std::int64_t per_second;
};

TimeUnit time_unit_of(std::string_view type) {
  if (type.ends_with("millis")) return {3, 1'000};
  return type.ends_with("micros") ? TimeUnit{6, 1'000'000} : TimeUnit{9, kNanosPerSecond};
}

class TimeScanner {
 public:
  explicit TimeScanner(std::string_view text) : rest_(text) {}

  std::optional<IsoTime> scan() {
    IsoTime time;
    if (rest_.size() > 4 && rest_[4] == '-') time.days = date();
    if (!time.days || take('T') || take(' ')) {
      time.nanos = time_of_day();
      time.offset_seconds = zone();
    }
    return is_valid_ && rest_.empty() ? std::optional(time) : std::nullopt;
  }

 private:
  [[nodiscard]] bool has_digit() const { return !rest_.empty() && rest_.front() >= '0' && rest_.front() <= '9'; }

  bool take(char c) {
    if (!rest_.starts_with(c)) return false;
    rest_.remove_prefix(1);
    return true;
  }

  int number(int digits, int max) {
    int value = 0;
    for (; digits > 0 && has_digit(); --digits, rest_.remove_prefix(1)) value = (value * 10) + (rest_.front() - '0');
    is_valid_ &= digits == 0 && value <= max;
    return value;
  }

  std::int64_t date() {
    const std::chrono::year year(number(4, 9999));
    is_valid_ &= take('-');
    const std::chrono::month month(static_cast<unsigned>(number(2, 12)));
    is_valid_ &= take('-');
    const auto day = year / month / number(2, 31);
    is_valid_ &= day.ok();
    return is_valid_ ? std::chrono::sys_days(day).time_since_epoch().count() : 0;
  }

  std::int64_t time_of_day() {
    std::int64_t seconds = number(rest_.size() > 1 && rest_[1] == ':' ? 1 : 2, 23) * 3600;
    is_valid_ &= take(':');
    seconds += number(2, 59) * 60;
    if (!take(':')) return seconds * kNanosPerSecond;
    std::int64_t nanos = (seconds + number(2, 59)) * kNanosPerSecond;
    if (!take('.')) return nanos;
    for (std::int64_t unit = kNanosPerSecond / 10; has_digit(); unit /= 10) nanos += unit * number(1, unit > 0 ? 9 : 0);
    return nanos;
  }

  std::optional<std::int64_t> zone() {
    if (take('Z')) return 0;
    const bool is_west = take('-');
    if (!is_west && !take('+')) return std::nullopt;
    int minutes = number(2, 19) * 60;
    if (take(':') || has_digit()) minutes += number(2, 59);
    return (is_west ? -60 : 60) * minutes;
  }

  std::string_view rest_;
  bool is_valid_ = true;
};

// Writes the digits of `value` backwards, over the zeros before `end`.
void overwrite_digits(char* end, std::int64_t value) {
  for (; value > 0; value /= 10) *--end = static_cast<char>('0' + (value % 10));
}

bool append_date(std::string& out, std::int64_t days) {
  constexpr std::int64_t kFirstDay = -719'528;
  constexpr std::int64_t kLastDay = 2'932'896;
  if (days < kFirstDay || days > kLastDay) return false;
  const std::chrono::year_month_day date{std::chrono::sys_days(std::chrono::days(days))};
  char text[] = "0000-00-00";
  overwrite_digits(text + 4, static_cast<int>(date.year()));
  overwrite_digits(text + 7, static_cast<unsigned>(date.month()));
  overwrite_digits(text + 10, static_cast<unsigned>(date.day()));
  out.append(text, 10);
  return true;
}

}  // namespace

__int128 IsoTime::epoch_nanos() const {
  const std::int64_t seconds = (days.value_or(0) * kSecondsPerDay) - offset_seconds.value_or(0);
  return (static_cast<__int128>(seconds) * kNanosPerSecond) + nanos.value_or(0);
}

std::optional<IsoTime> parse_iso_time(std::string_view text) { return TimeScanner(text).scan(); }

std::optional<std::int64_t> parse_temporal(std::string_view type, std::string_view text) {
  const auto time = parse_iso_time(text);
  if (!time || time->days.has_value() == type.starts_with("time-") ||
      time->offset_seconds.has_value() != type.starts_with("timestamp-")) {
    return std::nullopt;
  }
  // Spreadsheets add midnight to a date.
  if (type == "date") return time->nanos.value_or(0) == 0 ? time->days : std::nullopt;
  const std::int64_t nanos_per_tick = kNanosPerSecond / time_unit_of(type).per_second;
  const __int128 ticks = time->epoch_nanos() / nanos_per_tick;
  if (time->nanos.value_or(0) % nanos_per_tick != 0 || ticks < INT64_MIN || ticks > INT64_MAX) return std::nullopt;
  return static_cast<std::int64_t>(ticks);
}

bool append_temporal(std::string& out, std::string_view type, std::int64_t value) {
  if (type == "date") return append_date(out, value);
  const TimeUnit unit = time_unit_of(type);
  const std::int64_t per_day = unit.per_second * kSecondsPerDay;
  const std::int64_t in_day = ((value % per_day) + per_day) % per_day;
  if (type.starts_with("time-")) {
    if (in_day != value) return false;
  } else {
    if (!append_date(out, (value / per_day) - (value % per_day < 0 ? 1 : 0))) return false;
    out += 'T';
  }
  const std::int64_t seconds = in_day / unit.per_second;
  char text[] = "00:00:00.000000000";
  overwrite_digits(text + 2, seconds / 3600);
  overwrite_digits(text + 5, seconds / 60 % 60);
  overwrite_digits(text + 8, seconds % 60);
  overwrite_digits(text + 9 + unit.digits, in_day % unit.per_second);
  out.append(text, 9 + unit.digits);
  if (type.starts_with("timestamp-")) out += 'Z';
  return true;
}

bool append_decimal(std::string& out, std::string_view bytes, std::int64_t scale) {
  constexpr std::int64_t kMaxScale = 200;
  if (bytes.empty() || bytes.size() > kMaxDecimalBytes || scale < 0 || scale > kMaxScale) return false;
  const bool is_negative = static_cast<std::uint8_t>(bytes.front()) >= 0x80;
  std::string digits(static_cast<std::size_t>(scale) + 1, '0');  // the least significant first
  const auto multiply_add = [&digits](unsigned factor, unsigned carry) {
    for (char& digit : digits) {
      carry += static_cast<unsigned>(digit - '0') * factor;
      digit = static_cast<char>('0' + (carry % 10));
      carry /= 10;
    }
    for (; carry > 0; carry /= 10) digits += static_cast<char>('0' + (carry % 10));
  };
  for (const char byte : bytes) multiply_add(256, static_cast<std::uint8_t>(byte) ^ (is_negative ? 0xFFU : 0U));
  if (is_negative) multiply_add(1, 1);
  if (scale > 0) digits.insert(static_cast<std::size_t>(scale), 1, '.');
  if (is_negative) digits += '-';
  std::ranges::reverse(digits);
  out += digits;
  return true;
}

std::optional<std::string> decimal_bytes(const Schema& schema, const ExactNumber& number) {
  const std::int64_t precision = schema.integer_property("precision", 0);
  const std::int64_t scale = schema.integer_property("scale", 0);
  const std::int64_t length = number.digits.empty() ? 0 : number.magnitude() + std::min<std::int64_t>(scale, INT32_MAX);
  if (length < std::ssize(number.digits) || length > std::min<std::int64_t>(precision, 3 * kMaxDecimalBytes))
    return std::nullopt;
  std::string bytes(static_cast<std::size_t>(length / 2) + 2, '\0');  // the least significant first
  const auto multiply_add = [&bytes](unsigned factor, unsigned carry) {
    for (char& byte : bytes) {
      carry += static_cast<std::uint8_t>(byte) * factor;
      byte = static_cast<char>(carry);
      carry >>= 8U;
    }
  };
  for (std::size_t at = 0; std::cmp_less(at, length); ++at)
    multiply_add(10, at < number.digits.size() ? static_cast<unsigned>(number.digits[at] - '0') : 0);
  if (number.is_negative) {
    for (char& byte : bytes) byte = static_cast<char>(~byte);
    multiply_add(1, 1);
  }
  const char sign = number.is_negative ? '\xFF' : '\0';
  const auto is_negative = [](char byte) { return static_cast<std::uint8_t>(byte) >= 0x80; };
  while (bytes.size() > 1 && bytes.back() == sign && is_negative(bytes[bytes.size() - 2]) == number.is_negative)
    bytes.pop_back();
  if (schema.size > std::ssize(bytes) && std::cmp_less_equal(schema.size, kMaxDecimalBytes))
    bytes.resize(static_cast<std::size_t>(schema.size), sign);
  std::ranges::reverse(bytes);
  return bytes;
}

}  // namespace dohle::registry::avro
