#include <algorithm>
#include <array>
#include <charconv>
#include <limits>
#include <utility>

#include <base/ascii.h>
#include <base/hex.h>
#include <fmt/format.h>

#include <connect/json_text.h>

#include "connectors/debezium/postgres/column_codec.h"
#include "connectors/debezium/times.h"
#include "data/text_syntax.h"

namespace dohle::connect::debezium {
namespace {

std::unexpected<Error> no_value(std::string_view text, std::string_view what) {
  constexpr std::size_t kShown = 100;
  return fail(Errc::kMalformed, fmt::format("'{}' is not a valid {}", text.substr(0, kShown), what));
}

template <typename Number>
Result<Value> read_integer(std::string_view text) {
  if (const auto number = parse_number<Number>(text)) return *number;
  return no_value(text, "integer for its column");
}

Result<double> read_double(std::string_view text) {
  constexpr double kInfinity = std::numeric_limits<double>::infinity();
  double number = 0;  // from_chars() also reads NaN, Infinity and -Infinity
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error == std::errc::result_out_of_range) return text.starts_with('-') ? -kInfinity : kInfinity;
  if (error != std::errc() || end != text.data() + text.size()) return no_value(text, "number");
  return number;
}

// '101' as the bytes of a number, the lowest first, without those above its highest bit.
Result<Value> read_bits(std::string_view text) {
  std::string out((text.size() + 7) / 8, '\0');
  for (std::size_t i = 0; i < text.size(); ++i) {
    const char bit = text[text.size() - 1 - i];
    if (bit != '0' && bit != '1') return no_value(text, "bit string");
    if (bit == '1') out[i / 8] = static_cast<char>(out[i / 8] | (1 << (i % 8)));
  }
  while (out.ends_with('\0')) out.pop_back();
  return Value::Octets{std::move(out)};
}

Value point(double x, double y) {
  std::string bytes("\x01\x01\0\0\0", 5);  // in the lowest byte first, a point
  for (const double each : {x, y}) bytes.append(reinterpret_cast<const char*>(&each), sizeof(each));
  return Value::Struct{{x, y, Value::Octets{std::move(bytes)}, Value()}};
}

// "(1.5,-2)"
Result<Value> read_point(std::string_view text) {
  const auto comma = text.find(',');
  if (!text.starts_with('(') || !text.ends_with(')') || comma == std::string_view::npos) {
    return no_value(text, "point");
  }
  DOHLE_ASSIGN(const double x, read_double(text.substr(1, comma - 1)));
  DOHLE_ASSIGN(const double y, read_double(text.substr(comma + 1, text.size() - comma - 2)));
  return point(x, y);
}

// What stands between two quotes, of which `at` is the first; it ends behind the other.
std::optional<std::string> quoted(std::string_view text, std::size_t& at) {
  std::string out;
  for (++at; at < text.size() && text[at] != '"'; ++at) {
    if (text[at] == '\\' && ++at == text.size()) return std::nullopt;
    out += text[at];
  }
  if (at == text.size()) return std::nullopt;
  ++at;
  return out;
}

Result<Value> variable_scale_decimal(std::string_view text) {
  DOHLE_ASSIGN(const Decimal decimal, Decimal::parse(without_fraction_zeros(text)));
  return Value::Struct{{decimal.scale(), Value::Octets{decimal.unscaled()}}};
}

// With so many digits after the point, or more.
std::string padded(std::string_view number, std::int32_t scale) {
  std::string out(number);
  const auto point = out.find('.');
  std::size_t digits = point == std::string::npos ? 0 : out.size() - point - 1;
  if (point == std::string::npos && scale > 0) out += '.';
  for (; std::cmp_less(digits, scale); ++digits) out += '0';
  return out;
}

// Types whose defaults Debezium knows, and what it takes for one that a function makes.
constexpr std::array<std::pair<std::string_view, std::string_view>, 21> kDefaults{
    {{"bit", "00"},
     {"varbit", "0"},
     {"bool", "f"},
     {"bpchar", ""},
     {"varchar", ""},
     {"text", ""},
     {"numeric", "0.0"},
     {"float4", "0.0"},
     {"float8", "0.0"},
     {"int2", "0"},
     {"int4", "0"},
     {"int8", "0"},
     {"json", "{}"},
     {"jsonb", "{}"},
     {"xml", ""},
     {"date", "1970-01-01"},
     {"time", "00:00:00"},
     {"timestamp", "1970-01-01 00:00:00"},
     {"timestamptz", "1970-01-01 00:00:00+00"},
     {"interval", "00:00:00"},
     {"uuid", "00000000-0000-0000-0000-000000000000"}}};

// "now()", "(random() * 10)", "CURRENT_DATE"
bool is_made_by_function(std::string_view expression) {
  constexpr std::array<std::string_view, 5> kTimes{"CURRENT_TIMESTAMP", "CURRENT_TIME", "CURRENT_DATE", "LOCALTIME",
                                                   "LOCALTIMESTAMP"};
  if (std::ranges::find(kTimes, expression) != kTimes.end()) return true;
  if (expression.starts_with('(')) expression.remove_prefix(1);
  const auto end = std::ranges::find_if_not(expression, [](char c) { return is_alphanumeric_or(c, "_."); });
  return end != expression.begin() && end != expression.end() && *end == '(';
}

// 'it''s'::text as "it's"; nothing where there is no default that Debezium knows.
std::optional<std::string> literal_of(std::string_view expression, std::string_view type, bool is_enumeration) {
  const auto known = std::ranges::find(kDefaults, type, &std::pair<std::string_view, std::string_view>::first);
  if (is_enumeration ? !expression.ends_with(fmt::format("::{}", type)) : known == kDefaults.end()) return std::nullopt;
  if (!is_enumeration && is_made_by_function(expression)) return std::string(known->second);
  const auto quote = expression.find('\'');
  if (quote == std::string_view::npos) {
    if (expression.starts_with("NULL::")) return std::nullopt;
    return std::string(type == "bool" ? expression.substr(0, 1) : expression);
  }
  std::string out;
  for (std::size_t at = quote + 1; at < expression.size(); ++at) {
    if (expression[at] == '\'' && !expression.substr(at + 1).starts_with('\'')) break;
    if (expression[at] == '\'') ++at;
    out += expression[at];
  }
  return out;
}

}  // namespace

