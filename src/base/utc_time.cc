#include <base/utc_time.h>

#include <algorithm>
#include <chrono>
#include <string>

#include <base/ascii.h>
#include <base/trim.h>
#include <fmt/chrono.h>

namespace dohle {
namespace {

class TimeScanner {
 public:
  explicit TimeScanner(std::string_view text) : rest_(text) {}

  std::optional<std::int64_t> parse() {
    const bool is_http_date = rest_.ends_with(" GMT");
    const std::chrono::year_month_day date = is_http_date ? http_date() : iso_date();
    std::int64_t ms = number(23, ":") * 3'600'000LL;
    ms += number(59, ":") * 60'000LL;
    ms += number(60) * 1'000LL;
    if (skip(".")) ms += parse_number<int>((std::string(digits(rest_.size())) + "000").substr(0, 3)).value_or(0);
    if (!skip(is_http_date ? " GMT" : "Z")) ms -= offset_minutes() * 60'000LL;
    if (!is_valid_ || !rest_.empty() || !date.ok()) return std::nullopt;
    const std::chrono::milliseconds midnight = std::chrono::sys_days(date).time_since_epoch();
    return std::max<std::int64_t>(midnight.count() + ms, 0);
  }

 private:
  bool skip(std::string_view prefix) {
    if (!rest_.starts_with(prefix)) return false;
    rest_.remove_prefix(prefix.size());
    return true;
  }

  std::string_view digits(std::size_t max_count) {
    const std::string_view text = rest_.substr(0, std::min(max_count, rest_.find_first_not_of("0123456789")));
    is_valid_ &= !text.empty() && skip(text);
    return text;
  }

  int number(int max, std::string_view separator = "") {
    const int value = parse_number<int>(digits(max > 99 ? 4 : 2)).value_or(0);
    is_valid_ &= value <= max && skip(separator);
    return value;
  }

  std::chrono::year_month_day iso_date() {
    const std::chrono::year year(number(9999, "-"));
    const int month = number(12, "-");
    return year / month / number(31, "T");
  }

  std::chrono::year_month_day http_date() {
    rest_.remove_prefix(rest_.find(' ') + 1);  // the day of the week
    const int day = number(31, " ");
    int month = 1;
    std::string_view names = "JAN FEB MAR APR MAY JUN JUL AUG SEP OCT NOV DEC ";
    for (; !skip(names.substr(0, 4)); names.remove_prefix(4)) ++month;  // 13 if no name matches
    return std::chrono::year(number(9999, " ")) / month / day;
  }

  int offset_minutes() {
    const bool is_west = skip("-");
    is_valid_ &= is_west || skip("+");
    int minutes = number(23) * 60;
    if (skip(":") || !rest_.empty()) minutes += number(59);
    return is_west ? -minutes : minutes;
  }

  std::string_view rest_;
  bool is_valid_ = true;
};

}  // namespace

std::optional<std::int64_t> parse_time_ms(std::string_view text) {
  return TimeScanner(ascii_upper(trimmed(text))).parse();
}

std::string utc_text(std::int64_t ms, std::string_view pattern) {
  const auto seconds = std::chrono::floor<std::chrono::seconds>(std::chrono::milliseconds(ms));
  return fmt::format(fmt::runtime(fmt::format("{{:{}}}", pattern)), fmt::gmtime(seconds.count()));
}

}  // namespace dohle
