// The connectors, converters, transforms and predicates that are built in.
#pragma once

#include <memory>
#include <string_view>
#include <vector>

#include <base/properties.h>
#include <base/result.h>
#include <connect/config.h>
#include <connect/connector.h>
#include <connect/converter.h>
#include <connect/transform.h>

namespace dohle::connect {

// Without its package.
[[nodiscard]] inline std::string_view simple_name(std::string_view name) { return name.substr(name.rfind('.') + 1); }
// The plug-in with this full or simple class name, or null.
template <typename Plugins>
[[nodiscard]] const typename Plugins::value_type* find_class(const Plugins& plugins, std::string_view name) {
  for (const auto& plugin : plugins) {
    if (plugin.class_name == name || simple_name(plugin.class_name) == name) return &plugin;
  }
  return nullptr;
}

[[nodiscard]] const std::vector<Plugin>& plugins();
// By its class name, or the last part of that; null when there is none.
[[nodiscard]] const Plugin* find_plugin(std::string_view class_name);
// Of every connector of that kind, and the plug-in's own.
[[nodiscard]] const ConfigKeys& all_keys(const Plugin& plugin);
// Those that Kafka does not have. They also apply to Java connectors.
[[nodiscard]] ConfigKeys task_keys();

// "org.apache.kafka.connect.json.JsonConverter" or its last part alone, with the settings that follow "key.converter."
// or "value.converter.". kInvalidConfig names what is wrong.
[[nodiscard]] Result<std::unique_ptr<Converter>> make_converter(std::string_view class_name,
                                                                const PropertyMap& settings, bool is_key = false);
[[nodiscard]] std::vector<std::string_view> converter_classes();

[[nodiscard]] const std::vector<TransformPlugin>& transform_plugins();
[[nodiscard]] const std::vector<PredicatePlugin>& predicate_plugins();

}  // namespace dohle::connect