Result<Value> ColumnCodec::read(std::string_view text) const {
  switch (kind_) {
    case Kind::kBoolean:
      return text == "t";
    case Kind::kBit:
      return text == "1";
    case Kind::kInteger:
      if (schema_.type == Type::kInt16) return read_integer<std::int16_t>(text);
      if (schema_.type == Type::kInt32) return read_integer<std::int32_t>(text);
      return read_integer<std::int64_t>(text);
    case Kind::kFraction:
      return read_double(text);
    case Kind::kText:
      return text;
    case Kind::kBytes:
      return read_bytes(text);
    case Kind::kBits:
      return read_bits(text);
    case Kind::kDecimal:
      return is_money_ ? read_money(text) : read_decimal(text);
    case Kind::kPairs:
      return read_pairs(text);
    case Kind::kPoint:
      return read_point(text);
    case Kind::kArray:
      return read_array(text);
    default:
      return read_temporal(text);
  }
}

// "-$1,234.56", in whatever currency
Result<Value> ColumnCodec::read_money(std::string_view text) const {
  std::string plain;
  for (const char c : text) {
    if ((c >= '0' && c <= '9') || c == '.' || c == '-') plain += c;
  }
  return read_decimal(plain);
}

Result<Value> ColumnCodec::read_decimal(std::string_view text) const {
  if (schema_.type == Type::kString) {
    if (text == "NaN") return "NAN";
    if (text == "Infinity") return "POSITIVE_INFINITY";
    return text == "-Infinity" ? Value("NEGATIVE_INFINITY") : Value(text);
  }
  if (schema_.type == Type::kFloat64) return read_double(text);
  if (text == "NaN" || text.ends_with("Infinity")) {
    return fail(Errc::kMalformed, fmt::format("{} is not a decimal; decimal.handling.mode=string accepts it", text));
  }
  if (schema_.type == Type::kStruct) return variable_scale_decimal(text);
  DOHLE_ASSIGN(Decimal decimal, Decimal::parse(text));
  if (decimal.scale() < scale_) {
    DOHLE_ASSIGN(decimal, Decimal::parse(padded(text, scale_)));
  }
  if (decimal.scale() == scale_) return decimal;
  return no_value(text, fmt::format("number with {} digits after the point", scale_));
}

