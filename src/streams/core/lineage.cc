#include "core/lineage.h"

#include <algorithm>
#include <set>
#include <string>

#include <base/bytes.h>
#include <base/crc32c.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

namespace dohle::v1::streams::detail {
namespace {

using Edges = std::vector<std::vector<std::size_t>>;

// The topics that a pattern matches come and go.
std::set<std::string> inputs_of(const NodeDefinition& node) {
  if (node.source.pattern) return {"/" + *node.source.pattern};
  return {node.source.topics.begin(), node.source.topics.end()};
}

std::string without_numbers(std::string name) {
  constexpr std::size_t kDigits = 10;
  for (std::size_t at = 0; (at = name.find("-000000", at)) != std::string::npos; ++at) name.erase(at + 1, kDigits);
  return name;
}

class Tracer {
 public:
  explicit Tracer(const TopologyGraph& graph)
      : graph_(graph), parents_(graph.nodes().size()), children_(graph.nodes().size()) {
    const std::vector<NodeDefinition>& nodes = graph.nodes();
    for (std::size_t node = 0; node < nodes.size(); ++node) {
      parents_[node] = nodes[node].parents;
      for (const std::string& topic : nodes[node].source.topics) {
        for (std::size_t sink = 0; is_repartition(topic) && sink < nodes.size(); ++sink) {
          if (nodes[sink].sink.topic == topic) parents_[node].push_back(sink);
        }
      }
      for (const std::size_t parent : parents_[node]) children_[parent].push_back(node);
    }
  }

  [[nodiscard]] std::vector<Lineage> trace() const {
    std::vector<std::uint32_t> upstream(parents_.size());
    std::vector<std::uint32_t> downstream(parents_.size());
    std::vector<Lineage> all;
    all.reserve(parents_.size());
    for (std::size_t node = 0; node < parents_.size(); ++node) {
      all.push_back({origin(node), hash_along(parents_, node, upstream), hash_along(children_, node, downstream)});
    }
    return all;
  }

 private:
  [[nodiscard]] bool is_repartition(const std::string& topic) const {
    return graph_.repartition_topics().contains(topic);
  }

  [[nodiscard]] std::string label(const NodeDefinition& node) const {
    if (node.kind == NodeDefinition::Kind::kProcessor) return without_numbers(node.name);
    const std::set<std::string> topics =
        node.kind == NodeDefinition::Kind::kSink ? std::set{node.sink.topic} : inputs_of(node);
    const std::string text = fmt::format("{}", fmt::join(topics, ","));
    return is_repartition(text) ? without_numbers(text) : text;
  }

  [[nodiscard]] std::uint32_t origin(std::size_t node) const {
    std::set<std::string> inputs;
    std::set<std::size_t> seen;
    for (std::vector<std::size_t> pending = {node}; !pending.empty();) {
      const std::size_t next = pending.back();
      pending.pop_back();
      if (!seen.insert(next).second) continue;
      if (parents_[next].empty()) inputs.merge(inputs_of(graph_.nodes()[next]));
      pending.insert(pending.end(), parents_[next].begin(), parents_[next].end());
    }
    return hash_of(fmt::format("{}", fmt::join(inputs, ",")));
  }

  // The order of a node's neighbors does not matter. The DSL builds no cycle of repartition topics.
  std::uint32_t hash_along(const Edges& edges, std::size_t node, std::vector<std::uint32_t>& known) const {
    if (known[node] != 0) return known[node];
    std::multiset<std::uint32_t> neighbors;
    for (const std::size_t next : edges[node]) neighbors.insert(hash_along(edges, next, known));
    return known[node] = hash_of(fmt::format("{}({})", label(graph_.nodes()[node]), fmt::join(neighbors, ",")));
  }

  const TopologyGraph& graph_;
  Edges parents_;  // the source of a repartition topic has its sinks as parents
  Edges children_;
};

}  // namespace

std::uint32_t hash_of(std::string_view text) { return std::max<std::uint32_t>(crc32c(as_bytes(text)), 1); }

std::vector<Lineage> trace_lineage(const TopologyGraph& graph) { return Tracer(graph).trace(); }

std::uint32_t topology_hash(const TopologyGraph& graph) {
  std::string text;
  for (const NodeDefinition& node : graph.nodes()) {
    const std::set<std::string> stores(node.stores.begin(), node.stores.end());
    text += fmt::format("{}({})[{}]{}>{};", node.name, fmt::join(node.parents, ","), fmt::join(stores, ","),
                        fmt::join(inputs_of(node), ","), node.sink.topic);
  }
  return hash_of(text);
}

}  // namespace dohle::v1::streams::detail
