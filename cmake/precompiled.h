// The precompiled header: libraries that most sources include, and the specializations that most batches instantiate.
#pragma once

#include <algorithm>
#include <array>
#include <atomic>
#include <charconv>
#include <chrono>
#include <coroutine>
#include <cstdint>
#include <deque>
#include <expected>
#include <functional>
#include <limits>
#include <map>
#include <memory>
#include <optional>
#include <ranges>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <boost/unordered/unordered_flat_map.hpp>
#include <boost/unordered/unordered_flat_set.hpp>

// fmt 9 would instantiate all its formatters in each translation unit that calls format_to(). base has the definition.
#if FMT_VERSION < 100000
extern template void fmt::detail::vformat_to<char>(buffer<char>&, string_view, format_args, locale_ref);
#endif

// Nothing calls these functions, so they produce no code.
namespace dohle_precompiled {

template <typename T>
void instantiate_for(const T& value) {
  std::vector<T> vector{value};
  vector.push_back(value);
  vector.push_back(T{});
  std::vector<T> copy = vector;
  copy = vector;
  vector = std::move(copy);
  std::ranges::sort(vector);

  std::set<T> set;
  set.insert(std::span<const T>(vector).front());
  if (std::set<T>(set).contains(value)) set.erase(value);

  std::optional<T> optional = value;
  optional = value;
  (void)fmt::format("{}", std::optional<T>(optional).value_or(value));
}

inline void instantiate(const std::string& text) {
  instantiate_for(std::uint8_t{});
  instantiate_for(std::int16_t{});
  instantiate_for(std::int32_t{});
  instantiate_for(std::int64_t{});
  instantiate_for(std::size_t{});
  instantiate_for(std::string_view(text));
  instantiate_for("a" + text + "b" + text + 'c');
  std::map<std::string, std::string>()[text] = fmt::format("{} {} {} {} {}", 1U, 1.0, true, 'c', "text");
  std::map<std::string, std::string, std::less<>>()[text] = std::to_string(1);
}

}  // namespace dohle_precompiled
