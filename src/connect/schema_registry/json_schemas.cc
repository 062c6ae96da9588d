#include "schema_registry/json_schemas.h"

#include <algorithm>
#include <array>
#include <map>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include <connect/json_text.h>

#include "schema_registry/json_values.h"
#include "data/record_budget.h"
#include "schema_registry/schema_mapping.h"

namespace dohle::connect {

using registry::json_schema::Kind;
using registry::json_schema::Node;

namespace {

constexpr std::string_view kNamespace = "io.confluent.connect.json";
constexpr std::string_view kEnum = "io.confluent.connect.json.Enum";
constexpr std::string_view kNullSymbol = "<NULL>";

struct TypeWord {
  Type type;
  std::string_view json;
  std::string_view connect;  // what "connect.type" says of it
};
constexpr std::array kTypeWords{
    TypeWord{Type::kInt8, "integer", "int8"},      TypeWord{Type::kInt16, "integer", "int16"},
    TypeWord{Type::kInt32, "integer", "int32"},    TypeWord{Type::kInt64, "integer", "int64"},
    TypeWord{Type::kFloat32, "number", "float32"}, TypeWord{Type::kFloat64, "number", "float64"},
    TypeWord{Type::kBoolean, "boolean", ""},       TypeWord{Type::kString, "string", ""},
    TypeWord{Type::kBytes, "string", "bytes"}};

class ToJsonSchema {
 public:
  explicit ToJsonSchema(const JsonSchemaOptions& options) : options_(options) {}

  // `index` is the field's place: JSON's objects have no order.
  Result<Json> write(const Schema& schema, std::optional<std::size_t> index = {}, bool wraps_optional = true) {
    Json out = Json::object();
    if (schema.type == Type::kStruct && schema.is(kJsonUnion)) {
      DOHLE_TRY(add_union(out, schema));
    } else if (schema.optional && wraps_optional) {
      DOHLE_ASSIGN(Json inner, write(schema, {}, false));
      out.add("oneOf", Json::array({Json::object().add("type", "null"), std::move(inner)}));
    } else {
      DOHLE_TRY(add_type(out, schema));
    }
    if (index) out.add("connect.index", static_cast<std::int64_t>(*index));
    return out;
  }

 private:
  Result<> add_union(Json& to, const Schema& schema) {
    Json parts = Json::array();
    if (schema.optional) parts.add(Json::object().add("type", "null"));
    for (std::size_t at = 0; at < schema.fields.size(); ++at) {
      DOHLE_ASSIGN(Json part, write(*schema.fields[at].schema, at, false));
      parts.add(std::move(part));
    }
    to.add("oneOf", std::move(parts));
    return {};
  }

  Result<> add_type(Json& to, const Schema& schema) {
    const auto word = std::ranges::find(kTypeWords, schema.type, &TypeWord::type);
    const bool is_enum = schema.type == Type::kString && find_schema_parameter(schema, kEnum) != nullptr;
    const bool is_numeric = schema.is(kDecimal) && options_.numeric_decimals;
    if (is_enum) {
      to.add("enum", symbols_of(schema));
    } else if (word != kTypeWords.end()) {
      to.add("type", is_numeric ? "number" : word->json);
    } else {
      const bool is_object = schema.type == Type::kStruct || has_text_keys(schema, kJsonSchemaDialect);
      to.add("type", is_object ? "object" : "array");
    }
    if (schema.name) to.add("title", *schema.name);
    if (schema.doc) to.add("description", *schema.doc);
    if (!schema.default_value.is_null()) {
      std::string text;
      DOHLE_TRY(append_json_value(text, schema, schema.default_value, options_));
      DOHLE_ASSIGN(Json value, dohle::parse_json(text));
      to.add("default", std::move(value));
    }
    if (schema.version) to.add("connect.version", std::int64_t{*schema.version});
    if (word != kTypeWords.end() && !word->connect.empty()) to.add("connect.type", word->connect);
    if (schema.type == Type::kMap) to.add("connect.type", "map");
    Json parameters = Json::object();
    for (const auto& [key, value] : schema.parameters) {
      if (!key.starts_with(kNamespace)) parameters.add(key, value);
    }
    if (!parameters.members().empty()) to.add("connect.parameters", std::move(parameters));
    return add_contents(to, schema);
  }

