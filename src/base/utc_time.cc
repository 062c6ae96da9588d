#include <base/utc_time.h>

#include <algorithm>
#include <chrono>
#include <clocale>
#include <cstdlib>
#include <ctime>
#include <string>

#include <base/ascii.h>
#include <base/trim.h>
#include <fmt/chrono.h>

namespace dohle {
namespace {

// Consumes the front of `text`. A program that links the client library may have set another locale.
bool take_time_fields(std::string& text, const char* pattern, std::tm& fields) {
  static auto* const kLocale = newlocale(LC_ALL_MASK, "C", nullptr);
  const char* const end = strptime_l(text.c_str(), pattern, &fields, kLocale);
  if (end != nullptr) text.erase(0, static_cast<std::size_t>(end - text.c_str()));
  return end != nullptr;
}

}  // namespace

std::optional<std::int64_t> parse_time_ms(std::string_view text) {
  std::string rest = ascii_upper(trimmed(text));
  const bool is_http_date = rest.ends_with(" GMT");
  if (is_http_date) rest.erase(0, rest.find(' '));  // the day of the week
  std::tm time{};
  if (!take_time_fields(rest, is_http_date ? " %d %b %Y %T" : "%FT%T", time)) return std::nullopt;
  const std::size_t fraction_size = rest.starts_with('.') ? rest.find_first_not_of("0123456789", 1) : 0;
  const int ms = parse_number<int>((rest.substr(0, fraction_size) + "0000").substr(1, 3)).value_or(0);
  rest.erase(0, fraction_size);
  if (rest.size() == 2 || rest.find(':') == 2) rest.insert(1, "0");  // "+9:00"
  if (fraction_size == 1 || !take_time_fields(rest, is_http_date ? " GMT" : "%z", time)) return std::nullopt;
  // strptime() accepts February 31, the second 61 and an offset of 99 hours.
  const auto date = std::chrono::year(time.tm_year + 1900) / (time.tm_mon + 1) / time.tm_mday;
  if (!rest.empty() || !date.ok() || time.tm_sec > 60 || std::abs(time.tm_gmtoff) >= 86'400) return std::nullopt;
  const std::chrono::seconds midnight = std::chrono::sys_days(date).time_since_epoch();
  const std::int64_t seconds = midnight.count() + (time.tm_hour * 3600) + (time.tm_min * 60) + time.tm_sec;
  return std::max<std::int64_t>(((seconds - time.tm_gmtoff) * 1000) + ms, 0);
}

std::string utc_text(std::int64_t ms, std::string_view pattern) {
  const auto seconds = std::chrono::floor<std::chrono::seconds>(std::chrono::milliseconds(ms));
  return fmt::format(fmt::runtime(fmt::format("{{:{}}}", pattern)), fmt::gmtime(seconds.count()));
}

}  // namespace dohle
