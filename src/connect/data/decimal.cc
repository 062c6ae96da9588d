#include <connect/decimal.h>

#include <algorithm>
#include <charconv>
#include <limits>
#include <optional>
#include <vector>

#include <base/ascii.h>
#include <fmt/format.h>

namespace dohle::connect {
namespace {

// A whole number without a sign, the lowest part first.
using Limbs = std::vector<std::uint32_t>;
constexpr std::uint32_t kNineDigits = 1'000'000'000;
constexpr std::size_t kLimbBytes = sizeof(std::uint32_t);

void multiply_and_add(Limbs& number, std::uint32_t factor, std::uint32_t summand) {
  std::uint64_t carry = summand;
  for (std::uint32_t& limb : number) {
    carry += std::uint64_t{limb} * factor;
    limb = static_cast<std::uint32_t>(carry);
    carry >>= 32U;
  }
  if (carry != 0) number.push_back(static_cast<std::uint32_t>(carry));
}

std::uint32_t divide(Limbs& number, std::uint32_t by) {
  std::uint64_t rest = 0;
  for (auto limb = number.rbegin(); limb != number.rend(); ++limb) {
    rest = (rest << 32U) | *limb;
    *limb = static_cast<std::uint32_t>(rest / by);
    rest %= by;
  }
  while (!number.empty() && number.back() == 0) number.pop_back();
  return static_cast<std::uint32_t>(rest);
}

Limbs limbs_of(std::string_view digits) {
  Limbs out;
  while (!digits.empty()) {
    const std::size_t count = digits.size() % 9 == 0 ? 9 : digits.size() % 9;
    std::uint32_t part = 0;
    std::uint32_t factor = 1;
    for (const char digit : digits.substr(0, count)) {
      part = part * 10 + static_cast<std::uint32_t>(digit - '0');
      factor *= 10;
    }
    multiply_and_add(out, factor, part);
    digits.remove_prefix(count);
  }
  return out;
}

std::string digits_of(Limbs number) {
  std::vector<std::uint32_t> parts;
  while (!number.empty()) parts.push_back(divide(number, kNineDigits));
  if (parts.empty()) return "0";
  std::string out = fmt::format("{}", parts.back());
  for (std::size_t i = parts.size() - 1; i > 0; --i) out += fmt::format("{:09}", parts[i - 1]);
  return out;
}

// Big-endian bytes of two's complement become those of the number without its sign, and the other way round.
void negate(std::string& bytes) {
  std::uint32_t carry = 1;
  for (auto byte = bytes.rbegin(); byte != bytes.rend(); ++byte) {
    carry += static_cast<std::uint8_t>(~static_cast<std::uint8_t>(*byte));
    *byte = static_cast<char>(carry);
    carry >>= 8U;
  }
}

bool is_digit(char c) { return c >= '0' && c <= '9'; }

std::optional<std::int32_t> exponent_of(std::string_view text) {
  if (text.starts_with('+')) text.remove_prefix(1);
  return parse_number<std::int32_t>(text);
}

}  // namespace

Result<Decimal> Decimal::parse(std::string_view text) {
  const auto wrong = [] { return fail(Errc::kMalformed, "this is not a valid decimal number"); };
  Decimal out;
  if (text.starts_with('-') || text.starts_with('+')) {
    out.negative_ = text.front() == '-';
    text.remove_prefix(1);
  }
  std::int64_t scale = 0;
  if (const auto at = text.find_first_of("eE"); at != std::string_view::npos) {
    const auto exponent = exponent_of(text.substr(at + 1));
    if (!exponent) return wrong();
    scale = -std::int64_t{*exponent};
    text = text.substr(0, at);
  }
  out.digits_.clear();
  bool after_point = false;
  for (const char c : text) {
    if (c == '.' && !after_point) {
      after_point = true;
    } else if (is_digit(c)) {
      out.digits_ += c;
      if (after_point) ++scale;
    } else {
      return wrong();
    }
  }
  if (out.digits_.empty()) return wrong();
  out.digits_.erase(0, std::min(out.digits_.find_first_not_of('0'), out.digits_.size() - 1));
  if (out.digits_ == "0") out.negative_ = false;
  if (out.digits_.size() > kMaxDigits || scale > kMaxScale || scale < -kMaxScale) {
    return fail(Errc::kMalformed, "a decimal number has more digits than any database supports");
  }
  out.scale_ = static_cast<std::int32_t>(scale);
  return out;
}

Result<Decimal> Decimal::from_unscaled(Bytes bytes, std::int32_t scale) {
  constexpr std::size_t kMostBytes = kMaxDigits * 4152 / 10000;  // log(10) / log(256) is 0.41524
  if (bytes.empty()) return fail(Errc::kMalformed, "a decimal number has no bytes");
  if (bytes.size() > kMostBytes || scale > kMaxScale || scale < -kMaxScale) {
    return fail(Errc::kMalformed, "a decimal number has more digits than any database supports");
  }
  std::string magnitude(as_text(bytes));
  Decimal out;
  out.negative_ = (bytes.front() & 0x80U) != 0;
  out.scale_ = scale;
  if (out.negative_) negate(magnitude);
  Limbs number((magnitude.size() + kLimbBytes - 1) / kLimbBytes);
  for (std::size_t i = 0; i < magnitude.size(); ++i) {
    const auto byte = static_cast<std::uint8_t>(magnitude[magnitude.size() - 1 - i]);
    number[i / kLimbBytes] |= std::uint32_t{byte} << (8U * (i % kLimbBytes));
  }
  while (!number.empty() && number.back() == 0) number.pop_back();
  out.digits_ = digits_of(std::move(number));
  return out;
}

std::string Decimal::unscaled() const {
  std::string out;
  for (const std::uint32_t limb : limbs_of(digits_)) {
    for (unsigned shift = 0; shift < 32; shift += 8) out += static_cast<char>(limb >> shift);
  }
  out += '\0';  // room for the sign
  std::ranges::reverse(out);
  if (negative_) negate(out);
  // As few bytes as still show the sign.
  const auto is_spare = [&](std::size_t at) {
    const bool next_is_negative = (static_cast<std::uint8_t>(out[at + 1]) & 0x80U) != 0;
    return out[at] == (next_is_negative ? '\xFF' : '\0');
  };
  std::size_t spare = 0;
  while (spare + 1 < out.size() && is_spare(spare)) ++spare;
  return out.substr(spare);
}

std::string Decimal::to_plain_string() const {
  std::string out = digits_;
  if (scale_ < 0 && digits_ != "0") out.append(static_cast<std::size_t>(-scale_), '0');
  if (scale_ > 0) {
    const auto after = static_cast<std::size_t>(scale_);
    if (out.size() <= after) out.insert(0, after + 1 - out.size(), '0');
    out.insert(out.size() - after, 1, '.');
  }
  return negative_ ? "-" + out : out;
}

std::string Decimal::to_string() const {
  const std::int64_t exponent = static_cast<std::int64_t>(digits_.size()) - 1 - scale_;
  if (scale_ >= 0 && exponent >= -6) return to_plain_string();
  std::string out = negative_ ? "-" : "";
  out += digits_.front();
  if (digits_.size() > 1) out += "." + digits_.substr(1);
  return exponent == 0 ? out : out + fmt::format("E{:+}", exponent);
}

double Decimal::to_double() const {
  const std::string text = fmt::format("{}{}e{}", negative_ ? "-" : "", digits_, -std::int64_t{scale_});
  double out = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), out);
  static_cast<void>(end);
  if (error != std::errc::result_out_of_range) return out;
  const bool is_huge = static_cast<std::int64_t>(digits_.size()) > scale_;
  const double magnitude = is_huge ? std::numeric_limits<double>::infinity() : 0.0;
  return negative_ ? -magnitude : magnitude;
}

Result<std::int64_t> Decimal::to_int64() const {
  const auto whole = static_cast<std::int64_t>(digits_.size()) - scale_;
  if (whole <= 0 || digits_ == "0") return 0;
  std::string text = (negative_ ? "-" : "") + digits_.substr(0, static_cast<std::size_t>(whole));
  if (whole <= std::numeric_limits<std::int64_t>::digits10 + 1) {
    text.resize(static_cast<std::size_t>(whole) + (negative_ ? 1 : 0), '0');
    if (const auto number = parse_number<std::int64_t>(text)) return *number;
  }
  return fail(Errc::kMalformed, to_string() + " does not fit into 64 bits");
}

}  // namespace dohle::connect
