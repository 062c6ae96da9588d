#include <security/connector_uses.h>

#include <algorithm>
#include <array>
#include <string_view>
#include <utility>

#include <base/property_lists.h>

namespace dohle::security {
namespace {

struct NamingSetting {
  std::string_view key;
  std::string_view type;
  Role role;
  ResourceUse::Scope scope = ResourceUse::Scope::kName;
};

constexpr auto kNamingSettings = std::to_array<NamingSetting>({
    {"topics", kTopicType, Role::kViewer},
    {"topics.regex", kTopicType, Role::kViewer},
    {"topic", kTopicType, Role::kOperator},
    {"kafka.topic", kTopicType, Role::kOperator},
    {"topic.prefix", kTopicType, Role::kOperator, ResourceUse::Scope::kPrefix},
    {"errors.deadletterqueue.topic.name", kTopicType, Role::kOperator},
    {"schema.history.internal.kafka.topic", kTopicType, Role::kOperator},
    {"consumer.override.group.id", kGroupType, Role::kOperator},
});

// A plugin's secret can have any name, so only harmless kinds of settings are shown.
bool is_harmless_setting(std::string_view key, std::string_view value) {
  constexpr auto kLastWords = std::to_array<std::string_view>(
      {"bytes", "class", "converter", "file", "format", "hostname", "list", "max", "mode", "ms", "port", "predicates",
       "size", "tolerance", "transforms", "type", "user", "username"});
  return key == "name" || value == "true" || value == "false" ||
         std::ranges::count(kLastWords, key.substr(key.rfind('.') + 1)) > 0 ||
         std::ranges::count(kNamingSettings, key, &NamingSetting::key) > 0;
}

}  // namespace

ResourceUses connector_uses(const std::string& name, const PropertyMap& settings, const Json* stored) {
  Json details = Json::object({{"name", name}});
  if (settings.contains("connector.class")) details.add("connector.class", setting_text(settings, "connector.class"));
  if (stored != nullptr) {
    Json configs = Json::array();
    for (const auto& [key, value] : stored->members()) {
      const bool is_shown = is_harmless_setting(key, value.as_string());
      configs.add(Json::object({{"name", key}, {"value", is_shown ? value : Json("[hidden]")}}));
    }
    details.add("configs", std::move(configs));
  }
  ResourceUses uses{{.type = kConnectorType, .name = name, .role = Role::kAdministrator, .details = details}};
  for (const auto& [key, type, role, scope] : kNamingSettings) {
    for (std::string& item : list_items(setting_text(settings, key))) {
      // An expression, or a variable of a config provider, may stand for any name.
      const bool is_open = key == "topics.regex" || item.contains("${");
      uses.push_back({type, is_open ? "" : std::move(item), role, is_open ? ResourceUse::Scope::kPrefix : scope});
    }
  }
  return uses;
}

}  // namespace dohle::security
