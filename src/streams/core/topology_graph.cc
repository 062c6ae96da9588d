#include "core/topology_graph.h"

#include <algorithm>
#include <map>
#include <memory>
#include <numeric>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include <base/collections.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

namespace dohle::v1::streams {
namespace detail {

void TopologyGraph::fail(std::string message) {
  if (!error_) error_ = Error{ErrorCode::kStreamsInvalidTopology, "Invalid topology: " + std::move(message)};
}

void TopologyGraph::require_serdes(const DataType& key, const DataType& value, const std::string& user) {
  if (key.codec && value.codec) return;
  fail(fmt::format("{} has no {} serde; set one, or specialize dohle::Serializer for the type", user,
                   key.codec ? "value" : "key"));
}

bool TopologyGraph::add_node(NodeDefinition node, const std::vector<std::string>& parents) {
  const auto reject = [&](const std::string& reason) {
    fail(fmt::format("node '{}' {}", node.name, reason));
    return false;
  };
  if (node.name.empty()) return reject("has no name");
  if (index_.contains(node.name)) return reject("is added twice");
  if (parents.empty() && node.kind != NodeDefinition::Kind::kSource) return reject("has no parent");
  for (const std::string& parent : parents) {
    const auto found = index_.find(parent);
    if (found == index_.end()) return reject("has the unknown parent '" + parent + "'");
    const NodeDefinition& above = nodes_[found->second];
    if (above.kind == NodeDefinition::Kind::kSink || above.is_global != node.is_global) {
      return reject("cannot have '" + parent + "' as a parent");
    }
    node.parents.push_back(found->second);
  }
  index_.emplace(node.name, nodes_.size());
  nodes_.push_back(std::move(node));
  return true;
}

void TopologyGraph::add_source(const std::string& name, SourceDefinition source) {
  std::optional<JavaRegex> pattern;
  if (source.pattern) {
    auto compiled = JavaRegex::compile(*source.pattern);
    if (!compiled) return fail(fmt::format("source '{}' has an invalid pattern: {}", name, compiled.error().message));
    pattern = std::move(*compiled);
  }
  if (source.topics.empty() && !pattern) fail(fmt::format("source '{}' has no topic", name));
  for (const std::string& topic : source.topics) {
    if (!is_valid_topic_name(topic)) fail(fmt::format("'{}' is not a legal topic name", topic));
    if (!source_topics_.insert(topic).second) fail(fmt::format("topic '{}' is read by two sources", topic));
  }
  require_serdes(source.key, source.value, "source '" + name + "'");
  const bool is_added =
      add_node({.name = name, .kind = NodeDefinition::Kind::kSource, .source = std::move(source)}, {});
  if (is_added && pattern) patterns_.emplace(nodes_.size() - 1, std::move(*pattern));
}

std::vector<std::size_t> TopologyGraph::sources_matching(std::string_view topic) const {
  std::vector<std::size_t> sources;
  for (const auto& [node, pattern] : patterns_) {
    if (pattern.matches_name(topic)) sources.push_back(node);
  }
  return sources;
}

// The DSL's numbers have ten digits.
bool TopologyGraph::is_generated_name(const std::string& name) const {
  const auto has_number = [](const std::string& text) { return text.contains("-000000"); };
  return has_number(name) && std::ranges::none_of(given_names, [&](const std::string& given) {
           return has_number(given) && name.starts_with(given);
         });
}

void TopologyGraph::set_matched_topics(std::size_t source, std::vector<std::string> topics) {
  nodes_[source].source.topics = std::move(topics);
}

void TopologyGraph::add_processor(const std::string& name, ProcessorFactory factory,
                                  const std::vector<std::string>& parents, const std::vector<std::string>& stores) {
  add_node({.name = name, .factory = std::move(factory)}, parents);
  for (const std::string& store : stores) connect(name, store);
}

void TopologyGraph::add_sink(const std::string& name, SinkDefinition sink, const std::vector<std::string>& parents) {
  if (!sink.topic_extractor && !is_valid_topic_name(sink.topic)) {
    fail(fmt::format("'{}' is not a legal topic name", sink.topic));
  }
  require_serdes(sink.key, sink.value, "sink '" + name + "'");
  add_node({.name = name, .kind = NodeDefinition::Kind::kSink, .sink = std::move(sink)}, parents);
}

void TopologyGraph::add_store(const StoreDefinition& store) {
  if (!is_valid_topic_name(store.name)) fail(fmt::format("'{}' is not a legal store name", store.name));
  if (store.retention_ms < 0 || store.window_size_ms < 0 || store.window_size_ms > store.retention_ms) {
    fail(fmt::format("store '{}' has a retention of {} ms, which is negative or shorter than its windows", store.name,
                     store.retention_ms));
  }
  require_serdes(store.key, store.value, "store '" + store.name + "'");
  if (!stores_.emplace(store.name, store).second) fail(fmt::format("store '{}' is added twice", store.name));
}

void TopologyGraph::connect(const std::string& processor, const std::string& store) {
  const auto found = index_.find(processor);
  if (found == index_.end() || nodes_[found->second].kind != NodeDefinition::Kind::kProcessor) {
    return fail(fmt::format("store '{}' is connected to '{}', which is not a processor", store, processor));
  }
  if (!stores_.contains(store)) return fail(fmt::format("'{}' uses the unknown store '{}'", processor, store));
  NodeDefinition& node = nodes_[found->second];
  if (is_global_store(store) || node.is_global) {
    return fail(fmt::format("'{}' and '{}' cannot be connected, because one of them is global", processor, store));
  }
  if (std::ranges::find(node.stores, store) == node.stores.end()) node.stores.push_back(store);
}

void TopologyGraph::add_global_store(StoreDefinition store, const std::string& source_name, SourceDefinition source,
                                     const std::string& processor_name, ProcessorFactory factory) {
  if (store.kind != StoreKind::kKeyValue) fail(fmt::format("global store '{}' is not a key-value store", store.name));
  if (source.offset_reset != AutoOffsetReset::kDefault && source.offset_reset != AutoOffsetReset::kEarliest) {
    fail(fmt::format("global store '{}' is always loaded from the beginning of its topic; remove its offset_reset",
                     store.name));
  }
  store.logging = false;
  store.caching = false;
  add_store(store);
  global_stores_.insert(store.name);
  add_source(source_name, std::move(source));
  if (error_) return;
  nodes_.back().is_global = true;
  add_node({.name = processor_name, .stores = {store.name}, .is_global = true, .factory = std::move(factory)},
           {source_name});
}

void TopologyGraph::use_source_as_changelog(const std::string& store, const SourceDefinition& source) {
  StoreDefinition& definition = stores_.at(store);
  definition.source_topic = source.topics.front();
  definition.logging = false;
  definition.log_config.clear();
  definition.key = source.key;
  definition.value = source.value;
}

void TopologyGraph::add_repartition_topic(const std::string& name, std::int32_t partitions) {
  if (partitions < 0) fail(fmt::format("topic '{}' has a negative number of partitions", name));
  repartition_topics_[name] = partitions;
}

// As in Java, whose groups ours must equal, a set is merged into only the first group that it overlaps.
std::vector<std::set<std::string>> TopologyGraph::copartition_groups(const std::string& internal_prefix) const {
  std::vector<std::set<std::string>> groups;
  std::map<std::string, std::size_t> group_of;
  for (const auto& names : copartitioned_) {
    std::vector<std::string> topics;
    for (const std::string& name : in_java_set_order({names.begin(), names.end()})) {
      const auto found = index_.find(name);
      if (found == index_.end()) continue;
      for (const std::string& topic : nodes_[found->second].source.topics) {
        topics.push_back(repartition_topics_.contains(topic) ? internal_prefix + topic : topic);
      }
    }
    topics = in_java_set_order(topics);
    const auto known = std::ranges::find_if(topics, [&](const std::string& topic) { return group_of.contains(topic); });
    const std::size_t group = known != topics.end() ? group_of[*known] : groups.size();
    if (group == groups.size()) groups.emplace_back();
    groups[group].insert(topics.begin(), topics.end());
    for (const std::string& topic : topics) group_of[topic] = group;
  }
  std::set<std::set<std::string>> in_use;
  for (const auto& [topic, group] : group_of) in_use.insert(groups[group]);
  return {in_use.begin(), in_use.end()};
}

std::vector<std::vector<std::size_t>> TopologyGraph::node_groups() const {
  std::vector<std::size_t> leader(nodes_.size());
  std::iota(leader.begin(), leader.end(), 0);
  const auto root = [&](std::size_t node) {
    while (leader[node] != node) node = leader[node] = leader[leader[node]];
    return node;
  };
  std::map<std::string, std::size_t> first_user;
  for (std::size_t node = 0; node < nodes_.size(); ++node) {
    std::vector<std::size_t> linked = nodes_[node].parents;
    for (const std::string& store : nodes_[node].stores)
      linked.push_back(first_user.emplace(store, node).first->second);
    for (const std::size_t other : linked) leader[root(node)] = root(other);
  }
  std::vector<std::vector<std::size_t>> groups;
  std::map<std::size_t, std::size_t> id_of_root;
  for (std::size_t node = 0; node < nodes_.size(); ++node) {
    const auto [id, is_new] = id_of_root.emplace(root(node), groups.size());
    if (is_new) groups.emplace_back();
    groups[id->second].push_back(node);
  }
  return groups;
}

Result<> TopologyGraph::validate() const {
  if (error_) return *error_;
  if (nodes_.empty()) return Error{ErrorCode::kStreamsInvalidTopology, "Invalid topology: it has no source"};
  for (const std::string& topic : source_topics_) {
    const std::vector<std::size_t> sources = sources_matching(topic);
    if (sources.empty() || repartition_topics_.contains(topic)) continue;
    return Error{ErrorCode::kStreamsInvalidTopology,
                 fmt::format("Invalid topology: topic '{}' has a source, and also matches the pattern of '{}'", topic,
                             nodes_[sources.front()].name)};
  }
  for (const auto& group : copartition_groups("")) {
    std::set<std::int32_t> counts;
    for (const std::string& topic : group) {
      if (const std::int32_t count = find_or(repartition_topics_, topic); count > 0) counts.insert(count);
    }
    if (counts.size() > 1) {
      return Error{ErrorCode::kStreamsInvalidTopology,
                   fmt::format("Invalid topology: topics {} must be co-partitioned, but have {} partitions",
                               fmt::join(group, ", "), fmt::join(counts, " and "))};
    }
  }
  return {};
}

}  // namespace detail

Topology::Topology() : graph_(std::make_unique<detail::TopologyGraph>()) {}
Topology::Topology(const Topology& other) : graph_(std::make_unique<detail::TopologyGraph>(*other.graph_)) {}
Topology::~Topology() = default;

Topology& Topology::operator=(const Topology& other) {
  if (this != &other) *graph_ = *other.graph_;
  return *this;
}

void Topology::add_state_store(const StoreBuilder& store, std::initializer_list<std::string> processors) {
  graph_->add_store(store.definition());
  for (const std::string& processor : processors) graph_->connect(processor, store.definition().name);
}

void Topology::connect_processor_and_state_stores(const std::string& processor,
                                                  std::initializer_list<std::string> stores) {
  for (const std::string& store : stores) graph_->connect(processor, store);
}

void Topology::set_exception_handlers(ExceptionHandlers handlers) { graph_->handlers = std::move(handlers); }

Result<> Topology::validate() const { return graph_->validate(); }

void Topology::add_raw_source(const std::string& name, detail::SourceDefinition source) {
  graph_->add_source(name, std::move(source));
}

void Topology::add_raw_processor(const std::string& name, detail::ProcessorFactory factory,
                                 const std::vector<std::string>& parents) {
  graph_->add_processor(name, std::move(factory), parents);
}

void Topology::add_raw_sink(const std::string& name, detail::SinkDefinition sink,
                            const std::vector<std::string>& parents) {
  graph_->add_sink(name, std::move(sink), parents);
}

void Topology::add_raw_global_store(const StoreBuilder& store, const std::string& source_name,
                                    detail::SourceDefinition source, const std::string& processor_name,
                                    detail::ProcessorFactory factory) {
  graph_->add_global_store(store.definition(), source_name, std::move(source), processor_name, std::move(factory));
}

}  // namespace dohle::v1::streams
