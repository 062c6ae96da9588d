// The calls that create a table from a topic, a stream or one other table.
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "dsl/build_graph.h"

namespace dohle::v1::streams::detail {
namespace {

// A table that is computed from `input` row by row.
TableNode* add_derived_table(TableNode& input, const RowOperation& operation, Materialization options,
                             const Named& named, std::string_view prefix) {
  DslGraph& dsl = *input.dsl;
  dsl.reject_retention(options);
  StoreDefinition& store = options.store;
  const bool has_store = !store.name.empty();
  if (options.is_given && !has_store) dsl.skip_number();
  if (store.kind == StoreKind::kVersioned && !has_store)
    dsl.fail("a versioned store after a filter or mapper needs a name");
  TableNode& table = dsl.new_table(input);
  table.name = dsl.name_or_generate(named.name(), prefix);
  table.key = store.key = inherit(store.key, input.key);
  table.value = store.value = inherit(store.value, input.value);
  table.queryable_name = store.name;
  table.is_versioned = options.is_given ? store.kind == StoreKind::kVersioned : input.is_versioned;
  // Old values let a filter omit tombstones, so it uses them if they cost no store.
  const bool is_filter = operation.kind != Stateless::kMapValues;
  table.output = {store.name, is_filter && input.send_old_values(false), input.is_versioned};
  if (has_store) dsl.add_store(store);
  table.view = [=, &input] { return has_store ? store_view(store) : computed_view(operation, input.view()); };
  table.prepare_old_values = [&table, &input, has_store](bool force) {
    if (has_store || input.send_old_values(force)) table.output.sends_old_values = true;
    return table.output.sends_old_values;
  };
  const auto factory = [operation](const TableOutput& output) { return table_operator(operation, output); };
  table.step = dsl.add_table_processor(table.name, {input.step}, table, factory, operation.stores);
  return &table;
}

}  // namespace

TableNode& add_table_source(const Flow& input, const std::string& name, const StoreDefinition& store,
                            bool is_queryable) {
  TableNode& table = input.dsl->new_table(input);
  table.name = name;
  table.key = store.key;
  table.value = store.value;
  table.is_versioned = store.kind == StoreKind::kVersioned;
  const auto materialize = [&table, store] {
    if (table.output.store.empty()) table.dsl->add_store(store);
    table.output.store = store.name;
  };
  if (is_queryable || table.is_versioned) materialize();
  if (is_queryable) table.queryable_name = store.name;
  table.prepare_old_values = [&table, materialize](bool force) {
    if (force) materialize();
    return table.output.sends_old_values = !table.output.store.empty();
  };
  table.view = [store, materialize] {
    materialize();
    return store_view(store);
  };
  table.step = input.dsl->add_table_processor(name, {input.step}, table, table_source);
  return table;
}

TableNode* add_table(DslGraph& dsl, const std::string& name, SourceDefinition source, Materialization options,
                     bool is_global) {
  dsl.reject_retention(options);
  StoreDefinition& store = options.store;
  store.key = inherit(store.key, source.key);
  store.value = inherit(store.value, source.value);
  source.key = inherit(source.key, store.key);
  source.value = inherit(source.value, store.value);
  const bool is_queryable = dsl.name_store(store, source.topics.front() + "-");
  const std::string source_name = dsl.name_or_generate(name, "KSTREAM-SOURCE-", "-source");
  const std::string table_name = dsl.name_or_generate(name, "KTABLE-SOURCE-");
  if (!is_global) {
    TableNode& table = add_table_source(dsl.add_source(source_name, source), table_name, store, is_queryable);
    dsl.source_tables.emplace_back(&table, std::move(source));
    return &table;
  }
  Flow input{&dsl, nullptr, source_name, source.key, source.value, {source_name}};
  input.step = dsl.add_step(table_name, {}, [=, source = std::move(source)](TopologyGraph& graph, const Step& step) {
    graph.add_global_store(store, source_name, source, step.name, table_source({store.name}));
  });
  TableNode& table = dsl.new_table(input);
  table.queryable_name = store.name;
  table.view = [store] { return store_view(store); };
  return &table;
}

TableNode* add_to_table(StreamNode& input, Materialization options, const Named& named) {
  DslGraph& dsl = *input.dsl;
  dsl.reject_retention(options);
  StoreDefinition& store = options.store;
  store.key = inherit(store.key, input.key);
  store.value = inherit(store.value, input.value);
  const std::string name = dsl.name_or_generate(named.name(), "KSTREAM-TOTABLE-");
  const bool is_queryable = dsl.name_store(store, "KSTREAM-TOTABLE-");
  // NOLINTNEXTLINE(cppcoreguidelines-slicing): only the flow is taken from the node
  const Flow records = input.needs_repartition ? repartition(input, name, {"", store.key, store.value}) : Flow(input);
  return &add_table_source(records, name, store, is_queryable);
}

TableNode* add_table_operator(TableNode& input, Stateless kind, const FunctionPtr& function, Materialization options,
                              const Named& named) {
  const std::string_view prefix = kind == Stateless::kMapValues ? "KTABLE-MAPVALUES-" : "KTABLE-FILTER-";
  return add_derived_table(input, {kind, function}, std::move(options), named, prefix);
}

TableNode* add_table_transform(TableNode& input, const TransformerFactory& factory,
                               const std::vector<std::string>& stores, Materialization options, const Named& named) {
  const RowOperation operation{.transformer = factory, .stores = stores};
  return add_derived_table(input, operation, std::move(options), named, "KTABLE-TRANSFORMVALUES-");
}

TableNode* add_suppress(TableNode& input, const Suppressed& suppressed, const WindowedAccess* access) {
  DslGraph& dsl = *input.dsl;
  dsl.check_name(suppressed.name);
  const std::string name = suppressed.name.empty() ? dsl.generate("KTABLE-SUPPRESS-") : suppressed.name;
  const BufferConfig& limits = suppressed.buffer;
  StoreDefinition store{.name = suppressed.name.empty() ? "" : name + "-store",
                        .kind = StoreKind::kSuppressionBuffer,
                        .type = StoreType::kInMemory,
                        .logging = limits.logging,
                        .log_config = limits.log_config,
                        .key = input.key,
                        .value = input.value};
  dsl.name_store(store, "KTABLE-SUPPRESS-");
  dsl.add_store(store);
  const std::int64_t wait_ms = suppressed.time_limit ? suppressed.time_limit->count() : input.window_grace_ms;
  if (input.is_versioned) dsl.fail(fmt::format("'{}' cannot suppress a versioned table", name));
  if (!suppressed.time_limit && (access == nullptr || wait_ms < 0)) {
    dsl.fail(fmt::format("'{}' waits for windows to close, but does not follow a windowed aggregation", name));
  }
  if (wait_ms < 0 || limits.max_records < 0 || limits.max_bytes < 0) {
    dsl.fail(fmt::format("'{}' has a negative limit", name));
  }
  input.send_old_values(true);

  const ProcessorFactory factory = suppress_operator(
      store.name, limits, wait_ms, suppressed.time_limit ? nullptr : access, input.window_includes_end);
  TableNode& table = dsl.new_table(after(input, dsl.add_processor(name, {input.step}, factory, {store.name})));
  table.sources = {input.name};  // as in Java, whose co-partition groups ours must equal
  table.prepare_old_values = [](bool /*force*/) { return true; };
  table.view = [&input, buffer = store.name] { return suppressed_view(buffer, input.view()); };
  return &table;
}

StreamNode* add_to_stream(TableNode& input, const Named& named) {
  DslGraph& dsl = *input.dsl;
  const std::string name = dsl.name_or_generate(named.name(), "KTABLE-TOSTREAM-");
  return &dsl.new_stream(after(input, dsl.add_processor(name, {input.step}, to_stream_operator())), false);
}

}  // namespace dohle::v1::streams::detail
