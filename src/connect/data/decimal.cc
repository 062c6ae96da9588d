#include <connect/decimal.h>

#include <algorithm>
#include <charconv>
#include <functional>
#include <limits>
#include <optional>

#include <base/ascii.h>
#include <boost/multiprecision/cpp_int.hpp>
#include <fmt/format.h>

namespace dohle::connect {
namespace {

using boost::multiprecision::cpp_int;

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
    } else if (is_ascii_digit(c)) {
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
  Decimal out;
  out.negative_ = (bytes.front() & 0x80U) != 0;
  out.scale_ = scale;
  cpp_int number;
  import_bits(number, bytes.begin(), bytes.end());
  if (out.negative_) number = (cpp_int(1) << (8 * bytes.size())) - number;
  out.digits_ = number.str();
  return out;
}

std::string Decimal::unscaled() const {
  // In two's complement, -n is n - 1 with all bits inverted.
  cpp_int number(digits_.c_str());
  if (negative_) --number;
  std::string out;
  export_bits(number, std::back_inserter(out), 8);
  if ((static_cast<std::uint8_t>(out.front()) & 0x80U) != 0) out.insert(0, 1, '\0');  // room for the sign
  if (negative_) std::ranges::transform(out, out.begin(), std::bit_not<char>());
  return out;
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
  if (std::from_chars(text.data(), text.data() + text.size(), out).ec != std::errc::result_out_of_range) return out;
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
