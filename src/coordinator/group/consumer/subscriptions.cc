#include "group/consumer/subscriptions.h"

#include <algorithm>
#include <string_view>
#include <vector>

#include "group/metadata_hash.h"

namespace dohle::coordinator {

void Subscriptions::count(const ConsumerMember& member, std::int32_t by) {
  for (const auto& topic : member.topics.get()) {
    Count& found = topics[topic];
    found.by_name += by;
    if (found.by_name == 0 && found.by_pattern == 0) topics.erase(topic);
  }
  if (!member.pattern.empty()) add_count(patterns, member.pattern, by);
}

void Subscriptions::count(const ResolvedPattern& resolved, std::int32_t by) {
  for (const auto& topic : resolved.topics) {
    Count& found = topics[topic];
    found.by_pattern += by;
    if (found.by_name == 0 && found.by_pattern == 0) topics.erase(topic);
  }
}

bool Subscriptions::are_uniform(std::size_t members) const {
  const auto all = static_cast<std::int32_t>(members);
  if (patterns.empty()) {
    return std::ranges::all_of(topics, [all](const auto& topic) { return topic.second.by_name == all; });
  }
  return patterns.begin()->second == all && std::ranges::all_of(topics, [](const auto& topic) {
           return topic.second.by_pattern == 1 && topic.second.by_name == 0;
         });
}

std::int64_t metadata_hash(const Subscriptions& subscriptions, const MetadataView& metadata) {
  std::vector<std::string_view> names;
  for (const auto& [name, count] : subscriptions.topics) names.push_back(name);
  return hash_of_topics(names, metadata);
}

}  // namespace dohle::coordinator
