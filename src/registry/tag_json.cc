#include "tag_json.h"

#include <algorithm>

#include <base/ascii.h>
#include <fmt/format.h>

namespace dohle::registry {

Checked<std::vector<EntityTags>> read_tags(const Json& request, std::string_view member) {
  std::vector<EntityTags> out;
  const Json* list = request.find(member);
  if (list == nullptr || list->is_null()) return out;
  const auto invalid = [&] {
    return refuse(kInvalidSchema,
                  fmt::format("\"{}\" must be a list of objects with tags and a schemaEntity, whose entityType is "
                              "sr_record or sr_field",
                              member));
  };
  if (!list->is_array()) return invalid();
  for (const Json& item : list->items()) {
    const Json* entity = item.find("schemaEntity");
    const Json* tags = item.find("tags");
    if (entity == nullptr || tags == nullptr || !tags->is_array()) return invalid();
    const std::string type = ascii_lower(entity->text_of("entityType"));
    if (type != "sr_record" && type != "sr_field") return invalid();
    EntityTags& one = out.emplace_back(EntityTags{{entity->text_of("entityPath"), type == "sr_field"}, {}});
    for (const Json& tag : tags->items()) {
      if (!tag.is_string()) return invalid();
      one.tags.push_back(tag.as_string());
    }
  }
  return out;
}

Json find_tags(const ParsedSchema& schema, const std::vector<std::string>& wanted) {
  const bool wants_all = std::ranges::find(wanted, "*") != wanted.end();
  Json out = Json::array();
  for (const EntityTags& one : inline_tags(schema)) {
    if (!wants_all && std::ranges::find_first_of(one.tags, wanted) == one.tags.end()) continue;
    Json entity = Json::object();
    entity.add("entityPath", one.entity.path).add("entityType", one.entity.is_field ? "sr_field" : "sr_record");
    out.add(Json::object().add("schemaEntity", entity).add("tags", Json::array({one.tags.begin(), one.tags.end()})));
  }
  return out;
}

}  // namespace dohle::registry
