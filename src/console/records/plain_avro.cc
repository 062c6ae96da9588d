#include "records/plain_avro.h"

#include <algorithm>
#include <chrono>
#include <cmath>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <base/ascii.h>
#include <base/exact_number.h>
#include <base/hex.h>
#include <fmt/format.h>
#include <formats/avro/binary.h>
#include <formats/avro/codec.h>
#include <re2/re2.h>

#include "records/field_text.h"
#include "records/item_pairs.h"

namespace dohle::console {
namespace {

namespace avro = registry::avro;

constexpr std::int64_t kSecondsPerDay = 86'400;
constexpr std::size_t kMaxDecimalBytes = 64;
constexpr std::string_view kTypeMember = "@type";  // no field can have this name

// `type` is such as time-millis or local-timestamp-nanos.
int fraction_digits(std::string_view type) { return type.ends_with("millis") ? 3 : (type.ends_with("micros") ? 6 : 9); }

std::int64_t ticks_per_second(std::string_view type) {
  return type.ends_with("millis") ? 1'000 : (type.ends_with("micros") ? 1'000'000 : 1'000'000'000);
}

// `bytes` are a big-endian two's complement number.
std::optional<Json> decimal_value(const avro::Schema& schema, const std::string& bytes) {
  constexpr std::size_t kMaxScale = 200;
  const auto scale = static_cast<std::size_t>(schema.integer_property("scale", 0));
  if (bytes.empty() || bytes.size() > kMaxDecimalBytes || scale > kMaxScale) return std::nullopt;
  const bool is_negative = static_cast<std::uint8_t>(bytes.front()) >= 0x80;
  std::string digits(scale + 1, '0');  // the least significant first
  const auto multiply_add = [&digits](unsigned factor, unsigned carry) {
    for (char& digit : digits) {
      carry += static_cast<unsigned>(digit - '0') * factor;
      digit = static_cast<char>('0' + (carry % 10));
      carry /= 10;
    }
    for (; carry > 0; carry /= 10) digits += static_cast<char>('0' + (carry % 10));
  };
  for (const char byte : bytes) multiply_add(256, static_cast<std::uint8_t>(byte) ^ (is_negative ? 0xFFU : 0U));
  if (is_negative) multiply_add(1, 1);
  if (scale > 0) digits.insert(scale, ".");
  if (is_negative) digits += '-';
  return Json::number({digits.rbegin(), digits.rend()});
}

std::optional<std::string> date_text(std::int64_t days) {
  constexpr std::int64_t kFirstDay = -719'528;
  constexpr std::int64_t kLastDay = 2'932'896;
  if (days < kFirstDay || days > kLastDay) return std::nullopt;
  const std::chrono::year_month_day date{std::chrono::sys_days(std::chrono::days(days))};
  return fmt::format("{:04}-{:02}-{:02}", static_cast<int>(date.year()), static_cast<unsigned>(date.month()),
                     static_cast<unsigned>(date.day()));
}

std::optional<std::string> time_text(std::string_view type, std::int64_t ticks) {
  const int digits = fraction_digits(type);
  const std::int64_t per_second = ticks_per_second(type);
  const std::int64_t per_day = per_second * kSecondsPerDay;
  const std::int64_t in_day = ((ticks % per_day) + per_day) % per_day;
  const std::int64_t seconds = in_day / per_second;
  const std::string time = fmt::format("{:02}:{:02}:{:02}.{:0{}}", seconds / 3600, seconds / 60 % 60, seconds % 60,
                                       in_day % per_second, digits);
  if (type.starts_with("time-")) return in_day == ticks ? std::optional(time) : std::nullopt;
  const auto date = date_text((ticks / per_day) - (ticks % per_day < 0 ? 1 : 0));
  if (!date) return std::nullopt;
  return fmt::format("{}T{}{}", *date, time, type.starts_with("local-") ? "" : "Z");
}

std::optional<Json> logical_value(const avro::Schema& schema, const Json& value) {
  const std::string_view type = avro::logical_type(schema);
  if (type == "date") return date_text(value.as_integer());
  if (type.contains("time")) return time_text(type, value.as_integer());
  if (type != "decimal" && (type != "uuid" || schema.type != avro::Type::kFixed)) return std::nullopt;
  const std::string bytes = avro::bytes_of_text(value.as_string()).value_or("");
  if (type == "decimal") return decimal_value(schema, bytes);
  return hex_uuid(bytes);
}

// The branch that a value in Avro's JSON encoding names; null if it is not such a wrapper.
const avro::Schema* named_branch(const avro::Schema& schema, const Json& value) {
  if (value.members().size() != 1) return nullptr;
  for (const avro::Schema* branch : schema.branches) {
    if (avro::union_tag(*branch) == value.members().front().name) return branch;
  }
  return nullptr;
}

// The record that the member "@type" of a plain value names; null if there is none.
const avro::Schema* typed_branch(const avro::Schema& schema, const Json& value) {
  const std::string name = value.text_of(kTypeMember);
  for (const avro::Schema* branch : schema.branches) {
    if (branch->type == avro::Type::kRecord && branch->full_name() == name) return branch;
  }
  return nullptr;
}

std::unexpected<Error> mismatch(const Json& value, std::string_view expected) {
  return fail(Errc::kMalformed, fmt::format("{} is not {}", valid_utf8(value.dump().substr(0, 100)), expected));
}

Result<Json> encode_decimal(const avro::Schema& schema, const Json& value, const ExactNumber& number) {
  const std::int64_t precision = schema.integer_property("precision", 0);
  const std::int64_t scale = schema.integer_property("scale", 0);
  const std::int64_t length = number.digits.empty() ? 0 : number.magnitude() + std::min<std::int64_t>(scale, INT32_MAX);
  if (length < std::ssize(number.digits) || length > std::min<std::int64_t>(precision, 3 * kMaxDecimalBytes))
    return mismatch(value, fmt::format("a decimal with precision {} and scale {}", precision, scale));
  std::string bytes(1, '\0');  // the least significant first
  const auto multiply_add = [&bytes](unsigned factor, unsigned carry) {
    for (char& byte : bytes) {
      carry += static_cast<std::uint8_t>(byte) * factor;
      byte = static_cast<char>(carry);
      carry >>= 8U;
    }
  };
  bytes.resize(static_cast<std::size_t>(length / 2) + 2);
  for (std::size_t at = 0; std::cmp_less(at, length); ++at)
    multiply_add(10, at < number.digits.size() ? static_cast<unsigned>(number.digits[at] - '0') : 0);
  if (number.is_negative) {
    for (char& byte : bytes) byte = static_cast<char>(~byte);
    multiply_add(1, 1);
  }
  const char sign = number.is_negative ? '\xFF' : '\0';
  const auto is_negative = [](char byte) { return static_cast<std::uint8_t>(byte) >= 0x80; };
  while (bytes.size() > 1 && bytes.back() == sign && is_negative(bytes[bytes.size() - 2]) == number.is_negative)
    bytes.pop_back();
  if (schema.size > std::ssize(bytes) && std::cmp_less_equal(schema.size, kMaxDecimalBytes))
    bytes.resize(static_cast<std::size_t>(schema.size), sign);
  std::ranges::reverse(bytes);
  return Json(avro::text_of_bytes(bytes));
}

std::optional<std::int64_t> parse_days(const std::string& text) {
  static const re2::RE2 kDate(R"((\d{4})-(\d\d)-(\d\d))");
  int year = 0;
  unsigned month = 0;
  unsigned day = 0;
  if (!re2::RE2::FullMatch(text, kDate, &year, &month, &day)) return std::nullopt;
  const std::chrono::year_month_day date{std::chrono::year(year), std::chrono::month(month), std::chrono::day(day)};
  if (!date.ok()) return std::nullopt;
  return std::chrono::sys_days(date).time_since_epoch().count();
}

std::optional<std::int64_t> parse_ticks(std::string_view type, const std::string& text) {
  static const re2::RE2 kTime(
      R"((?:(.{10})[T ])?([01]\d|2[0-3]):([0-5]\d):([0-5]\d)(?:\.(\d*?)0*)?(Z|[+-][01]\d:[0-5]\d)?)");
  std::string date;
  std::string fraction;
  std::string zone;
  int hour = 0;
  int minute = 0;
  int second = 0;
  if (!re2::RE2::FullMatch(text, kTime, &date, &hour, &minute, &second, &fraction, &zone)) return std::nullopt;
  const auto days = date.empty() ? std::optional<std::int64_t>(0) : parse_days(date);
  if (!days || date.empty() != type.starts_with("time-") || zone.empty() == type.starts_with("timestamp-") ||
      std::ssize(fraction) > fraction_digits(type)) {
    return std::nullopt;
  }
  std::int64_t seconds = (*days * kSecondsPerDay) + (hour * 3600) + (minute * 60) + second;
  if (zone.size() > 1) {
    const int minutes = (*parse_number<int>(zone.substr(1, 2)) * 60) + *parse_number<int>(zone.substr(4));
    seconds += (zone.front() == '-' ? minutes : -minutes) * 60;
  }
  fraction.resize(static_cast<std::size_t>(fraction_digits(type)), '0');
  const __int128 ticks = (static_cast<__int128>(seconds) * ticks_per_second(type)) + *parse_number<int>(fraction);
  if (ticks < INT64_MIN || ticks > INT64_MAX) return std::nullopt;
  return static_cast<std::int64_t>(ticks);
}

// A value that is not in the usual form of its logical type is returned unchanged, as one of the underlying type.
Result<Json> encode_logical(const avro::Schema& schema, const Json& value) {
  const std::string_view type = avro::logical_type(schema);
  if (type == "decimal") {
    const auto number = ExactNumber::parse(value.is_string() ? value.as_string() : value.dump());
    if (number) return encode_decimal(schema, value, *number);
    // Bytes are accepted for defaults, but "12,50" is a typing error.
    if (is_text(as_bytes(value.as_string()), SIZE_MAX)) return mismatch(value, "a decimal number");
  }
  if (!value.is_string()) return value;
  if (type == "date" || type.contains("time")) {
    const auto number = type == "date" ? parse_days(value.as_string()) : parse_ticks(type, value.as_string());
    if (number) return Json(*number);
    return mismatch(value, fmt::format("a {} such as {}", type, logical_value(schema, Json(0))->dump()));
  }
  if (type != "uuid" || schema.type != avro::Type::kFixed) return value;
  std::string hex = value.as_string();
  std::erase(hex, '-');
  const auto bytes = parse_hex(hex);
  return bytes && std::ssize(*bytes) == schema.size ? Json(avro::text_of_bytes(as_text(*bytes))) : value;
}

bool overflows_float(const avro::Schema& schema, const Json& value) {
  if (schema.type != avro::Type::kFloat || value.kind() != Json::Kind::kNumber) return false;
  return std::isinf(static_cast<float>(parse_number<double>(value.as_string()).value_or(0)));
}

class PlainReader {
 public:
  Result<Json> read(const avro::Schema& schema, const Json& value, const Json* original, std::size_t depth) {
    // Nested unions of similar records would take exponential time, and a default may contain itself.
    if (steps_left_ == 0 || depth > kMaxJsonDepth) return fail(Errc::kMalformed, "the value is too complex");
    --steps_left_;
    if (schema.type == avro::Type::kUnion) return read_union(schema, value, original, depth + 1);
    if (schema.type == avro::Type::kRecord && value.is_object()) return read_record(schema, value, original, depth + 1);
    if (schema.type == avro::Type::kArray && value.is_array()) return read_array(schema, value, original, depth + 1);
    if (schema.type == avro::Type::kMap && value.is_object()) return read_map(schema, value, original, depth + 1);
    if (value.is_array() || value.is_object()) return mismatch(value, "a valid " + schema.described());
    if (original != nullptr && to_plain_json(schema, *original).dump() == value.dump()) return *original;
    DOHLE_ASSIGN(Json encoded, encode_logical(schema, value));
    if (!avro::encode(schema, encoded) || overflows_float(schema, encoded))
      return mismatch(value, "a valid " + schema.described());
    return encoded;
  }

