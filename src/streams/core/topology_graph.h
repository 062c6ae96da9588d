// A topology as it is built, before an application id gives its internal topics their names.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <base/java_regex.h>
#include <base/topic_name.h>
#include <dohle/streams/topology.h>

#include "core/try.h"

namespace dohle::v1::streams::detail {

struct NodeDefinition {
  enum class Kind : std::uint8_t { kSource, kProcessor, kSink };

  std::string name;
  Kind kind = Kind::kProcessor;
  std::vector<std::size_t> parents = {};  // indexes of earlier nodes
  std::vector<std::string> stores = {};
  bool is_global = false;
  SourceDefinition source = {};
  ProcessorFactory factory = {};
  SinkDefinition sink = {};
};

// How an aggregation assigns records to the windows of its store. The numbers are stored in commit metadata.
struct WindowRule {
  static constexpr std::uint8_t kTime = 1;
  static constexpr std::uint8_t kSliding = 2;
  static constexpr std::uint8_t kSession = 3;

  std::uint8_t kind = kTime;
  std::int64_t step_ms = 0;  // the advance of time windows, or the inactivity gap of sessions
};

// Records the first mistake, and ignores the call that made it.
class TopologyGraph {
 public:
  void add_source(const std::string& name, SourceDefinition source);
  void add_processor(const std::string& name, ProcessorFactory factory, const std::vector<std::string>& parents,
                     const std::vector<std::string>& stores = {});
  void add_sink(const std::string& name, SinkDefinition sink, const std::vector<std::string>& parents);
  void add_store(const StoreDefinition& store);
  void connect(const std::string& processor, const std::string& store);
  void add_global_store(StoreDefinition store, const std::string& source_name, SourceDefinition source,
                        const std::string& processor_name, ProcessorFactory factory);
  // `partitions` is 0 if the count follows from the topics upstream.
  void add_repartition_topic(const std::string& name, std::int32_t partitions = 0);
  // The topics of these source nodes need equal partition counts. Other names are ignored.
  void copartition(const std::set<std::string>& nodes) { copartitioned_.push_back(nodes); }
  // The store holds the records of `source` as they are, and is restored from its topic.
  void use_source_as_changelog(const std::string& store, const SourceDefinition& source);
  void fail(std::string message);

  [[nodiscard]] const std::vector<NodeDefinition>& nodes() const { return nodes_; }
  [[nodiscard]] const std::map<std::string, StoreDefinition>& stores() const { return stores_; }
  [[nodiscard]] bool is_global_store(const std::string& name) const { return global_stores_.contains(name); }
  [[nodiscard]] const std::map<std::string, std::int32_t>& repartition_topics() const { return repartition_topics_; }
  // Sets of topics, which may overlap. Repartition topics get the prefix.
  [[nodiscard]] std::vector<std::set<std::string>> copartition_groups(const std::string& internal_prefix) const;
  // The nodes of each sub-topology, in the order they were added. Its index is its id.
  [[nodiscard]] std::vector<std::vector<std::size_t>> node_groups() const;
  [[nodiscard]] Result<> validate() const;
  // Whether the name of a store or repartition topic has a number that the DSL has drawn.
  [[nodiscard]] bool is_generated_name(const std::string& name) const;
  // The source nodes whose pattern matches the whole of `topic`.
  [[nodiscard]] std::vector<std::size_t> sources_matching(std::string_view topic) const;
  [[nodiscard]] bool has_patterns() const { return !patterns_.empty(); }
  // Makes a source with a pattern read these topics.
  void set_matched_topics(std::size_t source, std::vector<std::string> topics);

  // Stores that hold the last record of each key of an input, so that reading that input again leaves them unchanged.
  std::set<std::string> source_tables;
  std::map<std::string, WindowRule> window_rules;  // by store
  // The names of stores and repartitions that the application has chosen, which may look like generated ones.
  std::set<std::string> given_names;
  ExceptionHandlers handlers;
  bool is_optimized = false;

 private:
  bool add_node(NodeDefinition node, const std::vector<std::string>& parents);
  void require_serdes(const DataType& key, const DataType& value, const std::string& user);

  std::vector<NodeDefinition> nodes_;
  std::map<std::string, std::size_t> index_;
  std::map<std::string, StoreDefinition> stores_;
  std::set<std::string> global_stores_;
  std::set<std::string> source_topics_;
  std::map<std::string, std::int32_t> repartition_topics_;
  std::vector<std::set<std::string>> copartitioned_;
  std::map<std::size_t, JavaRegex> patterns_;  // by source node
  std::optional<Error> error_;
};

// The order in which a java.util.HashSet, created with `capacity`, iterates after these insertions.
[[nodiscard]] std::vector<std::string> in_java_set_order(const std::vector<std::string>& names,
                                                         std::size_t capacity = 16);

}  // namespace dohle::v1::streams::detail
