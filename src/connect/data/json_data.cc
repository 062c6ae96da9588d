#include "data/json_data.h"

#include <algorithm>
#include <cfloat>
#include <cmath>
#include <limits>
#include <utility>

#include <base/collections.h>
#include <fmt/format.h>

#include <base/base64.h>
#include <connect/json_text.h>

#include "data/java_text.h"
#include "data/record_budget.h"

namespace dohle::connect {
namespace {

std::unexpected<Error> mismatch(const Schema& schema) {
  const std::string_view what = schema.name ? std::string_view(*schema.name) : to_string(schema.type);
  return fail(Errc::kMalformed, fmt::format("a value does not fit its schema, which says {}", what));
}

bool is_in_range(Type type, std::int64_t number) {
  switch (type) {
    case Type::kInt8:
      return std::in_range<std::int8_t>(number);
    case Type::kInt16:
      return std::in_range<std::int16_t>(number);
    case Type::kInt32:
      return std::in_range<std::int32_t>(number);
    default:
      return type == Type::kInt64;
  }
}

bool takes_default(const Schema& schema, const JsonDataOptions& options) {
  return !schema.default_value.is_null() && options.replace_null_with_default.value_or(!schema.optional);
}

Result<> append_decimal(std::string& to, const Schema& schema, const Value& value, const JsonDataOptions& options) {
  const auto* decimal = value.as<Decimal>();
  if (decimal == nullptr) return mismatch(schema);
  if (options.numeric_decimals) {
    to += decimal->to_string();
    return {};
  }
  if (decimal->scale() != schema.scale()) {
    return fail(Errc::kMalformed, fmt::format("{} does not have the {} digits after the point that its schema says",
                                              decimal->to_string(), schema.scale()));
  }
  append_json_string(to, base64_encode(as_bytes(decimal->unscaled())));
  return {};
}

Result<> append_elements(std::string& to, const Schema& schema, const Value& value, const JsonDataOptions& options) {
  const auto* list = value.as<Value::List>();
  if (list == nullptr) return mismatch(schema);
  to += '[';
  bool first = true;
  for (const Value& element : *list) {
    if (!std::exchange(first, false)) to += ',';
    DOHLE_TRY(append_data(to, schema.values.get(), element, options));
  }
  to += ']';
  return {};
}

Result<> append_map(std::string& to, const Schema& schema, const Value& value, const JsonDataOptions& options) {
  const auto* map = value.as<Value::Map>();
  if (map == nullptr) return mismatch(schema);
  const bool is_object = has_text_keys(schema, options);
  to += is_object ? '{' : '[';
  bool first = true;
  for (const auto& [key, held] : *map) {
    if (!std::exchange(first, false)) to += ',';
    if (!is_object) to += options.is_json_schema ? "{\"key\":" : "[";
    DOHLE_TRY(append_data(to, schema.keys.get(), key, options));
    to += is_object ? ':' : ',';
    if (!is_object && options.is_json_schema) to += "\"value\":";
    DOHLE_TRY(append_data(to, schema.values.get(), held, options));
    if (!is_object) to += options.is_json_schema ? '}' : ']';
  }
  to += is_object ? '}' : ']';
  return {};
}

Result<> append_struct(std::string& to, const Schema& schema, const Value& value, const JsonDataOptions& options) {
  const auto* fields = value.as<Value::Struct>();
  if (fields == nullptr || fields->fields.size() != schema.fields.size()) return mismatch(schema);
  if (options.is_json_schema && schema.is(kJsonUnion)) {
    const auto set = std::ranges::find_if_not(fields->fields, &Value::is_null);
    if (set == fields->fields.end()) return append_data(to, nullptr, Value(), options);
    return append_data(to, schema.fields[set - fields->fields.begin()].schema.get(), *set, options);
  }
  to += '{';
  bool first = true;
  for (std::size_t i = 0; i < schema.fields.size(); ++i) {
    const Schema* type = schema.fields[i].schema.get();
    const bool may_omit = options.is_json_schema && !type->optional && !takes_default(*type, options);
    if (may_omit && fields->fields[i].is_null()) continue;
    if (!std::exchange(first, false)) to += ',';
    append_json_string(to, schema.fields[i].name);
    to += ':';
    if (auto done = append_data(to, type, fields->fields[i], options); !done) {
      return fail(done.error().code, fmt::format("{}: {}", schema.fields[i].name, done.error().message));
    }
  }
  to += '}';
  return {};
}

Result<> append_plain(std::string& to, const Schema& schema, const Value& value) {
  if (const auto* number = value.as<std::int64_t>(); number != nullptr && is_in_range(schema.type, *number)) {
    append_json(to, value);
  } else if (const auto* fraction = value.as<double>(); fraction != nullptr && schema.type == Type::kFloat32) {
    const std::string text = java_float(*fraction);
    const bool is_number = text.back() >= '0' && text.back() <= '9';
    to += is_number ? text : "\"" + text + "\"";
  } else if ((fraction != nullptr && schema.type == Type::kFloat64) ||
             (value.as<bool>() != nullptr && schema.type == Type::kBoolean) ||
             (value.as<std::string>() != nullptr && schema.type == Type::kString) ||
             (value.as<Value::Octets>() != nullptr && schema.type == Type::kBytes)) {
    append_json(to, value);
  } else {
    return mismatch(schema);
  }
  return {};
}

// Whether the nearest double is printed as this number, in its shortest form or with 17 digits.
bool is_a_double(const Decimal& number) {
  const double nearest = number.to_double();
  if (number.precision() <= DBL_DIG && std::isnormal(nearest)) return true;
  const auto digits = [](std::string text) {
    text.erase(std::min(text.find_first_of("eE"), text.size()));
    std::erase_if(text, [](char c) { return c == '.' || c == '-'; });
    text.erase(text.find_last_not_of('0') + 1);
    return text.erase(0, text.find_first_not_of('0'));
  };
  const std::string given = digits(number.to_string());
  return given == digits(fmt::format("{}", nearest)) || given == digits(fmt::format("{:.16e}", nearest));
}

// Without a schema, fractions are doubles, unless that would round them.
Value without_decimals(Value json) {
  if (const auto* decimal = json.as<Decimal>()) return is_a_double(*decimal) ? Value(decimal->to_double()) : std::move(json);
  if (auto* list = json.as<Value::List>()) {
    for (Value& element : *list) element = without_decimals(std::move(element));
  } else if (auto* map = json.as<Value::Map>()) {
    for (auto& entry : *map) entry.value = without_decimals(std::move(entry.value));
  }
  return json;
}

Result<Value> read_integer(const Schema& schema, const Value& json) {
  std::int64_t number = 0;
  if (const auto* integer = json.as<std::int64_t>()) {
    number = *integer;
  } else if (const auto* decimal = json.as<Decimal>()) {
    DOHLE_ASSIGN(number, decimal->to_int64());
  } else {
    return mismatch(schema);
  }
  if (!is_in_range(schema.type, number)) return mismatch(schema);
  return number;
}

Result<Value> read_fraction(const Schema& schema, const Value& json) {
  if (const auto* integer = json.as<std::int64_t>()) return static_cast<double>(*integer);
  if (const auto* decimal = json.as<Decimal>()) return decimal->to_double();
  const auto* text = json.as<std::string>();
  if (text == nullptr) return mismatch(schema);
  constexpr double kInfinity = std::numeric_limits<double>::infinity();
  if (*text == "NaN") return std::numeric_limits<double>::quiet_NaN();
  if (*text == "Infinity") return kInfinity;
  if (*text == "-Infinity") return -kInfinity;
  return mismatch(schema);
}

Result<Value> read_bytes(const Schema& schema, const Value& json) {
  const bool is_decimal = schema.is(kDecimal);
  if (is_decimal && json.as<Decimal>() != nullptr) return json;
  if (is_decimal && json.as<std::int64_t>() != nullptr) return Decimal::parse(to_json(json));
  const auto* text = json.as<std::string>();
  if (text == nullptr) return mismatch(schema);
  DOHLE_ASSIGN(const std::vector<std::uint8_t> bytes, base64_decode(*text));
  if (is_decimal) return Decimal::from_unscaled(bytes, schema.scale());
  return Value::Octets{std::string(as_text(bytes))};
}

Result<Value> read_elements(const Schema& schema, Value json, const JsonDataOptions& options) {
  auto* list = json.as<Value::List>();
  if (list == nullptr) return mismatch(schema);
  for (Value& element : *list) {
    DOHLE_ASSIGN(element, read_data(schema.values.get(), std::move(element), options));
  }
  return json;
}

// The key or value of a map's entry, which each dialect finds in its own way. Null if the entry is malformed.
Value* entry_part(Value& entry, std::size_t index, std::string_view name, const JsonDataOptions& options) {
  if (!options.is_json_schema) {
    auto* pair = entry.as<Value::List>();
    return pair != nullptr && pair->size() == 2 ? &(*pair)[index] : nullptr;
  }
  auto* members = entry.as<Value::Map>();
  Value::Entry* member = members == nullptr ? nullptr : find_by(*members, &Value::Entry::key, Value(name));
  return member == nullptr ? nullptr : &member->value;
}

Result<Value> read_map(const Schema& schema, Value json, const JsonDataOptions& options) {
  if (has_text_keys(schema, options)) {
    auto* map = json.as<Value::Map>();
    if (map == nullptr) return mismatch(schema);
    for (auto& entry : *map) {
      DOHLE_ASSIGN(entry.value, read_data(schema.values.get(), std::move(entry.value), options));
    }
    return json;
  }
  auto* pairs = json.as<Value::List>();
  if (pairs == nullptr) return mismatch(schema);
  Value::Map out;
  for (Value& element : *pairs) {
    Value* key_json = entry_part(element, 0, "key", options);
    Value* value_json = entry_part(element, 1, "value", options);
    if (key_json == nullptr || value_json == nullptr) {
      return options.is_json_schema ? fail(Errc::kMalformed, "a map's entry has no key and value") : mismatch(schema);
    }
    DOHLE_ASSIGN(Value key, read_data(schema.keys.get(), std::move(*key_json), options));
    DOHLE_ASSIGN(Value held, read_data(schema.values.get(), std::move(*value_json), options));
    out.push_back({std::move(key), std::move(held)});
  }
  return Value(std::move(out));
}

// How many fields of a struct, including nested ones, an object has.
std::size_t matching_fields(const Schema& schema, const Value& json) {
  std::size_t out = 0;
  for (const Field& field : schema.fields) {
    if (const Value* held = json.find(field.name)) out += 1 + matching_fields(*field.schema, *held);
  }
  return out;
}

bool can_be_read_as(Type type, const Value& json) {
  if (json.as<std::int64_t>() != nullptr) return type <= Type::kFloat64;
  if (json.as<Decimal>() != nullptr) return type == Type::kFloat32 || type == Type::kFloat64;
  if (json.as<bool>() != nullptr) return type == Type::kBoolean;
  if (json.as<std::string>() != nullptr) return type == Type::kString || type == Type::kBytes;
  return type == Type::kMap || (type == Type::kArray && json.as<Value::List>() != nullptr);
}

Result<Value> read_union(const Schema& schema, Value json, const JsonDataOptions& options) {
  std::size_t best = 0;
  std::size_t best_score = 0;
  for (std::size_t at = 0; at < schema.fields.size(); ++at) {
    const Schema& type = *schema.fields[at].schema;
    const std::size_t score = can_be_read_as(type.type, json) ? SIZE_MAX : matching_fields(type, json);
    if (score > best_score) {
      best_score = score;
      best = at;
    }
  }
  if (best_score == 0) return fail(Errc::kMalformed, "a value matches none of the types that its schema allows");
  DOHLE_TRY(RecordBudget::charge_values(schema.fields.size()));
  Value::Struct out{Value::List(schema.fields.size())};
  DOHLE_ASSIGN(out.fields[best], read_data(schema.fields[best].schema.get(), std::move(json), options));
  return Value(std::move(out));
}

Result<Value> read_struct(const Schema& schema, Value json, const JsonDataOptions& options) {
  if (options.is_json_schema && schema.is(kJsonUnion)) return read_union(schema, std::move(json), options);
  auto* map = json.as<Value::Map>();
  if (map == nullptr) return mismatch(schema);
  DOHLE_TRY(RecordBudget::charge_values(schema.fields.size()));
  Value::Struct out;
  out.fields.reserve(schema.fields.size());
  std::size_t next = 0;  // fields mostly come in the order of the schema
  for (const Field& field : schema.fields) {
    const bool is_next = next < map->size() && *(*map)[next].key.as<std::string>() == field.name;
    const auto is_named = [&](const Value::Entry& entry) { return *entry.key.as<std::string>() == field.name; };
    const auto held = is_next ? map->begin() + static_cast<std::ptrdiff_t>(next++) : std::ranges::find_if(*map, is_named);
    JsonDataOptions own = options;
    if (held == map->end()) own.replace_null_with_default = options.replace_null_with_default.value_or(true);
    if (held == map->end() && options.is_json_schema && !takes_default(*field.schema, own)) {
      out.fields.emplace_back();
      continue;
    }
    auto value = read_data(field.schema.get(), held == map->end() ? Value() : std::move(held->value), own);
    if (!value) return fail(value.error().code, fmt::format("{}: {}", field.name, value.error().message));
    out.fields.push_back(std::move(*value));
  }
  return Value(std::move(out));
}

}  // namespace

bool has_text_keys(const Schema& map, const JsonDataOptions& options) {
  return map.keys && map.keys->type == Type::kString && !(options.is_json_schema && map.keys->optional);
}

Result<> append_data(std::string& to, const Schema* schema, const Value& value, const JsonDataOptions& options) {
  if (schema == nullptr) {
    append_json(to, value);
    return {};
  }
  if (value.is_null()) {
    if (takes_default(*schema, options)) return append_data(to, schema, schema->default_value, options);
    if (!schema->optional && !options.is_json_schema) {
      return fail(Errc::kMalformed, "there is no value, and the schema does not allow that");
    }
    to += "null";
    return {};
  }
  const bool is_decimal = schema->is(kDecimal) && (schema->type < Type::kArray || !options.is_json_schema);
  if (is_decimal) return append_decimal(to, *schema, value, options);
  switch (schema->type) {
    case Type::kArray:
      return append_elements(to, *schema, value, options);
    case Type::kMap:
      return append_map(to, *schema, value, options);
    case Type::kStruct:
      return append_struct(to, *schema, value, options);
    default:
      return append_plain(to, *schema, value);
  }
}

Result<Value> read_data(const Schema* schema, Value json, const JsonDataOptions& options) {
  if (schema == nullptr) return without_decimals(std::move(json));
  if (json.is_null()) {
    if (takes_default(*schema, options)) {
      DOHLE_TRY(RecordBudget::charge_expansion(schema, schema->default_value));
      return schema->default_value;
    }
    if (schema->optional) return Value();
    return fail(Errc::kMalformed, "there is no value, and the schema does not allow that");
  }
  switch (schema->type) {
    case Type::kInt8:
    case Type::kInt16:
    case Type::kInt32:
    case Type::kInt64:
      return read_integer(*schema, json);
    case Type::kFloat32:
    case Type::kFloat64:
      return read_fraction(*schema, json);
    case Type::kBytes:
      return read_bytes(*schema, json);
    case Type::kArray:
      return read_elements(*schema, std::move(json), options);
    case Type::kMap:
      return read_map(*schema, std::move(json), options);
    case Type::kStruct:
      return read_struct(*schema, std::move(json), options);
    case Type::kBoolean:
    case Type::kString:
      if (!can_be_read_as(schema->type, json)) return mismatch(*schema);
      return json;
  }
  return mismatch(*schema);
}

}  // namespace dohle::connect
