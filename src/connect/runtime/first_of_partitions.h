#pragma once

#include <cstdint>
#include <map>
#include <string_view>
#include <vector>

namespace dohle::connect {

// The first record of each partition in a range of consumed records, whose partitions may be interleaved.
template <typename Range>
[[nodiscard]] auto first_of_partitions(const Range& records) {
  std::vector<decltype(&*records.begin())> out;
  std::map<std::string_view, std::vector<bool>> seen;
  auto topic = seen.end();
  for (const auto& record : records) {
    if (topic == seen.end() || topic->first != record.topic) topic = seen.try_emplace(record.topic).first;
    const auto partition = static_cast<std::uint32_t>(record.partition);
    if (partition >= topic->second.size()) topic->second.resize(partition + 1);
    if (topic->second[partition]) continue;
    topic->second[partition] = true;
    out.push_back(&record);
  }
  return out;
}

}  // namespace dohle::connect
