// Hashes that identify an operator by its place in a topology, independently of the numbers in generated names. They
// are stored in commit metadata, so they must not change between releases. None of them is 0.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "core/topology_graph.h"

namespace dohle::v1::streams::detail {

// All three follow repartition topics. They do not cover the users' functions.
struct Lineage {
  std::uint32_t origin = 0;      // of the source topics and patterns whose records reach the node
  std::uint32_t upstream = 0;    // of the operators from there to the node
  std::uint32_t downstream = 0;  // of the operators and sink topics after it
  friend bool operator==(const Lineage&, const Lineage&) = default;
};

[[nodiscard]] std::uint32_t hash_of(std::string_view text);
// Indexed like the graph's nodes.
[[nodiscard]] std::vector<Lineage> trace_lineage(const TopologyGraph& graph);
// Of all nodes with their full names, parents, topics and stores.
[[nodiscard]] std::uint32_t topology_hash(const TopologyGraph& graph);

}  // namespace dohle::v1::streams::detail