  static Json symbols_of(const Schema& schema) {
    Json out = Json::array();
    const std::string prefix = std::string(kEnum) + ".";
    for (const auto& [key, value] : schema.parameters) {
      if (!key.starts_with(prefix)) continue;
      const std::string symbol = key.substr(prefix.size());
      out.add(symbol == kNullSymbol ? Json() : Json(symbol));
    }
    return out;
  }

  Result<> add_contents(Json& to, const Schema& schema) {
    if (schema.type < Type::kArray) return {};
    if (schema.type == Type::kStruct) return add_properties(to, schema);
    if (!schema.values || (schema.type == Type::kMap && !schema.keys)) {
      return fail(Errc::kMalformed, "an array or a map has no schema for its contents");
    }
    if (schema.type == Type::kMap && !has_text_keys(schema, kJsonSchemaDialect)) {
      Json properties = Json::object();
      DOHLE_ASSIGN(Json key, write(*schema.keys, 0));
      DOHLE_ASSIGN(Json value, write(*schema.values, 1));
      properties.add("key", std::move(key)).add("value", std::move(value));
      to.add("items", Json::object().add("type", "object").add("properties", std::move(properties)));
      return {};
    }
    DOHLE_ASSIGN(Json inner, write(*schema.values));
    to.add(schema.type == Type::kMap ? "additionalProperties" : "items", std::move(inner));
    return {};
  }

  Result<> add_properties(Json& to, const Schema& schema) {
    Json properties = Json::object();
    for (std::size_t at = 0; at < schema.fields.size(); ++at) {
      const Field& field = schema.fields[at];
      if (!field.schema) return fail(Errc::kMalformed, fmt::format("the field {} has no schema", field.name));
      DOHLE_ASSIGN(Json inner, write(*field.schema, at));
      properties.add(field.name, std::move(inner));
    }
    if (!options_.allows_more) to.add("additionalProperties", false);
    to.add("properties", std::move(properties));
    return {};
  }

  const JsonSchemaOptions& options_;
};

class FromJsonSchema {
 public:
  explicit FromJsonSchema(const JsonSchemaOptions& options) : options_(options) {}

  // Types that are used often are converted once, or a small schema could unfold into a huge one.
  Result<SchemaRef> read(const Node& given, bool optional) {
    const Node& node = registry::json_schema::resolved(given);
    const std::pair place(&node, optional);
    if (const auto known = known_.find(place); known != known_.end()) return known->second;
    if (std::ranges::find(open_, &node) != open_.end() || open_.size() > dohle::kMaxJsonDepth) {
      return fail(Errc::kMalformed, fmt::format("{} \"{}\" contains itself, which Connect's data cannot have here",
                                                registry::json_schema::described(node), node.text_of("title")));
    }
    open_.push_back(&node);
    DOHLE_ASSIGN(Schema out, read_type(node, optional));
    open_.pop_back();
    DOHLE_TRY(RecordBudget::charge_schema(out));
    return known_[place] = std::make_shared<const Schema>(std::move(out));
  }

 private:
  Result<Schema> read_type(const Node& node, bool optional) {
    if (node.kind == Kind::kCombined) return read_combination(node, optional);
    Schema out;
    DOHLE_TRY(read_kind(out, node));
    add_words(out, node);
    out.optional = optional;
    return out;
  }

