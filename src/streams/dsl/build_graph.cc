#include "dsl/build_graph.h"

#include <algorithm>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include <dohle/streams/builder.h>
#include <fmt/format.h>

namespace dohle::v1::streams {
namespace detail {
namespace {

// KSTREAM, anything, a dash and ten digits.
bool is_generated_stream_name(std::string_view name) {
  constexpr std::size_t kDigits = 10;
  const std::size_t dash = name.find_last_not_of("0123456789");
  return name.starts_with("KSTREAM") && name[dash] == '-' && name.size() - dash - 1 == kDigits;
}

// Writes each step after its parents, and otherwise in order.
void write_steps(const std::deque<Step>& steps, TopologyGraph& graph) {
  std::vector<const Step*> waiting;
  for (const Step& step : steps) {
    if (step.write) waiting.push_back(&step);
  }
  std::ranges::sort(waiting, {}, &Step::order);
  while (!waiting.empty()) {
    const auto next = std::ranges::find_if(waiting, [&](const Step* step) {
      return std::ranges::find_first_of(step->parents, waiting) == step->parents.end();
    });
    (*next)->write(graph, **next);
    waiting.erase(next);
  }
}

}  // namespace

bool TableNode::send_old_values(bool force) {
  return was_asked_for_old_values = was_asked_for_old_values || prepare_old_values(force);
}

std::string DslGraph::generate(std::string_view prefix) { return fmt::format("{}{:010}", prefix, next_number_++); }

std::string DslGraph::name_or_generate(const std::string& given, std::string_view prefix, std::string_view suffix) {
  std::string generated = generate(prefix);
  check_name(given);
  return given.empty() ? generated : given + std::string(suffix);
}

bool DslGraph::name_store(StoreDefinition& store, std::string_view prefix) {
  if (!store.name.empty()) {
    given_names.insert(store.name);
    return true;
  }
  store.name = generate(std::string(prefix) + "STATE-STORE-");
  return false;
}

void DslGraph::check_name(const std::string& name) {
  if (name.empty() || is_valid_topic_name(name)) return;
  fail(fmt::format("'{}' is not a legal name; use up to 249 letters, digits, '.', '_' and '-'", name));
}

void DslGraph::reject_retention(const Materialization& options) {
  if (!options.retention) return;
  fail(fmt::format("{} has a retention but no windows, so nothing would expire; remove it, or use windowed_by()",
                   options.store.name.empty() ? "a table" : "store '" + options.store.name + "'"));
}

void DslGraph::fail(std::string message) {
  if (!error_) error_ = std::move(message);
}

void DslGraph::require_own(const Flow& flow) {
  if (flow.dsl != this) fail(fmt::format("'{}' belongs to another StreamsBuilder", flow.name));
}

Step* DslGraph::add_step(std::string name, std::vector<Step*> parents, Step::Writer write) {
  parents.erase(std::unique(parents.begin(), parents.end()), parents.end());
  return &steps_.emplace_back(Step{std::move(name), std::move(parents), std::move(write), next_order_++});
}

Step* DslGraph::add_processor(std::string name, std::vector<Step*> parents, ProcessorFactory factory,
                              std::vector<std::string> stores) {
  return add_step(std::move(name), std::move(parents),
                  [factory = std::move(factory), stores = std::move(stores)](TopologyGraph& graph, const Step& step) {
                    graph.add_processor(step.name, factory, step.parent_names(), stores);
                  });
}

Step* DslGraph::add_table_processor(std::string name, std::vector<Step*> parents, const TableNode& table,
                                    std::function<ProcessorFactory(const TableOutput&)> factory,
                                    const std::vector<std::string>& stores) {
  return add_step(std::move(name), std::move(parents),
                  [&table, stores, factory = std::move(factory)](TopologyGraph& graph, const Step& step) {
                    graph.add_processor(step.name, factory(table.output), step.parent_names());
                    if (!table.output.store.empty()) graph.connect(step.name, table.output.store);
                    for (const std::string& store : stores) graph.connect(step.name, store);
                  });
}

Flow DslGraph::add_source(const std::string& name, const SourceDefinition& source) {
  const auto write = [source](TopologyGraph& graph, const Step& step) { graph.add_source(step.name, source); };
  return {this, add_step(name, {}, write), name, source.key, source.value, {name}};
}

Step* DslGraph::add_bytes_topic(std::vector<Step*> parents, const std::string& sink_name,
                                const std::string& source_name, SinkDefinition sink) {
  const auto write = [sink_name, sink = std::move(sink)](TopologyGraph& graph, const Step& step) {
    graph.add_repartition_topic(sink.topic);
    graph.add_sink(sink_name, sink, step.parent_names());
    graph.add_source(step.name, {{sink.topic}, sink.key, data_type<std::string_view>()});
  };
  return add_step(source_name, std::move(parents), write);
}

Result<> DslGraph::write_to(TopologyGraph& graph, const Settings& settings) const {
  if (error_) return Error{ErrorCode::kStreamsInvalidTopology, *error_};
  STREAMS_ASSIGN(const Optimizations wanted, Optimizations::parse(settings));
  StepGraph copy{steps_, copartitioned_};
  std::vector<Step*> by_order(next_order_);
  for (Step& step : copy.steps) by_order[step.order] = &step;
  for (Step& step : copy.steps) {
    for (Step*& parent : step.parents) parent = by_order[parent->order];
  }
  if (wanted.merges_repartition_topics) STREAMS_TRY(merge_repartitions(copy));
  if (wanted.has_single_store_self_joins) use_single_store_self_joins(copy);

  graph.is_optimized = wanted.any();
  graph.window_rules = window_rules;
  graph.given_names = given_names;
  for (const StoreDefinition& store : stores_) graph.add_store(store);
  for (const auto& [table, source] : source_tables) {
    const std::string& store = table->output.store;
    if (store.empty()) continue;
    graph.source_tables.insert(store);
    if (wanted.reuses_source_topics) graph.use_source_as_changelog(store, source);
  }
  for (const auto& sources : copy.copartitioned) graph.copartition(sources);
  write_steps(copy.steps, graph);
  return {};
}

DataType inherit(const DataType& wanted, const DataType& inherited) {
  if (wanted.id == nullptr) return inherited;
  return !wanted.is_explicit && inherited.codec && *inherited.id == *wanted.id ? inherited : wanted;
}

Flow with_types(const Flow& flow, const DataType& key, const DataType& value) {
  Flow output = flow;
  output.key = inherit(key, flow.key);
  output.value = inherit(value, flow.value);
  return output;
}

Flow after(const Flow& input, Step* step) {
  Flow output = input;
  output.step = step;
  output.name = step->name;
  return output;
}

std::set<std::string> sources_of_both(const Flow& a, const Flow& b) {
  a.dsl->require_own(b);
  std::set<std::string> sources = a.sources;
  sources.insert(b.sources.begin(), b.sources.end());
  return sources;
}

void keep_null_keys_upstream(const Step& join) {
  for (Step* parent : join.parents) {
    if (!std::exchange(parent->keeps_null_keys, true)) keep_null_keys_upstream(*parent);
  }
}

Step::Writer repartition_writer(const std::string& filter, const std::string& sink, const Repartitioning& options) {
  return [=](TopologyGraph& graph, const Step& step) {
    graph.add_repartition_topic(step.topic, options.partitions);
    graph.add_processor(filter, step.keeps_null_keys ? pass_through() : null_key_filter(), step.parent_names());
    graph.add_sink(sink, {step.topic, step.key, step.value, options.partitioner}, {filter});
    graph.add_source(step.name, {{step.topic}, step.key, step.value});
  };
}

Flow repartition(const Flow& input, const std::string& prefix, const Repartitioning& options, Step* existing) {
  DslGraph& dsl = *input.dsl;
  const std::string topic = prefix.ends_with("-repartition") ? prefix : prefix + "-repartition";
  const std::string base = is_generated_stream_name(prefix) ? "" : topic;
  const std::string sink = dsl.name_or_generate(base, "KSTREAM-SINK-", "-sink");
  const std::string filter = dsl.name_or_generate(base, "KSTREAM-FILTER-", "-filter");
  Flow output = with_types(input, options.key, options.value);
  output.name = dsl.name_or_generate(base, "KSTREAM-SOURCE-", "-source");
  output.sources = {output.name};
  output.step = existing;
  if (existing != nullptr) return output;
  output.step = dsl.add_step(output.name, {input.step}, repartition_writer(filter, sink, options));
  output.step->role = Step::Role::kRepartition;
  output.step->key = output.key;
  output.step->value = output.value;
  output.step->topic = topic;
  return output;
}

const std::string& queryable_name(const TableNode& table) { return table.queryable_name; }

}  // namespace detail

StreamsBuilder::StreamsBuilder() : dsl_(std::make_unique<detail::DslGraph>()) {}
StreamsBuilder::StreamsBuilder(StreamsBuilder&& other) noexcept = default;
StreamsBuilder& StreamsBuilder::operator=(StreamsBuilder&& other) noexcept = default;
StreamsBuilder::~StreamsBuilder() = default;

void StreamsBuilder::add_state_store(const StoreBuilder& store) { dsl_->add_store(store.definition()); }

void StreamsBuilder::add_raw_global_store(const StoreBuilder& store, const std::string& name,
                                          detail::SourceDefinition source, detail::ProcessorFactory factory) {
  const std::string source_name = dsl_->name_or_generate(name, "KSTREAM-SOURCE-", "-source");
  dsl_->add_step(dsl_->name_or_generate(name, "KTABLE-SOURCE-"), {},
                 [store, source_name, source = std::move(source), factory = std::move(factory)](
                     detail::TopologyGraph& graph, const detail::Step& step) {
                   graph.add_global_store(store.definition(), source_name, source, step.name, factory);
                 });
}

Topology StreamsBuilder::build() const { return build({}); }

Topology StreamsBuilder::build(const Settings& settings) const {
  Topology topology;
  const Result<> written = dsl_->write_to(topology.graph(), settings);
  if (!written) topology.graph().fail(written.error().message);
  return topology;
}

}  // namespace dohle::v1::streams
