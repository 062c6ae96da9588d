#include "java/record_codec.h"

#include <algorithm>
#include <bit>
#include <span>
#include <utility>

#include <base/base64.h>
#include <connect/json_text.h>

#include "data/json_data.h"

namespace dohle::connect {
namespace {

constexpr JsonDataOptions kPipeSchemaFormat{.replace_null_with_default = false};

// SimpleHeaderConverter infers none for mixed or empty collections. Such a value crosses without its schema.
bool has_element_schemas(const Schema* schema) {
  if (schema == nullptr || (schema->type == Type::kMap && !has_element_schemas(schema->keys.get()))) return false;
  return (schema->type != Type::kMap && schema->type != Type::kArray) || has_element_schemas(schema->values.get());
}

Value tagged_value(const Value& value) {
  if (const auto* number = value.as<double>()) return Value::List{"f", std::bit_cast<std::int64_t>(*number)};
  if (const auto* octets = value.as<Value::Octets>()) return Value::List{"b", bytes_to_json(octets->bytes)};
  if (const auto* decimal = value.as<Decimal>()) return Value::List{"n", decimal->to_string()};
  if (const auto* map = value.as<Value::Map>()) {
    Value::List out{"m"};
    for (const auto& [key, entry] : *map) {
      out.push_back(tagged_value(key));
      out.push_back(tagged_value(entry));
    }
    return out;
  }
  const auto* structure = value.as<Value::Struct>();
  if (structure == nullptr && value.as<Value::List>() == nullptr) return value;
  Value::List out{structure == nullptr ? "l" : "s"};
  for (const Value& item : structure == nullptr ? json_items(value) : structure->fields) {
    out.push_back(tagged_value(item));
  }
  return out;
}

Result<Value> untagged_value(const Schema* schema, const Value& json);

Result<Value> untagged_collection(const Schema* schema, Type type, std::span<const Value> items) {
  Value::List values;
  for (std::size_t i = 0; i < items.size(); ++i) {
    const Schema* inner = schema == nullptr                  ? nullptr
                          : type == Type::kStruct            ? schema->fields[i].schema.get()
                          : type == Type::kMap && i % 2 == 0 ? schema->keys.get()
                                                             : schema->values.get();
    DOHLE_ASSIGN(values.emplace_back(), untagged_value(inner, items[i]));
  }
  if (type == Type::kArray) return Value(std::move(values));
  if (type == Type::kStruct) return Value(Value::Struct{std::move(values)});
  Value::Map map;
  for (std::size_t i = 0; i < values.size(); i += 2) map.push_back({std::move(values[i]), std::move(values[i + 1])});
  return Value(std::move(map));
}

Result<Value> untagged_value(const Schema* schema, const Value& json) {
  using enum Type;
  const auto may_be = [schema](Type type) { return schema == nullptr || schema->type == type; };
  if (json.is_null() || (json.as<bool>() != nullptr && may_be(kBoolean)) ||
      (json.as<std::string>() != nullptr && may_be(kString)) ||
      (json.as<std::int64_t>() != nullptr && (schema == nullptr || schema->type <= kInt64))) {
    return json;
  }
  std::span<const Value> items = json_items(json);
  const std::string tag = items.empty() || items[0].as<std::string>() == nullptr ? "" : *items[0].as<std::string>();
  if (!items.empty()) items = items.subspan(1);
  const auto* text = items.empty() ? nullptr : items[0].as<std::string>();
  const auto* bits = items.empty() ? nullptr : items[0].as<std::int64_t>();
  const bool is_decimal = schema != nullptr && schema->is(kDecimal);
  if (tag == "f" && bits != nullptr && (may_be(kFloat32) || may_be(kFloat64))) return std::bit_cast<double>(*bits);
  if (tag == "n" && text != nullptr && (schema == nullptr || is_decimal)) return Decimal::parse(*text);
  if (tag == "b" && text != nullptr && may_be(kBytes) && !is_decimal) {
    DOHLE_ASSIGN(auto bytes, bytes_from_json(items[0]));
    return Value(Value::Octets{std::move(*bytes)});
  }
  if (tag == "l" && may_be(kArray)) return untagged_collection(schema, kArray, items);
  if (tag == "m" && may_be(kMap) && items.size() % 2 == 0) return untagged_collection(schema, kMap, items);
  if (tag == "s" && schema != nullptr && may_be(kStruct) && items.size() == schema->fields.size()) {
    return untagged_collection(schema, kStruct, items);
  }
  return fail(Errc::kMalformed, "a value from Java does not have the type of its schema");
}

}  // namespace

Result<Value::Map> RecordCodec::encode(const SchemaAndValue& data) {
  Value::Map out;
  out.push_back({"value", tagged_value(data.value)});
  if (!has_element_schemas(data.schema.get())) return out;
  const auto known = std::ranges::find_if(sent_, [&](const SchemaRef& schema) { return same(schema, data.schema); });
  out.push_back({"schema", known - sent_.begin()});
  if (known != sent_.end()) return out;
  std::string text;
  DOHLE_TRY(append_schema(text, *data.schema, kPipeSchemaFormat));
  DOHLE_ASSIGN(Value schema, parse_json(text));
  unsent_.push_back(std::move(schema));
  sent_.push_back(data.schema);
  return out;
}

Result<Value> RecordCodec::encode_record(const Record& record) {
  Value::Map out{{"topic", record.topic}};
  if (record.partition) out.push_back({"partition", *record.partition});
  if (record.timestamp_ms) out.push_back({"timestamp", *record.timestamp_ms});
  if (record.offset) out.push_back({"offset", *record.offset});
  DOHLE_ASSIGN(out.emplace_back("key", Value()).value, encode(record.key));
  DOHLE_ASSIGN(out.emplace_back("value", Value()).value, encode(record.value));
  Value::List headers;
  for (const Header& header : record.headers) {
    // The schema that SimpleHeaderConverter infers for a mixed list may fit only some elements.
    const auto& [schema, value] = header.value;
    const bool fits = untagged_value(schema.get(), tagged_value(value)).has_value();
    DOHLE_ASSIGN(Value::Map data, encode({fits ? schema : nullptr, value}));
    data.push_back({"name", header.name});
    headers.emplace_back(std::move(data));
  }
  out.push_back({"headers", std::move(headers)});
  return out;
}

Value::Map RecordCodec::pack(Value body) {
  constexpr std::size_t kMaxSchemas = 64;
  Value::Map out{{"known", sent_.size() - unsent_.size()}};
  out.push_back({"schemas", std::exchange(unsent_, {})});
  out.push_back({"body", std::move(body)});
  if (sent_.size() > kMaxSchemas) sent_.clear();
  return out;
}

const Value& RecordCodec::unpack(const Value& message) {
  if (json_integer(message, "known") == 0) received_.clear();
  for (const Value& schema : json_items(json_member(message, "schemas"))) {
    // read_schema() needs the fractions of defaults as decimals.
    const auto exact = parse_json(to_json(schema), Fractions::kExact);
    received_.push_back(exact ? read_schema(*exact, kPipeSchemaFormat) : fail(exact.error()));
  }
  return json_member(message, "body");
}

Result<SchemaAndValue> RecordCodec::decode(const Value& data) const {
  SchemaAndValue out;
  if (const auto number = json_integer(data, "schema")) {
    const auto index = static_cast<std::size_t>(*number);
    if (index >= received_.size()) return fail(Errc::kMalformed, "a value from Java has an unknown schema");
    if (!received_[index]) return fail(received_[index].error());
    out.schema = *received_[index];
  }
  DOHLE_ASSIGN(out.value, untagged_value(out.schema.get(), json_member(data, "value")));
  return out;
}

Result<Record> RecordCodec::decode_record(const Value& json) const {
  Record out{.topic = std::string(json.text_at("topic")),
             .partition = json_integer(json, "partition"),
             .timestamp_ms = json_integer(json, "timestamp"),
             .offset = json_integer(json, "offset")};
  DOHLE_ASSIGN(out.key, decode(json_member(json, "key")));
  DOHLE_ASSIGN(out.value, decode(json_member(json, "value")));
  for (const Value& header : json_items(json_member(json, "headers"))) {
    DOHLE_ASSIGN(SchemaAndValue data, decode(header));
    out.headers.push_back({std::string(header.text_at("name")), std::move(data)});
  }
  return out;
}

PropertyMap settings_from_json(const Value& json) {
  PropertyMap out;
  if (const auto* members = json.as<Value::Map>()) {
    for (const auto& [key, value] : *members) out.emplace(to_text({{}, key}), to_text({{}, value}));
  }
  return out;
}

Result<std::optional<std::string>> bytes_from_json(const Value& json) {
  if (json.as<std::string>() == nullptr) return std::nullopt;
  DOHLE_ASSIGN(const auto bytes, base64_decode(*json.as<std::string>()));
  return std::string(as_text(bytes));
}

Value bytes_to_json(std::optional<std::string_view> bytes) { return bytes ? base64_encode(as_bytes(*bytes)) : Value(); }

}  // namespace dohle::connect
