// The settings of a container's node, while its variables are being translated.
#pragma once

#include <string>
#include <string_view>

#include <base/properties.h>
#include <base/property_lists.h>

namespace dohle::app {

struct DraftSettings {
  PropertyMap variables;  // by setting name; the values are in the syntax of a properties file
  PropertyMap mounted;    // overridden by `variables`

  [[nodiscard]] std::string get(std::string_view key, std::string_view default_value = {}) const {
    return std::string(setting_text(variables, key, setting_text(mounted, key, default_value)));
  }
  [[nodiscard]] bool has(std::string_view key) const { return !get(key).empty(); }
  void set_default(const std::string& key, std::string_view value) {
    if (!has(key) && !value.empty()) variables[key] = value;
  }
  // Returns and removes a variable that is not a setting of the node.
  std::string take(const std::string& key, std::string_view default_value = {}) {
    std::string value = has(key) ? get(key) : std::string(default_value);
    variables.erase(key);
    return value;
  }
};

// Escapes for a properties file, and for a quoted JAAS value.
[[nodiscard]] inline std::string backslash_escaped(std::string_view text) {
  std::string out;
  for (const char c : text) {
    if (c == '\\' || c == '"' || c == '\n') out += '\\';
    if (c != '\r') out += c == '\n' ? 'n' : c;
  }
  return out;
}

}  // namespace dohle::app