Result<Value> ColumnCodec::read_bytes(std::string_view text) const {
  // Types that are not known come as their text.
  if (!text.starts_with("\\x")) return binary_value(std::string(text), modes_.binary);
  if (auto bytes = hex_decode(text.substr(2))) return binary_value(std::move(*bytes), modes_.binary);
  return no_value(text, "bytes in hexadecimal");
}

Result<Value> ColumnCodec::read_temporal(std::string_view text) const {
  const bool as_text = schema_.type == Type::kString;
  if (kind_ == Kind::kInterval) {
    DOHLE_ASSIGN(const Interval interval, parse_interval(text));
    if (as_text) return interval.iso();
    if (modes_.approximates_months) return interval.in_micros();
    const __int128 micros = (__int128{interval.days} * kDayMicros) + interval.micros;
    if (interval.years == 0 && interval.months == 0 && micros >= INT64_MIN && micros <= INT64_MAX)
      return static_cast<std::int64_t>(micros);
    return fail(Errc::kMalformed, fmt::format("'{}' is not a number of microseconds; interval.handling.mode=string "
                                              "keeps it, and numeric counts a month as 30.44 days",
                                              text));
  }
  if (kind_ == Kind::kDay) {
    if (as_text && text.ends_with("infinity")) return text;
    DOHLE_ASSIGN(const std::int64_t day, parse_day(text));
    return as_text ? Value(day_text(day) + "Z") : Value(day);
  }
  const auto floor_div = [](std::int64_t a, std::int64_t b) { return a / b - (a % b < 0 ? 1 : 0); };
  const bool is_zoned = kind_ == Kind::kZonedTime || kind_ == Kind::kZonedMoment;
  if (kind_ == Kind::kZonedMoment && text.ends_with("infinity")) return text;
  const bool is_time = kind_ == Kind::kTime || kind_ == Kind::kZonedTime;
  DOHLE_ASSIGN(const std::int64_t micros, is_time ? parse_time(text) : parse_moment(text));
  if (as_text) {
    const std::int64_t day = floor_div(micros, kDayMicros);
    const std::string time =
        time_text((micros % kDayMicros + kDayMicros) % kDayMicros, is_zoned && !is_time && digits_ > 0 ? digits_ : -1);
    return is_time ? time + "Z" : day_text(day) + "T" + time + "Z";
  }
  if (schema_.is("io.debezium.time.NanoTime") || schema_.is("io.debezium.time.NanoTimestamp")) {
    constexpr std::int64_t kMost = INT64_MAX / 1000;
    return std::clamp(micros, -kMost, kMost) * 1000;
  }
  const bool in_millis =
      schema_.type == Type::kInt32 || schema_.is(kTimestamp) || schema_.is("io.debezium.time.Timestamp");
  return in_millis ? floor_div(micros, 1000) : micros;
}

// "a"=>"1", "b"=>NULL
Result<Value> ColumnCodec::read_pairs(std::string_view text) const {
  Value::Map out;
  for (std::size_t at = 0; at < text.size();) {
    auto key = text[at] == '"' ? quoted(text, at) : std::nullopt;
    if (!key || !text.substr(at).starts_with("=>")) return no_value(text, "hstore");
    at += 2;
    if (text.substr(at).starts_with("NULL")) {
      at += 4;
      out.push_back({std::move(*key), Value()});
    } else if (auto value = text.substr(at).starts_with('"') ? quoted(text, at) : std::nullopt) {
      out.push_back({std::move(*key), std::move(*value)});
    } else {
      return no_value(text, "hstore");
    }
    if (text.substr(at).starts_with(", ")) at += 2;
  }
  if (modes_.hstore_as_map) return out;
  return to_json(std::move(out));
}