 private:
  Result<Json> read_branch(const avro::Schema& branch, const Json& value, const Json* original, std::size_t depth) {
    DOHLE_ASSIGN(Json encoded, read(branch, value, original, depth));
    if (branch.type == avro::Type::kNull) return encoded;
    Json wrapper = Json::object();
    wrapper.add(avro::union_tag(branch), std::move(encoded));
    return wrapper;
  }

  Result<Json> read_union(const avro::Schema& schema, const Json& value, const Json* original, std::size_t depth) {
    const avro::Schema* before = original == nullptr ? nullptr : named_branch(schema, *original);
    const auto original_in = [&](const avro::Schema* branch) {
      return branch == before ? &original->members().front().value : nullptr;
    };
    if (const avro::Schema* typed = typed_branch(schema, value)) {
      std::vector<Json::Member> fields = value.members();
      std::erase_if(fields, [](const Json::Member& member) { return member.name == kTypeMember; });
      return read_branch(*typed, Json::object(std::move(fields)), original_in(typed), depth);
    }
    Result<Json> result = mismatch(value, "a valid " + schema.described());
    if (before != nullptr) result = read_branch(*before, value, original_in(before), depth);
    for (const avro::Schema* branch : schema.branches) {
      if (result) break;
      if (branch == before || (branch->type == avro::Type::kNull) != value.is_null()) continue;
      auto attempt = read_branch(*branch, value, nullptr, depth);
      if (attempt || before == nullptr) result = std::move(attempt);
    }
    const avro::Schema* named = result ? nullptr : named_branch(schema, value);
    return named == nullptr ? result : read_branch(*named, value.members().front().value, original_in(named), depth);
  }

