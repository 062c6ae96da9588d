#include "rest/java_requests.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include <base/log.h>
#include <base/property_lists.h>
#include <connect/plugins.h>

#include "java/java_host.h"
#include "java/record_codec.h"
#include "rest/rest_face.h"
#include "runtime/java_connectors.h"

namespace dohle::connect {
namespace {

Reply java_reply(Result<Value> result) {
  if (result) return {.body = std::move(*result)};
  const bool is_rejected = result.error().code == Errc::kInvalidConfig;
  return refusal(is_rejected ? 400 : 500, result.error().message);
}

Reply no_java_plugin(const std::string& name, const Error& why) {
  if (why.code != Errc::kNotFound) return refusal(503, fmt::format("Cannot look for {}. {}", name, why.message));
  return refusal(404, fmt::format("There is no plug-in {}. {}", name, why.message));
}

Result<Value> call_with_config(std::string_view method, const PropertyMap& config, const ResolvedConfig& resolved,
                               const Value& offsets = {}) {
  DOHLE_ASSIGN(const PropertyMap settings, java_settings(config, resolved));
  DOHLE_TRY(java_host().find(setting_text(settings, "connector.class"), "connector"));
  auto result = java_host().call(method, object({{"config", settings_to_json(settings)}, {"offsets", offsets}}));
  if (!result) result.error().message = resolved.concealed(result.error().message);
  return result;
}

// Java returns the values that it was given, which include resolved secrets.
Value concealed_config_value(const Value& value, const PropertyMap& config, const ResolvedConfig& resolved) {
  if (value.is_null()) return {};
  Value::List errors;
  for (const Value& error : json_items(json_member(value, "errors"))) {
    errors.emplace_back(resolved.concealed(to_text(SchemaAndValue{{}, error})));
  }
  const auto given = config.find(value.text_at("name"));
  const bool is_safe = given == config.end() || value.text_at("value") == kHidden;
  return object(
      {{"name", json_member(value, "name")},
       {"value", is_safe ? json_member(value, "value") : Value(shown(keys_of(config), given->first, given->second))},
       {"recommended_values", json_member(value, "recommended_values")},
       {"errors", std::move(errors)},
       {"visible", json_member(value, "visible")}});
}

Result<Value> validate_in_jvm(const PropertyMap& config, const ConfigLookup& look_up) {
  const ResolvedConfig resolved(config, look_up);
  const ConfigErrors errors = check(task_keys(), resolved.values());
  if (!errors.empty()) return fail(Errc::kInvalidConfig, resolved.concealed(errors.front().why));
  DOHLE_ASSIGN(const Value result, call_with_config("validate", config, resolved));
  const PropertyMap visible = shown(java_password_keys(config), config);
  Value::List configs;
  for (const Value& info : json_items(json_member(result, "configs"))) {
    configs.push_back(object({{"definition", json_member(info, "definition")},
                              {"value", concealed_config_value(json_member(info, "value"), visible, resolved)}}));
  }
  return object({{"name", json_member(result, "name")},
                 {"error_count", json_member(result, "error_count")},
                 {"groups", json_member(result, "groups")},
                 {"configs", std::move(configs)}});
}

}  // namespace

const ConfigKeys& java_password_keys(const PropertyMap& config) {
  static const ConfigKeys kNone;
  const auto found = java_host().find(setting_text(config, "connector.class"), "connector");
  return found ? (*found)->passwords : kNone;
}

void append_java_plugins(Value::List& plugins, bool connectors_only) {
  const auto classes = java_host().classes();
  if (!classes) return log::warn("connect", "Cannot list the jars of plugin.path: {}", classes.error().message);
  const Value::List built_in = plugins;
  for (const JavaClass& one : **classes) {
    if (connectors_only && one.type != "source" && one.type != "sink") continue;
    if (std::ranges::any_of(built_in, [&](const Value& other) { return other.text_at("class") == one.name; })) continue;
    plugins.push_back(object({{"class", one.name}, {"type", one.type}, {"version", one.version}}));
  }
}

Reply java_plugin_keys(const std::string& name) {
  const auto found = java_host().find(name, "");
  if (!found) return no_java_plugin(name, found.error());
  return java_reply(java_host().call("plugin_config", (*found)->name));
}

Reply java_validation(const std::string& name, PropertyMap config, const ConfigLookup& look_up) {
  const auto found = java_host().find(name, "connector");
  if (!found) return no_java_plugin(name, found.error());
  const std::string& named = config.try_emplace("connector.class", name).first->second;
  if (java_host().find(named, "connector").value_or(nullptr) != *found) {
    return refusal(400, fmt::format("connector.class is '{}', and the request is about {}", named, name));
  }
  return java_reply(validate_in_jvm(config, look_up));
}

ConfigErrors check_java_connector(const PropertyMap& config, const ConfigLookup& look_up) {
  const auto result = validate_in_jvm(config, look_up);
  if (!result) {
    const char* hint =
        result.error().code == Errc::kNotFound ? "; GET /connector-plugins lists the available classes" : "";
    return {{"connector.class", result.error().message + hint}};
  }
  ConfigErrors out;
  for (const Value& info : json_items(json_member(*result, "configs"))) {
    const Value& value = json_member(info, "value");
    const std::string key(value.text_at("name"));
    for (const Value& error : json_items(json_member(value, "errors"))) {
      out.push_back({key, key + ": " + to_text(SchemaAndValue{{}, error})});
    }
  }
  return out;
}

Reply list_java_offsets(const PropertyMap& config, const ConfigLookup& look_up) {
  return java_reply(call_with_config("list_offsets", config, ResolvedConfig(config, look_up)));
}

Reply modify_java_offsets(const PropertyMap& config, const ConfigLookup& look_up, const Value& body) {
  return java_reply(call_with_config("modify_offsets", config, ResolvedConfig(config, look_up), body));
}

}  // namespace dohle::connect
