#include "connectors/debezium/transforms/outbox_payload.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

#include <base/collections.h>
#include <connect/json_text.h>

#include "data/record_budget.h"

namespace dohle::connect::debezium {
namespace {

// All the values that one schema has to describe: a field's values in every element of an array.
using Samples = std::vector<const Value*>;

Result<Type> json_type(const Value& value) {
  if (const auto* number = value.as<std::int64_t>())
    return std::in_range<std::int32_t>(*number) ? Type::kInt32 : Type::kInt64;
  if (const auto* number = value.as<Decimal>()) {
    if (number->scale() == 0) return fail(Errc::kMalformed, "an integer does not fit 64 bits");
    return Type::kFloat64;
  }
  if (value.as<double>() != nullptr) return Type::kFloat64;
  if (value.as<bool>() != nullptr) return Type::kBoolean;
  if (value.as<std::string>() != nullptr) return Type::kString;
  return value.as<Value::List>() != nullptr ? Type::kArray : Type::kStruct;
}

// Null when the samples say nothing about their type.
Result<SchemaRef> infer_schema(Samples samples, const std::string& name, const PayloadStyle& style, bool is_element);

Result<SchemaRef> infer_struct(const Samples& objects, const std::string& name, const PayloadStyle& style,
                               bool is_element) {
  std::vector<std::pair<std::string, Samples>> fields;
  for (const Value* one : objects) {
    for (const auto& [key, value] : *one->as<Value::Map>()) {
      std::string field = adjusted(*key.as<std::string>(), style.field_names, false);
      auto at = std::ranges::find(fields, field, &std::pair<std::string, Samples>::first);
      if (at == fields.end()) at = fields.emplace(fields.end(), std::move(field), Samples());
      at->second.push_back(&value);
    }
  }
  DOHLE_TRY(RecordBudget::charge_values(objects.size() * fields.size()));  // each object gets all fields
  Schema out{.type = Type::kStruct, .optional = true, .name = name};
  for (auto& [field, values] : fields) {
    DOHLE_TRY(RecordBudget::charge(name.size() + field.size()));
    std::string path = name;
    DOHLE_ASSIGN(SchemaRef schema, infer_schema(std::move(values), path.append(".").append(field), style, false));
    if (schema) out.fields.push_back({field, std::move(schema)});
  }
  // Debezium's schema for objects of different shapes in one array is required.
  const auto keys_differ = [&](const Value* one) {
    return !std::ranges::equal(*one->as<Value::Map>(), *objects.front()->as<Value::Map>(), {}, &Value::Entry::key,
                               &Value::Entry::key);
  };
  out.optional = !is_element || std::ranges::none_of(objects, keys_differ);
  return std::make_shared<const Schema>(std::move(out));
}

Result<SchemaRef> infer_schema(Samples samples, const std::string& name, const PayloadStyle& style, bool is_element) {
  const bool has_nulls = std::erase_if(samples, [](const Value* one) { return one->is_null(); }) > 0;
  if (samples.empty()) {
    if (has_nulls && is_element && !style.keeps_nulls) return fail(Errc::kMalformed, name + " has only nulls");
    return has_nulls && style.keeps_nulls ? schema_of(Type::kBytes, true) : nullptr;
  }
  DOHLE_ASSIGN(const Type type, json_type(*samples.front()));
  for (const Value* one : samples) {
    DOHLE_ASSIGN(const Type other, json_type(*one));
    if (other != type) return fail(Errc::kMalformed, name + " has values of different types");
  }
  if (type == Type::kStruct) return infer_struct(samples, name, style, is_element && !has_nulls);
  if (type != Type::kArray) return schema_of(type, true);
  Samples elements;
  for (const Value* one : samples) {
    for (const Value& element : *one->as<Value::List>()) elements.push_back(&element);
  }
  DOHLE_ASSIGN(SchemaRef values, infer_schema(std::move(elements), name, style, true));
  if (!values) return nullptr;
  return std::make_shared<const Schema>(Schema{.type = Type::kArray, .optional = true, .values = std::move(values)});
}

Value typed_value(const Value& json, const Schema& schema, const PayloadStyle& style) {
  if (const auto* number = json.as<Decimal>()) return number->to_double();
  if (const auto* elements = json.as<Value::List>()) {
    return to_vector(*elements, [&](const Value& element) { return typed_value(element, *schema.values, style); });
  }
  const auto* entries = json.as<Value::Map>();
  if (entries == nullptr) return json;
  Value::Struct out;
  out.fields.resize(schema.fields.size());
  for (const auto& [key, value] : *entries) {
    const auto at = schema.field(adjusted(*key.as<std::string>(), style.field_names, false));
    if (at) out.fields[*at] = typed_value(value, *schema.fields[*at].schema, style);
  }
  return out;
}

}  // namespace

Result<SchemaAndValue> expand_payload(std::string_view json, const std::string& name, const PayloadStyle& style) {
  DOHLE_ASSIGN(const Value parsed, parse_json(json, Fractions::kExact));
  if (parsed.as<Value::Map>() == nullptr) return fail(Errc::kMalformed, "it is not a JSON object");
  DOHLE_ASSIGN(const SchemaRef schema, infer_schema({&parsed}, name, style, false));
  SchemaAndValue out{schema, typed_value(parsed, *schema, style)};
  DOHLE_TRY(RecordBudget::charge_expansion(schema.get(), out.value));
  return out;
}

}  // namespace dohle::connect::debezium
