// The calls that join.
#include <algorithm>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "dsl/build_graph.h"
#include "dsl/internal_formats.h"

namespace dohle::v1::streams::detail {
namespace {

// The stream with the serdes of the join, repartitioned if its key has changed.
Flow join_input(StreamNode& input, const Repartitioning& options, std::string_view suffix = {}) {
  if (input.needs_repartition) {
    const std::string prefix = options.name.empty() ? input.name : options.name + std::string(suffix);
    Flow output = repartition(input, prefix, options, prefix == input.name ? input.join_repartition : nullptr);
    input.join_repartition = output.step;
    return output;
  }
  return with_types(input, options.key, options.value);
}

// The result has the key of `left`, and is co-partitioned with `right` if that is given.
Flow join_output(const Flow& left, const Flow* right, Step* step, const Join& join) {
  Flow output = after(left, step);
  output.value = inherit(join.result, left.value);
  if (right != nullptr) {
    output.sources = sources_of_both(left, *right);
    output.window_grace_ms = std::max(left.window_grace_ms, right->window_grace_ms);
    output.window_includes_end = left.window_includes_end || right->window_includes_end;
    left.dsl->copartition(output.sources);
  }
  return output;
}

// Of the nodes that join each side.
struct SideNames {
  std::string node;
  std::string store;
  std::string number;
};

SideNames side_names(DslGraph& dsl, const StreamJoinOptions& options, std::string_view prefix,
                     std::string_view suffix) {
  const std::string generated = dsl.generate(prefix);
  const auto or_generated = [&](const std::string& given) {
    return given.empty() ? generated : given + std::string(suffix);
  };
  return {or_generated(options.left.name), or_generated(options.store.name) + "-store",
          generated.substr(prefix.size())};
}

void add_join_stores(const StreamJoinSide& side, const Flow& left, const Flow& right, StoreDefinition store) {
  DslGraph& dsl = *left.dsl;
  store.key = left.key;
  store.value = left.value;
  if (!side.unmatched_store.empty()) {
    store.name = side.unmatched_store;
    dsl.add_store(store);
  }
  store.kind = StoreKind::kWindow;
  store.retain_duplicates = true;
  store.logs_headers = true;
  store.window_size_ms = add_ms(side.windows.max_before.count(), side.windows.max_after.count());
  store.retention_ms = add_ms(store.window_size_ms, side.windows.grace.count());
  store.log_config["cleanup.policy"] = "delete";
  if (store.window_size_ms < 0 || side.windows.grace.count() < 0) {
    dsl.fail(fmt::format("the join window of '{}' has a negative size or grace period", side.left_store));
  }
  store.name = side.left_store;
  dsl.add_store(store);
  store.name = side.right_store;
  store.value = right.value;
  dsl.add_store(store);
}

void add_ancestors(const Step* step, std::set<std::size_t>& orders) {
  if (!orders.insert(step->order).second) return;
  for (const Step* parent : step->parents) add_ancestors(parent, orders);
}

bool have_common_origin(const Flow& left, const Flow& right) {
  std::set<std::size_t> of_left;
  std::set<std::size_t> of_right;
  add_ancestors(left.step, of_left);
  add_ancestors(right.step, of_right);
  return std::ranges::any_of(of_left, [&](std::size_t order) { return of_right.contains(order); });
}

std::optional<std::int32_t> primary_partition(std::string_view /*topic*/, const RawRecord& response,
                                              std::int32_t /*count*/) {
  const std::int32_t partition = static_cast<const RoutedBytes*>(response.value)->partition;
  return partition < 0 ? std::nullopt : std::optional(partition);
}

}  // namespace

StreamNode* add_stream_join(StreamNode& left_input, StreamNode& right_input, const Join& join,
                            const JoinWindows& windows, const StreamJoinOptions& options) {
  DslGraph& dsl = *left_input.dsl;
  const std::string& name = options.left.name;
  const Flow left = join_input(left_input, options.left, "-left");
  const Flow right = join_input(right_input, {name, options.left.key, options.right_value}, "-right");
  const std::string left_writer = dsl.name_or_generate(name, "KSTREAM-WINDOWED-", "-this-windowed");
  const std::string right_writer = dsl.name_or_generate(name, "KSTREAM-WINDOWED-", "-other-windowed");
  const SideNames left_names = join.kind == kOuter ? side_names(dsl, options, "KSTREAM-OUTERTHIS-", "-outer-this-join")
                                                   : side_names(dsl, options, "KSTREAM-JOINTHIS-", "-this-join");
  const SideNames right_names = join.kind != kInner
                                    ? side_names(dsl, options, "KSTREAM-OUTEROTHER-", "-outer-other-join")
                                    : side_names(dsl, options, "KSTREAM-JOINOTHER-", "-other-join");
  StreamJoinSide side{join, windows, true, left_names.store, right_names.store, {}};
  if (join.kind != kInner) {
    side.unmatched_store = options.store.name.empty()
                               ? "KSTREAM-OUTERSHARED-" + left_names.number + "-store"
                               : options.store.name + (join.kind == kOuter ? "-outer" : "-left") + "-shared-join-store";
  }
  add_join_stores(side, left, right, options.store);

  Step* left_step = dsl.add_processor(left_writer, {left.step}, join_window_writer(side.left_store), {side.left_store});
  Step* right_step =
      dsl.add_processor(right_writer, {right.step}, join_window_writer(side.right_store), {side.right_store});
  const auto write = [=](TopologyGraph& graph, const Step& step) {
    for (const bool is_left : {true, false}) {
      StreamJoinSide own = side;
      own.is_left = is_left;
      const std::string& node = is_left ? left_names.node : right_names.node;
      graph.add_processor(node, stream_join(own), {is_left ? left_writer : right_writer});
      graph.connect(node, is_left ? side.right_store : side.left_store);
      if (!side.unmatched_store.empty()) graph.connect(node, side.unmatched_store);
    }
    graph.add_processor(step.name, pass_through(), {left_names.node, right_names.node});
  };
  Step* merge = dsl.add_step(dsl.name_or_generate(name, "KSTREAM-MERGE-", "-merge"), {left_step, right_step}, write);
  merge->write_self_join = [side](TopologyGraph& graph, const Step& step) {
    graph.add_processor(step.name, self_join(side), step.parent_names(), {side.left_store});
  };
  if (join.kind != kInner) keep_null_keys_upstream(*merge);
  return &dsl.new_stream(join_output(left, &right, merge, join), false);
}

StreamNode* add_stream_table_join(StreamNode& left_input, TableNode& right, const Join& join,
                                  const Repartitioning& options, std::optional<Duration> grace) {
  DslGraph& dsl = *left_input.dsl;
  const Flow left = join_input(left_input, options);
  const std::string name =
      dsl.name_or_generate(options.name, join.kind == kLeft ? "KSTREAM-LEFTJOIN-" : "KSTREAM-JOIN-");
  LookupJoin lookup{join, right.view()};
  if (grace) {
    lookup.buffer_store = name + "-Buffer";
    lookup.grace_ms = grace->count();
    dsl.add_store({.name = lookup.buffer_store, .key = left.key, .value = left.value});
    if (lookup.grace_ms < 0 || lookup.table.history_ms < lookup.grace_ms) {
      dsl.fail(fmt::format("the grace period of '{}' needs a versioned table with at least that much history", name));
    }
  }
  std::vector<std::string> stores = lookup.table.stores;
  if (grace) stores.insert(stores.begin(), lookup.buffer_store);
  Step* step = dsl.add_processor(name, {left.step}, lookup_join(lookup), std::move(stores));
  if (join.kind == kLeft) keep_null_keys_upstream(*step);
  return &dsl.new_stream(join_output(left, &right, step, join), false);
}

StreamNode* add_global_join(StreamNode& left, TableNode& right, const FunctionPtr& selector, const Join& join,
                            const Named& named) {
  DslGraph& dsl = *left.dsl;
  dsl.require_own(right);
  Step* step = dsl.add_processor(dsl.name_or_generate(named.name(), "KSTREAM-LEFTJOIN-"), {left.step},
                                 lookup_join({join, right.view(), selector}));
  if (join.kind == kLeft) keep_null_keys_upstream(*step);
  return &dsl.new_stream(join_output(left, nullptr, step, join), left.needs_repartition);
}

TableNode* add_table_join(TableNode& left, TableNode& right, const Join& join, Materialization options,
                          const Named& named) {
  DslGraph& dsl = *left.dsl;
  StoreDefinition& store = options.store;
  dsl.reject_retention(options);
  if (options.is_given) dsl.name_store(store, "KTABLE-MERGE-");
  const std::string name = dsl.name_or_generate(named.name(), "KTABLE-MERGE-");
  const std::string left_name = dsl.name_or_generate(named.name(), "KTABLE-JOINTHIS-", "-join-this");
  const std::string right_name = dsl.name_or_generate(named.name(), "KTABLE-JOINOTHER-", "-join-other");
  if (join.kind != kInner) left.send_old_values(true);
  if (join.kind == kOuter) right.send_old_values(true);
  const TableView left_view = left.view();
  const TableView right_view = right.view();
  const std::string self_name = have_common_origin(left, right) ? name : "";

  Step* step = dsl.add_step(name, {left.step, right.step}, {});
  TableNode& table = dsl.new_table(join_output(left, &right, step, join));
  table.key = store.key = inherit(store.key, left.key);
  table.value = store.value = inherit(store.value, left.value);
  table.output.store = table.queryable_name = store.name;
  table.is_versioned = store.kind == StoreKind::kVersioned;
  if (options.is_given) dsl.add_store(store);
  table.prepare_old_values = [&](bool /*force*/) {
    left.send_old_values(true);
    right.send_old_values(true);
    return table.output.sends_old_values = true;
  };
  table.view = [=] { return store.name.empty() ? joined_view(join, left_view, right_view) : store_view(store); };
  step->write = [=, &left, &right, &table](TopologyGraph& graph, const Step& /*step*/) {
    const bool sends_old = table.output.sends_old_values;
    graph.add_processor(left_name, table_join(join, true, right_view, {"", sends_old, left.is_versioned}, self_name),
                        {left.name}, right_view.stores);
    graph.add_processor(right_name, table_join(join, false, left_view, {"", sends_old, right.is_versioned}, self_name),
                        {right.name}, left_view.stores);
    const auto write = [](const TableWriter& writer, const RawRecord& update) { writer.write(update); };
    graph.add_processor(name, table_updater(table.output, write), {left_name, right_name});
    if (!store.name.empty()) graph.connect(name, store.name);
  };
  return &table;
}

TableNode* add_foreign_key_join(TableNode& left, TableNode& right, const FunctionPtr& extractor, const Join& join,
                                const std::string& name, const RawPartitioner& partitioner,
                                const RawPartitioner& other_partitioner, Materialization options) {
  DslGraph& dsl = *left.dsl;
  dsl.require_own(right);
  right.send_old_values(true);
  left.send_old_values(true);
  const auto draw = [&](std::string_view prefix, std::string_view suffix) {
    return dsl.name_or_generate(name, fmt::format("KTABLE-{}-", prefix), fmt::format("-{}", suffix));
  };
  const std::string topic = draw("FK-JOIN-SUBSCRIPTION-REGISTRATION", "subscription-registration") + "-topic";
  const std::string subscribe = draw("FK-JOIN-SUBSCRIPTION-REGISTRATION", "subscription-registration-processor");
  const std::string sink = draw("SINK", "subscription-registration-sink");
  const std::string source = draw("SOURCE", "subscription-registration-source");
  const std::string store = draw("FK-JOIN-SUBSCRIPTION-STATE-STORE", "subscription-store");
  const std::string receive = draw("FK-JOIN-SUBSCRIPTION-PROCESSOR", "subscription-receive");
  const std::string respond = draw("FK-JOIN-SUBSCRIPTION-PROCESSOR", "subscription-join-foreign");
  const std::string notify = draw("FK-JOIN-SUBSCRIPTION-PROCESSOR", "foreign-join-subscription");
  const std::string response_topic = draw("FK-JOIN-SUBSCRIPTION-RESPONSE", "subscription-response") + "-topic";
  const std::string response_sink = draw("SINK", "subscription-response-sink");
  const std::string response_source = draw("SOURCE", "subscription-response-source");
  const std::string resolve =
      draw("FK-JOIN-SUBSCRIPTION-RESPONSE-RESOLVER-PROCESSOR", "subscription-response-resolver");
  const std::string result = draw("FK-JOIN-OUTPUT", "result");
  dsl.reject_retention(options);
  const bool is_queryable = dsl.name_store(options.store, "KTABLE-FK-JOIN-OUTPUT-");
  if (!left.value.codec || !right.value.codec)
    dsl.fail(fmt::format("'{}' needs the value serdes of both tables", result));

  const ForeignKeyJoin settings{
      join,           extractor, left.key,    left.value,   right.key,         right.value,       topic,
      response_topic, store,     left.view(), right.view(), left.is_versioned, right.is_versioned};
  const auto add = [&](const std::string& node, Step* parent, ForeignKeyStep step, std::vector<std::string> stores) {
    return dsl.add_processor(node, {parent}, foreign_key_step(step, settings), std::move(stores));
  };
  dsl.add_store({.name = store,
                 .type = options.store.type,
                 .logs_headers = true,
                 .key = data_type<std::string_view>(),
                 .value = data_type<std::string_view>()});
  Step* step = add(subscribe, left.step, ForeignKeyStep::kSubscribe, {});
  step =
      dsl.add_bytes_topic({step}, sink, source, {topic, right.key, routed_bytes_type(), other_partitioner, {}, true});
  step = add(receive, step, ForeignKeyStep::kStore, {store});
  step = add(respond, step, ForeignKeyStep::kRespond, settings.right.stores);
  step = dsl.add_bytes_topic(
      {step, add(notify, right.step, ForeignKeyStep::kNotify, {store})}, response_sink, response_source,
      {response_topic, left.key, routed_bytes_type(), partitioner ? partitioner : primary_partition});
  Flow resolved = after(left, add(resolve, step, ForeignKeyStep::kResolve, settings.left.stores));
  resolved.sources.insert(response_source);
  std::set<std::string> right_sources = right.sources;
  right_sources.insert(source);
  dsl.copartition(std::move(right_sources));
  dsl.copartition(resolved.sources);

  options.store.key = inherit(options.store.key, left.key);
  options.store.value = inherit(options.store.value, left.value);
  return &add_table_source(resolved, result, options.store, is_queryable);
}

}  // namespace dohle::v1::streams::detail