  Result<Json> read_record(const avro::Schema& schema, const Json& value, const Json* original, std::size_t depth) {
    for (const Json::Member& member : value.members()) {
      if (std::ranges::count(schema.fields, member.name, &avro::Field::name) == 0)
        return fail(Errc::kMalformed, fmt::format("{} has no field {}", schema.full_name(), member.name));
    }
    Json out = Json::object();
    for (const avro::Field& field : schema.fields) {
      const Json* given = value.find(field.name);
      if (given == nullptr && !field.default_value)
        return fail(Errc::kMalformed, fmt::format("the field {} of {} is missing", field.name, schema.full_name()));
      auto encoded = read(*field.type, given == nullptr ? *field.default_value : *given,
                          original == nullptr ? nullptr : original->find(field.name), depth);
      if (!encoded) return fail(Errc::kMalformed, fmt::format("field {}: {}", field.name, encoded.error().message));
      out.add(field.name, std::move(*encoded));
    }
    return out;
  }

  Result<Json> read_map(const avro::Schema& schema, const Json& value, const Json* original, std::size_t depth) {
    std::map<std::string, const Json::Member*> before;
    for (std::size_t at = 0; original != nullptr && at < original->members().size(); ++at)
      before[valid_utf8(original->members()[at].name)] = &original->members()[at];
    Json out = Json::object();
    for (const auto& [name, member] : value.members()) {
      const Json::Member* old = before[name];
      DOHLE_ASSIGN(Json encoded, read(*schema.items, member, old == nullptr ? nullptr : &old->value, depth));
      out.add(old == nullptr ? name : old->name, std::move(encoded));
    }
    return out;
  }

