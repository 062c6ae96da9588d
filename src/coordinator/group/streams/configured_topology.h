// ConfiguredTopology: a topology checked against the cluster's topics, with task counts and the partition counts of
// its internal topics. Model: Kafka's InternalTopicManager.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <coordinator/group/metadata_view.h>
#include <coordinator/group/streams_results.h>

#include "group/group.h"
#include "group/group_error.h"
#include "group/streams/topology.h"

namespace dohle::coordinator::streams {

// More tasks would not fit into the records of an assignment.
inline constexpr std::int64_t kMaxTasks = 100'000;

// Why no tasks can be assigned now. A change to the cluster's topics can resolve it.
struct TopicProblem {
  StreamsStatus status = StreamsStatus::kMissingSourceTopics;
  std::string detail;
};

struct ConfiguredTopology {
  std::int64_t metadata_hash = 0;
  std::optional<TopicProblem> problem;
  NameCounts tasks;                           // by subtopology; complete if there is no problem
  NameCounts partitions;                      // by internal topic; likewise
  std::vector<InternalTopic> missing_topics;  // sorted by name, with their partition counts

  [[nodiscard]] bool is_ready() const { return !problem; }
};

[[nodiscard]] inline std::unexpected<GroupError> invalid_topology(std::string message) {
  return refuse(protocol::ErrorCode::kStreamsInvalidTopology, std::move(message));
}

// Fails with STREAMS_INVALID_TOPOLOGY if the topology itself is at fault.
[[nodiscard]] GroupResult<ConfiguredTopology> configure(const Topology& topology, const MetadataView& metadata);

}  // namespace dohle::coordinator::streams
