// What the handlers of streams group requests (KIP-1071) share.
#pragma once

#include <set>
#include <string_view>
#include <vector>

#include "handlers/group_request.h"

namespace dohle::broker {

// The protocol needs streams.version 1, and may be disabled by group.coordinator.rebalance.protocols.
[[nodiscard]] inline bool serves_streams_protocol(RequestContext& ctx, ShardGroups& groups) {
  return groups.serves_streams_protocol() && ctx.here.image()->features().level(metadata::kStreamsFeature) >= 1;
}

// Each topic of the subtopologies of a heartbeat or of a described group once, in the order of first mention.
template <typename Subtopology>
[[nodiscard]] std::vector<std::string_view> topics_of(const std::vector<Subtopology>& subtopologies) {
  std::vector<std::string_view> topics;
  std::set<std::string_view> seen;
  const auto add = [&](std::string_view topic) {
    if (seen.insert(topic).second) topics.push_back(topic);
  };
  for (const Subtopology& subtopology : subtopologies) {
    for (const auto& topic : subtopology.source_topics) add(topic);
    for (const auto& topic : subtopology.repartition_sink_topics) add(topic);
    for (const auto& topic : subtopology.repartition_source_topics) add(topic.name);
    for (const auto& topic : subtopology.state_changelog_topics) add(topic.name);
  }
  return topics;
}

}  // namespace dohle::broker
