#include <formats/schema_tags.h>

#include <algorithm>
#include <utility>

#include <base/json.h>
#include <fmt/format.h>
#include <formats/avro/avro_schema.h>
#include <formats/protobuf/protobuf_schema.h>
#include <google/protobuf/descriptor.h>

namespace dohle::registry {
namespace {

constexpr const char* kTagsProperty = "confluent:tags";

// A copy of an object whose members are replaced by `change(name, value)`.
template <typename Change>
Json map_members(const Json& object, Change change) {
  if (!object.is_object()) return object;
  Json out = Json::object();
  for (const Json::Member& member : object.members()) out.add(member.name, change(member.name, member.value));
  return out;
}

template <typename Change>
Json map_items(const Json& array, Change change) {
  if (!array.is_array()) return array;
  Json out = Json::array();
  for (const Json& item : array.items()) out.add(change(out.items().size(), item));
  return out;
}

Json visit_entity(const Json& object, const SchemaEntity& entity, const TagVisitor& visit) {
  if (!object.is_object()) return object;
  std::vector<std::string> before;
  for (const Json& tag : object.member(kTagsProperty).items()) before.push_back(tag.as_string());
  std::vector<std::string> after = before;
  visit(entity, after);
  if (after == before) return object;
  Json out = Json::object();
  for (const Json::Member& member : object.members()) {
    if (member.name != kTagsProperty) out.add(member.name, member.value);
  }
  if (!after.empty()) out.add(kTagsProperty, Json::array({after.begin(), after.end()}));
  return out;
}

// `type` is in canonical form: a name never contains its namespace.
Json visit_avro(const Json& type, const std::string& outer_space, const TagVisitor& visit) {
  if (type.is_array()) {
    return map_items(type, [&](std::size_t, const Json& branch) { return visit_avro(branch, outer_space, visit); });
  }
  const std::string kind = type.text_of("type");
  if (kind != "record" && kind != "error") {
    return map_members(type, [&](const std::string& name, const Json& value) {
      return name == "items" || name == "values" ? visit_avro(value, outer_space, visit) : value;
    });
  }
  const std::string space = type.text_of("namespace", outer_space);
  const std::string path = space.empty() ? type.text_of("name") : space + "." + type.text_of("name");
  const auto visit_field = [&](std::size_t, const Json& field) {
    return map_members(visit_entity(field, {path + "." + field.text_of("name"), true}, visit),
                       [&](const std::string& name, const Json& value) {
                         return name == "type" ? visit_avro(value, space, visit) : value;
                       });
  };
  return map_members(visit_entity(type, {path, false}, visit), [&](const std::string& name, const Json& value) {
    return name == "fields" ? map_items(value, visit_field) : value;
  });
}

// `scope` is empty or ends with a dot. The tags of a property belong to the field, even where it is an object.
Json visit_json_schema(const Json& schema, const std::string& scope, bool is_property, const TagVisitor& visit) {
  const bool is_object = schema.text_of("type") == "object" || schema.find("properties") != nullptr;
  const std::string path = scope + "object";
  const auto inner = [&](const Json& value, const std::string& at) {
    return visit_json_schema(value, at + ".", false, visit);
  };
  const auto visit_keyword = [&](const std::string& keyword, const Json& value) {
    if (keyword == "properties") {
      return map_members(value, [&](const std::string& name, const Json& property) {
        const std::string field = fmt::format("{}.{}", path, name);
        return visit_json_schema(visit_entity(property, {field, true}, visit), field + ".", true, visit);
      });
    }
    if (keyword == "definitions" || keyword == "$defs") {
      return map_members(value, [&](const std::string& name, const Json& definition) {
        return inner(definition, fmt::format("{}{}.{}", is_object ? path + "." : scope, keyword, name));
      });
    }
    if (keyword == "allOf" || keyword == "anyOf" || keyword == "oneOf") {
      return map_items(value, [&](std::size_t at, const Json& branch) {
        return inner(branch, fmt::format("{}{}of.{}", scope, keyword.substr(0, 3), at));
      });
    }
    if (keyword == "if" || keyword == "then" || keyword == "else") {
      return inner(value, fmt::format("{}conditional.{}", scope, keyword));
    }
    if (keyword == "items") return inner(value, scope + "array");
    return keyword == "not" ? inner(value, scope + "not") : value;
  };
  return map_members(is_object && !is_property ? visit_entity(schema, {path, false}, visit) : schema, visit_keyword);
}

// Returns the text with the tags that `visit` leaves.
Result<std::string> visit_tags(const ParsedSchema& schema, const TagVisitor& visit) {
  if (schema.type() == "PROTOBUF") return static_cast<const ProtobufSchema&>(schema).visit_tags(visit);
  DOHLE_ASSIGN(const Json json, parse_json(schema.text(false)));
  return (schema.type() == "AVRO" ? visit_avro(json, "", visit) : visit_json_schema(json, "", false, visit)).dump();
}

// A path may begin with a dot, and in Avro it may omit the namespace.
bool names_entity(const SchemaEntity& wanted, const SchemaEntity& entity, bool is_avro) {
  if (wanted.is_field != entity.is_field) return false;
  const std::string_view path = std::string_view(wanted.path).substr(wanted.path.starts_with('.') ? 1 : 0);
  if (path == entity.path) return true;
  const bool is_short = std::ranges::count(path, '.') == (wanted.is_field ? 1 : 0);
  return is_avro && is_short && entity.path.ends_with(fmt::format(".{}", path));
}

}  // namespace

std::vector<EntityTags> inline_tags(const ParsedSchema& schema) {
  std::vector<EntityTags> out;
  static_cast<void>(visit_tags(schema, [&](const SchemaEntity& entity, std::vector<std::string>& tags) {
    if (!tags.empty()) out.push_back({entity, tags});
  }));
  return out;
}

Result<std::string> with_tags(const ParsedSchema& schema, const std::vector<EntityTags>& to_add,
                              const std::vector<EntityTags>& to_remove) {
  std::vector<std::pair<const EntityTags*, bool>> pending;  // a change, and whether it adds
  pending.reserve(to_add.size() + to_remove.size());
  for (const EntityTags& one : to_add) pending.emplace_back(&one, true);
  for (const EntityTags& one : to_remove) pending.emplace_back(&one, false);
  const auto apply = [&](const SchemaEntity& entity, std::vector<std::string>& tags) {
    for (auto& [change, adds] : pending) {
      if (change == nullptr || !names_entity(change->entity, entity, schema.type() == "AVRO")) continue;
      for (const std::string& tag : std::exchange(change, nullptr)->tags) {
        if (!adds) std::erase(tags, tag);
        if (adds && std::ranges::find(tags, tag) == tags.end()) tags.push_back(tag);
      }
    }
  };
  DOHLE_ASSIGN(std::string text, visit_tags(schema, apply));
  for (const auto& [change, adds] : pending) {
    if (change == nullptr) continue;
    return fail(Errc::kMalformed, fmt::format("it has no {} '{}'", change->entity.is_field ? "field" : "record",
                                              change->entity.path.substr(0, 200)));
  }
  return text;
}

std::set<std::string> top_level_fields(const ParsedSchema& schema) {
  std::set<std::string> out;
  if (schema.type() == "AVRO") {
    for (const avro::Field& field : avro_root(schema).fields) {
      out.insert(field.name);
    }
  } else if (schema.type() == "PROTOBUF") {
    const google::protobuf::FileDescriptor& file = static_cast<const ProtobufSchema&>(schema).file();
    for (int message = 0; message < file.message_type_count(); ++message) {
      const google::protobuf::Descriptor& type = *file.message_type(message);
      for (int at = 0; at < type.field_count(); ++at) out.insert(type.field(at)->name());
    }
  } else if (const auto json = parse_json(schema.text(false)); json && json->find("properties") != nullptr) {
    for (const Json::Member& property : json->find("properties")->members()) out.insert(property.name);
  }
  return out;
}

}  // namespace dohle::registry
