// Whether a number survives a floating-point field.
#pragma once

#include <array>
#include <charconv>
#include <cmath>

#include <base/exact_number.h>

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

// True if the shortest text of the nearest double has the same value. `number` must be a JSON number.
[[nodiscard]] inline bool fits_double(const Json& number) {
  const auto nearest = parse_number<double>(number.dump());
  if (!nearest) return false;
  std::array<char, 32> text{};
  const char* end = std::to_chars(text.data(), text.data() + text.size(), *nearest).ptr;
  return ExactNumber::parse({text.data(), end}) == ExactNumber::of(number);
}

}  // namespace dohle::registry
