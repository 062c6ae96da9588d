// For suggesting the name that a user meant.
#pragma once

#include <algorithm>
#include <cstddef>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

namespace dohle {

// The Levenshtein distance, in bytes.
[[nodiscard]] inline std::size_t edit_distance(std::string_view from, std::string_view to) {
  std::vector<std::size_t> row(to.size() + 1);
  for (std::size_t i = 0; i < row.size(); ++i) row[i] = i;
  for (const char letter : from) {
    std::size_t diagonal = row[0]++;
    for (std::size_t i = 1; i < row.size(); ++i) {
      const std::size_t replaced = diagonal + (letter == to[i - 1] ? 0U : 1U);
      diagonal = row[i];
      row[i] = std::min({replaced, row[i] + 1, row[i - 1] + 1});
    }
  }
  return row.back();
}

// The first of the nearest `names`. It is at most `max_edits` away, and keeps at least half of its letters.
[[nodiscard]] inline std::optional<std::string_view> closest_name(std::string_view typed,
                                                                  std::span<const std::string_view> names,
                                                                  std::size_t max_edits) {
  std::optional<std::string_view> closest;
  for (const std::string_view name : names) {
    if (typed.size() > 2 * name.size()) continue;
    const std::size_t edits = edit_distance(typed, name);
    if (edits == 0) return name;
    if (edits > std::min(max_edits, name.size() / 2)) continue;
    closest = name;
    max_edits = edits - 1;
  }
  return closest;
}

}  // namespace dohle
