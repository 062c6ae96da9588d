// Pairs the items of an edited list with those of the original, so that each keeps what its text does not show. No I/O.
#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace dohle::registry {

struct ItemPairs {
  std::vector<std::optional<std::size_t>> sources;  // for each edited item, its position in the original
  // Items were added or removed, and a changed item has several equally similar candidates.
  bool is_ambiguous = false;
};

// Equal items are paired first, and then those that share the most fields. Fields end with a comma or a line break.
[[nodiscard]] ItemPairs pair_items(std::span<const std::string> original, std::span<const std::string> edited);

}  // namespace dohle::registry
