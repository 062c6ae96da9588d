// What a task commits about its stores, and how the next version of the application decides from that which of them
// it can keep.
#pragma once

#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <vector>

#include <base/uuid.h>

#include "core/topology_plan.h"

namespace dohle::v1::streams::detail {

using TopicIds = std::map<std::string, dohle::Uuid>;

// Its numbers are stored in commit metadata. A field other than `changelog` is 0 if it is unknown.
struct StoreSummary {
  std::uint32_t changelog = 0;  // a hash of its name and topic id, so the summary does not outlive the topic
  std::uint64_t sources = 0;    // a Bloom filter of the source topics whose records reach the store
  std::uint8_t layout = 0;      // of the changelog's records
  std::uint8_t key_type = 0;    // known for the default serdes of strings and numbers
  std::uint8_t value_type = 0;
  std::int64_t window_size_ms = 0;
  friend bool operator==(const StoreSummary&, const StoreSummary&) = default;
};

// Of the stores of one sub-topology whose changelogs are among `topics`.
[[nodiscard]] std::vector<StoreSummary> summarize_stores(const TopologyPlan& plan, const Subtopology& subtopology,
                                                         const TopicIds& topics);
// The same for a whole topology of which only the topics are known.
[[nodiscard]] std::vector<StoreSummary> summarize_changelogs(std::span<const Subtopology> subtopologies,
                                                             const TopicIds& topics);

struct StoreChanges {
  std::vector<std::string> errors;   // a message for each store whose state would be wrong or missing
  std::vector<std::string> removed;  // a message for each store that nothing replaces
  std::vector<std::string> added;    // the names of the stores that start empty
};

// Whether `previous` has a changelog that `plan` does not use. Only then does compare_stores() need other topics than
// the changelogs of `plan`.
[[nodiscard]] bool has_unused_changelog(const TopologyPlan& plan, std::span<const StoreSummary> previous,
                                        const TopicIds& topics);
// `previous` may have a store several times. `topics` are those that exist.
[[nodiscard]] StoreChanges compare_stores(const TopologyPlan& plan, std::span<const StoreSummary> previous,
                                          const TopicIds& topics);

}  // namespace dohle::v1::streams::detail