  Result<Json> read_array(const avro::Schema& schema, const Json& value, const Json* original, std::size_t depth) {
    std::vector<std::string> before;
    std::vector<std::string> after(value.items().size());
    if (original != nullptr) {
      for (const Json& item : original->items()) before.push_back(to_plain_json(*schema.items, item).dump());
      std::ranges::transform(value.items(), after.begin(), &Json::dump);
    }
    const ItemPairs pairs = pair_items(before, after);
    Json out = Json::array();
    for (const Json& item : value.items()) {
      const auto source = pairs.sources[out.items().size()];
      const Json* old = original != nullptr && source ? &original->items()[*source] : nullptr;
      DOHLE_ASSIGN(Json encoded, read(*schema.items, item, old, depth));
      out.add(std::move(encoded));
    }
    return out;
  }

  std::size_t steps_left_ = 1'000'000;
};

}  // namespace

Json with_type_name(const avro::Schema& union_schema, const avro::Schema& branch, Json plain) {
  const auto is_record = [](const avro::Schema* one) { return one->type == avro::Type::kRecord; };
  if (!is_record(&branch) || std::ranges::count_if(union_schema.branches, is_record) < 2) return plain;
  Json out = Json::object();
  out.add(std::string(kTypeMember), branch.full_name());
  for (const auto& [name, member] : plain.members()) out.add(name, member);
  return out;
}

Json to_plain_json(const avro::Schema& schema, const Json& encoded, Unions unions) {
  if (schema.type == avro::Type::kUnion) {
    const avro::Schema* branch = named_branch(schema, encoded);
    if (branch == nullptr) return encoded;
    Json plain = to_plain_json(*branch, encoded.members().front().value, unions);
    if (unions == Unions::kPlain) return with_type_name(schema, *branch, std::move(plain));
    Json wrapper = Json::object();
    wrapper.add(avro::union_tag(*branch), std::move(plain));
    return wrapper;
  }
  if (schema.type == avro::Type::kString) return valid_utf8(encoded.as_string());
  if (!encoded.is_array() && !encoded.is_object()) return logical_value(schema, encoded).value_or(encoded);
  Json out = encoded.is_array() ? Json::array() : Json::object();
  for (const Json& item : encoded.items()) out.add(to_plain_json(*schema.items, item, unions));
  for (const auto& [name, member] : encoded.members()) {
    const bool is_map = schema.type == avro::Type::kMap;
    const avro::Schema& type = is_map ? *schema.items : *schema.fields.at(out.members().size()).type;
    out.add(is_map ? valid_utf8(name) : name, to_plain_json(type, member, unions));
  }
  return out;
}

Result<Json> from_plain_json(const avro::Schema& schema, const Json& plain, const Json* original) {
  return PlainReader().read(schema, plain, original, 0);
}

}  // namespace dohle::console
