#include "plugins/validation.h"

#include <algorithm>
#include <array>
#include <iterator>

#include <base/collections.h>
#include <base/java_regex.h>
#include <base/property_lists.h>
#include <base/trim.h>
#include <connect/plugins.h>
#include <fmt/ranges.h>

#include "api/clients.h"
#include "config/topic_creation.h"
#include "config/worker_settings.h"
#include "plugins/converter_plugins.h"
#include "plugins/transform_chain.h"

namespace dohle::connect {
namespace {

void check_topics(const Config& config, ConfigErrors& out) {
  const std::string& expression = config.text("topics.regex");
  if (config.list("topics").empty() == expression.empty()) {
    out.push_back({"topics", "a sink must have either topics or topics.regex"});
  }
  if (const auto regex = JavaRegex::compile(expression); !regex) {
    out.push_back({"topics.regex", "topics.regex: " + regex.error().message});
  }
  const std::string& dead = config.text("errors.deadletterqueue.topic.name");
  if (std::ranges::count(config.list("topics"), dead) > 0) {
    out.push_back({"errors.deadletterqueue.topic.name", "the dead letter queue topic is one of the consumed topics"});
  }
}

// All sources here go on from the last stored offset: what is asked for lies with the worker.
void check_exactly_once(const Config& config, const PropertyMap& worker, ConfigErrors& out) {
  if (!config.is("exactly.once.support", "required") || has_exactly_once_sources(worker)) return;
  out.push_back({"exactly.once.support",
                 "exactly.once.support is 'required', and needs distributed workers with "
                 "exactly.once.source.support=enabled"});
}

// Settings of its clients that a connector may have of its own: all, none, who it is, or those of a list.
void check_overrides(const PropertyMap& config, const PropertyMap& worker, ConfigErrors& out) {
  constexpr std::array<std::string_view, 3> kPrefixes{"producer.override.", "consumer.override.", "admin.override."};
  constexpr std::array<std::string_view, 3> kOfPrincipal{"sasl.jaas.config", "sasl.mechanism", "security.protocol"};
  const Config settings({}, worker);
  const std::string& policy = settings.text("connector.client.config.override.policy");
  const auto is_policy = [&](std::string_view name) {
    return policy == name || policy.ends_with(std::string(name) + "ConnectorClientConfigOverridePolicy");
  };
  if (policy.empty() || is_policy("All")) return;
  const auto allowed = settings.list("connector.client.config.override.allowlist");
  for (const auto& [key, value] : config) {
    const auto prefix = std::ranges::find_if(kPrefixes, [&](std::string_view one) { return key.starts_with(one); });
    if (prefix == kPrefixes.end()) continue;
    const std::string_view name = std::string_view(key).substr(prefix->size());
    const bool is_allowed = (is_policy("Principal") && std::ranges::count(kOfPrincipal, name) > 0) ||
                            (is_policy("Allowlist") && std::ranges::count(allowed, name) > 0);
    if (is_allowed) continue;
    out.push_back({key, key + " is not allowed by the worker's connector.client.config.override.policy"});
  }
}

}  // namespace

ConfigErrors check_converters(const PropertyMap& config) {
  ConfigErrors out;
  for (const char* key : {"key.converter", "value.converter", "header.converter"}) {
    const auto name = config.find(key);
    if (name == config.end() || name->second.empty()) continue;
    if (const auto made = make_converter_for(key, name->second, config); !made)
      out.push_back({key, made.error().message});
  }
  return out;
}

ConfigErrors check_inherited_settings(const PropertyMap& config, const PropertyMap& worker) {
  ConfigErrors out = check_inherited_logins(worker, config);
  for (const std::string converter : {"key.converter", "value.converter", "header.converter"}) {
    if (!setting_text(config, converter).empty()) continue;
    for (const auto& [key, value] : config) {
      if (!key.starts_with(converter + ".")) continue;
      // A guess at one of the worker's secrets must not be confirmed.
      if (trimmed(value) == setting_text(worker, key) && shown({}, key, value) == value) continue;
      out.push_back({converter, fmt::format("{0} has no effect unless the connector also sets {1}; add {1} with all of "
                                            "its settings, or remove {0}",
                                            key, converter)});
    }
  }
  return out;
}

ConfigErrors check_settings(const Plugin& plugin, const PropertyMap& config) {
  const ConfigKeys& keys = all_keys(plugin);
  ConfigErrors out = check(keys, config);
  std::ranges::move(check_converters(config), std::back_inserter(out));
  std::ranges::move(check_transforms(config), std::back_inserter(out));
  const Config settings(keys, config);
  if (plugin.is_source) std::ranges::move(check_topic_creation(config), std::back_inserter(out));
  if (!plugin.is_source) check_topics(settings, out);
  return out;
}

ConfigErrors validate(const Plugin& plugin, const PropertyMap& config, const PropertyMap& worker,
                      const ConfigLookup& look_up) {
  const ResolvedConfig resolved(config, look_up);
  if (!resolved.errors().empty()) return resolved.errors();
  ConfigErrors out = check_settings(plugin, with_default_registry(resolved.values(), worker));
  const Config settings(all_keys(plugin), resolved.values());
  check_overrides(resolved.values(), worker, out);
  if (out.empty() && plugin.permit != nullptr) out = plugin.permit(worker, settings);
  if (out.empty() && plugin.is_source) check_exactly_once(settings, worker, out);
  if (out.empty()) out = plugin.check(settings);
  for (ConfigError& error : out) error.why = resolved.concealed(std::move(error.why));
  return out;
}

std::vector<std::string> without_effect(const Plugin& plugin, const PropertyMap& config) {
  const Config settings({}, with_trimmed_values(config));
  std::vector<std::string> prefixes{"producer.override.", "consumer.override.", "admin.override."};
  // As in Java, a connector that names no converter of its own uses the worker's, with the worker's settings.
  for (const std::string converter : {"key.converter", "value.converter", "header.converter"}) {
    if (!settings.text(converter).empty()) prefixes.push_back(converter + ".");
  }
  const std::vector<TransformKey> transforms = transform_keys(config);
  std::vector<std::string> out;
  for (const auto& [key, value] : config) {
    const bool is_known = defines_key(all_keys(plugin), key) || find_by(transforms, &TransformKey::name, key);
    const bool is_passed_on =
        plugin.takes_any_key || (plugin.takes_key != nullptr && plugin.takes_key(key)) ||
        (plugin.is_source && is_of_topic_creation(key)) ||
        std::ranges::any_of(prefixes, [&](std::string_view prefix) { return key.starts_with(prefix); });
    if (!is_known && !is_passed_on) out.push_back(key);
  }
  const std::string dead_letters = "errors.deadletterqueue.topic.name";
  if (!settings.text(dead_letters).empty() && !settings.is("errors.tolerance", "all")) out.push_back(dead_letters);
  return out;
}

std::string sentence(const ConfigErrors& errors) {
  return fmt::format("{}", fmt::join(to_vector(errors, &ConfigError::why), "; "));
}

}  // namespace dohle::connect