// {1,NULL,"a \"b\""}
Result<Value> ColumnCodec::read_array(std::string_view text) const {
  const std::string_view whole = text;
  if (text.starts_with('[')) return fail(Errc::kMalformed, "an array does not begin at index 1; exclude the column");
  if (!text.starts_with('{') || !text.ends_with('}') || text.size() < 2) return no_value(whole, "array");
  text = text.substr(1, text.size() - 2);
  Value::List out;
  for (std::size_t at = 0; at < text.size(); ++at) {
    if (text[at] == '{') {
      return fail(Errc::kMalformed, "an array has several dimensions, but its schema has one; exclude the column");
    }
    if (text[at] == '"') {
      const auto element = quoted(text, at);
      if (!element) return no_value(whole, "array");
      DOHLE_ASSIGN(out.emplace_back(), element_->read(*element));
    } else {
      const std::string_view element = text.substr(at, text.find(',', at) - at);
      at += element.size();
      DOHLE_ASSIGN(out.emplace_back(), element == "NULL" ? Result<Value>() : element_->read(element));
    }
    if (at < text.size() && text[at] != ',') return no_value(whole, "array");
  }
  return out;
}

Value ColumnCodec::unchanged() const {
  switch (kind_) {
    case Kind::kText:
      return modes_.placeholder;
    case Kind::kBytes:
      return modes_.binary == ValueModes::Binary::kBytes ? Value(Value::Octets{modes_.placeholder})
                                                         : Value(modes_.placeholder);
    case Kind::kBits:
      return Value::Octets{modes_.placeholder};
    case Kind::kPairs: {
      Value::Map pairs{{modes_.placeholder, modes_.placeholder}};
      return modes_.hstore_as_map ? Value(std::move(pairs)) : Value(to_json(std::move(pairs)));
    }
    case Kind::kArray: {
      Value::List out;
      if (element_->kind_ == Kind::kInteger) {
        for (const char byte : modes_.placeholder) out.emplace_back(static_cast<std::int64_t>(byte));
      } else if (Value element = element_->unchanged(); !element.is_null()) {
        out.push_back(std::move(element));
      }
      return out.empty() ? Value() : Value(std::move(out));
    }
    default:
      return {};
  }
}

Value ColumnCodec::zero() const {
  const auto read_or_null = [this](std::string_view text) { return read(text).value_or(Value()); };
  switch (kind_) {
    case Kind::kText:
    case Kind::kPairs:
    case Kind::kBytes:
    case Kind::kBits:
      return read_or_null("");
    case Kind::kDecimal:
      return read_or_null(padded("0", scale_));
    case Kind::kDay:
      return read_or_null("1970-01-01");
    case Kind::kTime:
    case Kind::kZonedTime:
    case Kind::kInterval:
      return read_or_null("00:00:00");
    case Kind::kMoment:
      return read_or_null("1970-01-01 00:00:00");
    case Kind::kZonedMoment:
      return "1970-01-01T00:00:00Z";
    case Kind::kPoint:
      return point(0, 0);
    case Kind::kArray:
      return Value::List{};
    default:
      return read_or_null("0");
  }
}

Value ColumnCodec::default_value(std::string_view expression) const {
  const auto literal = literal_of(expression, type_name_, is_enumeration_);
  if (!literal) return {};
  if (kind_ == Kind::kInterval && schema_.type == Type::kInt64) {  // part of the schema, so it is never rejected
    const auto interval = parse_interval(*literal);
    return interval ? Value(interval->in_micros()) : Value();
  }
  const bool is_decimal = kind_ == Kind::kDecimal && !is_money_;
  auto value = read(is_decimal ? padded(*literal, scale_) : *literal);
  // Debezium has no default that is a struct.
  return !value || value->as<Value::Struct>() != nullptr ? Value() : std::move(*value);
}

}  // namespace dohle::connect::debezium
