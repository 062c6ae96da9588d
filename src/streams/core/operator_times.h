// The times that decide the results of a task's operators. They are committed with the input offsets, so a task that
// starts from a commit continues as if it had never stopped.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <string_view>

#include <base/bytes.h>
#include <base/collections.h>
#include <base/crc32c.h>

namespace dohle::v1::streams::detail {

// Adds the times of `from` to `into`, and keeps the later one where both have a key.
template <typename Key>
void merge_latest(std::map<Key, std::int64_t>& into, const std::map<Key, std::int64_t>& from) {
  for (const auto& [key, time_ms] : from) {
    std::int64_t& known_ms = into.try_emplace(key, time_ms).first->second;
    known_ms = std::max(known_ms, time_ms);
  }
}

class OperatorTimes {
 public:
  // By the CRC-32C of the name.
  using Values = std::map<std::uint32_t, std::int64_t>;

  [[nodiscard]] static std::uint32_t key_of(std::string_view name) { return crc32c(as_bytes(name)); }

  // For each input, before any claim(). They differ if an input was committed by an earlier topology.
  void restore(const Values& committed) { merge_latest(committed_, committed); }

  // A time that lives as long as this object. It starts at its committed value, or at `default_ms` if there is none, as
  // after a commit by Java. `name` should be that of a store, which survives a change of the topology. Operators that
  // use the same name get separate times, by the order of their calls.
  [[nodiscard]] std::int64_t& claim(std::string_view name, std::int64_t default_ms) {
    std::uint32_t key = key_of(name);
    while (claimed_.contains(key)) ++key;
    return claimed_[key] = find_or(committed_, key, default_ms);
  }

  [[nodiscard]] const Values& values() const { return claimed_; }

 private:
  Values committed_;
  Values claimed_;
};

}  // namespace dohle::v1::streams::detail
