// The settings of topics, brokers and groups.
#include <algorithm>
#include <array>
#include <utility>

#include <fmt/format.h>

#include "api/api.h"
#include "api/json_fields.h"
#include "api/masks.h"
#include "core/config_changes.h"

namespace dohle::console {
namespace {

// DescribeConfigs' sources and types, by their numbers.
constexpr std::array<std::string_view, 9> kSources{"unknown", "topic",  "broker",         "cluster", "file",
                                                   "default", "logger", "client_metrics", "group"};
constexpr std::array<std::string_view, 10> kTypes{"unknown", "boolean", "string", "int",   "short",
                                                  "long",    "double",  "list",   "class", "password"};

struct Target {
  ConfigScope type;
  std::string_view parameter;  // of the path; empty for the defaults of all brokers

  [[nodiscard]] std::string name(const Call& call) const {
    return parameter.empty() ? "" : call.parameter(std::string(parameter));
  }
};

template <std::size_t kSize>
std::string_view name_of(const std::array<std::string_view, kSize>& names, std::int8_t number) {
  return number > 0 && number < std::ssize(names) ? names.begin()[number] : names.front();
}

Json text_or_null(const std::optional<Text>& text) { return text ? Json(text->get()) : Json(); }

Json config_json(const auto& config) {
  Json synonyms = Json::array();
  for (const auto& synonym : config.synonyms) {
    synonyms.add(object({{"name", synonym.name.get()},
                         {"value", text_or_null(synonym.value)},
                         {"source", name_of(kSources, synonym.source)}}));
  }
  return object({{"name", config.name.get()},
                 {"value", text_or_null(config.value)},
                 {"source", name_of(kSources, config.config_source)},
                 {"type", name_of(kTypes, config.config_type)},
                 {"readOnly", config.read_only},
                 {"sensitive", config.is_sensitive},
                 {"documentation", text_or_null(config.documentation)},
                 {"synonyms", std::move(synonyms)}});
}

Reply get_configs(Call& call, Target target) {
  protocol::DescribeConfigsRequest request;
  request.include_synonyms = true;
  request.include_documentation = true;
  add_resource(request, target.type, target.name(call));
  DOHLE_CO_ASSIGN(const auto replies, co_await call.admin().describe_configs(std::move(request)));
  std::vector<Json> configs;
  for (const auto& reply : replies) {
    for (const auto& result : reply->results) {
      DOHLE_CO_TRY(check_error(result.error_code, result.error_message));
      for (const auto& config : result.configs) configs.push_back(config_json(config));
    }
  }
  std::ranges::sort(configs, {}, [](const Json& config) { return config.text_of("name"); });
  co_return object({{"configs", Json::array(std::move(configs))}});
}

Reply change_configs(Call& call, Target target) {
  const Json* configs = call.body.find("configs");
  if (configs == nullptr || configs->members().empty()) co_return bad_request("configs must be an object of settings.");
  protocol::IncrementalAlterConfigsRequest request;
  for (const auto& [key, value] : configs->members()) {
    if ((!value.is_null() && !value.is_string()) || std::max(key.size(), value.as_string().size()) > INT16_MAX) {
      co_return bad_request("Each setting must be a string of at most 32,767 bytes, or null for its default.");
    }
    if (value.is_string()) DOHLE_CO_TRY(reject_mask(key, value.as_string()));
    add_updates(request, target.type, target.name(call),
                {{key, value.is_null() ? std::nullopt : std::optional(value.as_string())}});
    // Only brokers have settings that are secret.
    const bool is_logged = target.type != ConfigScope::kBroker || value.is_null();
    call.details += fmt::format("{}={} ", key, is_logged ? value.dump() : "...");
  }
  DOHLE_CO_TRY(co_await alter_configs(call.admin(), std::move(request)));
  co_return Json::object();
}

}  // namespace

void add_config_routes(Api& api) {
  const std::array<std::pair<const char*, Target>, 4> routes{
      {{"/topics/{topic}/configs", {ConfigScope::kTopic, "topic"}},
       {"/brokers/{broker}/configs", {ConfigScope::kBroker, "broker"}},
       {"/broker-defaults/configs", {ConfigScope::kBroker, ""}},
       {"/groups/{group}/configs", {ConfigScope::kGroup, "group"}}}};
  for (const auto& [path, target] : routes) {
    api.add("GET", path, Effect::kReads, [target](Call& call) { return get_configs(call, target); });
    api.add(
        "PATCH", path, Effect::kChanges, [target](Call& call) { return change_configs(call, target); },
        R"({"configs":{}})");
  }
}

}  // namespace dohle::console
