// ExactNumber: a decimal number that is compared and converted without rounding to a double.
#pragma once

#include <algorithm>
#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <base/ascii.h>
#include <base/json.h>

namespace dohle {

// The value is digits * 10^exponent. All spellings of a number have the same fields.
struct ExactNumber {
  bool is_negative = false;
  std::string digits;  // without leading or trailing zeros; empty for 0
  std::int64_t exponent = 0;
  friend bool operator==(const ExactNumber&, const ExactNumber&) = default;

  // Such as "-1.50e3" or ".5". Rejects a leading '+', and an exponent that does not fit into 32 bits.
  [[nodiscard]] static std::optional<ExactNumber> parse(std::string_view text) {
    ExactNumber out{.is_negative = text.starts_with('-'), .digits = ""};
    if (out.is_negative) text.remove_prefix(1);
    if (const auto e = text.find_first_not_of("0123456789."); e != std::string_view::npos) {
      if (text[e] != 'e' && text[e] != 'E') return std::nullopt;
      const auto power = parse_number<std::int32_t>(text.substr(e + (text.substr(e + 1).starts_with('+') ? 2 : 1)));
      if (!power) return std::nullopt;
      out.exponent = *power;
      text = text.substr(0, e);
    }
    out.digits = text;
    if (const auto point = text.find('.'); point != std::string_view::npos) {
      out.digits.erase(point, 1);
      out.exponent -= static_cast<std::int64_t>(text.size() - point - 1);
    }
    if (out.digits.empty() || out.digits.contains('.')) return std::nullopt;
    out.digits.erase(0, out.digits.find_first_not_of('0'));
    for (; out.digits.ends_with('0'); ++out.exponent) out.digits.pop_back();
    return out.digits.empty() ? ExactNumber{} : out;
  }

  // `number` must be a JSON number. Its exponent saturates at 10^15.
  [[nodiscard]] static ExactNumber of(const Json& number) {
    constexpr std::int64_t kMaxPower = 1'000'000'000'000'000;
    const std::string text = number.dump();
    const std::size_t end = std::min(text.find_first_of("eE"), text.size());
    std::int64_t power = 0;
    for (const char c : std::string_view(text).substr(end)) {
      if (c >= '0' && c <= '9') power = std::min((power * 10) + (c - '0'), kMaxPower);
    }
    ExactNumber out = parse(std::string_view(text).substr(0, end)).value_or(ExactNumber{});
    if (!out.digits.empty()) out.exponent += text.find('-', end) == std::string::npos ? power : -power;
    return out;
  }

  // The position of the decimal point relative to the first digit: 3 for 120, and -1 for 0.05.
  [[nodiscard]] std::int64_t magnitude() const { return std::ssize(digits) + exponent; }

  [[nodiscard]] std::strong_ordering compare(const ExactNumber& other) const {
    if (is_negative != other.is_negative) return other.is_negative <=> is_negative;
    if (digits.empty() || other.digits.empty()) return digits.size() <=> other.digits.size();
    const auto order = magnitude() == other.magnitude() ? digits <=> other.digits : magnitude() <=> other.magnitude();
    return is_negative ? 0 <=> order : order;
  }

  // Plain digits with a sign. None for a fraction, or for more digits than a 64-bit integer can have.
  [[nodiscard]] std::optional<std::string> integer_text() const {
    if (digits.empty()) return "0";
    if (exponent < 0 || magnitude() > 20) return std::nullopt;
    return (is_negative ? "-" : "") + digits + std::string(static_cast<std::size_t>(exponent), '0');
  }

  // None where `divisor` is zero or has more than 37 significant digits.
  [[nodiscard]] std::optional<bool> is_multiple_of(const ExactNumber& divisor) const {
    __uint128_t modulus = 0;
    for (const char c : divisor.digits) modulus = (modulus * 10) + static_cast<unsigned>(c - '0');
    if (modulus == 0 || divisor.digits.size() > 37) return std::nullopt;
    if (digits.empty()) return true;
    if (exponent < divisor.exponent) return false;
    // The modulus has fewer than 128 factors of 2 or 5, so further zeros change nothing.
    const auto zeros = static_cast<std::size_t>(std::min<std::int64_t>(exponent - divisor.exponent, 128));
    __uint128_t rest = 0;
    for (const char c : digits + std::string(zeros, '0')) {
      rest = ((rest * 10) + static_cast<unsigned>(c - '0')) % modulus;
    }
    return rest == 0;
  }
};

}  // namespace dohle
