// Sizes and durations in messages for people.
#pragma once

#include <cstdint>
#include <string>

#include <fmt/core.h>

namespace dohle {

// As in "512 B" and "1.5 GiB".
[[nodiscard]] inline std::string size_text(std::int64_t bytes) {
  if (bytes < 1024) return fmt::format("{} B", bytes);
  double size = static_cast<double>(bytes) / 1024;
  for (const char* unit : {"KiB", "MiB", "GiB"}) {
    if (size < 1024) return fmt::format("{:.1f} {}", size, unit);
    size /= 1024;
  }
  return fmt::format("{:.1f} TiB", size);
}

// As in "45 s", "2 min 5 s" and "3 h 0 min". Rounds down.
[[nodiscard]] inline std::string duration_text(std::int64_t ms) {
  const std::int64_t seconds = ms / 1000;
  if (seconds < 60) return fmt::format("{} s", seconds);
  if (seconds < 3600) return fmt::format("{} min {} s", seconds / 60, seconds % 60);
  return fmt::format("{} h {} min", seconds / 3600, seconds % 3600 / 60);
}

}  // namespace dohle
