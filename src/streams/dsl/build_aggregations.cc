// The calls that group and aggregate.
#include <set>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "dsl/build_graph.h"
#include "dsl/internal_formats.h"

namespace dohle::v1::streams::detail {
namespace {

constexpr std::int64_t kMaxWindowsPerRecord = 100'000;

void check_windows(DslGraph& dsl, const Windowing& windows, const std::string& store) {
  const auto reject = [&](std::string_view reason) { dsl.fail(fmt::format("the windows of '{}' {}", store, reason)); };
  if (windows.grace_ms < 0) reject("have a negative grace period");
  if (windows.size_ms < (windows.kind == Windowing::Kind::kTime ? 1 : 0)) reject("are too short");
  if (windows.custom && !windows.custom->windows_for) reject("have no windows_for function");
  if (windows.kind != Windowing::Kind::kTime || windows.custom) return;
  if (windows.advance_ms < 1 || windows.advance_ms > windows.size_ms) {
    reject("must advance by at least 1 ms and at most their size");
  } else if (windows.size_ms / windows.advance_ms > kMaxWindowsPerRecord) {
    reject(fmt::format("overlap too much: a record may fall into at most {}", kMaxWindowsPerRecord));
  }
}

void apply_windows(DslGraph& dsl, const Windowing& windows, Materialization& options) {
  StoreDefinition& store = options.store;
  check_windows(dsl, windows, store.name);
  if (store.kind == StoreKind::kVersioned) dsl.fail(fmt::format("window store '{}' cannot be versioned", store.name));
  const bool is_session = windows.kind == Windowing::Kind::kSession;
  const bool is_sliding = windows.kind == Windowing::Kind::kSliding;
  const std::int64_t needed_ms = add_ms(add_ms(windows.size_ms, is_sliding ? windows.size_ms : 0), windows.grace_ms);
  store.kind = is_session ? StoreKind::kSession : StoreKind::kWindow;
  store.window_size_ms = is_session ? 0 : windows.size_ms;
  store.retention_ms = options.retention ? options.retention->count() : needed_ms;
  store.time_index = windows.emit == EmitStrategy::kOnWindowClose;
  dsl.window_rules[store.name] = is_session   ? WindowRule{WindowRule::kSession, windows.size_ms}
                                 : is_sliding ? WindowRule{WindowRule::kSliding, 0}
                                              : WindowRule{WindowRule::kTime, windows.advance_ms};
  if (store.retention_ms < needed_ms) {
    dsl.fail(fmt::format("store '{}' needs a retention of at least {} ms for its windows", store.name, needed_ms));
  }
}

// The table of an aggregation, with its store but without its step.
TableNode& new_aggregate(const Flow& input, const Windowing& windows, Materialization options, bool is_queryable) {
  DslGraph& dsl = *input.dsl;
  StoreDefinition& store = options.store;
  TableNode& table = dsl.new_table(input);
  table.key = store.key = inherit(store.key, input.key);
  table.value = store.value;
  if (windows.access != nullptr) {
    apply_windows(dsl, windows, options);
    const bool is_session = store.kind == StoreKind::kSession;
    table.key = {windows.access->id,
                 windowed_codec(store.key.codec, *windows.access, is_session ? -1 : windows.size_ms)};
    table.window_grace_ms = add_ms(windows.grace_ms, is_session ? windows.size_ms : 0);
    table.window_includes_end = windows.kind != Windowing::Kind::kTime;
  } else {
    dsl.reject_retention(options);
  }
  dsl.add_store(store);
  if (is_queryable) table.queryable_name = store.name;
  table.is_versioned = store.kind == StoreKind::kVersioned;
  table.output.store = store.name;
  table.prepare_old_values = [&table](bool /*force*/) { return table.output.sends_old_values = true; };
  table.view = [store, access = windows.access] { return store_view(store, access); };
  return table;
}

Step* add_aggregate_step(const std::string& name, const Flow& input, const TableNode& table, const Windowing& windows,
                         const Aggregation& aggregation) {
  if (!windows.late_topic.empty() &&
      (!is_valid_topic_name(windows.late_topic) || !input.key.codec || !input.value.codec)) {
    input.dsl->fail(fmt::format("'{}' needs a legal topic name and serdes for its late records", name));
  }
  return input.dsl->add_table_processor(
      name, {input.step}, table, [=, key = input.key, value = input.value](const TableOutput& output) {
        return windows.access != nullptr ? window_aggregate(aggregation, windows, key, value, output)
                                         : stream_aggregate(aggregation, output);
      });
}

// Completes a count, and lets other aggregates of the input's type inherit its serde.
void prepare_aggregation(Aggregation& aggregation, StoreDefinition& store, const Flow& input) {
  if (aggregation.kind == Aggregation::Kind::kCount) {
    aggregation = count_aggregation();
  } else {
    store.value = inherit(store.value, input.value);
  }
}

GroupNode* new_grouping(const Flow& flow, const Repartitioning& options, bool needs_repartition) {
  flow.dsl->check_name(options.name);
  flow.dsl->given_names.insert(options.name);
  GroupNode& group = flow.dsl->new_group(with_types(flow, options.key, options.value));
  group.topic_name = options.name;
  group.needs_repartition = needs_repartition;
  return &group;
}

}  // namespace

GroupNode* add_group(StreamNode& input, const FunctionPtr& selector, const Repartitioning& options) {
  const StreamNode* keyed =
      selector ? add_stateless(input, Stateless::kSelectKey, selector, options.key, {}, Named(options.name)) : &input;
  return new_grouping(*keyed, options, keyed->needs_repartition);
}

GroupNode* add_table_group(TableNode& input, const FunctionPtr& selector, KeyEquality equal,
                           const Repartitioning& options) {
  DslGraph& dsl = *input.dsl;
  Step* step = dsl.add_processor(dsl.name_or_generate(options.name, "KTABLE-SELECT-"), {input.step},
                                 table_regrouping(selector, equal, input.is_versioned));
  input.send_old_values(true);
  return new_grouping(after(input, step), options, true);
}

TableNode* add_aggregate(GroupNode& group, const Windowing& windows, Aggregation aggregation, Materialization options,
                         const Named& named) {
  DslGraph& dsl = *group.dsl;
  const std::string_view prefix =
      aggregation.kind == Aggregation::Kind::kReduce ? "KSTREAM-REDUCE-" : "KSTREAM-AGGREGATE-";
  const bool skips_number = aggregation.kind == Aggregation::Kind::kCount && windows.kind != Windowing::Kind::kSliding;
  if (skips_number && options.is_given && options.store.name.empty()) dsl.skip_number();
  const bool is_queryable = dsl.name_store(options.store, prefix);
  const std::string name = dsl.name_or_generate(named.name(), prefix);
  prepare_aggregation(aggregation, options.store, group);

  Flow input = static_cast<const Flow&>(group);
  if (group.needs_repartition) {
    const bool is_named = !group.topic_name.empty();
    input = repartition(group, is_named ? group.topic_name : options.store.name, {},
                        is_named ? group.repartition : nullptr);
    group.repartition = input.step;
    dsl.reuse(*input.step);
  }
  TableNode& table = new_aggregate(input, windows, std::move(options), is_queryable);
  table.name = name;
  table.step = add_aggregate_step(name, input, table, windows, aggregation);
  return &table;
}

TableNode* add_cogroup(const std::vector<CogroupInput>& inputs, const Windowing& windows, Aggregation aggregation,
                       Materialization options, const Named& named) {
  const GroupNode& first = *inputs.front().group;
  DslGraph& dsl = *first.dsl;
  const bool is_queryable = dsl.name_store(options.store, "COGROUPKSTREAM-AGGREGATE-");
  std::vector<Flow> flows;
  std::set<std::string> sources;
  for (const CogroupInput& input : inputs) {
    const GroupNode& group = *input.group;
    const std::string& prefix = group.topic_name.empty() ? options.store.name : group.topic_name;
    // NOLINTNEXTLINE(cppcoreguidelines-slicing): only the flow is taken from the node
    flows.push_back(group.needs_repartition ? repartition(group, prefix, {}) : Flow(group));
    sources.merge(sources_of_both(first, group));
  }
  dsl.copartition(std::move(sources));

  TableNode& table = new_aggregate(flows.front(), windows, std::move(options), is_queryable);
  std::vector<Step*> steps;
  for (std::size_t i = 0; i < inputs.size(); ++i) {
    aggregation.adder = inputs[i].aggregator;
    const std::string name =
        dsl.name_or_generate(named.name(), "COGROUPKSTREAM-AGGREGATE-", fmt::format("-cogroup-agg-{}", i));
    steps.push_back(add_aggregate_step(name, flows[i], table, windows, aggregation));
  }
  table.name = dsl.name_or_generate(named.name(), "COGROUPKSTREAM-MERGE-", "-cogroup-merge");
  table.step = dsl.add_processor(table.name, std::move(steps), pass_through());
  table.sources = {table.name};  // as in Java, whose co-partition groups ours must equal
  return &table;
}

TableNode* add_table_aggregate(GroupNode& group, Aggregation aggregation, Materialization options, const Named& named) {
  DslGraph& dsl = *group.dsl;
  const bool is_queryable = dsl.name_store(options.store, "KTABLE-AGGREGATE-");
  const std::string sink = dsl.name_or_generate(named.name(), "KSTREAM-SINK-", "-sink");
  const std::string source = dsl.name_or_generate(named.name(), "KSTREAM-SOURCE-", "-source");
  const std::string name = dsl.name_or_generate(
      named.name(), aggregation.kind == Aggregation::Kind::kReduce ? "KTABLE-REDUCE-" : "KTABLE-AGGREGATE-");
  prepare_aggregation(aggregation, options.store, group);

  if (group.repartition == nullptr || group.topic_name.empty()) {
    const std::string topic = (group.topic_name.empty() ? options.store.name : group.topic_name) + "-repartition";
    group.repartition = dsl.add_bytes_topic({group.step}, sink, source, {topic, group.key, change_type(group.value)});
  }
  dsl.reuse(*group.repartition);
  TableNode& table = new_aggregate(group, {}, std::move(options), is_queryable);
  table.name = name;
  table.sources = {source};
  table.step = dsl.add_table_processor(
      name, {group.repartition}, table,
      [aggregation, &group](const TableOutput& output) { return table_aggregate(aggregation, group.value, output); });
  return &table;
}

}  // namespace dohle::v1::streams::detail
