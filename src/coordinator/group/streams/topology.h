// Topology: the topics that the subtopologies of a Streams application read and write, as its members report them.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <base/collections.h>

namespace dohle::coordinator::streams {

struct InternalTopic {
  std::string name;
  std::int32_t partitions = 0;          // 0: derived by the coordinator
  std::int16_t replication_factor = 0;  // 0: the broker's default
  std::vector<std::pair<std::string, std::string>> configs;
  friend bool operator==(const InternalTopic&, const InternalTopic&) = default;
};

// Topics that need equal partition counts, as indexes into the lists of their subtopology. Not validated.
struct CopartitionGroup {
  std::vector<std::int16_t> sources;
  std::vector<std::int16_t> source_patterns;
  std::vector<std::int16_t> repartition_sources;
  friend bool operator==(const CopartitionGroup&, const CopartitionGroup&) = default;
};

struct Subtopology {
  std::string id;
  std::vector<std::string> sources;
  std::vector<InternalTopic> repartition_sources;
  std::vector<std::string> repartition_sinks;
  std::vector<InternalTopic> changelogs;
  std::vector<CopartitionGroup> copartition_groups;

  // Source topics, then repartition source topics.
  [[nodiscard]] std::vector<std::string_view> inputs() const;
  friend bool operator==(const Subtopology&, const Subtopology&) = default;
};

class Topology {
 public:
  Topology(std::int32_t epoch, std::vector<Subtopology> subtopologies);
  Topology(const Topology&) = delete;
  Topology& operator=(const Topology&) = delete;

  [[nodiscard]] std::int32_t epoch() const { return epoch_; }
  // In the order in which they were reported.
  [[nodiscard]] const std::vector<Subtopology>& subtopologies() const { return subtopologies_; }
  [[nodiscard]] bool has_unique_ids() const { return by_id_.size() == subtopologies_.size(); }
  // Both return null if there is none.
  [[nodiscard]] const Subtopology* find(std::string_view id) const { return find_or(by_id_, id); }
  [[nodiscard]] const Subtopology* reader_of(std::string_view topic) const { return find_or(by_input_, topic); }
  // Inputs and changelogs, sorted and unique.
  [[nodiscard]] std::vector<std::string_view> required_topics() const;
  // Ignores the order of subtopologies.
  [[nodiscard]] bool equals(const Topology& other) const;

 private:
  std::int32_t epoch_;
  std::vector<Subtopology> subtopologies_;
  std::map<std::string_view, const Subtopology*> by_id_;
  std::map<std::string_view, const Subtopology*> by_input_;
};

// From the topology of a heartbeat or of a record.
template <typename Message>
[[nodiscard]] std::vector<Subtopology> subtopologies_of(const Message& message) {
  const auto internal_topics = [](const auto& rows) {
    std::vector<InternalTopic> topics;
    for (const auto& row : rows) {
      topics.push_back({row.name.str(), row.partitions, row.replication_factor, {}});
      for (const auto& config : row.topic_configs) {
        topics.back().configs.emplace_back(config.key.str(), config.value.str());
      }
    }
    return topics;
  };
  std::vector<Subtopology> out;
  for (const auto& row : message.subtopologies) {
    Subtopology& subtopology = out.emplace_back();
    subtopology.id = row.subtopology_id.str();
    for (const auto& topic : row.source_topics) subtopology.sources.push_back(topic.str());
    for (const auto& topic : row.repartition_sink_topics) subtopology.repartition_sinks.push_back(topic.str());
    subtopology.repartition_sources = internal_topics(row.repartition_source_topics);
    subtopology.changelogs = internal_topics(row.state_changelog_topics);
    for (const auto& group : row.copartition_groups) {
      subtopology.copartition_groups.push_back(
          {group.source_topics, group.source_topic_regex, group.repartition_source_topics});
    }
  }
  return out;
}

// Fills the fields that a subtopology has both in a record and in a StreamsGroupDescribe response.
template <typename Row>
void to_row(const Subtopology& subtopology, Row& row) {
  const auto add = [](const std::vector<InternalTopic>& topics, auto& rows) {
    for (const InternalTopic& topic : topics) {
      auto& out = rows.emplace_back();
      out.name = topic.name;
      out.partitions = topic.partitions;
      out.replication_factor = topic.replication_factor;
      for (const auto& [key, value] : topic.configs) out.topic_configs.push_back({.key = key, .value = value});
    }
  };
  row.subtopology_id = subtopology.id;
  row.source_topics.assign(subtopology.sources.begin(), subtopology.sources.end());
  row.repartition_sink_topics.assign(subtopology.repartition_sinks.begin(), subtopology.repartition_sinks.end());
  add(subtopology.repartition_sources, row.repartition_source_topics);
  add(subtopology.changelogs, row.state_changelog_topics);
}

}  // namespace dohle::coordinator::streams
