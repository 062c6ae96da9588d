// Splitting text into words and fields. Each take_*() consumes the front of `text`.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

namespace dohle {

inline bool take_prefix(std::string_view& text, std::string_view prefix) {
  if (!text.starts_with(prefix)) return false;
  text.remove_prefix(prefix.size());
  return true;
}

// Also consumes the separator. Takes the whole text if there is none.
inline std::string_view take_until(std::string_view& text, char separator) {
  const std::string_view out = text.substr(0, text.find(separator));
  text.remove_prefix(std::min(text.size(), out.size() + 1));
  return out;
}

// Empty fields are kept, so there is at least one. The caller bounds the size of `text`.
[[nodiscard]] inline std::vector<std::string_view> split_fields(std::string_view text, char separator) {
  std::vector<std::string_view> fields;
  while (text.contains(separator)) fields.push_back(take_until(text, separator));
  fields.push_back(text);
  return fields;
}

// "PreparingRebalance" becomes "Preparing_Rebalance".
[[nodiscard]] inline std::string underscore_words(std::string_view camel_case) {
  std::string out;
  for (const char c : camel_case) {
    if (c >= 'A' && c <= 'Z' && !out.empty()) out += '_';
    out += c;
  }
  return out;
}

}  // namespace dohle
