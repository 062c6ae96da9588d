// Lists in the values of settings, and groups of settings under a prefix.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

#include <base/properties.h>
#include <base/tokens.h>
#include <base/trim.h>

namespace dohle {

// Without the whitespace that a .properties file can have around a value.
[[nodiscard]] inline std::string_view trimmed_setting(std::string_view value) { return trimmed(value, " \t\r\n\f"); }

// The items between commas, trimmed. Empty ones are left out.
[[nodiscard]] inline std::vector<std::string> list_items(std::string_view list) {
  std::vector<std::string> items;
  while (!list.empty()) {
    const std::string_view item = trimmed_setting(take_until(list, ','));
    if (!item.empty()) items.emplace_back(item);
  }
  return items;
}

// Like Java's String.split(","): items are not trimmed, and only the empty ones at the end are left out.
[[nodiscard]] inline std::vector<std::string> split_at_commas(std::string_view text) {
  std::vector<std::string_view> items = split_fields(text, ',');
  while (items.size() > 1 && items.back().empty()) items.pop_back();
  return {items.begin(), items.end()};
}

// The settings whose names begin with `prefix`, without it.
[[nodiscard]] inline PropertyMap settings_under(const PropertyMap& settings, std::string_view prefix) {
  PropertyMap out;
  for (const auto& [key, value] : settings) {
    if (key.starts_with(prefix)) out.emplace(key.substr(prefix.size()), value);
  }
  return out;
}

// Trimmed; `default_value` if it is not set.
[[nodiscard]] inline std::string_view setting_text(const PropertyMap& settings, std::string_view key,
                                                   std::string_view default_value = {}) {
  const auto at = settings.find(key);
  return at == settings.end() ? default_value : trimmed_setting(at->second);
}

}  // namespace dohle
