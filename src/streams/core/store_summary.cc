#include "core/store_summary.h"

#include <algorithm>
#include <array>
#include <set>
#include <typeinfo>
#include <utility>

#include <base/bytes.h>
#include <base/collections.h>
#include <base/crc32c.h>

namespace dohle::v1::streams::detail {
namespace {

// Indexed by the stored numbers, so they grow only at the end.
constexpr std::array<std::string_view, 7> kLayoutNames = {
    "",         "a key-value store",  "a window store", "a window store with duplicates", "a session store",
    "a buffer", "a repartition topic"};
constexpr std::array<std::string_view, 11> kTypeNames = {"",     "string", "int32", "int64", "float", "double",
                                                         "int8", "int16",  "bool",  "UUID",  "bytes"};

// A versioned store has the changelog of a key-value store.
std::uint8_t layout_number(const StoreDefinition& store) {
  if (store.kind == StoreKind::kWindow) return store.retain_duplicates ? 3 : 2;
  if (store.kind == StoreKind::kSession) return 4;
  return store.kind == StoreKind::kSuppressionBuffer ? StoreSummary::kBufferLayout : 1;
}

template <typename... Ts>
bool is_default_of(const Codec* codec) {
  return codec != nullptr && ((typeid(*codec) == typeid(DefaultCodec<Ts>)) || ...);
}

// Types with the same bytes have the same number.
std::uint8_t type_number(const DataType& type) {
  const Codec* codec = type.codec.get();
  const std::array<bool, kTypeNames.size() - 1> matches = {
      is_default_of<std::string, std::string_view>(codec),
      is_default_of<int, unsigned>(codec),
      is_default_of<long, unsigned long, long long, unsigned long long>(codec),
      is_default_of<float>(codec),
      is_default_of<double>(codec),
      is_default_of<signed char, unsigned char>(codec),
      is_default_of<short, unsigned short>(codec),
      is_default_of<bool>(codec),
      is_default_of<v1::Uuid>(codec),
      is_default_of<std::vector<unsigned char>>(codec)};
  const auto found = std::ranges::find(matches, true) - matches.begin();
  return found == std::ssize(matches) ? 0 : static_cast<std::uint8_t>(found + 1);
}

std::uint64_t source_filter(std::span<const Subtopology> all, const Subtopology& reader) {
  std::uint64_t filter = 0;
  std::set<std::int32_t> seen;
  for (std::vector<const Subtopology*> pending = {&reader}; !pending.empty();) {
    const Subtopology& next = *pending.back();
    pending.pop_back();
    for (const std::string& topic : next.source_topics) filter |= std::uint64_t{1} << (crc32c(as_bytes(topic)) % 64U);
    for (const InternalTopic& topic : next.repartition_source_topics) {
      for (const Subtopology& writer : all) {
        if (std::ranges::count(writer.repartition_sink_topics, topic.name) == 0) continue;
        if (seen.insert(writer.id).second) pending.push_back(&writer);
      }
    }
  }
  return filter;
}

PlannedStore plan_store(const TopologyPlan& plan, const StoreDefinition& definition, const TopicIds& topics) {
  PlannedStore store{.name = definition.name, .topic = {}, .definition = &definition};
  StoreSummary& summary = store.summary;
  summary.name = hash_of(store.name);
  if (!definition.has_changelog()) {
    summary.id = summary.name;
  } else if (store.topic = plan.changelog_topic(store.name); topics.contains(store.topic)) {
    summary.id = changelog_id(store.topic, topics.at(store.topic));
  }
  if (!definition.source_topic.empty()) return store;  // it is read again with whatever serdes it has now
  store.is_generated = plan.graph.is_generated_name(store.name);
  summary.layout = layout_number(definition);
  summary.key_type = type_number(definition.key);
  summary.value_type = type_number(definition.value);
  // The rows of a join do not depend on its window.
  if (!definition.retain_duplicates) summary.window_size_ms = definition.window_size_ms;
  if (const WindowRule* rule = find_or_null(plan.graph.window_rules, store.name)) {
    summary.window_kind = rule->kind;
    summary.window_step_ms = rule->step_ms;
    summary.emits_on_close = definition.time_index ? 1 : 0;
  }
  return store;
}

PlannedStore plan_repartition(const TopologyPlan& plan, const std::string& name, const SourceDefinition& reader) {
  PlannedStore store{.name = name, .topic = plan.full_name(name), .is_generated = plan.graph.is_generated_name(name)};
  store.summary.id = store.summary.name = hash_of(store.topic);
  store.summary.layout = StoreSummary::kRepartitionLayout;
  store.summary.key_type = type_number(reader.key);
  store.summary.value_type = type_number(reader.value);
  return store;
}

}  // namespace

std::string_view layout_name(std::uint8_t layout) { return layout < kLayoutNames.size() ? kLayoutNames[layout] : ""; }
std::string_view type_name(std::uint8_t type) { return type < kTypeNames.size() ? kTypeNames[type] : ""; }

std::uint32_t changelog_id(const std::string& topic, dohle::Uuid id) { return hash_of(topic + id.to_string()); }

std::vector<PlannedStore> planned_stores(const TopologyPlan& plan, const TopicIds& topics) {
  const std::vector<Lineage> lineage = trace_lineage(plan.graph);
  std::vector<PlannedStore> all;
  std::set<std::string> seen;
  for (const Subtopology& subtopology : plan.subtopologies) {
    if (subtopology.is_global) continue;
    const std::uint64_t sources = source_filter(plan.subtopologies, subtopology);
    for (const std::size_t index : subtopology.nodes) {
      const NodeDefinition& node = plan.graph.nodes()[index];
      const auto add = [&](PlannedStore store) {
        store.subtopology = subtopology.id;
        store.summary.sources = sources;
        store.summary.lineage = lineage[index];
        all.push_back(std::move(store));
      };
      for (const std::string& topic : node.source.topics) {
        if (plan.graph.repartition_topics().contains(topic)) add(plan_repartition(plan, topic, node.source));
      }
      for (const std::string& name : node.stores) {
        const StoreDefinition& store = plan.graph.stores().at(name);
        const bool is_durable = store.has_changelog() || store.type == StoreType::kPersistent;
        if (is_durable && seen.insert(name).second) add(plan_store(plan, store, topics));
      }
    }
  }
  return all;
}

TopologySummary summarize(const TopologyPlan& plan, std::int32_t subtopology, const TopicIds& topics,
                          std::uint32_t epoch) {
  TopologySummary summary{topology_hash(plan.graph), epoch};
  const std::vector<std::string>& written = plan.subtopologies[subtopology].repartition_sink_topics;
  for (const PlannedStore& store : planned_stores(plan, topics)) {
    const bool is_used = store.subtopology == subtopology || std::ranges::count(written, store.topic) > 0;
    if (is_used && store.summary.id != 0) summary.stores.push_back(store.summary);
  }
  return summary;
}

TopologySummary summarize_topics(std::span<const Subtopology> subtopologies, const TopicIds& topics) {
  TopologySummary summary;
  for (const Subtopology& subtopology : subtopologies) {
    const std::uint64_t sources = source_filter(subtopologies, subtopology);
    for (const InternalTopic& topic : subtopology.changelog_topics) {
      if (topics.contains(topic.name))
        summary.stores.push_back({changelog_id(topic.name, topics.at(topic.name)), sources});
    }
    for (const InternalTopic& topic : subtopology.repartition_source_topics) {
      summary.stores.push_back({hash_of(topic.name), sources});
    }
  }
  return summary;
}

}  // namespace dohle::v1::streams::detail
