#include "connectors/mysql/column_converter.h"

#include <algorithm>
#include <bit>
#include <charconv>
#include <cmath>
#include <limits>
#include <string>
#include <string_view>
#include <utility>

#include <base/ascii.h>
#include <base/hex.h>
#include <fmt/ranges.h>

#include <base/collections.h>
#include <base/text_encoding.h>

#include "connectors/debezium/times.h"
#include "connectors/mysql/binlog/binary_json.h"
#include "connectors/mysql/ddl/sql_tokens.h"
#include "data/text_syntax.h"

namespace dohle::connect::debezium::mysql {
namespace {

std::unexpected<Error> invalid_value(const ColumnDefinition& column) {
  return fail(Errc::kMalformed, fmt::format("the value is not a valid {}", column.type_name));
}

double float_at(std::string_view bytes) {
  return std::bit_cast<float>(static_cast<std::uint32_t>(little_endian(bytes)));
}

// The SRID in four bytes, then well-known binary.
Result<Value> spatial_value(const ColumnDefinition& column, std::string_view bytes) {
  ByteCursor in(bytes);
  const auto srid = static_cast<std::int32_t>(in.number(4));
  const std::string_view wkb = in.rest();
  Value::Struct out;
  if (column.kind == ColumnKind::kPoint) {
    if (in.byte() != 1 || in.number(4) != 1) in.set_failed();  // little-endian, a point
    out.fields.emplace_back(std::bit_cast<double>(in.number(8)));
    out.fields.emplace_back(std::bit_cast<double>(in.number(8)));
  }
  if (!in.ok()) return invalid_value(column);
  out.fields.emplace_back(Value::Octets{std::string(wkb)});
  out.fields.push_back(srid == 0 ? Value() : Value(srid));
  return out;
}

Value vector_value(std::string_view bytes) {
  Value::List out;
  out.reserve(bytes.size() / 4);
  for (; bytes.size() >= 4; bytes.remove_prefix(4)) out.emplace_back(float_at(bytes.substr(0, 4)));
  return out;
}

std::int64_t adjusted_year(std::int64_t year) { return year < 70 ? year + 2000 : (year < 100 ? year + 1900 : year); }

Schema integer_schema(const ColumnDefinition& column, const ValueModes& modes) {
  constexpr std::int32_t kUnsignedDigits = 20;
  if (column.integer_bytes == 8 && column.is_unsigned && modes.has_precise_unsigned) {
    return numeric_schema(ValueModes::Numbers::kPrecise, kUnsignedDigits, 0);
  }
  const int bytes = column.integer_bytes + (column.is_unsigned ? 1 : 0);
  return {.type = bytes <= 2 ? Type::kInt16 : (bytes <= 4 ? Type::kInt32 : Type::kInt64)};
}

Schema labels_schema(const ColumnDefinition& column) {
  Schema out = semantic_schema(Type::kString,
                               column.kind == ColumnKind::kEnum ? "io.debezium.data.Enum" : "io.debezium.data.EnumSet");
  const auto escaped = [](const std::string& label) { return with_replaced(label, ",", "\\,"); };
  out.parameters = {{"allowed", fmt::format("{}", fmt::join(to_vector(column.labels, escaped), ","))}};
  return out;
}

// Neither optional nor with a default.
Schema column_schema(const ColumnDefinition& column, const ValueModes& modes) {
  Schema out;
  switch (column.kind) {
    case ColumnKind::kInteger:
      return integer_schema(column, modes);
    case ColumnKind::kBoolean:
      return {.type = Type::kBoolean};
    case ColumnKind::kFloat:
      return {.type = column.scale ? Type::kFloat64 : Type::kFloat32};
    case ColumnKind::kDouble:
      return {.type = Type::kFloat64};
    case ColumnKind::kDecimal:
      return numeric_schema(modes.numbers, column.length.value_or(0), column.scale.value_or(0));
    case ColumnKind::kBit:
      return bits_schema(column.length.value_or(0));
    case ColumnKind::kYear:
      return semantic_schema(Type::kInt32, "io.debezium.time.Year");
    case ColumnKind::kDate:
      return date_schema(modes.times);
    case ColumnKind::kTime:
      return local_time_schema(modes.times, false, 6);
    case ColumnKind::kDateTime:
      return local_time_schema(modes.times, true, column.length.value_or(0));
    case ColumnKind::kTimestamp:
      return semantic_schema(Type::kString, "io.debezium.time.ZonedTimestamp");
    case ColumnKind::kBytes:
      return {.type = modes.binary == ValueModes::Binary::kBytes ? Type::kBytes : Type::kString};
    case ColumnKind::kEnum:
    case ColumnKind::kSet:
      return labels_schema(column);
    case ColumnKind::kJson:
      return semantic_schema(Type::kString, "io.debezium.data.Json");
    case ColumnKind::kUuid:
      return semantic_schema(Type::kString, "io.debezium.data.Uuid");
    case ColumnKind::kPoint:
    case ColumnKind::kGeometry:
      return spatial_schema(column.kind == ColumnKind::kPoint);
    case ColumnKind::kVector:
      out = semantic_schema(Type::kArray, "io.debezium.data.FloatVector");
      out.values = schema_of(Type::kFloat32);
      return out;
    default:
      return out;
  }
}

}  // namespace

ColumnConverter::ColumnConverter(ColumnDefinition column, const ValueModes& modes)
    : column_(std::move(column)),
      modes_(modes),
      charset_(column_.has_charset() ? column_.charset : "utf8mb4"),
      schema_(column_schema(column_, modes)) {
  using enum ColumnKind;
  const bool has_date = column_.kind == kDate || column_.kind == kDateTime || column_.kind == kTimestamp;
  schema_.optional = column_.is_nullable || (has_date && modes.zero_dates == ValueModes::ZeroDates::kNull);
  // A default of 0000-00-00 is only part of the schema, where it is the epoch.
  modes_.zero_dates = ValueModes::ZeroDates::kEpoch;
  schema_.default_value = default_value();
  modes_.zero_dates = modes.zero_dates;
}

Value ColumnConverter::default_value() const {
  if (!column_.default_value || column_.default_value->contains(kReplacementCharacter)) return {};
  std::string text = *column_.default_value;
  if (column_.has_charset()) return looks_like_utf8(text) ? Value(text) : Value();
  if (column_.kind == ColumnKind::kBit) {
    std::uint64_t bits = 0;
    std::from_chars(text.data(), text.data() + text.size(), bits, 2);
    text.clear();
    append_little_endian(text, bits, static_cast<std::size_t>(std::min(column_.length.value_or(1), 64) + 7) / 8);
    std::ranges::reverse(text);
  }
  // The server expands a year of one or two digits, except the number 0.
  if (int year = 0; column_.kind == ColumnKind::kYear && text != "0" && text.size() <= 2) {
    std::from_chars(text.data(), text.data() + text.size(), year);
    text = std::to_string(year + (year < 70 ? 2000 : 1900));
  }
  if (column_.kind == ColumnKind::kTimestamp && column_.is_nullable && text == "1970-01-01 00:00:00") return {};
  if (column_.kind == ColumnKind::kDecimal) {
    const auto number = Decimal::parse(text);
    constexpr std::int32_t kMaxScale = 38;
    const std::int32_t scale = column_.scale.value_or(0);
    if (!number || number->scale() < 0 || number->scale() > scale || scale > kMaxScale) return {};
    text = number->to_plain_string() + (number->scale() == 0 && scale > 0 ? "." : "");
    text.append(static_cast<std::size_t>(scale - number->scale()), '0');
  }
  if (schema_.type == Type::kStruct || schema_.type == Type::kArray) return {};
  return from_text(text, false).value_or(Value());
}

Value ColumnConverter::substitute() const {
  if (schema_.optional) return {};
  if (!schema_.default_value.is_null()) return schema_.default_value;
  if (schema_.is(kDecimal))
    return Decimal::from_unscaled(as_bytes(std::string_view("\0", 1)), schema_.scale()).value_or(Decimal());
  if (schema_.type == Type::kString) return "";
  if (schema_.type == Type::kBytes) return Value::Octets{};
  if (schema_.type == Type::kBoolean) return false;
  if (schema_.type == Type::kFloat32 || schema_.type == Type::kFloat64) return 0.0;
  return schema_.type == Type::kStruct || schema_.type == Type::kArray ? Value() : Value(0);
}

std::string ColumnConverter::select_expression() const {
  if (column_.kind == ColumnKind::kYear && column_.length == 2)
    return fmt::format("YEAR({})", backquoted(column_.name));
  const bool is_rounded = column_.kind == ColumnKind::kFloat || column_.kind == ColumnKind::kDouble;
  return backquoted(column_.name) + (is_rounded ? " * 1e0" : "");
}

Result<Value> ColumnConverter::of_signed(std::int64_t number) const {
  if (column_.kind == ColumnKind::kYear && modes_.adjusts_years && number > 0) return adjusted_year(number);
  if (column_.kind != ColumnKind::kBoolean) return number;
  if (number == 0 || number == 1) return number == 1;
  return fail(Errc::kMalformed, fmt::format("{} is not a BOOLEAN; declare the column as TINYINT", number));
}

Result<Value> ColumnConverter::of_unsigned(std::uint64_t number) const {
  if (schema_.type == Type::kBytes) return Decimal::parse(std::to_string(number)).value_or(Decimal());
  if (std::in_range<std::int64_t>(number)) return of_signed(static_cast<std::int64_t>(number));
  return fail(Errc::kMalformed,
              fmt::format("{} does not fit INT64; set bigint.unsigned.handling.mode=precise", number));
}

Result<Value> ColumnConverter::of_decimal(std::string_view text) const {
  DOHLE_ASSIGN(Decimal number, Decimal::parse(text));
  if (number.scale() != column_.scale) return invalid_value(column_);
  if (schema_.type == Type::kString) return number.to_plain_string();
  return schema_.type == Type::kFloat64 ? Value(number.to_double()) : Value(std::move(number));
}

// `digits` of the fraction, in a TIMESTAMP; -1: without trailing zeros.
Result<Value> ColumnConverter::of_date_time(DateTime time, int digits) const {
  if (time.is_zero() && schema_.optional) return Value();
  if (time.is_zero() && modes_.zero_dates == ValueModes::ZeroDates::kFail) {
    return fail(Errc::kMalformed,
                "0000-00-00 is not a date; zero.date.handling.mode=null makes the field optional, and "
                "epoch sends 1970-01-01");
  }
  if (time.is_zero()) time = {1970, 1, 1, 0};
  if (modes_.adjusts_years) time.year = adjusted_year(time.year);
  const std::optional<std::int64_t> day = time.epoch_day();
  if (!day || time.micros >= kDayMicros) return fail(Errc::kMalformed, time.date_text() + " is not a valid date");
  if (column_.kind == ColumnKind::kDate) return *day;
  if (column_.kind == ColumnKind::kTimestamp)
    return fmt::format("{}T{}Z", time.date_text(), time_text(time.micros, digits));
  const bool in_millis = modes_.times == ValueModes::Times::kConnect || column_.length.value_or(0) <= 3;
  return in_millis ? *day * (kDayMicros / 1000) + time.micros / 1000 : *day * kDayMicros + time.micros;
}

Result<Value> ColumnConverter::of_duration(std::int64_t micros) const {
  if (schema_.type == Type::kInt64) return micros;
  if (micros >= 0 && micros <= kDayMicros) return micros / 1000;
  return fail(Errc::kMalformed, "time.precision.mode=connect cannot hold a TIME outside 00:00:00 to 24:00:00");
}

bool ColumnConverter::has_lossy_label(std::uint64_t number) const {
  if (column_.kind == ColumnKind::kEnum) return column_.lossy_labels.contains(number - 1);
  return std::ranges::any_of(column_.lossy_labels,
                             [number](std::size_t bit) { return bit < 64 && ((number >> bit) & 1U) != 0; });
}

Result<Value> ColumnConverter::of_labels(std::uint64_t number) const {
  const std::vector<std::string>& labels = column_.labels;
  const bool is_enum = column_.kind == ColumnKind::kEnum;
  if ((is_enum ? number : static_cast<std::uint64_t>(std::bit_width(number))) > labels.size()) {
    return fail(Errc::kMalformed, "the value is not among the labels in the schema history");
  }
  const bool is_lossy = has_lossy_label(number);
  std::string out = is_enum && number != 0 ? labels[number - 1] : "";
  for (std::size_t i = 0; !is_enum && number != 0; ++i, number >>= 1U) {
    if ((number & 1U) != 0) out.append(out.empty() ? "" : ",").append(labels[i]);
  }
  if (is_lossy) {
    return fail(
        Errc::kMalformed,
        fmt::format("the label '{}' is uncertain: a '?' may stand for a character that the server's catalog hides, and "
                    "SET STATEMENT sql_mode hides what a backslash means. The connector reads such a label from a row "
                    "that has it, or with the privilege CREATE TEMPORARY TABLES, unless the column was altered since; "
                    "event.converting.failure.handling.mode=warn drops the value",
                    out));
  }
  return out;
}

// The kinds that have the same bytes in a query result and in the binlog.
Result<Value> ColumnConverter::of_bytes(std::string_view bytes, std::size_t padded_size) const {
  if (column_.kind == ColumnKind::kPoint || column_.kind == ColumnKind::kGeometry) return spatial_value(column_, bytes);
  if (column_.kind == ColumnKind::kVector) return vector_value(bytes);
  if (column_.kind == ColumnKind::kBit) {
    if (schema_.type == Type::kBoolean) return bytes.find_first_not_of('\0') != std::string_view::npos;
    return Value::Octets{std::string(bytes.rbegin(), bytes.rend())};
  }
  if (column_.kind == ColumnKind::kUnsupported) {
    return fail(Errc::kMalformed,
                fmt::format("type {} is not supported; column.exclude.list leaves it out", column_.type_name));
  }
  if (column_.kind != ColumnKind::kBytes) return charset_.to_utf8(bytes);
  std::string padded(bytes);
  padded.resize(std::max(padded.size(), padded_size));
  return binary_value(std::move(padded), modes_.binary);
}

Result<Value> ColumnConverter::of_number_text(std::string_view text) const {
  if (column_.kind == ColumnKind::kFloat || column_.kind == ColumnKind::kDouble) {
    const auto number = parse_number<double>(text);
    if (!number || !std::isfinite(*number)) return invalid_value(column_);
    if (column_.kind == ColumnKind::kDouble) return *number;
    constexpr double kMaxFloat = std::numeric_limits<float>::max();
    return static_cast<double>(static_cast<float>(std::clamp(*number, -kMaxFloat, kMaxFloat)));
  }
  if (const auto number = parse_number<std::uint64_t>(text)) return of_unsigned(*number);
  const auto number = parse_number<std::int64_t>(text);
  if (!number || column_.is_unsigned) return invalid_value(column_);
  return of_signed(*number);
}

Result<Value> ColumnConverter::from_text(std::string_view text, bool is_key) const {
  switch (column_.kind) {
    case ColumnKind::kInteger:
    case ColumnKind::kBoolean:
    case ColumnKind::kYear:
    case ColumnKind::kFloat:
    case ColumnKind::kDouble:
      return of_number_text(text);
    case ColumnKind::kDecimal:
      return of_decimal(text);
    case ColumnKind::kDate:
    case ColumnKind::kDateTime:
    case ColumnKind::kTimestamp:
      if (const auto time = parse_date_time(text)) return of_date_time(*time, is_key ? column_.length.value_or(0) : -1);
      return invalid_value(column_);
    case ColumnKind::kTime:
      if (const auto micros = parse_duration(text)) return of_duration(*micros);
      return invalid_value(column_);
    default:
      return of_bytes(text, 0);
  }
}

bool ColumnConverter::fits(const BinlogColumn& stored) const {
  const auto is = [&stored](auto... types) { return ((stored.type == types) || ...); };
  const bool has_same_digits = stored.scale == column_.length.value_or(0);
  switch (column_.kind) {
    case ColumnKind::kInteger:
    case ColumnKind::kBoolean:
      return is(FieldType::kTiny, FieldType::kShort, FieldType::kInt24, FieldType::kLong, FieldType::kLongLong) &&
             stored.size == column_.integer_bytes;
    case ColumnKind::kFloat:
      return is(FieldType::kFloat);
    case ColumnKind::kDouble:
      return is(FieldType::kDouble, FieldType::kFloat);
    case ColumnKind::kDecimal:
      return is(FieldType::kDecimal) && stored.scale == column_.scale.value_or(0);
    case ColumnKind::kBit:
      return is(FieldType::kBit);
    case ColumnKind::kYear:
      return is(FieldType::kYear);
    case ColumnKind::kDate:
      return is(FieldType::kDate);
    case ColumnKind::kTime:
      return is(FieldType::kTime, FieldType::kOldTime) && has_same_digits;
    case ColumnKind::kDateTime:
      return is(FieldType::kDateTime, FieldType::kOldDateTime) && has_same_digits;
    case ColumnKind::kTimestamp:
      return is(FieldType::kTimestamp, FieldType::kOldTimestamp) && has_same_digits;
    case ColumnKind::kText:
    case ColumnKind::kBytes:
      return is(FieldType::kString, FieldType::kVarchar, FieldType::kBlob) || stored.is_compressed();
    case ColumnKind::kEnum:
      return is(FieldType::kEnum);
    case ColumnKind::kSet:
      return is(FieldType::kSet);
    case ColumnKind::kJson:
      return is(FieldType::kJson, FieldType::kBlob, FieldType::kCompressedBlob);  // MariaDB's JSON is a LONGTEXT
    case ColumnKind::kPoint:
    case ColumnKind::kGeometry:
      return is(FieldType::kGeometry);
    case ColumnKind::kVector:
      return is(FieldType::kVector, FieldType::kVarchar);
    case ColumnKind::kUuid:
      return is(FieldType::kString) && stored.size == 16;
    case ColumnKind::kInet:
      return is(FieldType::kString) && stored.size == (column_.type_name == "INET4" ? 4 : 16);
    default:
      return true;  // each value fails
  }
}

Result<Value> ColumnConverter::from_binlog(const BinlogColumn& stored, std::string_view bytes) const {
  switch (column_.kind) {
    case ColumnKind::kInteger:
    case ColumnKind::kBoolean:
      return column_.is_unsigned ? of_unsigned(little_endian(bytes)) : of_signed(signed_little_endian(bytes));
    case ColumnKind::kYear:
      return little_endian(bytes) == 0 ? 0 : 1900 + little_endian(bytes);
    case ColumnKind::kFloat:
    case ColumnKind::kDouble:
      return bytes.size() == 4 ? float_at(bytes) : std::bit_cast<double>(little_endian(bytes));
    case ColumnKind::kDecimal:
      if (const auto text = decimal_text(bytes, stored.precision, stored.scale)) return of_decimal(*text);
      return invalid_value(column_);
    case ColumnKind::kDate:
    case ColumnKind::kDateTime:
    case ColumnKind::kTimestamp:
      return of_date_time(decode_date_time(stored, bytes), stored.scale);
    case ColumnKind::kTime:
      return of_duration(decode_duration(stored, bytes));
    case ColumnKind::kEnum:
    case ColumnKind::kSet:
      return of_labels(little_endian(bytes));
    case ColumnKind::kUuid:
      return hex_uuid(std::string(bytes).append(stored.size - std::min<std::size_t>(bytes.size(), stored.size), '\0'));
    case ColumnKind::kInet:
      return inet_text(std::string(bytes).append(stored.size - std::min<std::size_t>(bytes.size(), stored.size), '\0'));
    default:
      if (stored.is_compressed()) {
        DOHLE_ASSIGN(const std::string inflated, inflate_column(bytes));
        return of_bytes(inflated, 0);
      }
      if (stored.type == FieldType::kJson && column_.kind == ColumnKind::kJson) return binary_json_text(bytes);
      return of_bytes(bytes,
                      stored.type == FieldType::kString ? stored.size : 0);  // BINARY is logged without its padding
  }
}

}  // namespace dohle::connect::debezium::mysql
