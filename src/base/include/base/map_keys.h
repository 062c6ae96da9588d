// The keys of a map as a vector. libstdc++ 12 has no std::ranges::to.
#pragma once

#include <vector>

namespace dohle {

template <typename Map>
[[nodiscard]] std::vector<typename Map::key_type> map_keys(const Map& map) {
  std::vector<typename Map::key_type> keys;
  keys.reserve(map.size());
  for (const auto& entry : map) keys.push_back(entry.first);
  return keys;
}

}  // namespace dohle
