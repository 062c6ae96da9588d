// A topology for one application id: its sub-topologies, and the topics they need under their full names.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/topology_graph.h"

namespace dohle::v1::streams::detail {

struct InternalTopic {
  std::string name;
  std::int32_t partitions = 0;  // 0: derived from the topics upstream
  Settings config = {};         // Java's defaults, then the application's `topic.*` settings, then the store's
  bool has_explicit_retention = false;
};

struct Subtopology {
  std::int32_t id = 0;
  bool is_global = false;          // fills a global store from its one source topic; not assigned by the group
  std::vector<std::size_t> nodes;  // indexes into the graph
  std::vector<std::string> stores;
  std::vector<std::string> source_topics;  // without repartition topics
  std::vector<InternalTopic> repartition_source_topics;
  std::vector<std::string> repartition_sink_topics;
  std::vector<std::string> sink_topics;         // without repartition topics and those chosen per record
  std::vector<InternalTopic> changelog_topics;  // as in Java, with the source topics that serve as changelogs

  [[nodiscard]] bool writes(const std::string& topic) const;
};

struct TopologyPlan {
  std::string application_id;
  TopologyGraph graph;
  std::vector<Subtopology> subtopologies;  // the index is the id
  std::vector<std::set<std::string>> copartition_groups;
  std::map<std::string, AutoOffsetReset> offset_resets;  // by source topic, where it is not kDefault

  // Adds the application id if `topic` is a repartition topic.
  [[nodiscard]] std::string full_name(const std::string& topic) const;
  [[nodiscard]] std::string changelog_topic(const std::string& store) const;
  // Whether a sub-topology has `topic` among its inputs.
  [[nodiscard]] bool reads(const std::string& topic) const;
  // Whether a sub-topology has `topic` among its outputs.
  [[nodiscard]] bool writes(const std::string& topic) const;
  // Whether the name is that of a changelog or repartition topic of this application, now or in an earlier version.
  [[nodiscard]] bool is_internal_name(std::string_view topic) const;
  // The source node that reads `topic` because of its pattern. Fails if there are several.
  [[nodiscard]] Result<std::optional<std::size_t>> pattern_source_of(const std::string& topic) const;
};

// The full names of all topics that `subtopology` reads.
[[nodiscard]] std::vector<std::string> input_topics_of(const Subtopology& subtopology);

// Whether stream time decides what the store keeps or emits.
[[nodiscard]] inline bool is_timed(const StoreDefinition& store) { return store.kind != StoreKind::kKeyValue; }

// Reads `application.id`, `topic.*` and `windowstore.changelog.additional.retention.ms`.
[[nodiscard]] Result<std::shared_ptr<const TopologyPlan>> plan_topology(const Topology& topology,
                                                                        const Settings& settings);

// A copy of `plan` whose patterns read their matches among `topics`, in place of earlier matches.
[[nodiscard]] Result<std::shared_ptr<const TopologyPlan>> resolve_patterns(const TopologyPlan& plan,
                                                                           const std::vector<std::string>& topics);

}  // namespace dohle::v1::streams::detail
