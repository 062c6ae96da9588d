#include <connect/schema.h>

#include <algorithm>
#include <array>
#include <charconv>

#include <base/base64.h>
#include <fmt/ranges.h>

#include "data/java_text.h"
#include "data/text_values.h"

namespace dohle::connect {
namespace {

std::string struct_text(const Schema* schema, const Value::List& fields) {
  std::vector<std::string> parts;
  for (std::size_t i = 0; i < fields.size(); ++i) {
    if (fields[i].is_null() || schema == nullptr || i >= schema->fields.size()) continue;
    parts.push_back(schema->fields[i].name + "=" + to_text({schema->fields[i].schema, fields[i]}));
  }
  return fmt::format("Struct{{{}}}", fmt::join(parts, ","));
}

}  // namespace

std::string_view to_string(Type type) {
  constexpr std::array<std::string_view, 12> kNames{"INT8",    "INT16",  "INT32", "INT64", "FLOAT32", "FLOAT64",
                                                    "BOOLEAN", "STRING", "BYTES", "ARRAY", "MAP",     "STRUCT"};
  return kNames[static_cast<std::size_t>(type)];
}

std::optional<std::size_t> Schema::field(std::string_view field_name) const {
  const auto at = std::ranges::find(fields, field_name, &Field::name);
  if (at == fields.end()) return std::nullopt;
  return static_cast<std::size_t>(at - fields.begin());
}

std::int32_t Schema::scale() const {
  const auto at = std::ranges::find(parameters, "scale", &std::pair<std::string, std::string>::first);
  std::int32_t out = 0;
  if (at != parameters.end()) std::from_chars(at->second.data(), at->second.data() + at->second.size(), out);
  return out;
}

bool operator==(const Schema& a, const Schema& b) {
  return a.type == b.type && a.optional == b.optional && a.name == b.name && a.version == b.version && a.doc == b.doc &&
         a.parameters == b.parameters && a.default_value == b.default_value && same(a.keys, b.keys) &&
         same(a.values, b.values) && std::ranges::equal(a.fields, b.fields, [](const Field& x, const Field& y) {
           return x.name == y.name && same(x.schema, y.schema);
         });
}

bool same(const SchemaRef& a, const SchemaRef& b) { return a == b || (a && b && *a == *b); }

SchemaRef schema_of(Type type, bool optional) {
  return std::make_shared<const Schema>(Schema{.type = type, .optional = optional});
}

SchemaRef logical_schema(std::string_view name, bool optional) {
  const Type type = name == kTimestamp ? Type::kInt64 : Type::kInt32;
  return std::make_shared<const Schema>(
      Schema{.type = type, .optional = optional, .name = std::string(name), .version = 1});
}

SchemaRef decimal_schema(std::int32_t scale, bool optional) {
  return std::make_shared<const Schema>(Schema{.type = Type::kBytes,
                                               .optional = optional,
                                               .name = std::string(kDecimal),
                                               .version = 1,
                                               .parameters = {{"scale", std::to_string(scale)}}});
}

std::optional<SchemaAndValue> find(const SchemaAndValue& in, std::string_view name) {
  if (const auto* fields = in.value.as<Value::Struct>(); fields != nullptr && in.schema) {
    const auto at = in.schema->field(name);
    if (!at || *at >= fields->fields.size()) return std::nullopt;
    return SchemaAndValue{in.schema->fields[*at].schema, fields->fields[*at]};
  }
  const Value* value = in.value.find(name);
  if (value == nullptr) return std::nullopt;
  return SchemaAndValue{in.schema ? in.schema->values : SchemaRef(), *value};
}

std::string to_text(const SchemaAndValue& data) {
  const Schema* schema = data.schema.get();
  const Value& value = data.value;
  if (const auto* text = value.as<std::string>()) return *text;
  if (const auto moment = moment_of(schema, value)) return java_date(*moment);
  if (const auto* integer = value.as<std::int64_t>()) return std::to_string(*integer);
  if (const auto* truth = value.as<bool>()) return *truth ? "true" : "false";
  if (const auto* number = value.as<double>()) {
    return schema != nullptr && schema->type == Type::kFloat32 ? java_float(*number) : java_double(*number);
  }
  if (const auto* decimal = value.as<Decimal>()) return decimal->to_string();
  if (const auto* octets = value.as<Value::Octets>()) return base64_encode(as_bytes(octets->bytes));
  if (const auto* fields = value.as<Value::Struct>()) return struct_text(schema, fields->fields);
  const SchemaRef inner = schema == nullptr ? SchemaRef() : schema->values;
  std::vector<std::string> parts;
  if (const auto* list = value.as<Value::List>()) {
    for (const Value& element : *list) parts.push_back(to_text({inner, element}));
    return fmt::format("[{}]", fmt::join(parts, ", "));
  }
  if (const auto* map = value.as<Value::Map>()) {
    const SchemaRef keys = schema == nullptr ? SchemaRef() : schema->keys;
    for (const auto& [key, held] : *map) parts.push_back(to_text({keys, key}) + "=" + to_text({inner, held}));
    return fmt::format("{{{}}}", fmt::join(parts, ", "));
  }
  return "null";
}

}  // namespace dohle::connect
