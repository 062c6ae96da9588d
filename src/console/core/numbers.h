// Numbers in text.
#pragma once

#include <charconv>
#include <optional>
#include <string_view>

namespace dohle::console {

// Nothing unless all of `text` is one number that fits.
template <typename T>
[[nodiscard]] std::optional<T> parse_number(std::string_view text) {
  T value{};
  const auto [end, error] = std::from_chars(text.begin(), text.end(), value);
  if (error != std::errc() || end != text.end()) return std::nullopt;
  return value;
}

}  // namespace dohle::console
