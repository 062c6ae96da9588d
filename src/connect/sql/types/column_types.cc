#include "sql/types/column_types.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <chrono>
#include <cmath>

#include <base/hex.h>
#include <fmt/format.h>

#include "data/java_text.h"
#include "data/text_syntax.h"

namespace dohle::connect {
namespace {

constexpr std::int64_t kMicros = 1'000'000;

std::int64_t floor_div(std::int64_t a, std::int64_t b) { return a / b - (a % b < 0 ? 1 : 0); }

Result<Value> read_decimal(const Schema& schema, std::string_view text) {
  DOHLE_ASSIGN(Decimal decimal, Decimal::parse(text));
  // As many digits after the point as the schema says; it says at least as many as there are.
  if (decimal.scale() < schema.scale()) {
    std::string padded = decimal.to_plain_string();
    if (padded.find('.') == std::string::npos) padded += '.';
    padded.append(static_cast<std::size_t>(schema.scale() - std::max(decimal.scale(), 0)), '0');
    return Decimal::parse(padded);
  }
  return decimal;
}

Result<std::string> array_text(const Schema& schema, const Value::List& list) {
  std::string out = "{";
  for (const Value& element : list) {
    if (out.size() > 1) out += ',';
    DOHLE_ASSIGN(const std::optional<std::string> text, column_text(*schema.values, element));
    if (!text) {
      out += "NULL";
      continue;
    }
    append_backslash_quoted(out, *text);
  }
  return out + "}";
}

template <typename Number>
Result<Value> number_value(std::string_view text) {
  Number number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error == std::errc() && end == text.data() + text.size()) return number;
  const bool is_too_large = error == std::errc::result_out_of_range;
  return fail(Errc::kMalformed,
              fmt::format("{} {}", text, is_too_large ? "does not fit into 64 bits" : "is not a number"));
}

SchemaRef schema_of_numeric(std::int32_t modifier, bool optional, NumericMapping mapping, std::int32_t scale) {
  if (modifier < 4) return decimal_schema(scale, optional);
  const std::int32_t precision = ((modifier - 4) >> 16) & 0xFFFF;
  // Eleven bits, the highest of them a sign.
  const std::int32_t declared = (((modifier - 4) & 0x7FF) ^ 1024) - 1024;
  if (scale > declared) return decimal_schema(scale, optional);
  constexpr std::int32_t kLongDigits = 18;  // that any 64 bits hold
  if (mapping != NumericMapping::kNone && declared == 0 && precision <= kLongDigits) {
    if (precision <= 2) return schema_of(Type::kInt8, optional);
    if (precision <= 4) return schema_of(Type::kInt16, optional);
    return schema_of(precision <= 9 ? Type::kInt32 : Type::kInt64, optional);
  }
  const bool is_double = (mapping == NumericMapping::kBestFit && precision <= kLongDigits && declared > 0) ||
                         (mapping == NumericMapping::kBestFitEagerDouble && declared > 0);
  return is_double ? schema_of(Type::kFloat64, optional) : decimal_schema(declared, optional);
}

}  // namespace

std::unexpected<Error> no_column(const Schema& schema) {
  return fail(Errc::kMalformed, fmt::format("there is no column type for {}", to_string(schema.type)));
}

std::int32_t numeric_modifier(std::int32_t precision, std::int32_t scale) { return (precision << 16 | scale) + 4; }

Result<std::string> time_text(const Schema& schema, std::int64_t number) {
  constexpr std::int64_t kMsOfDay = 86'400'000;
  const bool is_day = schema.is(kDate);
  if (!is_in_calendar(number) || (is_day && (std::abs(number) > INT32_MAX || !is_in_calendar(number * kMsOfDay)))) {
    return fail(Errc::kMalformed, fmt::format("{} is not a valid date or time", number));
  }
  if (schema.is(kTime)) return time_of_day_text(number * 1000);
  const std::string text = timestamp_text(number * 1000 * (is_day ? kMsOfDay : 1));
  return is_day ? text.substr(0, text.find(' ')) : text;
}

Result<std::string> time_of_day_text(std::int64_t micros) {
  if (micros < 0 || micros > kMicrosOfDay) return fail(Errc::kMalformed, "the value is not a time of day");
  return micros == kMicrosOfDay ? "24:00:00" : timestamp_text(micros).substr(11);
}

std::string sql_timestamp_text(std::int64_t micros, std::string_view offset) {
  std::string text = timestamp_text(micros).append(offset);
  if (micros >= kFirstMicrosAd) return text;
  int year = 0;
  const char* const rest = std::from_chars(text.data(), text.data() + text.size(), year).ptr;
  return fmt::format("{:04}{} BC", 1 - year, rest);
}

SchemaRef schema_of_column(const SqlRows::Column& column, bool optional, NumericMapping mapping, std::int32_t scale) {
  if (column.type == SqlType::kDecimal) {
    return schema_of_numeric(column.modifier, optional, column.stays_decimal ? NumericMapping::kNone : mapping, scale);
  }
  if (column.type == SqlType::kDate) return logical_schema(kDate, optional);
  if (column.type == SqlType::kTime) return logical_schema(kTime, optional);
  if (column.type == SqlType::kTimestamp) return logical_schema(kTimestamp, optional);
  // In the order of SqlType.
  constexpr std::array kTypes{Type::kString, Type::kBytes, Type::kBoolean, Type::kInt8,   Type::kInt16,
                              Type::kInt32,  Type::kInt64, Type::kFloat32, Type::kFloat64};
  return schema_of(kTypes.at(static_cast<std::size_t>(column.type)), optional);
}

