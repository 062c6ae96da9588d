#include <base/java_number.h>

#include <array>
#include <charconv>
#include <cmath>
#include <string_view>

namespace dohle {
namespace {

template <typename T>
std::string java_number_text(T number) {
  if (std::isnan(number)) return "NaN";
  if (std::isinf(number)) return number < 0 ? "-Infinity" : "Infinity";
  const bool is_fixed = number == 0 || (std::abs(number) >= static_cast<T>(1e-3) && std::abs(number) < 1e7);
  std::array<char, 64> buffer{};
  const auto end = std::to_chars(buffer.data(), buffer.data() + buffer.size(), number,
                                 is_fixed ? std::chars_format::fixed : std::chars_format::scientific);
  const std::string_view text(buffer.data(), end.ptr);
  const std::size_t mark = text.find('e');
  std::string out(text.substr(0, mark));
  if (!out.contains('.')) out += ".0";
  if (is_fixed) return out;
  out += text[mark + 1] == '-' ? "E-" : "E";
  out += text.substr(text.find_first_not_of("e+-0", mark));
  return out;
}

}  // namespace

std::string java_double(double number) { return java_number_text(number); }
std::string java_float(double number) { return java_number_text(static_cast<float>(number)); }

}  // namespace dohle
