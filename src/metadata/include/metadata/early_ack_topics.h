// The topics on which a broker may acknowledge records before its followers have them (acks=1 and acks=0). The list is
// part of the broker's registration, so a new controller knows it too. While that broker has its session, the
// controller moves the leadership of a listed topic on its own initiative only if the broker offers it.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <vector>

#include <base/ids.h>

namespace dohle::metadata {

struct EarlyAckTopics {
  static constexpr std::size_t kMaxTopics = 4096;

  std::int64_t version = 0;     // grows with each change; 0 if the broker has sent no list
  bool is_all = true;           // there is no list, or it would be too long
  std::vector<TopicId> topics;  // sorted

  [[nodiscard]] bool contains(const TopicId& topic) const {
    return is_all || std::ranges::binary_search(topics, topic);
  }
  friend bool operator==(const EarlyAckTopics&, const EarlyAckTopics&) = default;
};

}  // namespace dohle::metadata
