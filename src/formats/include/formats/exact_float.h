// Whether a number survives a 32-bit field.
#pragma once

#include <array>
#include <charconv>
#include <cmath>

namespace dohle::registry {

// True if `number` is a float, or is the shortest text of one, as 0.1 is.
[[nodiscard]] inline bool fits_float(double number) {
  const auto narrow = static_cast<float>(number);
  if (static_cast<double>(narrow) == number || std::isnan(number)) return true;
  std::array<char, 32> text{};
  double shortest = 0;
  std::from_chars(text.data(), std::to_chars(text.data(), text.data() + text.size(), narrow).ptr, shortest);
  return shortest == number;
}

}  // namespace dohle::registry
