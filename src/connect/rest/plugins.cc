#include <algorithm>

#include <fmt/format.h>

#include <connect/plugins.h>

#include "config/resolved_config.h"
#include "plugins/converter_plugins.h"
#include "plugins/transform_chain.h"
#include "plugins/validation.h"
#include "rest/java_requests.h"
#include "rest/rest_face.h"
#include "runtime/jar_fallback.h"

namespace dohle::connect {
namespace {

std::string_view type_name(KeyType type) {
  constexpr std::string_view kNames[] = {"STRING", "INT", "LONG", "BOOLEAN", "LIST", "PASSWORD", "CLASS", "DOUBLE"};
  return kNames[static_cast<std::size_t>(type)];
}

// Null where it is nothing.
Value default_of(const ConfigKey& key) { return key.otherwise.value_or("").empty() ? Value() : Value(*key.otherwise); }

Value definition(const ConfigKey& key, std::string_view name, std::size_t order) {
  return object({{"name", name},
                 {"type", type_name(key.type)},
                 {"required", !key.otherwise},
                 {"default_value", default_of(key)},
                 {"importance", key.otherwise ? "MEDIUM" : "HIGH"},
                 {"documentation", key.about},
                 {"group", Value()},
                 {"order_in_group", order},
                 {"width", "NONE"},
                 {"display_name", name},
                 {"dependents", Value::List()}});
}

// Each key with its value and what is wrong with it. `worker` has the converters of connectors without their own.
Value validation(const std::string& called, const Plugin& plugin, PropertyMap config, const PropertyMap& worker,
                 const ConfigErrors& errors) {
  for (const char* key : {"key.converter", "value.converter", "header.converter"}) {
    if (const auto at = worker.find(key); at != worker.end()) config.insert(*at);
  }
  std::vector<TransformKey> keys;
  for (const ConfigKey& key : all_keys(plugin)) keys.push_back({std::string(key.name), key});
  std::ranges::move(transform_keys(config), std::back_inserter(keys));
  // An error may concern a setting that the plug-in does not define.
  for (const ConfigError& error : errors) {
    if (std::ranges::find(keys, error.key, &TransformKey::name) != keys.end()) continue;
    keys.push_back({error.key, {.name = error.key, .otherwise = "", .about = ""}});
  }
  Value::List configs;
  for (const auto& [name, key] : keys) {
    Value::List wrong;
    for (const ConfigError& error : errors) {
      if (error.key == name) wrong.emplace_back(error.why);
    }
    const auto at = config.find(name);
    const Value value = at == config.end() ? default_of(key) : Value(shown(all_keys(plugin), name, at->second));
    configs.emplace_back(
        object({{"definition", definition(key, name, configs.size() + 1)},
                {"value", object({{"name", name},
                                  {"value", value},
                                  {"recommended_values", Value::List(key.allowed.begin(), key.allowed.end())},
                                  {"errors", std::move(wrong)},
                                  {"visible", true}})}}));
  }
  return object(
      {{"name", called}, {"error_count", errors.size()}, {"groups", Value::List()}, {"configs", std::move(configs)}});
}

}  // namespace

Reply RestFace::root(const http::Request& /*request*/) {
  std::string cluster;
  if (auto client = admin()) {
    const auto described = client->describe_cluster().get();
    if (described) cluster = described->cluster_id;
  }
  return {.body = object({{"version", kVersion}, {"commit", "dohle"}, {"kafka_cluster_id", cluster}})};
}

Reply RestFace::list_plugins(const http::Request& request) {
  Value::List out;
  const auto add = [&](std::string_view name, std::string_view type) {
    out.emplace_back(object({{"class", name}, {"type", type}, {"version", kVersion}}));
  };
  for (const Plugin& plugin : plugins()) {
    if (allows(plugin)) add(plugin.class_name, plugin.is_source ? "source" : "sink");
  }
  if (request.find_query("connectorsOnly") == "false") {
    for (const std::string_view name : converter_classes()) add(name, "converter");
    for (const std::string_view name : converter_classes()) add(name, "header_converter");
    add(kSimpleHeaderConverter, "header_converter");
    for (const PredicatePlugin& plugin : predicate_plugins()) add(plugin.class_name, "predicate");
    for (const TransformPlugin& plugin : transform_plugins()) add(plugin.class_name, "transformation");
  }
  append_java_plugins(out, request.find_query("connectorsOnly") != "false");
  return {.body = std::move(out)};
}

Reply RestFace::plugin_keys(const http::Request& request) {
  const std::string& name = request.parameters.at("plugin");
  std::optional<ConfigKeys> settings = converter_keys(name);
  if (const auto* predicate = find_class(predicate_plugins(), name)) settings = predicate->keys();
  if (const auto* transform = find_class(transform_plugins(), name)) settings = transform->keys();
  if (const Plugin* plugin = find_plugin(name)) {
    if (!allows(*plugin)) return refusal(404, disabled_plugin_text(*plugin));
    settings = plugin->keys();
  }
  if (!settings) return java_plugin_keys(name);
  Value::List out;
  for (const ConfigKey& key : *settings) out.push_back(definition(key, key.name, out.size() + 1));
  return {.body = std::move(out)};
}

Reply RestFace::validate_config(const http::Request& request) {
  const std::string& name = request.parameters.at("plugin");
  const Plugin* plugin = find_plugin(name);
  auto config = properties_in(request);
  if (!config) return refusal(400, "The body cannot be read: " + config.error().message);
  if (const auto limited = check_provider_limits(*config, herder_.options().worker); !limited) {
    return refusal(400, limited.error().message);
  }
  if (const auto restored = restore_for_validation(request, *config); !restored)
    return refusal(400, restored.error().message);
  if (plugin != nullptr) fall_back_to_jar(*plugin, *config, herder_.options().look_up);
  const ConfigErrors inherited = check_inherited_settings(*config, herder_.options().worker);
  if (runs_in_java(*config, plugin)) {
    if (!inherited.empty()) return refusal(400, sentence(inherited));
    return java_validation(name, *config, herder_.options().look_up);
  }
  if (!allows(*plugin)) return refusal(404, disabled_plugin_text(*plugin));
  if (const std::string named = find_or(*config, "connector.class", name); find_plugin(named) != plugin) {
    return refusal(400, fmt::format("connector.class is '{}', and the request is about {}", named, name));
  }
  auto errors = inherited.empty() ? check(*plugin, *config) : inherited;
  if (!errors) return not_validated(errors.error());
  if (!errors->empty()) errors->front().why += jar_advice(*plugin, *config, herder_.options().look_up);
  return {.body = validation(name, *plugin, *config, herder_.options().worker, *errors)};
}

}  // namespace dohle::connect
