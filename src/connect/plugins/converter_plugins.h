// Finds converters and their settings by class name. connect/plugins.h has make_converter().
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include <connect/plugins.h>

namespace dohle::connect {

// The default for headers, which writes text that describes its own type. Any other converter may be used too.
inline constexpr std::string_view kSimpleHeaderConverter = "org.apache.kafka.connect.storage.SimpleHeaderConverter";
[[nodiscard]] Result<std::unique_ptr<Converter>> make_header_converter(std::string_view class_name,
                                                                       const PropertyMap& settings);
// `key` is "key.converter", "value.converter" or "header.converter", and begins the names of its settings in `config`
// and the message of an error.
[[nodiscard]] Result<std::unique_ptr<Converter>> make_converter_for(const std::string& key, std::string_view class_name,
                                                                    const PropertyMap& config);
// Gives each Schema Registry converter in `config` that has no URL the worker's default.schema.registry.url, if any.
[[nodiscard]] PropertyMap with_default_registry(PropertyMap config, const PropertyMap& worker);
// Nothing if the converter is not built in.
[[nodiscard]] std::optional<ConfigKeys> converter_keys(std::string_view class_name);

}  // namespace dohle::connect
