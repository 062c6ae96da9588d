#include "group/streams/topology.h"

#include <algorithm>
#include <set>

namespace dohle::coordinator::streams {

std::vector<std::string_view> Subtopology::inputs() const {
  std::vector<std::string_view> topics(sources.begin(), sources.end());
  for (const InternalTopic& topic : repartition_sources) topics.push_back(topic.name);
  return topics;
}

Topology::Topology(std::int32_t epoch, std::vector<Subtopology> subtopologies)
    : epoch_(epoch), subtopologies_(std::move(subtopologies)) {
  for (const Subtopology& subtopology : subtopologies_) {
    by_id_[subtopology.id] = &subtopology;
    for (const std::string_view topic : subtopology.inputs()) by_input_[topic] = &subtopology;
  }
}

std::vector<std::string_view> Topology::required_topics() const {
  std::set<std::string_view> topics;
  for (const auto& [topic, reader] : by_input_) topics.insert(topic);
  for (const Subtopology& subtopology : subtopologies_) {
    for (const InternalTopic& topic : subtopology.changelogs) topics.insert(topic.name);
  }
  return {topics.begin(), topics.end()};
}

bool Topology::equals(const Topology& other) const {
  return epoch_ == other.epoch_ && subtopologies_.size() == other.subtopologies_.size() &&
         std::ranges::equal(by_id_, other.by_id_, [](const auto& a, const auto& b) { return *a.second == *b.second; });
}

}  // namespace dohle::coordinator::streams
