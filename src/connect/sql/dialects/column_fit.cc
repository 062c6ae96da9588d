#include "sql/dialects/column_fit.h"

#include <algorithm>
#include <cfloat>
#include <cmath>
#include <utility>

#include <base/ascii.h>
#include <base/exact_number.h>
#include <base/text_encoding.h>
#include <base/trim.h>
#include <fmt/format.h>

#include "data/text_syntax.h"
#include "sql/types/column_types.h"

namespace dohle::connect {
namespace {

using ColumnKind = ColumnType::Kind;
using Fitted = Result<std::optional<Value>>;

bool holds_numbers(const ColumnType& column) {
  return column.kind >= ColumnKind::kInteger && column.kind <= ColumnKind::kYear;
}
bool holds_times(const ColumnType& column) { return column.kind >= ColumnKind::kDate; }

// The nearest Float, if it equals the number or is printed as it.
template <typename Float>
std::optional<Float> exact_float(const ExactNumber& number) {
  const auto out =
      parse_number<Float>(fmt::format("{}0{}e{}", number.is_negative ? "-" : "", number.digits, number.exponent));
  if (!out || ExactNumber::parse(fmt::format("{}", *out)) == number) return out;
  return ExactNumber::parse(fmt::format("{:.120e}", *out)) == number ? out : std::nullopt;
}

// For a column that holds numbers. Text that is not a number is left to the database.
Fitted fit_number_text(std::string_view text, const ColumnType& column) {
  std::string_view literal = trimmed(text);
  if (take_prefix(literal, "+") && literal.starts_with('-')) return std::nullopt;
  const auto number = ExactNumber::parse(literal);
  if (!number) return std::nullopt;
  const bool is_whole = column.kind == ColumnKind::kInteger || column.kind == ColumnKind::kYear;
  const auto scale = is_whole ? std::optional(0) : column.scale;
  if (scale && !number->digits.empty() && -number->exponent > *scale) {
    return does_not_fit(column, "the value has too many decimal places");
  }
  const auto whole_text = number->integer_text();
  const auto whole = whole_text ? parse_number<std::int64_t>(*whole_text) : std::nullopt;
  switch (column.kind) {
    case ColumnKind::kYear:  // 1 to 99 would become years around 2000
      if (!whole || (*whole > 0 && *whole < 100)) return does_not_fit(column, "the value is out of range");
      return Value(*whole);
    case ColumnKind::kInteger:
      if (!whole_text) return does_not_fit(column, "the value is out of range");
      return whole ? Value(*whole) : Value(*whole_text);
    case ColumnKind::kFloat32:
      if (const auto single = exact_float<float>(*number)) return Value(static_cast<double>(*single));
      break;
    case ColumnKind::kIntegerOrDouble:
      if (whole) return Value(*whole);
      [[fallthrough]];
    case ColumnKind::kFloat64:
      if (const auto nearest = exact_float<double>(*number)) return Value(*nearest);
      break;
    default:
      return Value(text);
  }
  return does_not_fit(column, "the value has too many digits or is out of range");
}

Fitted fit_string_length(std::string_view text, const ColumnType& column) {
  if (column.is_padded) text = text.substr(0, text.find_last_not_of(' ') + 1);
  if (!column.length || text.size() <= *column.length) return std::nullopt;
  const auto length = column.counts_bytes ? text.size() : static_cast<std::size_t>(count_utf8_characters(text));
  if (length > *column.length) return does_not_fit(column, "the value is too long");
  return std::nullopt;
}

Fitted fit_bytes(std::size_t size, const ColumnType& column) {
  const bool converts = column.kind != ColumnKind::kIntegerOrDouble && (holds_numbers(column) || holds_times(column));
  if (converts || !column.takes_bytes) return does_not_fit(column, "bytes are not a value");
  if (column.kind == ColumnKind::kBytes && column.is_padded && column.length != size) {
    return does_not_fit(column, "the value has the wrong length");
  }
  return std::nullopt;
}

Result<std::int64_t> fit_fraction(std::int64_t micros, const ColumnType& column, const TimeRules& rules) {
  constexpr std::int64_t kMicrosOfSecond = 1'000'000;
  const std::int64_t fraction = (micros % kMicrosOfSecond + kMicrosOfSecond) % kMicrosOfSecond;
  if (rules.drops_fractions) return micros - fraction;
  std::int64_t unit = 1;
  for (std::int32_t digits = std::max(column.scale.value_or(6), 0); digits < 6; ++digits) unit *= 10;
  if (fraction % unit != 0) return does_not_fit(column, "the value has too many fractional seconds");
  return micros;
}

// "2026-12-23T01:02:03.000004Z", as sources write a timestamp with microseconds. No hour 24, and no leap second.
bool is_utc_micros_text(std::string_view text) {
  constexpr std::string_view kShape = "0000-00-00T00:00:00.000000Z";
  const auto matches = [](char c, char shape) { return shape == '0' ? c >= '0' && c <= '9' : c == shape; };
  return std::ranges::equal(text, kShape, matches) && !text.starts_with("0000") && text.substr(11, 2) < "24" &&
         text[17] < '6';
}

// "2026-12-23T01:02:03.5+02:00", or a part of that. Other spellings are left to the database.
Fitted fit_time_text(std::string_view text, const ColumnType& column, const TimeRules& rules) {
  // The usual case needs no arithmetic.
  if (column.scale.value_or(6) >= 6 && is_utc_micros_text(text)) {
    if (column.kind == ColumnKind::kInstant) return std::nullopt;
    if (column.kind == ColumnKind::kTimestamp && rules.zone.is_utc() && !rules.is_legacy_calendar &&
        !rules.drops_fractions && !column.stores_times_as_numbers) {
      std::string local(text.substr(0, text.size() - 1));
      local[local.find('T')] = ' ';
      if (parse_timestamp(local)) return Value(std::move(local));
    }
  }
  const auto colon = text.find(':');
  if (colon == std::string_view::npos) {  // "20261223010203.5"
    const auto point = text.find_first_not_of("0123456789");
    const bool has_fraction = point != std::string_view::npos && text[point] == '.' && point >= 6 &&
                              text.find_first_not_of("0123456789", point + 1) == std::string_view::npos;
    if (!has_fraction || std::cmp_less_equal(text.find_last_not_of('0') - point, column.scale.value_or(6)))
      return std::nullopt;
    return does_not_fit(column, "the value has too many fractional seconds");
  }
  const auto end = std::min(text.find_first_not_of("0123456789:.", colon), text.size());
  const std::size_t begin = text.find_last_not_of("0123456789", colon - (colon > 0 ? 1 : 0)) + 1;
  const std::string_view clock = begin < end ? text.substr(begin, end - begin) : std::string_view();
  if (column.kind == ColumnKind::kDate) {
    if (clock.find_first_not_of("0:.") == std::string_view::npos) return std::nullopt;
    return does_not_fit(column, "a time of day is not a value");
  }
  if (const auto point = clock.find('.'); point != std::string_view::npos) {
    const auto digits = static_cast<std::int64_t>(clock.find_last_not_of('0') - point);
    if (digits > column.scale.value_or(6)) return does_not_fit(column, "the value has too many fractional seconds");
  }
  // A column without a zone would ignore the offset.
  const auto offset = TimeZone::fixed_offset_seconds(trimmed(text.substr(end)));
  const std::int64_t offset_micros = std::int64_t{offset.value_or(0)} * 1'000'000;
  if (column.kind == ColumnKind::kTime) {
    if (begin > 1) return does_not_fit(column, "a date is not a value");
    if (offset && offset_micros != rules.zone.local_of(0))
      return does_not_fit(column, "the value has the wrong offset");
  }
  if (column.kind != ColumnKind::kTimestamp || !offset) return std::nullopt;
  std::string local(text.substr(0, end));
  std::ranges::replace(local, 'T', ' ');
  if (std::ranges::count(local, ':') == 1) local += ":00";
  const auto micros = parse_timestamp(local);
  if (!micros) return does_not_fit(column, "a time with an offset must be in ISO 8601 format");
  return fit_instant(rules.read_date(*micros) - offset_micros, column, rules);
}

// Invalid JSON is left to the database.
Fitted fit_json_numbers(std::string_view json, const ColumnType& column) {
  bool is_in_string = false;
  for (std::size_t at = 0; at < json.size(); ++at) {
    if (json[at] == '"') is_in_string = !is_in_string;
    if (is_in_string && json[at] == '\\') ++at;
    if (is_in_string) continue;
    const std::string_view text = json.substr(at, json.find_first_not_of("+-.0123456789eE", at) - at);
    if (text.empty()) continue;
    at += text.size() - 1;
    if (parse_number<std::int64_t>(text) || parse_number<std::uint64_t>(text)) continue;
    const auto number = ExactNumber::parse(text);
    // The server shows the shortest text of a double.
    if (number && ExactNumber::parse(fmt::format("{}", exact_float<double>(*number).value_or(0))) != number) {
      return does_not_fit(column, "a number in the document has too many digits");
    }
  }
  return std::nullopt;
}

Fitted fit_string(std::string_view text, const ColumnType& column, const TimeRules& rules) {
  if (column.rounds_json) return fit_json_numbers(text, column);
  if (column.kind == ColumnKind::kText) return fit_string_length(text, column);
  if (holds_numbers(column)) return fit_number_text(text, column);
  if (holds_times(column)) return fit_time_text(text, column, rules);
  if (column.kind == ColumnKind::kBytes) {
    DOHLE_TRY(fit_bytes(text.size(), column));
    return Value(Value::Octets{std::string(text)});
  }
  // A number that is not a label would select a label by its position.
  if (column.kind == ColumnKind::kEnum && parse_number<std::int64_t>(trimmed(text)) &&
      column.declared.find(fmt::format("'{}'", text)) == std::string::npos) {
    return does_not_fit(column, "the value is not a label");
  }
  return std::nullopt;
}

Fitted fit_number(std::string text, const ColumnType& column, const TimeRules& rules) {
  if (holds_times(column)) return does_not_fit(column, "a number is not a value");
  if (column.rounds_json) return fit_json_numbers(text, column);
  if (column.kind == ColumnKind::kOther) return std::nullopt;
  // As text for a text column, which MariaDB would otherwise compare as a number.
  DOHLE_ASSIGN(std::optional<Value> out, fit_string(text, column, rules));
  return out ? std::move(*out) : Value(std::move(text));
}

Fitted fit_float(double number, bool is_single, const ColumnType& column, const TimeRules& rules) {
  if (!std::isfinite(number)) {
    if (std::isnan(number) ? column.takes_nan : column.takes_infinity) return std::nullopt;
    return does_not_fit(column, std::isnan(number) ? "NaN is not a value" : "infinity is not a value");
  }
  is_single = is_single && std::abs(number) < 0x1.ffffffp127;  // rounds to a finite float
  if (!column.scale && column.kind == ColumnKind::kFloat32 && is_single) {
    return Value(static_cast<double>(static_cast<float>(std::clamp<double>(number, -FLT_MAX, FLT_MAX))));
  }
  if (!column.scale && column.kind == ColumnKind::kFloat64) return std::nullopt;
  if (column.kind == ColumnKind::kIntegerOrDouble) return std::nullopt;
  if (column.kind == ColumnKind::kInteger && number == std::trunc(number)) {
    return fit_number_text(fmt::format("{:.0f}", number), column);
  }
  DOHLE_ASSIGN(const auto text, column_text(*schema_of(is_single ? Type::kFloat32 : Type::kFloat64), number));
  return fit_number(text.value_or(""), column, rules);
}

Fitted fit_temporal(const Schema& schema, std::int64_t number, const ColumnType& column, const TimeRules& rules) {
  if (column.stores_times_as_numbers || !is_in_calendar(number)) return std::nullopt;
  if (!holds_times(column) && !holds_numbers(column)) return std::nullopt;
  if (schema.is(kTime)) {
    if (column.kind != ColumnKind::kTime && !column.takes_time_of_day)
      return does_not_fit(column, "a time of day is not a value");
    DOHLE_TRY(time_of_day_text(number * 1000));
    DOHLE_ASSIGN(const std::int64_t micros, fit_fraction(rules.written_time(number * 1000), column, rules));
    DOHLE_ASSIGN(std::string text, time_of_day_text(micros));
    return Value(std::move(text));
  }
  if (schema.is(kTimestamp)) return fit_instant(number * 1000, column, rules);
  constexpr std::int64_t kMsPerDay = 86'400'000;
  if (number < INT32_MIN || number > INT32_MAX || !is_in_calendar(number * kMsPerDay)) return std::nullopt;
  const std::int64_t midnight = number * kMicrosOfDay;
  const std::int64_t day = rules.dates_in_zone ? day_of(rules.zone.local_of(midnight)) : number;
  return fit_instant(day * kMicrosOfDay, column, {.is_legacy_calendar = rules.is_legacy_calendar});
}

// As an integer with the same 64 bits. Text is its bytes, as for the server.
Fitted fit_bits(const Value& value, const ColumnType& column) {
  const auto* octets = value.as<Value::Octets>();
  if (const auto* bytes = octets != nullptr ? &octets->bytes : value.as<std::string>()) {
    std::uint64_t bits = 0;
    for (const char byte : *bytes) {
      if (bits >> 56U != 0) return does_not_fit(column, "the value is too long");
      bits = (bits << 8U) | static_cast<std::uint8_t>(byte);
    }
    return Value(static_cast<std::int64_t>(bits));
  }
  const auto* decimal = value.as<Decimal>();
  const auto* real = value.as<double>();
  if (decimal == nullptr && real == nullptr) return std::nullopt;
  const auto number = ExactNumber::parse(decimal != nullptr ? decimal->to_plain_string() : fmt::format("{}", *real));
  const auto bits = parse_number<std::uint64_t>(number ? number->integer_text().value_or("") : "");
  if (!bits) return does_not_fit(column, "the value is not an unsigned integer");
  return Value(static_cast<std::int64_t>(*bits));
}

Fitted fit_scalar(const Schema& schema, const Value& value, const ColumnType& column, const TimeRules& rules) {
  if (column.holds_bits) return fit_bits(value, column);
  if (const auto* text = value.as<std::string>()) return fit_string(*text, column, rules);
  if (const auto* number = value.as<std::int64_t>()) {
    if (schema.name && (schema.is(kTimestamp) || schema.is(kDate) || schema.is(kTime))) {
      return fit_temporal(schema, *number, column, rules);
    }
    if (column.kind == ColumnKind::kInteger || column.kind == ColumnKind::kIntegerOrDouble) return std::nullopt;
    return fit_number(std::to_string(*number), column, rules);
  }
  if (const auto* number = value.as<double>()) return fit_float(*number, schema.type == Type::kFloat32, column, rules);
  if (const auto* number = value.as<Decimal>()) {
    if (column.kind == ColumnKind::kDecimal && number->scale() <= column.scale.value_or(INT32_MAX)) return std::nullopt;
    return fit_number(number->to_plain_string(), column, rules);
  }
  if (const auto* octets = value.as<Value::Octets>()) return fit_bytes(octets->bytes.size(), column);
  if (const auto* truth = value.as<bool>(); truth != nullptr && column.kind != ColumnKind::kText) {
    return fit_number(*truth ? "1" : "0", column, rules);
  }
  return std::nullopt;
}

Fitted fit_elements(const Schema& schema, const Value::List& list, const ColumnType& column, const TimeRules& rules) {
  if (!schema.values) return std::nullopt;
  Value::List out;
  out.reserve(list.size());
  for (const Value& element : list) {
    const auto* inner = element.as<Value::List>();
    DOHLE_ASSIGN(std::optional<Value> fitted, inner != nullptr ? fit_elements(*schema.values, *inner, column, rules)
                                                               : fit_scalar(*schema.values, element, column, rules));
    out.push_back(std::move(fitted).value_or(element));
  }
  return Value(std::move(out));
}

}  // namespace

std::unexpected<Error> does_not_fit(const ColumnType& column, std::string_view why) {
  return fail(Errc::kMalformed, fmt::format("{} for the column's type {}", why, column.declared));
}

TypeArguments type_arguments(std::string_view declared) {
  take_until(declared, '(');
  std::string_view inside = take_until(declared, ')');
  std::string_view first = trimmed(take_until(inside, ','));
  std::string_view second = trimmed(inside);
  return {take_integer<std::int32_t>(first), take_integer<std::int32_t>(second)};
}

Result<std::optional<Value>> fit_to_column(const Schema& schema, const Value& value, const ColumnType& column,
                                           const TimeRules& rules) {
  if (!column.is_array) return fit_scalar(schema, value, column, rules);
  const auto* list = value.as<Value::List>();
  if (list == nullptr) return std::nullopt;
  return fit_elements(schema, *list, column, rules);
}

Result<Value> fit_instant(std::int64_t micros, const ColumnType& column, const TimeRules& rules) {
  if (!is_in_calendar(ms_of(micros))) return does_not_fit(column, "the value is out of range");
  if (column.stores_times_as_numbers) return micros % 1000 == 0 ? Value(micros / 1000) : Value(timestamp_text(micros));
  const bool has_offset = column.kind == ColumnKind::kInstant;
  DOHLE_ASSIGN(std::int64_t shown, rules.written_date(has_offset ? micros : rules.zone.local_of(micros)));
  DOHLE_ASSIGN(shown, fit_fraction(shown, column, rules));
  std::string text = sql_timestamp_text(shown, has_offset ? "+00" : "");
  if (column.kind == ColumnKind::kYear && text.ends_with("-01-01 00:00:00.000000"))
    return text.substr(0, text.find('-'));
  if (column.kind == ColumnKind::kTime || holds_numbers(column)) return does_not_fit(column, "a date is not a value");
  if (column.kind != ColumnKind::kDate) return text;
  if (shown % kMicrosOfDay != 0) return does_not_fit(column, "a time of day is not a value");
  return text.erase(text.find(' '), std::string_view(" 00:00:00.000000").size());
}

}  // namespace dohle::connect
