#include "security/principals.h"

#include <fmt/core.h>

#include <base/property_lists.h>

namespace dohle::app {

Checked<std::vector<Principal>> parse_principals(const std::vector<std::string>& texts) {
  std::vector<Principal> out;
  for (const std::string& text : texts) {
    const std::string_view trimmed = trimmed_setting(text);
    const auto colon = trimmed.find(':');
    if (colon == std::string_view::npos) {
      return complain(fmt::format("expected a string in format principalType:principalName but got {}", trimmed));
    }
    out.push_back({std::string(trimmed.substr(0, colon)), std::string(trimmed.substr(colon + 1))});
  }
  return out;
}

std::string shown(const std::vector<Principal>& principals) {
  std::vector<std::string> texts;
  for (const Principal& principal : principals) texts.push_back(principal.text());
  return "[" + join(texts, ", ") + "]";
}

}  // namespace dohle::app