  static void add_words(Schema& out, const Node& node) {
    if (const std::string title = node.text_of("title"); !title.empty() && !out.name) out.name = title;
    if (const std::string doc = node.text_of("description"); !doc.empty()) out.doc = doc;
    if (const Json* version = node.find("connect.version"); version != nullptr && version->is_integer()) {
      out.version = static_cast<std::int32_t>(std::clamp<std::int64_t>(version->as_integer(), 0, INT32_MAX));
    }
    if (const Json* parameters = node.find("connect.parameters")) {
      for (const Json::Member& one : parameters->members()) {
        out.parameters.emplace_back(one.name, one.value.is_string() ? one.value.as_string() : one.value.dump());
      }
    }
    const Json* standard = node.find("default");
    if (standard == nullptr || standard->is_null()) return;
    // One that makes no sense is as good as none: the data can be read without it.
    const auto json = parse_json(standard->dump(), Fractions::kExact);
    auto value = json ? read_json_value(out, *json) : Result<Value>(std::unexpected(json.error()));
    if (value) out.default_value = std::move(*value);
  }

  Result<> read_kind(Schema& out, const Node& node) {
    const std::string word = node.text_of("connect.type");
    switch (node.kind) {
      case Kind::kBoolean:
        out.type = Type::kBoolean;
        return {};
      case Kind::kNumber: {
        out.type = node.number->is_integer ? Type::kInt64 : Type::kFloat64;
        const auto known = std::ranges::find(kTypeWords, word, &TypeWord::connect);
        if (!word.empty() && known != kTypeWords.end()) out.type = known->type;
        return {};
      }
      case Kind::kString:
        out.type = word == "bytes" ? Type::kBytes : Type::kString;
        return {};
      case Kind::kEnum:
      case Kind::kConst:
        read_enum(out, node);
        return {};
      case Kind::kArray:
        return read_array(out, node, word == "map");
      case Kind::kObject:
        return word == "map" ? read_map(out, node) : read_struct(out, {&node});
      default:
        return fail(Errc::kMalformed,
                    fmt::format("Connect has no type for a schema that is {}", registry::json_schema::described(node)));
    }
  }

  static void read_enum(Schema& out, const Node& node) {
    out.type = Type::kString;
    out.parameters.emplace_back(kEnum, "");
    const auto add = [&](const Json& value) {
      const std::string symbol = value.is_null()     ? std::string(kNullSymbol)
                                 : value.is_string() ? value.as_string()
                                                     : value.dump();
      out.parameters.emplace_back(fmt::format("{}.{}", kEnum, symbol), symbol);
    };
    if (node.kind == Kind::kConst) return add(*node.values);
    for (const Json& value : node.values->items()) add(value);
  }

  Result<> read_array(Schema& out, const Node& node, bool is_map) {
    if (node.array->all_items == nullptr)
      return fail(Errc::kMalformed, "an array has no \"items\"");
    const Node& items = registry::json_schema::resolved(*node.array->all_items);
    if (is_map && items.kind == Kind::kObject) {
      const auto& entry = items.object->by_name;
      if (!entry.contains("key") || !entry.contains("value"))
        return fail(Errc::kMalformed, "a map's entries have no key and value");
      out.type = Type::kMap;
      DOHLE_ASSIGN(out.keys, read(*entry.at("key"), false));
      DOHLE_ASSIGN(out.values, read(*entry.at("value"), false));
      return {};
    }
    out.type = Type::kArray;
    DOHLE_ASSIGN(out.values, read(items, false));
    return {};
  }

  Result<> read_map(Schema& out, const Node& node) {
    out.type = Type::kMap;
    out.keys = schema_of(Type::kString);
    if (node.object->more_properties == nullptr) {
      return fail(Errc::kMalformed, "a map has no \"additionalProperties\"");
    }
    DOHLE_ASSIGN(out.values, read(*node.object->more_properties, false));
    return {};
  }

