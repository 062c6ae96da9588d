// Topology::describe(), in the text and order of Java's TopologyDescription.
#include <bit>
#include <map>
#include <set>
#include <string>
#include <vector>

#include <base/collections.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "core/topology_graph.h"

namespace dohle::v1::streams {
namespace detail {
namespace {

// Describes one sub-topology. Java puts the nodes with more paths below them first. It sorts the neighbors of a node
// into a red-black tree while it is still counting paths, visiting the nodes in the order of a hash table; the same
// steps here give the same text.
class Describer {
 public:
  Describer(const TopologyGraph& graph, const std::vector<std::size_t>& group)
      : nodes_(graph.nodes()),
        paths_(nodes_.size(), 1),
        parents_(nodes_.size(), NodeSet(MorePathsFirst{this})),
        children_(nodes_.size(), NodeSet(MorePathsFirst{this})) {
    std::vector<std::string> names;
    std::map<std::string, std::size_t> by_name;
    for (const std::size_t node : group) by_name[names.emplace_back(nodes_[node].name)] = node;
    for (const std::string& name : in_java_set_order(names)) {
      const std::size_t node = by_name[name];
      for (const std::size_t parent : nodes_[node].parents) link(parent, node);
    }
    for (const std::size_t node : NodeSet(group.begin(), group.end(), MorePathsFirst{this}))
      text_ += "    " + describe(node) + "\n";
  }

  [[nodiscard]] const std::string& text() const { return text_; }

 private:
  struct MorePathsFirst {
    const Describer* owner;
    bool operator()(std::size_t a, std::size_t b) const {
      const std::vector<std::uint64_t>& paths = owner->paths_;
      return paths[a] != paths[b] ? paths[a] > paths[b] : owner->nodes_[a].name < owner->nodes_[b].name;
    }
  };
  using NodeSet = std::set<std::size_t, MorePathsFirst>;

  void link(std::size_t parent, std::size_t child) {
    parents_[child].insert(parent);
    children_[parent].insert(child);
    std::vector<std::uint64_t> added(parent + 1);
    added[parent] = paths_[child];
    for (std::size_t node = parent + 1; node-- > 0;) {
      paths_[node] += added[node];
      for (const std::size_t above : parents_[node]) added[above] += added[node];
    }
  }

  [[nodiscard]] std::string names(const NodeSet& nodes) const {
    std::string text;
    for (const std::size_t node : nodes) text += (text.empty() ? "" : ", ") + nodes_[node].name;
    return nodes.empty() ? "none" : text;
  }

  [[nodiscard]] std::string describe(std::size_t index) const {
    const NodeDefinition& node = nodes_[index];
    const std::string below = "\n      --> " + names(children_[index]);
    const std::string above = "\n      <-- " + names(parents_[index]);
    if (node.source.pattern) return fmt::format("Source: {} (topics: {}){}", node.name, *node.source.pattern, below);
    if (node.kind == NodeDefinition::Kind::kSource) {
      return fmt::format("Source: {} (topics: [{}]){}", node.name,
                         fmt::join(in_java_set_order(node.source.topics), ", "), below);
    }
    if (node.kind == NodeDefinition::Kind::kProcessor) {
      return fmt::format("Processor: {} (stores: [{}]){}{}", node.name, fmt::join(in_java_set_order(node.stores), ", "),
                         below, above);
    }
    if (node.sink.topic_extractor) return fmt::format("Sink: {} (extractor class: function){}", node.name, above);
    return fmt::format("Sink: {} (topic: {}){}", node.name, node.sink.topic, above);
  }

  const std::vector<NodeDefinition>& nodes_;
  std::vector<std::uint64_t> paths_;
  std::vector<NodeSet> parents_;
  std::vector<NodeSet> children_;
  std::string text_;
};

}  // namespace

std::vector<std::string> in_java_set_order(const std::vector<std::string>& names, std::size_t capacity) {
  std::vector<std::string> unique;
  std::set<std::string> seen;
  for (const std::string& name : names) {
    if (seen.insert(name).second) unique.push_back(name);
  }
  std::size_t buckets = std::bit_ceil(capacity);
  while (unique.size() > buckets * 3 / 4) buckets *= 2;
  std::multimap<std::size_t, std::string> by_bucket;
  for (const std::string& name : unique) {
    std::uint32_t hash = 0;
    for (const char c : name) hash = hash * 31 + static_cast<unsigned char>(c);
    by_bucket.emplace((hash ^ (hash >> 16U)) & (buckets - 1), name);
  }
  return map_values(by_bucket);
}

}  // namespace detail

std::string Topology::describe() const {
  std::string text = "Topologies:\n ";
  std::size_t id = 0;
  for (const auto& group : graph_->node_groups()) {
    const bool is_global = graph_->nodes()[group.front()].is_global;
    text +=
        fmt::format("  Sub-topology: {}{}\n{}{}", id++, is_global ? " for global store (will not generate tasks)" : "",
                    detail::Describer(*graph_, group).text(), is_global ? "" : "\n");
  }
  return text;
}

}  // namespace dohle::v1::streams
