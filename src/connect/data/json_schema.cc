#include <algorithm>
#include <array>
#include <set>

#include <fmt/format.h>

#include <connect/json_text.h>

#include "data/json_data.h"
#include "data/json_members.h"

namespace dohle::connect {
namespace {

constexpr std::array<std::string_view, 12> kTypes{"int8",    "int16",  "int32", "int64", "float", "double",
                                                  "boolean", "string", "bytes", "array", "map",   "struct"};

Result<> append_inner(std::string& to, std::string_view name, const SchemaRef& schema, const JsonDataOptions& options) {
  if (!schema) return fail(Errc::kMalformed, "an array or a map has no schema for its elements");
  to += fmt::format(",\"{}\":", name);
  return append_schema(to, *schema, options);
}

Result<> append_fields(std::string& to, const Schema& schema, const JsonDataOptions& options) {
  to += ",\"fields\":[";
  bool first = true;
  for (const Field& field : schema.fields) {
    if (!std::exchange(first, false)) to += ',';
    if (!field.schema) return fail(Errc::kMalformed, "field " + field.name + " has no schema");
    DOHLE_TRY(append_schema(to, *field.schema, options));
    to.back() = ',';
    to += "\"field\":";
    append_json_string(to, field.name);
    to += '}';
  }
  to += ']';
  return {};
}

void append_parameters(std::string& to, const Schema& schema) {
  if (schema.parameters.empty()) return;
  Value::Map parameters;
  for (const auto& [name, value] : schema.parameters) parameters.push_back({name, value});
  to += ",\"parameters\":";
  append_json(to, std::move(parameters));
}

Result<SchemaRef> read_inner(const Value& json, std::string_view name, const JsonDataOptions& options) {
  const Value* inner = json.find(name);
  if (inner == nullptr || inner->is_null()) {
    return fail(Errc::kMalformed, fmt::format("a schema of type {} has no \"{}\"", json.text_at("type"), name));
  }
  return read_schema(*inner, options);
}

Result<> read_fields(Schema& out, const Value& json, const JsonDataOptions& options) {
  const auto* list = json_member(json, "fields").as<Value::List>();
  if (list == nullptr) return fail(Errc::kMalformed, "the schema of a struct has no array \"fields\"");
  std::set<std::string_view> names;
  for (const Value& field : *list) {
    const auto* name = json_member(field, "field").as<std::string>();
    if (name == nullptr) return fail(Errc::kMalformed, "a field of a struct has no name in \"field\"");
    if (!names.insert(*name).second) {
      return fail(Errc::kMalformed, "a struct has two fields named " + *name);
    }
    DOHLE_ASSIGN(SchemaRef schema, read_schema(field, options));
    out.fields.push_back({*name, std::move(schema)});
  }
  return {};
}

Result<> read_labels(Schema& out, const Value& json) {
  if (const auto* name = json_member(json, "name").as<std::string>()) out.name = *name;
  if (const auto* doc = json_member(json, "doc").as<std::string>()) out.doc = *doc;
  if (const auto version = json_integer(json, "version")) out.version = static_cast<std::int32_t>(*version);
  const auto* parameters = json_member(json, "parameters").as<Value::Map>();
  if (parameters == nullptr) return {};
  for (const auto& [key, value] : *parameters) {
    if (value.as<std::string>() == nullptr) return fail(Errc::kMalformed, "a parameter of a schema is not a string");
    out.parameters.emplace_back(*key.as<std::string>(), *value.as<std::string>());
  }
  return {};
}

}  // namespace

Result<> append_schema(std::string& to, const Schema& schema, const JsonDataOptions& options) {
  to += fmt::format("{{\"type\":\"{}\"", kTypes[static_cast<std::size_t>(schema.type)]);
  if (schema.type == Type::kArray) DOHLE_TRY(append_inner(to, "items", schema.values, options));
  if (schema.type == Type::kMap) {
    DOHLE_TRY(append_inner(to, "keys", schema.keys, options));
    DOHLE_TRY(append_inner(to, "values", schema.values, options));
  }
  if (schema.type == Type::kStruct) DOHLE_TRY(append_fields(to, schema, options));
  to += schema.optional ? ",\"optional\":true" : ",\"optional\":false";
  const auto label = [&](std::string_view name, const std::optional<std::string>& text) {
    if (!text) return;
    to += fmt::format(",\"{}\":", name);
    append_json_string(to, *text);
  };
  label("name", schema.name);
  if (schema.version) to += fmt::format(",\"version\":{}", *schema.version);
  label("doc", schema.doc);
  append_parameters(to, schema);
  if (!schema.default_value.is_null()) {
    to += ",\"default\":";
    DOHLE_TRY(append_data(to, &schema, schema.default_value, options));
  }
  to += '}';
  return {};
}

Result<SchemaRef> read_schema(const Value& json, const JsonDataOptions& options) {
  if (json.is_null()) return SchemaRef();
  const std::string_view name = json.text_at("type");
  const auto type = std::ranges::find(kTypes, name);
  if (type == kTypes.end()) {
    return fail(Errc::kMalformed,
                name.empty() ? "a schema has no \"type\"" : fmt::format("unknown schema type {}", name));
  }
  Schema out{.type = static_cast<Type>(type - kTypes.begin())};
  if (out.type == Type::kArray) {
    DOHLE_ASSIGN(out.values, read_inner(json, "items", options));
  } else if (out.type == Type::kMap) {
    DOHLE_ASSIGN(out.keys, read_inner(json, "keys", options));
    DOHLE_ASSIGN(out.values, read_inner(json, "values", options));
  } else if (out.type == Type::kStruct) {
    DOHLE_TRY(read_fields(out, json, options));
  }
  out.optional = json_member(json, "optional") == Value(true);
  DOHLE_TRY(read_labels(out, json));
  if (const Value* otherwise = json.find("default"); otherwise != nullptr && !otherwise->is_null()) {
    DOHLE_ASSIGN(out.default_value, read_data(&out, *otherwise, options));
  }
  return std::make_shared<const Schema>(std::move(out));
}

}  // namespace dohle::connect
