// Operations on text that do not depend on the locale.
#pragma once

#include <algorithm>
#include <optional>
#include <string_view>

#include <base/tokens.h>

namespace dohle::security {

[[nodiscard]] inline bool is_ascii_word(std::string_view text) {
  return !text.empty() && std::ranges::all_of(text, [](char c) { return (c | 0x20) >= 'a' && (c | 0x20) <= 'z'; });
}

// Removes and returns the text before the next `separator`, and removes that too. Nothing if there is none.
[[nodiscard]] inline std::optional<std::string_view> consume_until(std::string_view& text, char separator) {
  const std::size_t end = text.find(separator);
  if (end == std::string_view::npos) return std::nullopt;
  const std::string_view field = text.substr(0, end);
  text.remove_prefix(end + 1);
  return field;
}

}  // namespace dohle::security
