// The calls of KStream that need no store.
#include <set>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "dsl/build_graph.h"

namespace dohle::v1::streams::detail {
namespace {

std::string_view stateless_prefix(Stateless kind) {
  constexpr std::string_view kPrefixes[] = {"KSTREAM-FILTER-",        "KSTREAM-FILTER-",    "KSTREAM-KEY-SELECT-",
                                            "KSTREAM-MAP-",           "KSTREAM-MAPVALUES-", "KSTREAM-FLATMAP-",
                                            "KSTREAM-FLATMAPVALUES-", "KSTREAM-PEEK-",      "KSTREAM-FOREACH-"};
  return kPrefixes[static_cast<std::size_t>(kind)];
}

StreamNode* mapped(const StreamNode& input, Step* step, const DataType& key, const DataType& value, bool changes_key) {
  return &input.dsl->new_stream(with_types(after(input, step), key, value), input.needs_repartition || changes_key);
}

StreamNode* with_role(StreamNode* stream, Step::Role role) {
  stream->step->role = role;
  stream->step->key = stream->key;
  stream->step->value = stream->value;
  return stream;
}

}  // namespace

// Streams of the same topics share the source node of the first.
StreamNode* add_stream(DslGraph& dsl, const std::string& name, const SourceDefinition& source) {
  const std::string node = dsl.name_or_generate(name, "KSTREAM-SOURCE-");
  std::set<std::string> topics(source.topics.begin(), source.topics.end());
  if (source.pattern) topics.insert("/" + *source.pattern);  // no topic name has a slash
  StreamNode*& first = dsl.streams_by_topics[topics];
  if (first != nullptr) {
    const auto fits = [](const DataType& type, const DataType& known) {
      return *type.id == *known.id && (!type.is_explicit || type.codec == known.codec);
    };
    if (!fits(source.key, first->key) || !fits(source.value, first->value) || source.timestamp_extractor ||
        source.offset_reset != AutoOffsetReset::kDefault) {
      dsl.fail(fmt::format("'{}' reads the topics of '{}' with other types or options", node, first->name));
    }
    return &dsl.new_stream(*first, false);
  }
  return first = &dsl.new_stream(dsl.add_source(node, source), false);
}

StreamNode* add_stateless(StreamNode& input, Stateless kind, const FunctionPtr& function, const DataType& key,
                          const DataType& value, const Named& named) {
  DslGraph& dsl = *input.dsl;
  Step* step = dsl.add_processor(dsl.name_or_generate(named.name(), stateless_prefix(kind)), {input.step},
                                 stateless_operator(kind, function));
  const bool changes_key = kind == Stateless::kSelectKey || kind == Stateless::kMap || kind == Stateless::kFlatMap;
  const bool changes_value = kind == Stateless::kMapValues || kind == Stateless::kFlatMapValues;
  StreamNode* output = mapped(input, step, key, value, changes_key);
  if (!changes_key && !changes_value) return output;
  return with_role(output, changes_key ? Step::Role::kChangesKey : Step::Role::kChangesValue);
}

StreamNode* add_merge(StreamNode& input, StreamNode& other, const Named& named) {
  DslGraph& dsl = *input.dsl;
  Flow output = after(input, dsl.add_processor(dsl.name_or_generate(named.name(), "KSTREAM-MERGE-"),
                                               {input.step, other.step}, pass_through()));
  output.sources = sources_of_both(input, other);
  return with_role(&dsl.new_stream(output, input.needs_repartition || other.needs_repartition), Step::Role::kMerge);
}

StreamNode* add_repartition(StreamNode& input, const Repartitioning& options) {
  DslGraph& dsl = *input.dsl;
  const std::string prefix = options.name.empty() ? dsl.generate("KSTREAM-REPARTITION-") : options.name;
  dsl.given_names.insert(options.name);
  return with_role(&dsl.new_stream(repartition(input, prefix, options), false), Step::Role::kOther);
}

StreamNode* add_process(StreamNode& input, ProcessorFactory factory, const DataType& key, const DataType& value,
                        std::vector<std::string> stores, const Named& named) {
  DslGraph& dsl = *input.dsl;
  const bool changes_key = key.id != nullptr;
  dsl.check_name(named.name());
  const std::string name =
      named.name().empty() ? dsl.generate(changes_key ? "KSTREAM-PROCESSOR-" : "KSTREAM-PROCESSVALUES-") : named.name();
  return mapped(input, dsl.add_processor(name, {input.step}, std::move(factory), std::move(stores)), key, value,
                changes_key);
}

void add_sink(StreamNode& input, const std::string& name, SinkDefinition sink) {
  sink.key = inherit(sink.key, input.key);
  sink.value = inherit(sink.value, input.value);
  sink.partitions_by_bare_key = true;
  input.dsl->add_step(input.dsl->name_or_generate(name, "KSTREAM-SINK-"), {input.step},
                      [sink = std::move(sink)](TopologyGraph& graph, const Step& step) {
                        graph.add_sink(step.name, sink, step.parent_names());
                      });
}

SplitNode* add_split(StreamNode& input, const Named& named) {
  DslGraph& dsl = *input.dsl;
  SplitNode& split = dsl.new_split(input);
  split.name = dsl.name_or_generate(named.name(), "KSTREAM-BRANCH-");
  split.step = dsl.add_step(split.name, {input.step}, [&split](TopologyGraph& graph, const Step& step) {
    graph.add_processor(step.name, split_operator(split.predicates), step.parent_names());
  });
  return &split;
}

StreamNode* add_branch(SplitNode& split, FunctionPtr predicate, const Named& named) {
  DslGraph& dsl = *split.dsl;
  if (!split.predicates.empty() && !split.predicates.back()) {
    dsl.fail(fmt::format("'{}' has a branch after its default branch", split.name));
  }
  const std::string index = std::to_string(predicate ? split.predicates.size() + 1 : 0);
  split.predicates.push_back(std::move(predicate));
  const std::string name = dsl.name_or_generate(split.name + (named.name().empty() ? index : named.name()), "");
  return mapped(split, dsl.add_processor(name, {split.step}, pass_through()), {}, {}, false);
}

}  // namespace dohle::v1::streams::detail
