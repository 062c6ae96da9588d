#include "sql/dialects/strict_value.h"

#include <iconv.h>

#include <algorithm>
#include <cfloat>
#include <cmath>
#include <cstdlib>
#include <utility>

#include <base/text_encoding.h>
#include <base/trim.h>
#include <fmt/format.h>

#include "data/text_syntax.h"
#include "sql/types/column_types.h"

namespace dohle::connect {
namespace {

// Consumes text that looks like `shape`, in which 0 stands for any digit.
std::string take_shaped(std::string_view& text, std::string_view shape) {
  const auto matches = [](char c, char wanted) { return wanted == '0' ? c >= '0' && c <= '9' : c == wanted; };
  if (!std::ranges::equal(text.substr(0, shape.size()), shape, matches)) return {};
  std::string out(text.substr(0, shape.size()));
  text.remove_prefix(shape.size());
  return out;
}

// Of valid UTF-8. Nothing if the character set lacks a character, or this machine lacks the character set.
std::optional<std::size_t> size_in_charset(std::string text, const std::string& charset) {
  if (std::ranges::all_of(text, [](char c) { return static_cast<std::uint8_t>(c) < 0x80; })) return text.size();
  iconv_t converter = iconv_open(charset.c_str(), "UTF-8");
  if (reinterpret_cast<std::intptr_t>(converter) == -1) return std::nullopt;
  std::string converted(text.size() * 2, '\0');
  char* from = text.data();
  char* to = converted.data();
  std::size_t left = text.size();
  std::size_t room = converted.size();
  const bool is_exact = iconv(converter, &from, &left, &to, &room) == 0;
  iconv_close(converter);
  return is_exact ? std::optional(converted.size() - room) : std::nullopt;
}

Result<Value> strict_text(std::string text, const ColumnType& column) {
  const auto units = to_utf16(text);
  if (!units) return does_not_fit(column, "invalid UTF-8 is not a value");
  std::size_t length = column.limits.counts_utf16 ? units->size() : 0;
  if (!column.limits.charset.empty()) {
    const auto size = size_in_charset(text, column.limits.charset);
    if (!size) return does_not_fit(column, "the value has a character that is not in the character set");
    if (column.limits.counts_charset_bytes) length = *size;
  }
  const std::size_t padding = column.is_padded ? text.size() - (text.find_last_not_of(' ') + 1) : 0;
  if (column.length && length > *column.length + padding) return does_not_fit(column, "the value is too long");
  return text;
}

Result<Value> strict_decimal(std::string_view text, const ColumnType& column) {
  const auto number = Decimal::parse(trimmed(text));
  if (!number) return does_not_fit(column, "text that is not a number is not a value");
  std::string out(without_fraction_zeros(number->to_plain_string()));
  const std::size_t first = out.find_first_of("123456789");
  if (first == std::string::npos) return "0";
  const std::size_t last = out.find_last_of("123456789");
  const std::size_t point = std::min(out.find('.'), out.size());
  if (std::cmp_greater(point - std::min(first, point), std::max(column.limits.integer_digits.value_or(INT32_MAX), 0))) {
    return does_not_fit(column, "the value is out of range");
  }
  const std::size_t digits = last - first + (first < point && point < last ? 0 : 1);
  if (std::cmp_greater(digits, column.limits.significant_digits.value_or(INT32_MAX))) {
    return does_not_fit(column, "the value has too many digits");
  }
  return out;
}

Result<Value> strict_time(std::string_view text, const ColumnType& column) {
  using Kind = ColumnType::Kind;
  auto time = IsoTime::parse(trimmed(text));
  if (!time) return does_not_fit(column, "the value must be in ISO 8601 format, within the years 1 to 9999,");
  if (column.kind == Kind::kTime && !time->date.empty()) return does_not_fit(column, "a date is not a value");
  if (column.kind != Kind::kTime && time->date.empty()) {
    if (!column.takes_time_of_day) return does_not_fit(column, "a time of day is not a value");
    time->date = "1970-01-01";
  }
  if (column.kind == Kind::kDate) return time->date;
  std::string out = time->date + (time->date.empty() ? "" : " ") + (time->clock.empty() ? "00:00:00" : time->clock) +
                    "." + (time->fraction.empty() ? "0" : time->fraction);
  if (column.kind != Kind::kInstant) return out;
  const int offset = time->offset_seconds.value_or(0);
  if (offset % 60 != 0) return does_not_fit(column, "an offset with seconds is not a value");
  return fmt::format("{} {}{:02}:{:02}", out, offset < 0 ? '-' : '+', std::abs(offset) / 3600,
                     std::abs(offset) / 60 % 60);
}

}  // namespace

std::optional<IsoTime> IsoTime::parse(std::string_view text) {
  IsoTime out{.date = take_shaped(text, "0000-00-00")};
  if (!out.date.empty() && (text.starts_with(' ') || text.starts_with('T'))) text.remove_prefix(1);
  out.clock = take_shaped(text, "00:00");
  if (!out.clock.empty()) {
    const std::string seconds = take_shaped(text, ":00");
    out.clock += seconds.empty() ? ":00" : seconds;
    if (!seconds.empty() && text.starts_with('.')) {
      const std::size_t end = std::min(text.find_first_not_of("0123456789", 1), text.size());
      out.fraction = text.substr(1, end - 1);
      out.fraction.erase(out.fraction.find_last_not_of('0') + 1);
      text.remove_prefix(end);
    }
    out.offset_seconds = TimeZone::fixed_offset_seconds(trimmed(text));
    if (out.offset_seconds) text = {};
    if (out.clock >= "24" || out.clock[3] > '5' || out.clock[6] > '5') return std::nullopt;
  }
  if (!text.empty() || (out.date.empty() && out.clock.empty())) return std::nullopt;
  if (!out.date.empty() && (out.date.starts_with("0000") || !parse_timestamp(out.date))) return std::nullopt;
  return out;
}

Result<Value> strict_value(Value value, const ColumnType& column) {
  using Kind = ColumnType::Kind;
  auto* text = value.as<std::string>();
  const auto* octets = value.as<Value::Octets>();
  const auto* integer = value.as<std::int64_t>();
  const auto* number = value.as<double>();
  if (column.limits.empty_is_null &&
      ((text != nullptr && text->empty()) || (octets != nullptr && octets->bytes.empty()))) {
    return fail(Errc::kMalformed, "Oracle stores an empty value as NULL; oracle.empty.as.null=true accepts that");
  }
  if (column.kind == Kind::kInteger && integer != nullptr) {
    if (*integer < column.limits.min || *integer > column.limits.max)
      return does_not_fit(column, "the value is out of range");
    return value;
  }
  if ((column.kind == Kind::kFloat32 || column.kind == Kind::kFloat64) && number != nullptr) {
    // Without IEEE's special values, a subnormal number becomes 0.
    const double smallest = column.kind == Kind::kFloat32 ? FLT_MIN : DBL_MIN;
    if (!column.takes_nan && *number != 0 && std::abs(*number) < smallest)
      return does_not_fit(column, "the value is out of range");
    return value;
  }
  if (column.kind == Kind::kBytes && octets != nullptr) {
    if (octets->bytes.size() > column.length.value_or(SIZE_MAX)) return does_not_fit(column, "the value is too long");
    return value;
  }
  if (column.kind == Kind::kText || column.kind == Kind::kOther) {
    if (text != nullptr) return strict_text(std::move(*text), column);
    return column.kind == Kind::kText && integer != nullptr ? Value(std::to_string(*integer)) : value;
  }
  if (column.kind == Kind::kDecimal && text != nullptr) return strict_decimal(*text, column);
  if (column.kind >= Kind::kDate && text != nullptr) return strict_time(*text, column);
  return does_not_fit(column, "the value has the wrong type or is out of range");
}

}  // namespace dohle::connect