  // Of all these objects together.
  Result<> read_struct(Schema& out, const std::vector<const Node*>& objects) {
    out.type = Type::kStruct;
    std::multimap<std::int64_t, Field> fields;  // by connect.index, or else by position
    for (const Node* object : objects) {
      for (const auto& [name, property] : object->object->properties) {
        if (std::ranges::any_of(fields, [&](const auto& field) { return field.second.name == name; })) continue;
        const bool optional = options_.optional_unless_required && !object->object->required.contains(name);
        auto type = read(*property, optional);
        if (!type) return fail(type.error().code, fmt::format("{}: {}", name, type.error().message));
        const Json* index = property->find("connect.index");
        const bool has_index = index != nullptr && index->is_integer();
        fields.emplace(has_index ? index->as_integer() : std::ssize(fields), Field{name, std::move(*type)});
      }
    }
    out.fields = map_values(fields);
    return {};
  }

  Result<Schema> read_combination(const Node& node, bool optional) {
    if (node.criterion == Node::Criterion::kAll) return read_all_of(node, optional);
    std::vector<const Node*> parts;
    for (const Node* part : node.parts) {
      if (registry::json_schema::resolved(*part).kind != Kind::kNull) parts.push_back(part);
    }
    const bool has_null = parts.size() < node.parts.size();
    if (parts.size() == 1 && (has_null || options_.flattens_singletons)) {
      DOHLE_ASSIGN(const SchemaRef only, read(*parts.front(), has_null || optional));
      return *only;
    }
    Schema out{.type = Type::kStruct, .name = std::string(kJsonUnion)};
    for (std::size_t at = 0; at < parts.size(); ++at) {
      DOHLE_ASSIGN(SchemaRef type, read(*parts[at], true));
      out.fields.push_back({fmt::format("{}.field.{}", kJsonUnion, at), std::move(type)});
    }
    add_words(out, node);
    out.optional = has_null || optional;
    return out;
  }

  // Objects become one; of anything else, the part that says most.
  Result<Schema> read_all_of(const Node& node, bool optional) {
    std::vector<const Node*> objects;
    std::vector<const Node*> seen;
    collect(node, objects, seen);
    if (!objects.empty()) {
      Schema out{.optional = optional};
      DOHLE_TRY(read_struct(out, objects));
      return out;
    }
    const auto part = [&](Kind kind) -> const Node* {
      const auto at = std::ranges::find_if(
          node.parts, [&](const Node* one) { return registry::json_schema::resolved(*one).kind == kind; });
      return at == node.parts.end() ? nullptr : *at;
    };
    const Node* text = part(Kind::kString);
    const Node* values = text != nullptr ? part(Kind::kEnum) : nullptr;
    for (const Node* one :
         {part(Kind::kCombined), values, text, part(Kind::kNumber), part(Kind::kBoolean), part(Kind::kArray)}) {
      if (one == nullptr) continue;
      DOHLE_ASSIGN(const SchemaRef out, read(*one, optional));
      return *out;
    }
    return fail(Errc::kMalformed, "Connect has no type for a schema that is allOf of several schemas");
  }

  static void collect(const Node& given, std::vector<const Node*>& objects, std::vector<const Node*>& seen) {
    const Node& node = registry::json_schema::resolved(given);
    if (std::ranges::find(seen, &node) != seen.end()) return;
    seen.push_back(&node);
    if (node.kind == Kind::kObject && !node.object->properties.empty()) objects.push_back(&node);
    if (node.kind != Kind::kCombined || node.criterion != Node::Criterion::kAll) return;
    for (const Node* part : node.parts) collect(*part, objects, seen);
  }

  const JsonSchemaOptions& options_;
  std::map<std::pair<const Node*, bool>, SchemaRef> known_;
  std::vector<const Node*> open_;
};

}  // namespace

Result<std::string> to_json_schema(const Schema& schema, const JsonSchemaOptions& options) {
  DOHLE_ASSIGN(const Json json, ToJsonSchema(options).write(schema));
  return json.dump();
}

Result<SchemaRef> from_json_schema(const Node& schema, std::int32_t version, const JsonSchemaOptions& options) {
  DOHLE_ASSIGN(const SchemaRef out, FromJsonSchema(options).read(schema, false));
  if (version == 0 || out->version) return out;
  Schema versioned = *out;
  versioned.version = version;
  return std::make_shared<const Schema>(std::move(versioned));
}

}  // namespace dohle::connect
