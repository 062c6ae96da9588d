#include <base/java_number.h>

#include <array>
#include <charconv>
#include <cmath>
#include <string_view>

#include <fmt/format.h>

namespace dohle {
namespace {

template <typename T>
std::string java_number_text(T number) {
  if (std::isnan(number)) return "NaN";
  if (std::isinf(number)) return number < 0 ? "-Infinity" : "Infinity";
  if (number == 0) return std::signbit(number) ? "-0.0" : "0.0";
  std::array<char, 64> buffer{};
  const auto end = std::to_chars(buffer.data(), buffer.data() + buffer.size(), number, std::chars_format::scientific);
  const std::string_view text(buffer.data(), end.ptr);
  const auto mark = text.find('e');
  int exponent = 0;
  const auto digits_at = mark + (text[mark + 1] == '+' ? 2 : 1);
  std::from_chars(text.data() + digits_at, text.data() + text.size(), exponent);
  const bool negative = text.front() == '-';
  std::string digits;
  for (const char c : text.substr(0, mark)) {
    if (c != '-' && c != '.') digits += c;
  }
  const std::string sign = negative ? "-" : "";
  const auto at_least_one = [](const std::string& rest) { return rest.empty() ? "0" : rest; };
  if (exponent < -3 || exponent >= 7) {
    return fmt::format("{}{}.{}E{}", sign, digits.front(), at_least_one(digits.substr(1)), exponent);
  }
  if (exponent < 0) return sign + "0." + std::string(static_cast<std::size_t>(-exponent - 1), '0') + digits;
  const auto whole = static_cast<std::size_t>(exponent) + 1;
  if (digits.size() < whole) digits.resize(whole, '0');
  return sign + digits.substr(0, whole) + "." + at_least_one(digits.substr(whole));
}

}  // namespace

std::string java_double(double number) { return java_number_text(number); }
std::string java_float(double number) { return java_number_text(static_cast<float>(number)); }

}  // namespace dohle
