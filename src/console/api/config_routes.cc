// The settings of topics, brokers and groups.
#include <algorithm>
#include <array>
#include <functional>
#include <optional>
#include <set>
#include <utility>

#include <apply/cluster_reader.h>
#include <apply/reconcile.h>
#include <base/collections.h>
#include <console/secrets.h>
#include <fmt/format.h>

#include "api/api.h"
#include "api/json_fields.h"
#include "api/request_uses.h"
#include "core/requests.h"

namespace dohle::console {
namespace {

// DescribeConfigs' sources and types, by their numbers.
constexpr std::array<std::string_view, 9> kSources{"unknown", "topic",  "broker",         "cluster", "file",
                                                   "default", "logger", "client_metrics", "group"};
constexpr std::array<std::string_view, 10> kTypes{"unknown", "boolean", "string", "int",   "short",
                                                  "long",    "double",  "list",   "class", "password"};

struct Target {
  ConfigScope type;
  std::string parameter;  // of the path; empty for the defaults of all brokers
};

Json config_json(const auto& config) {
  Json synonyms = Json::array();
  for (const auto& synonym : config.synonyms) {
    synonyms.add(object({{"name", synonym.name.get()},
                         {"value", nullable(synonym.value)},
                         {"source", wire_name(kSources, synonym.source)}}));
  }
  return object({{"name", config.name.get()},
                 {"value", nullable(config.value)},
                 {"source", wire_name(kSources, config.config_source)},
                 {"type", wire_name(kTypes, config.config_type)},
                 {"readOnly", config.read_only},
                 {"sensitive", config.is_sensitive},
                 {"documentation", nullable(config.documentation)},
                 {"synonyms", std::move(synonyms)}});
}

Reply get_configs(const Target& target, Call& call) {
  protocol::DescribeConfigsRequest request;
  request.include_synonyms = true;
  request.include_documentation = true;
  add_resource(request, target.type, find_or(call.request.parameters, target.parameter));
  std::vector<Json> configs;
  const auto add = [&](const auto& /*resource*/, const auto& config) { configs.push_back(config_json(config)); };
  DOHLE_CO_TRY(co_await for_each_config(call.admin(), std::move(request), add));
  std::ranges::sort(configs, {}, [](const Json& config) { return config.text_of("name"); });
  co_return object({{"configs", Json::array(std::move(configs))}});
}

client::Answer<mirror::SettingChanges> read_changes(const Json& body) {
  if (body.member("configs").members().empty()) return bad_request("configs must be an object of settings.");
  mirror::SettingChanges changes;
  for (const auto& [key, value] : body.member("configs").members()) {
    if ((!value.is_null() && !value.is_string()) || std::max(key.size(), value.as_string().size()) > INT16_MAX) {
      return bad_request("Each setting must be a string of at most 32,767 bytes, or null for its default.");
    }
    if (value.is_string()) DOHLE_TRY(reject_mask(key, value.as_string()));
    changes[key] = value.is_null() ? std::nullopt : std::optional(value.as_string());
  }
  return changes;
}

void declare_changes(const mirror::SettingChanges& changes, PropertyMap& set, std::set<std::string>& removed) {
  for (const auto& [key, value] : changes) {
    if (value) set[key] = *value;
    if (!value) removed.insert(key);
  }
}

// The planner knows only the defaults of all brokers, so it gets a broker's own settings in their place.
runtime::Task<client::Answer<>> assess_retention(Call& call, mirror::SettingChanges changes, PropertyMap own,
                                                 std::optional<PropertyMap> broker, apply::Change& change) {
  std::erase_if(changes, [](const auto& entry) { return !entry.first.starts_with("log."); });
  if (changes.empty()) co_return client::Answer<>{};
  apply::DeclaredState declared;
  declare_changes(changes, declared.defaults, declared.edit.emplace().removed_settings[apply::kClusterOwner]);
  DOHLE_CO_ASSIGN(apply::ObservedState observed, co_await apply::observe(call.admin(), declared, {}));
  observed.defaults = std::move(own);
  if (broker) observed.broker = std::move(broker);
  apply::PlanOptions options = plan_options(call);
  for (const auto& [key, value] : changes) options.unlisted_broker_settings.insert(key);
  apply::Plan plan = apply::make_plan(declared, observed, options);
  DOHLE_CO_TRY(plan.outcome());
  co_await apply::measure(call.admin(), observed, plan);
  for (const apply::Change& planned : plan.changes) {
    change.harm = planned.harm;
    change.consequence = planned.consequence;
  }
  co_return client::Answer<>{};
}

// For the settings that files cannot declare: those of a broker, a group or a topic of the brokers, and secrets.
PreviewTask preview_undeclared(const Target& target, Call& call) {
  DOHLE_CO_ASSIGN(const auto changes, read_changes(call.body));
  const std::string name = find_or(call.request.parameters, target.parameter);
  const std::string source = name.empty() ? apply::kClusterOwner : target.parameter;
  DOHLE_CO_ASSIGN(const Body described, co_await get_configs(target, call));
  const Json listed = parse_json(described.text).value();
  PropertyMap own;
  PropertyMap effective;
  std::set<std::string> readable;
  for (const Json& config : listed.member("configs").items()) {
    const std::string key = config.text_of("name");
    const bool is_sensitive = flag(config, "sensitive");
    if (!is_sensitive) readable.insert(key);
    if (has(config, "value")) effective[key] = config.text_of("value");
    if (config.text_of("source") == source)
      own[key] = is_sensitive ? std::string(kHiddenSecret) : config.text_of("value");
  }
  apply::Change change{.owner = name.empty() ? source : fmt::format("{}:{}", source, name), .text = "change settings"};
  for (const auto& [key, value] : changes) {
    const auto before = own.contains(key) ? std::optional(own.at(key)) : std::nullopt;
    // A setting of a broker that is not listed may be the secret of a plug-in.
    const bool is_hidden = value && target.type == ConfigScope::kBroker && !readable.contains(key) &&
                           !is_public_broker_setting(key, *value);
    if (before != value) change.values.push_back({key, before, is_hidden ? std::string(kHiddenSecret) : value});
  }
  if (change.values.empty()) co_return Preview{};
  if (target.type == ConfigScope::kTopic) change.harm = "the brokers keep their state in this topic";
  if (target.type == ConfigScope::kBroker) {
    auto broker = name.empty() ? std::nullopt : std::optional(std::move(effective));
    DOHLE_CO_TRY(co_await assess_retention(call, changes, std::move(own), std::move(broker), change));
  }
  const bool is_readable =
      std::ranges::none_of(change.values, [](const auto& value) { return value.after == kHiddenSecret; });
  co_return Preview{.changes = {std::move(change)}, .can_be_read_back = is_readable};
}

PreviewTask preview_topic_configs(Call& call) {
  DOHLE_CO_ASSIGN(const auto changes, read_changes(call.body));
  const std::string& name = call.parameter("topic");
  apply::DeclaredState declared;
  declare_changes(changes, declared.topics[name].settings,
                  declared.edit.emplace().removed_settings[apply::topic_owner(name)]);
  co_return co_await preview_edit(call, std::move(declared));
}

PreviewTask preview_configs(const Target& target, Call& call) {
  if (target.type != ConfigScope::kTopic || mirror::is_broker_topic(call.parameter("topic")))
    return preview_undeclared(target, call);
  return preview_on_topic(call, preview_topic_configs);
}

Reply change_configs(const Target& target, Call& call) {
  DOHLE_CO_ASSIGN(const auto changes, read_changes(call.body));
  protocol::IncrementalAlterConfigsRequest request;
  for (const auto& [key, value] : changes) {
    add_updates(request, target.type, find_or(call.request.parameters, target.parameter), {{key, value}});
    // Only brokers have settings that are secret.
    const bool is_logged = target.type != ConfigScope::kBroker || !value;
    call.details += fmt::format("{}={} ", key, is_logged ? nullable(value).dump() : "...");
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
    api.add("GET", path, Effect::kReads, std::bind_front(get_configs, target));
    api.add("PATCH", path, std::bind_front(preview_configs, target), std::bind_front(change_configs, target),
            R"({"configs":{}})");
  }
}

}  // namespace dohle::console
