#include "connectors/elasticsearch/search_document.h"

#include <algorithm>
#include <array>

#include <base/ascii.h>
#include <base/collections.h>
#include <fmt/format.h>

#include "sql/types/column_types.h"

namespace dohle::connect {
namespace {

constexpr std::size_t kLongestId = 512;  // the server refuses a whole request for a longer one

bool is_object(const Schema& map, const DocumentOptions& options) {
  return options.compact_maps && map.keys && map.keys->type == Type::kString;
}

Value map_document(const Schema* schema, const Value::Map& map, const DocumentOptions& options) {
  const SchemaRef keys = schema == nullptr ? nullptr : schema->keys;
  const SchemaRef values = schema == nullptr ? nullptr : schema->values;
  if (schema == nullptr || is_object(*schema, options)) {
    Value::Map out;
    for (const auto& [key, value] : map) out.push_back({to_text({keys, key}), document_of({values, value}, options)});
    return out;
  }
  Value::List out;
  for (const auto& [key, value] : map) {
    out.emplace_back(
        object({{"key", document_of({keys, key}, options)}, {"value", document_of({values, value}, options)}}));
  }
  return out;
}

std::string_view plain_type(const Schema& schema) {
  if (schema.is(kDecimal)) return "double";
  if (schema.is(kDate) || schema.is(kTime) || schema.is(kTimestamp)) return "date";
  constexpr std::array<std::string_view, 9> kTypes{"byte",   "short",   "integer", "long",  "float",
                                                   "double", "boolean", "text",    "binary"};
  return kTypes[static_cast<std::size_t>(schema.type)];
}

}  // namespace

std::string index_of_topic(std::string_view topic) {
  std::string out = ascii_lower(topic);
  out.erase(0, out.find_first_not_of("-_+"));
  if (out == "." || out == "..") return out == "." ? "dot" : "dotdot";
  return out;
}

Result<std::string> id_of_key(const SchemaAndValue& key) {
  if (key.value.is_null()) {
    return fail(Errc::kMalformed, "it has no key to be the document's id; key.ignore=true makes one");
  }
  if (key.value.as<std::string>() == nullptr && key.value.as<std::int64_t>() == nullptr) {
    return fail(Errc::kMalformed, "its key must be a string or an integer to become a document id");
  }
  std::string out = to_text({{}, key.value});
  if (!out.empty() && out.size() <= kLongestId) return out;
  return fail(Errc::kMalformed,
              fmt::format("its key has {} bytes; a document's id has 1 to {}", out.size(), kLongestId));
}

Value document_of(const SchemaAndValue& data, const DocumentOptions& options) {
  const Schema* schema = data.schema.get();
  const SchemaRef elements = schema == nullptr ? nullptr : schema->values;
  if (const auto* number = data.value.as<std::int64_t>()) {
    const auto day = schema != nullptr && schema->is(kDate) ? time_text(*schema, *number) : Result<std::string>();
    return day && !day->empty() ? Value(*day) : data.value;
  }
  if (const auto* map = data.value.as<Value::Map>()) return map_document(schema, *map, options);
  if (const auto* list = data.value.as<Value::List>()) {
    return to_vector(*list, [&](const Value& element) { return document_of({elements, element}, options); });
  }
  if (const auto* fields = data.value.as<Value::Struct>(); fields != nullptr && schema != nullptr) {
    Value::Map out;
    for (std::size_t i = 0; i < std::min(fields->fields.size(), schema->fields.size()); ++i) {
      out.push_back({schema->fields[i].name, document_of({schema->fields[i].schema, fields->fields[i]}, options)});
    }
    return out;
  }
  return data.value;
}

Value mapping_of(const Schema& schema, const DocumentOptions& options) {
  if (schema.type == Type::kArray) return schema.values ? mapping_of(*schema.values, options) : object({});
  if (schema.type == Type::kMap) {
    if (is_object(schema, options) || !schema.keys || !schema.values) return object({{"type", "object"}});
    return object({{"properties", object({{"key", mapping_of(*schema.keys, options)},
                                          {"value", mapping_of(*schema.values, options)}})}});
  }
  if (schema.type == Type::kStruct) {
    Value::Map fields;
    for (const Field& field : schema.fields) fields.push_back({field.name, mapping_of(*field.schema, options)});
    return object({{"properties", std::move(fields)}});
  }
  if (schema.type != Type::kString) return object({{"type", plain_type(schema)}});
  // Words to search for, and the whole to sort and count by, as Elasticsearch itself maps a text.
  return object(
      {{"type", "text"}, {"fields", object({{"keyword", object({{"type", "keyword"}, {"ignore_above", 256}})}})}});
}

}  // namespace dohle::connect
