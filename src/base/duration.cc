#include <base/duration.h>

#include <charconv>
#include <utility>

namespace dohle {

namespace {

bool take(std::string_view& text, char upper) {
  const bool is_there = !text.empty() && (text.front() == upper || text.front() == upper - 'A' + 'a');
  if (is_there) text.remove_prefix(1);
  return is_there;
}

// -1 for a minus, which is taken like a plus.
std::int64_t take_sign(std::string_view& text) {
  if (text.empty() || (text.front() != '-' && text.front() != '+')) return 1;
  const std::int64_t sign = text.front() == '-' ? -1 : 1;
  text.remove_prefix(1);
  return sign;
}

std::string_view take_digits(std::string_view& text) {
  const std::string_view digits = text.substr(0, text.find_first_not_of("0123456789"));
  text.remove_prefix(digits.size());
  return digits;
}

// total += what stands before `unit`, if that comes next. Only seconds have a fraction. An invalid part stays in
// `text`.
void take_part(std::string_view& text, char unit, std::int64_t unit_ms, std::int64_t& total) {
  std::string_view rest = text;
  const std::int64_t sign = take_sign(rest);
  const std::string_view digits = take_digits(rest);
  std::int64_t fraction_ms = 0;
  if (unit == 'S' && !rest.empty() && (rest.front() == '.' || rest.front() == ',')) {
    rest.remove_prefix(1);
    const std::string_view fraction = take_digits(rest);
    if (fraction.size() > 9) return;
    for (std::size_t i = 0; i < 3; ++i) fraction_ms = 10 * fraction_ms + (i < fraction.size() ? fraction[i] - '0' : 0);
  }
  if (digits.empty() || !take(rest, unit)) return;
  std::int64_t count = 0;
  if (std::from_chars(digits.data(), digits.data() + digits.size(), count).ec != std::errc{}) return;
  std::int64_t ms = 0;
  const bool overflows = __builtin_mul_overflow(sign * count, unit_ms, &ms) ||
                         __builtin_add_overflow(ms, sign * fraction_ms, &ms) ||
                         __builtin_add_overflow(total, ms, &total);
  if (!overflows) text = rest;
}

}  // namespace

std::optional<std::int64_t> parse_duration_ms(std::string_view text) {
  constexpr std::pair<char, std::int64_t> kOfTime[] = {{'H', 3'600'000}, {'M', 60'000}, {'S', 1'000}};
  constexpr std::int64_t kDayMs = 86'400'000;
  const std::int64_t sign = take_sign(text);
  if (!take(text, 'P') || text.empty()) return std::nullopt;
  std::int64_t total = 0;
  take_part(text, 'D', kDayMs, total);
  if (take(text, 'T')) {
    if (text.empty()) return std::nullopt;
    for (const auto& [unit, unit_ms] : kOfTime) take_part(text, unit, unit_ms, total);
  }
  if (!text.empty()) return std::nullopt;
  std::int64_t out = 0;
  return __builtin_mul_overflow(sign, total, &out) ? std::nullopt : std::optional(out);
}

}  // namespace dohle
