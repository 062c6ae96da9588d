// Lookups in standard containers, and the range algorithms that libstdc++ 12 lacks.
#pragma once

#include <algorithm>
#include <functional>
#include <iterator>
#include <type_traits>
#include <utility>
#include <vector>

namespace dohle {

// The value of `key` in a map, or null.
template <typename Map, typename Key = typename Map::key_type>
[[nodiscard]] auto* find_or_null(Map& map, const Key& key) {
  const auto found = map.find(key);
  return found == map.end() ? nullptr : &found->second;
}

// A copy of the value of `key` in a map, or the default.
template <typename Map, typename Key = typename Map::key_type>
[[nodiscard]] auto find_or(const Map& map, const Key& key, const typename Map::mapped_type& default_value = {}) {
  const auto* found = find_or_null(map, key);
  return found != nullptr ? *found : default_value;
}

// The first item whose projection equals `value`, or null. A linear search.
template <typename Range, typename Projection, typename Value>
[[nodiscard]] auto* find_by(Range& items, Projection project, const Value& value) {
  const auto found = std::find_if(std::begin(items), std::end(items),
                                  [&](const auto& item) { return std::invoke(project, item) == value; });
  return found == std::end(items) ? nullptr : &*found;
}

// The projection of each item, in order.
template <typename Range, typename Projection = std::identity>
[[nodiscard]] auto to_vector(Range&& items, Projection project = {}) {
  std::vector<std::remove_cvref_t<decltype(std::invoke(project, *std::begin(items)))>> out;
  out.reserve(std::size(items));
  for (auto&& item : items) out.push_back(std::invoke(project, item));
  return out;
}

template <typename Map>
[[nodiscard]] std::vector<typename Map::key_type> map_keys(const Map& map) {
  return to_vector(map, &Map::value_type::first);
}

template <typename Map>
[[nodiscard]] std::vector<typename Map::mapped_type> map_values(const Map& map) {
  return to_vector(map, &Map::value_type::second);
}

}  // namespace dohle