Result<Value> plain_value(const Schema& schema, std::string_view text) {
  if (schema.is(kDecimal)) return read_decimal(schema, text);
  if (schema.is(kTime)) {
    DOHLE_ASSIGN(const std::int64_t micros, parse_timestamp("1970-01-01 " + std::string(text)));
    if (!text.starts_with('-') && micros >= 0 && micros <= kMicrosOfDay) return ms_of(micros);
    return fail(Errc::kMalformed, fmt::format("'{}' is not a valid time of day", text));
  }
  if (schema.type == Type::kString) return text;
  const bool is_fraction = schema.type == Type::kFloat32 || schema.type == Type::kFloat64;
  return is_fraction ? number_value<double>(text) : number_value<std::int64_t>(text);
}

Result<std::optional<std::string>> column_text(const Schema& schema, const Value& value) {
  if (value.is_null()) return std::nullopt;
  if (const auto* number = value.as<std::int64_t>()) {
    if (!schema.is(kTimestamp) && !schema.is(kDate) && !schema.is(kTime)) return std::to_string(*number);
    if (schema.is(kTimestamp) && (*number == kEndlessMs || *number == kBeginlessMs)) {
      return *number > 0 ? "infinity" : "-infinity";
    }
    if (schema.is(kDate) && (*number == INT32_MAX || *number == INT32_MIN))
      return *number > 0 ? "infinity" : "-infinity";
    DOHLE_ASSIGN(std::string text, time_text(schema, *number));
    return schema.is(kTimestamp) ? text + "+00" : text;
  }
  if (const auto* text = value.as<std::string>()) {
    if (text->find('\0') == std::string::npos) return *text;
    return fail(Errc::kMalformed, "PostgreSQL cannot store text with a zero byte");
  }
  if (const auto* truth = value.as<bool>()) return *truth ? "true" : "false";
  if (const auto* number = value.as<double>()) {
    return schema.type == Type::kFloat32 ? java_float(*number) : java_double(*number);
  }
  if (const auto* decimal = value.as<Decimal>()) return decimal->to_plain_string();
  if (const auto* octets = value.as<Value::Octets>()) return "\\x" + hex_encode(octets->bytes);
  if (const auto* list = value.as<Value::List>(); list != nullptr && schema.values) return array_text(schema, *list);
  return no_column(schema);
}

bool is_in_calendar(std::int64_t ms) {
  constexpr std::int64_t kMost = 900'000'000'000'000;  // in the year 30489; std::chrono ends soon after it
  return ms > -kMost && ms < kMost;
}
std::int64_t day_of(std::int64_t micros) { return floor_div(micros, 86'400 * kMicros); }
std::int64_t ms_of(std::int64_t micros) { return floor_div(micros, 1000); }

Result<std::int64_t> parse_timestamp(std::string_view text) {
  std::string_view left = text;
  const bool is_before_christ = left.ends_with(" BC");
  if (is_before_christ) left.remove_suffix(3);
  bool is_time = true;
  const auto field = [&]<typename Integer>(std::string_view separator, Integer min, Integer max) {
    const auto number = take_prefix(left, separator) ? take_integer<Integer>(left) : std::nullopt;
    is_time = is_time && number && *number >= min && *number <= max;
    return is_time ? *number : min;
  };
  const int year = field("", -29'999, 29'999);  // std::chrono would wrap larger numbers around
  const unsigned month = field("-", 1U, 12U);
  const unsigned day = field("-", 1U, 31U);
  const bool has_clock = !left.empty();
  const int hour = has_clock ? field(" ", 0, 24) : 0;
  const int minute = has_clock ? field(":", 0, 59) : 0;
  const int second = has_clock ? field(":", 0, 60) : 0;
  const auto date =
      std::chrono::year(is_before_christ ? 1 - year : year) / std::chrono::month(month) / std::chrono::day(day);
  if (!is_time || !date.ok())
    return fail(Errc::kMalformed, fmt::format("'{}' is not a time that Connect can represent", text));
  const std::int64_t micros = take_prefix(left, ".") ? take_fraction_micros(left) : 0;
  const std::int64_t days = std::chrono::sys_days(date).time_since_epoch().count();
  return (days * 86'400 + hour * 3600 + minute * 60 + second) * kMicros + micros;
}

std::string timestamp_text(std::int64_t micros) {
  const std::int64_t days = floor_div(micros, 86'400 * kMicros);
  const std::int64_t rest = micros - days * 86'400 * kMicros;
  const std::chrono::year_month_day date{std::chrono::sys_days(std::chrono::days(days))};
  const std::int64_t seconds = rest / kMicros;
  std::string out;
  const auto add = [&](std::int64_t number, std::size_t width, std::string_view after) {
    const fmt::format_int digits(number);
    out.append(width - std::min(width, digits.size()), '0').append(digits.data(), digits.size()).append(after);
  };
  const int year = static_cast<int>(date.year());
  if (year < 0) out += '-';
  add(std::abs(year), year < 0 ? 3 : 4, "-");
  add(static_cast<unsigned>(date.month()), 2, "-");
  add(static_cast<unsigned>(date.day()), 2, " ");
  add(seconds / 3600, 2, ":");
  add(seconds / 60 % 60, 2, ":");
  add(seconds % 60, 2, ".");
  add(rest % kMicros, 6, "");
  return out;
}

}  // namespace dohle::connect
