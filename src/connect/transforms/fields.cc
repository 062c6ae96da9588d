#include "transforms/fields.h"

#include <algorithm>
#include <memory>

#include <base/hash_map.h>
#include <fmt/format.h>

namespace dohle::connect {
namespace {

constexpr std::size_t kMostKnown = 16;

std::string_view kind_of(const SchemaAndValue& data) {
  if (data.schema) return to_string(data.schema->type);
  return data.value.is_null() ? "null" : "a single value";
}

}  // namespace

Result<Value::Map*> map_of(SchemaAndValue& data) {
  if (auto* map = data.value.as<Value::Map>()) return map;
  return fail(Errc::kMalformed, fmt::format("without a schema it requires a map, not {}", kind_of(data)));
}

Result<Value::Struct*> struct_of(SchemaAndValue& data) {
  auto* fields = data.value.as<Value::Struct>();
  if (fields != nullptr && data.schema && data.schema->type == Type::kStruct) return fields;
  return fail(Errc::kMalformed,
              fmt::format("it requires a struct, not {}", data.value.is_null() ? "null" : kind_of(data)));
}

const Value& field_of(const Schema& schema, const Value::Struct& fields, std::size_t at, bool with_default) {
  static const Value kNull;
  if (at < fields.fields.size() && !fields.fields[at].is_null()) return fields.fields[at];
  const Schema& field = *schema.fields[at].schema;
  return with_default || !field.optional ? field.default_value : kNull;
}

Result<> put_field(Value::Struct& to, const Field& field, Value value) {
  if (value.is_null() && !field.schema->optional) {
    return fail(Errc::kMalformed, fmt::format("the field {} has to have a value", field.name));
  }
  to.fields.push_back(std::move(value));
  return {};
}

void put_entry(Value::Map& to, std::string_view name, Value value) {
  const auto at = std::ranges::find_if(to, [&](const Value::Entry& entry) {
    const auto* text = entry.key.as<std::string>();
    return text != nullptr && *text == name;
  });
  if (at != to.end()) {
    at->value = std::move(value);
  } else {
    to.push_back({name, std::move(value)});
  }
}

void merge_duplicate_entries(Value::Map& map) {
  HashMap<std::string_view, std::size_t> positions;
  bool has_duplicates = false;
  for (std::size_t i = 0; i < map.size(); ++i) {
    const std::string_view name = *map[i].key.as<std::string>();
    if (const std::size_t* first = positions.find(name)) {
      map[*first].value = std::move(map[i].value);
      map[i].key = {};
      has_duplicates = true;
    } else {
      positions[name] = i;
    }
  }
  if (has_duplicates) std::erase_if(map, [](const Value::Entry& entry) { return entry.key.is_null(); });
}

Schema empty_struct(const Schema& like) {
  return {.type = Type::kStruct,
          .name = like.name,
          .version = like.version,
          .doc = like.doc,
          .parameters = like.parameters};
}

Result<> add_field(Schema& to, std::string_view name, SchemaRef schema) {
  if (name.empty() || to.field(name)) {
    return fail(Errc::kMalformed,
                name.empty() ? "a field has to have a name" : fmt::format("there is a field {} already", name));
  }
  to.fields.push_back({std::string(name), std::move(schema)});
  return {};
}

const SchemaRef* SchemaCache::find(const SchemaRef& from) const {
  auto at = std::ranges::find(known_, from, &std::pair<SchemaRef, SchemaRef>::first);
  if (at == known_.end()) at = std::ranges::find_if(known_, [&](const auto& pair) { return same(pair.first, from); });
  return at == known_.end() ? nullptr : &at->second;
}

SchemaRef SchemaCache::keep(const SchemaRef& from, Schema made) {
  if (known_.size() == kMostKnown) known_.erase(known_.begin());
  return known_.emplace_back(from, std::make_shared<const Schema>(std::move(made))).second;
}

}  // namespace dohle::connect
