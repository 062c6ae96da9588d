// What the DSL calls have described so far. Nodes are written to a topology only by build(), since a later call can
// give a table a store, or make it send old values. The order in which names are drawn is Java's, down to the numbers
// that it draws and does not use: stores and topics are shared with Java instances by these names.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <base/collections.h>

#include "core/task_config.h"
#include "core/topology_graph.h"
#include "dsl/operators.h"

namespace dohle::v1::streams::detail {

// One or more nodes of the topology.
struct Step {
  using Writer = std::function<void(TopologyGraph&, const Step&)>;
  // As Java's optimizer sees the step. A kRepartition is one that the DSL has inserted.
  enum class Role : std::uint8_t { kOther, kChangesKey, kChangesValue, kMerge, kRepartition };

  std::string name;  // of the node that children attach to
  std::vector<Step*> parents;
  Writer write;
  std::size_t order = 0;
  bool keeps_null_keys = false;  // a left or outer join is downstream
  Role role = Role::kOther;
  DataType key = {};  // of the output, unless the role is kOther
  DataType value = {};
  std::string topic = {};       // of a repartition
  Writer write_self_join = {};  // of a stream-stream join, whose parents are the writers of its two stores

  [[nodiscard]] std::vector<std::string> parent_names() const { return to_vector(parents, &Step::name); }
};

// The output of an operator.
struct Flow {
  DslGraph* dsl = nullptr;
  Step* step = nullptr;
  std::string name;
  DataType key;
  DataType value;
  std::set<std::string> sources;      // the source nodes that a join must co-partition
  std::int64_t window_grace_ms = -1;  // of the nearest windowed aggregations upstream
  bool window_includes_end = false;   // they have sliding windows or sessions
};

struct StreamNode : Flow {
  bool needs_repartition = false;
  Step* join_repartition = nullptr;  // shared by unnamed joins
};

struct TableNode : Flow {
  std::string queryable_name = {};
  bool is_versioned = false;
  TableOutput output = {};  // final at build()
  // Prepares the table and those upstream to send old values. Without `force`, false if that needs a new store.
  std::function<bool(bool force)> prepare_old_values = {};
  // May give tables a store.
  std::function<TableView()> view = {};

  bool send_old_values(bool force);
  bool was_asked_for_old_values = false;
};

struct GroupNode : Flow {
  std::string topic_name = {};  // as given
  bool needs_repartition = false;
  Step* repartition = nullptr;  // shared by the aggregations of a named grouping
};

struct SplitNode : StreamNode {
  std::vector<FunctionPtr> predicates = {};
};

class DslGraph {
 public:
  // Each of these draws a number.
  [[nodiscard]] std::string generate(std::string_view prefix);
  [[nodiscard]] std::string name_or_generate(const std::string& given, std::string_view prefix,
                                             std::string_view suffix = {});
  void skip_number() { ++next_number_; }
  // Draws a number if the store has no name. Returns whether it had one.
  bool name_store(StoreDefinition& store, std::string_view prefix);
  void check_name(const std::string& name);
  // For a table without windows.
  void reject_retention(const Materialization& options);

  Step* add_step(std::string name, std::vector<Step*> parents, Step::Writer write);
  // A processor that is connected to `stores`.
  Step* add_processor(std::string name, std::vector<Step*> parents, ProcessorFactory factory,
                      std::vector<std::string> stores = {});
  // The processor that writes `table`, and is connected to its store and `stores`. `factory` gets the final output.
  Step* add_table_processor(std::string name, std::vector<Step*> parents, const TableNode& table,
                            std::function<ProcessorFactory(const TableOutput&)> factory,
                            const std::vector<std::string>& stores = {});
  // The output of a new source node.
  [[nodiscard]] Flow add_source(const std::string& name, const SourceDefinition& source);
  // A sink to a repartition topic, and a source that reads its values as bytes. The step has the source's name.
  Step* add_bytes_topic(std::vector<Step*> parents, const std::string& sink_name, const std::string& source_name,
                        SinkDefinition sink);
  // Moves a step that is used again to the end of the order.
  void reuse(Step& step) { step.order = next_order_++; }
  void add_store(StoreDefinition store) { stores_.push_back(std::move(store)); }
  void copartition(std::set<std::string> sources) { copartitioned_.push_back(std::move(sources)); }
  void fail(std::string message);
  // Fails unless `flow` belongs to this builder.
  void require_own(const Flow& flow);

  StreamNode& new_stream(const Flow& flow, bool needs_repartition) {
    return streams_.emplace_back(StreamNode{flow, needs_repartition});
  }
  TableNode& new_table(const Flow& flow) { return tables_.emplace_back(TableNode{flow}); }
  GroupNode& new_group(const Flow& flow) { return groups_.emplace_back(GroupNode{flow}); }
  SplitNode& new_split(const StreamNode& input) { return splits_.emplace_back(SplitNode{input}); }

  [[nodiscard]] Result<> write_to(TopologyGraph& graph, const Settings& settings) const;

  std::map<std::set<std::string>, StreamNode*> streams_by_topics;
  std::vector<std::pair<const TableNode*, SourceDefinition>> source_tables;
  // For TopologyGraph's members of these names.
  std::map<std::string, WindowRule> window_rules;
  std::set<std::string> given_names;

 private:
  std::int64_t next_number_ = 0;
  std::size_t next_order_ = 0;
  std::deque<Step> steps_;
  std::deque<StreamNode> streams_;
  std::deque<TableNode> tables_;
  std::deque<GroupNode> groups_;
  std::deque<SplitNode> splits_;
  std::vector<StoreDefinition> stores_;
  std::vector<std::set<std::string>> copartitioned_;
  std::optional<std::string> error_;
};

// `wanted`, with the serde of `inherited` if it has the same type and none was given.
[[nodiscard]] DataType inherit(const DataType& wanted, const DataType& inherited);
// `flow` with these types, each as inherit() completes it.
[[nodiscard]] Flow with_types(const Flow& flow, const DataType& key, const DataType& value);
// `input` as it leaves `step`.
[[nodiscard]] Flow after(const Flow& input, Step* step);
[[nodiscard]] std::set<std::string> sources_of_both(const Flow& a, const Flow& b);
void keep_null_keys_upstream(const Step& join);

// Writes the filter, the sink and the source of `Step::topic`.
[[nodiscard]] Step::Writer repartition_writer(const std::string& filter, const std::string& sink,
                                              const Repartitioning& options);
// Draws the names of a filter, a sink and a source for topic `<prefix>-repartition`. The result has the source's name.
// The nodes are added, unless `existing` has them already.
[[nodiscard]] Flow repartition(const Flow& input, const std::string& prefix, const Repartitioning& options,
                               Step* existing = nullptr);

// A table that takes the records of `input` as updates, and gets its store only when it needs one.
TableNode& add_table_source(const Flow& input, const std::string& name, const StoreDefinition& store,
                            bool is_queryable);

// A copy of a builder's steps, which can be rewritten. A step without a writer has been removed.
struct StepGraph {
  std::deque<Step> steps;
  std::vector<std::set<std::string>> copartitioned;
};

// Replaces all repartitions that follow from one change of the key with a single one, right after that change.
[[nodiscard]] Result<> merge_repartitions(StepGraph& graph);
// Lets a stream that is joined with itself use one store.
void use_single_store_self_joins(StepGraph& graph);

}  // namespace dohle::v1::streams::detail
