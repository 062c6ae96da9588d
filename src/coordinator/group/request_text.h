// Conversions and checks for the strings of group requests and records.
#pragma once

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>

#include <base/text.h>

namespace dohle::coordinator {

[[nodiscard]] inline std::optional<std::string> optional_string(const std::optional<Text>& text) {
  if (!text) return std::nullopt;
  return text->str();
}

// Whether Java's String.trim leaves nothing.
[[nodiscard]] inline bool is_blank(std::string_view text) {
  return std::ranges::all_of(text, [](char c) { return static_cast<unsigned char>(c) <= ' '; });
}

// Null is not blank.
[[nodiscard]] inline bool is_blank(const std::optional<Text>& text) { return text && is_blank(text->get()); }

}  // namespace dohle::coordinator
