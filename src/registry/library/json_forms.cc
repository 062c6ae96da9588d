#include "library/json_forms.h"

#include <algorithm>
#include <ranges>
#include <string>
#include <string_view>
#include <vector>

namespace dohle::registry {
namespace {

// The parts of a JSON Schema that may apply to one value.
class Subschemas {
 public:
  explicit Subschemas(std::span<const Json::Member> documents) : documents_(documents) {}

  // Also adds what `schema` refers to or combines.
  void add(const Json* document, const Json* schema) {
    constexpr std::size_t kMaxParts = 1000;
    if (schema == nullptr || parts_.size() >= kMaxParts || std::ranges::count(parts_, schema, &Part::schema) > 0)
      return;
    parts_.push_back({document, schema});
    if (const std::string target = schema->text_of("$ref"); !target.empty()) add_reference(document, target);
    for (const char* keyword : {"allOf", "anyOf", "oneOf"}) {
      for (const Json& item : schema->member(keyword).items()) add(document, &item);
    }
  }

  [[nodiscard]] Json prune(const Json& value) const {
    if (parts_.empty() || (!value.is_array() && !value.is_object())) return value;
    if (value.is_array()) {
      const Subschemas items = below("items");
      return Json::array_of(value.items(), [&](const Json& item) { return items.prune(item); });
    }
    Json out = Json::object();
    for (const auto& [name, member] : value.members()) {
      const Subschemas property = below("properties", &name);
      if (property.parts_.empty()) {
        out.add(name, below("additionalProperties").prune(member));
      } else if (!member.is_null() || lists("required", name) || property.lists("type", "null") ||
                 property.lists("enum", Json())) {
        out.add(name, property.prune(member));
      }
    }
    return out;
  }

 private:
  struct Part {
    const Json* document;
    const Json* schema;
  };

  void add_reference(const Json* document, std::string_view target) {
    const std::string_view name = target.substr(0, target.find('#'));
    if (!name.empty()) {
      const auto found = std::ranges::find(documents_, name, &Json::Member::name);
      document = found == documents_.end() ? nullptr : &found->value;
    }
    const Json* schema = document;
    for (const auto step : std::views::split(target.substr(std::min(name.size() + 1, target.size())), '/')) {
      if (schema != nullptr && !step.empty()) schema = schema->find(std::string_view(step));
    }
    add(document, schema);
  }

  [[nodiscard]] Subschemas below(std::string_view keyword, const std::string* name = nullptr) const {
    Subschemas out(documents_);
    for (const Part& part : parts_) {
      const Json* found = part.schema->find(keyword);
      out.add(part.document, found != nullptr && name != nullptr ? found->find(*name) : found);
    }
    return out;
  }

  [[nodiscard]] bool lists(std::string_view keyword, const Json& wanted) const {
    return std::ranges::any_of(parts_, [&](const Part& part) {
      const Json* found = part.schema->find(keyword);
      return found != nullptr && (*found == wanted || std::ranges::count(found->items(), wanted) > 0);
    });
  }

  std::span<const Json::Member> documents_;
  std::vector<Part> parts_;
};

}  // namespace

Json without_forbidden_nulls(std::span<const Json::Member> documents, const Json& value) {
  Subschemas root(documents);
  root.add(&documents.front().value, &documents.front().value);
  return root.prune(value);
}

}  // namespace dohle::registry
