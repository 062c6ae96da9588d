// The settings files of the console, Connect and the registry, and users files. No I/O.
// Kafka's own files are Latin-1, and are read with parse_java_properties().
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <base/properties.h>
#include <base/result.h>

namespace dohle {

// Java's properties syntax in UTF-8. Fails with kInvalidConfig, naming the line but not its text, if the file has
// another format or encoding. `replaced` receives the keys whose value a later line has changed.
[[nodiscard]] Result<PropertyMap> parse_settings_file(std::string_view bytes,
                                                      std::vector<std::string>* replaced = nullptr);

// For one of Kafka's own files: a warning that names the settings whose text is UTF-8, which is read as Latin-1.
[[nodiscard]] std::optional<std::string> misread_utf8_warning(std::string_view bytes);

// Whether `key` ends with `name`, apart from case, characters other than ASCII letters and digits, and one typing
// error. It recognizes a misspelt or misplaced setting.
[[nodiscard]] bool resembles_setting(std::string_view key, std::string_view name);

}  // namespace dohle
