// Blanks around the value of a setting, which nobody sees in an editor and Kafka does not count.
#pragma once

#include <string>
#include <string_view>

#include <base/properties.h>

namespace dohle {

[[nodiscard]] inline std::string_view trimmed(std::string_view text, std::string_view blanks = " \t\r\n") {
  const auto first = text.find_first_not_of(blanks);
  if (first == std::string_view::npos) return {};
  return text.substr(first, text.find_last_not_of(blanks) - first + 1);
}

[[nodiscard]] inline PropertyMap with_trimmed_values(PropertyMap settings) {
  for (auto& [key, value] : settings) value = std::string(trimmed(value));
  return settings;
}

}  // namespace dohle
