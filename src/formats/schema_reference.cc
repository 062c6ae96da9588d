#include <formats/schema_reference.h>

#include <utility>

namespace dohle::registry {

std::optional<std::vector<SchemaReference>> read_references(const Json& json) {
  std::vector<SchemaReference> out;
  const Json* references = json.find("references");
  if (references == nullptr || references->is_null()) return out;
  if (!references->is_array()) return std::nullopt;
  for (const Json& item : references->items()) {
    const Json* given = item.find("version");
    Json number = given == nullptr || given->is_null() || *given == Json("latest") ? Json(-1) : *given;
    if (number.is_string()) number = parse_json(number.as_string()).value_or(Json());
    const std::int64_t version = number.as_integer();
    if (!item.is_object() || !number.is_integer() || !std::in_range<std::int32_t>(version)) return std::nullopt;
    out.push_back({item.text_of("name"), item.text_of("subject"), static_cast<std::int32_t>(version)});
  }
  return out;
}

Json to_json(const std::vector<SchemaReference>& references) {
  return Json::array_of(references, [](const SchemaReference& one) {
    return Json::object({{"name", one.name}, {"subject", one.subject}, {"version", one.version}});
  });
}

}  // namespace dohle::registry
