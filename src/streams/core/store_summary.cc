#include "core/store_summary.h"

#include <algorithm>
#include <array>
#include <optional>
#include <set>
#include <string_view>
#include <typeinfo>
#include <utility>

#include <base/bytes.h>
#include <base/crc32c.h>
#include <fmt/format.h>

namespace dohle::v1::streams::detail {
namespace {

// Indexed by the stored numbers, so they grow only at the end.
constexpr std::array<std::string_view, 6> kLayoutNames = {
    "", "a key-value store", "a window store", "a window store with duplicates", "a session store", "a buffer"};
constexpr std::array<std::string_view, 6> kTypeNames = {"", "string", "int32", "int64", "float", "double"};

// A versioned store has the changelog of a key-value store.
std::uint8_t layout_number(const StoreDefinition& store) {
  if (store.kind == StoreKind::kWindow) return store.retain_duplicates ? 3 : 2;
  if (store.kind == StoreKind::kSession) return 4;
  return store.kind == StoreKind::kSuppressionBuffer ? 5 : 1;
}

std::uint8_t type_number(const DataType& type) {
  const std::array<const std::type_info*, 5> known = {
      &typeid(DefaultCodec<std::string>), &typeid(DefaultCodec<std::int32_t>), &typeid(DefaultCodec<std::int64_t>),
      &typeid(DefaultCodec<float>), &typeid(DefaultCodec<double>)};
  const Codec* codec = type.codec.get();
  for (std::size_t i = 0; codec != nullptr && i < known.size(); ++i) {
    if (typeid(*codec) == *known[i]) return static_cast<std::uint8_t>(i + 1);
  }
  return 0;
}

std::uint32_t changelog_hash(const std::string& topic, dohle::Uuid id) {
  return crc32c(as_bytes(topic + id.to_string()));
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

// The DSL numbers its operators with ten digits.
bool is_generated_name(std::string_view name) { return name.contains("-000000"); }

struct PlannedStore {
  const StoreDefinition* definition = nullptr;
  std::string topic;
  StoreSummary summary;
  bool has_topic = false;
};

std::vector<PlannedStore> planned_stores(const TopologyPlan& plan, const Subtopology& subtopology,
                                         const TopicIds& topics) {
  std::vector<PlannedStore> stores;
  for (const std::string& name : subtopology.stores) {
    const StoreDefinition& definition = plan.graph.stores().at(name);
    if (!definition.has_changelog()) continue;
    PlannedStore& store = stores.emplace_back(PlannedStore{&definition, plan.changelog_topic(name), {}});
    store.summary.sources = source_filter(plan.subtopologies, subtopology);
    store.has_topic = topics.contains(store.topic);
    if (store.has_topic) store.summary.changelog = changelog_hash(store.topic, topics.at(store.topic));
    if (!definition.source_topic.empty()) continue;  // it is read again with whatever serdes it has now
    store.summary.layout = layout_number(definition);
    store.summary.key_type = type_number(definition.key);
    store.summary.value_type = type_number(definition.value);
    // The rows of a join do not depend on its window.
    if (!definition.retain_duplicates) store.summary.window_size_ms = definition.window_size_ms;
  }
  return stores;
}

std::vector<PlannedStore> planned_stores(const TopologyPlan& plan, const TopicIds& topics) {
  std::vector<PlannedStore> all;
  for (const Subtopology& subtopology : plan.subtopologies) {
    for (PlannedStore& store : planned_stores(plan, subtopology, topics)) all.push_back(std::move(store));
  }
  return all;
}

std::map<std::uint32_t, StoreSummary> by_changelog(std::span<const StoreSummary> summaries) {
  std::map<std::uint32_t, StoreSummary> merged;
  for (const StoreSummary& summary : summaries) {
    StoreSummary& known = merged[summary.changelog];
    const std::uint64_t sources = known.sources | summary.sources;
    if (known.layout == 0) known = summary;
    known.sources = sources;
  }
  return merged;
}

std::optional<std::string> misfit(const StoreSummary& before, const PlannedStore& store, std::uint64_t all_sources) {
  const StoreSummary& now = store.summary;
  const auto differs = [](std::uint8_t old_number, std::uint8_t number, const auto& names) {
    return old_number != 0 && old_number < names.size() && number != 0 && old_number != number;
  };
  if (is_generated_name(store.definition->name) && (before.sources & now.sources) == 0 &&
      (before.sources & all_sources) != 0) {
    return "its generated name belonged to an operator on other source topics";
  }
  if (differs(before.layout, now.layout, kLayoutNames)) {
    return fmt::format("it was {} and is now {}", kLayoutNames[before.layout], kLayoutNames[now.layout]);
  }
  if (before.window_size_ms != 0 && now.window_size_ms != 0 && before.window_size_ms != now.window_size_ms) {
    return fmt::format("its windows were {} ms long and are now {} ms", before.window_size_ms, now.window_size_ms);
  }
  if (differs(before.key_type, now.key_type, kTypeNames)) {
    return fmt::format("its keys were {} and are now {}", kTypeNames[before.key_type], kTypeNames[now.key_type]);
  }
  if (differs(before.value_type, now.value_type, kTypeNames)) {
    return fmt::format("its values were {} and are now {}", kTypeNames[before.value_type], kTypeNames[now.value_type]);
  }
  return std::nullopt;
}

// `successor` is a new store on the same input, or null.
void add_unused_changelog(const TopologyPlan& plan, const std::string& topic, const PlannedStore* successor,
                          StoreChanges& changes) {
  constexpr std::string_view kSuffix = "-changelog";
  if (!plan.is_internal_name(topic) || !topic.ends_with(kSuffix)) {
    if (successor == nullptr) return;
    changes.errors.push_back(fmt::format(
        "The table of topic {0} cannot be kept: it was restored from that topic, and the new store {1} would start "
        "empty. Keep topology.optimization as it was, or reset the offsets of {0} to its beginning",
        topic, successor->definition->name));
    return;
  }
  const std::size_t prefix = plan.application_id.size() + 1;
  const std::string name = topic.substr(prefix, topic.size() - std::min(topic.size(), prefix + kSuffix.size()));
  const auto same = plan.graph.stores().find(name);
  if (same != plan.graph.stores().end()) {
    if (same->second.has_changelog()) return;  // its source topic
    changes.errors.push_back(fmt::format(
        "Store {} cannot be kept: it no longer has a changelog. Enable its logging, or delete topic {} to discard its "
        "state",
        name, topic));
  } else if (successor != nullptr) {
    changes.errors.push_back(fmt::format(
        "Store {} cannot be kept: the topology no longer has it, and the new store {} on the same input would start "
        "empty. Give the store its old name{}, or delete topic {} to discard its state",
        name, successor->definition->name,
        is_generated_name(name) ? " (a generated name changes when an operator is added before it)" : "", topic));
  } else {
    changes.removed.push_back(fmt::format(
        "Store {} is no longer part of the topology. Delete topic {}; otherwise a later store of that name continues "
        "from it, without the records in between",
        name, topic));
  }
}

}  // namespace

std::vector<StoreSummary> summarize_stores(const TopologyPlan& plan, const Subtopology& subtopology,
                                           const TopicIds& topics) {
  std::vector<StoreSummary> summaries;
  for (const PlannedStore& store : planned_stores(plan, subtopology, topics)) {
    if (store.has_topic) summaries.push_back(store.summary);
  }
  return summaries;
}

std::vector<StoreSummary> summarize_changelogs(std::span<const Subtopology> subtopologies, const TopicIds& topics) {
  std::vector<StoreSummary> summaries;
  for (const Subtopology& subtopology : subtopologies) {
    for (const InternalTopic& topic : subtopology.changelog_topics) {
      if (!topics.contains(topic.name)) continue;
      summaries.push_back({.changelog = changelog_hash(topic.name, topics.at(topic.name)),
                           .sources = source_filter(subtopologies, subtopology)});
    }
  }
  return summaries;
}

bool has_unused_changelog(const TopologyPlan& plan, std::span<const StoreSummary> previous, const TopicIds& topics) {
  std::map<std::uint32_t, StoreSummary> unused = by_changelog(previous);
  for (const PlannedStore& store : planned_stores(plan, topics)) unused.erase(store.summary.changelog);
  return !unused.empty();
}

StoreChanges compare_stores(const TopologyPlan& plan, std::span<const StoreSummary> previous, const TopicIds& topics) {
  StoreChanges changes;
  if (previous.empty()) return changes;
  std::uint64_t all_sources = 0;
  for (const Subtopology& subtopology : plan.subtopologies) all_sources |= source_filter({}, subtopology);
  std::map<std::uint32_t, StoreSummary> unused = by_changelog(previous);
  std::vector<PlannedStore> added;
  for (const PlannedStore& store : planned_stores(plan, topics)) {
    const auto before = unused.extract(store.summary.changelog);
    if (!store.definition->source_topic.empty()) continue;
    if (before.empty()) {
      changes.added.push_back(store.definition->name);
      added.push_back(store);
    } else if (const auto cause = misfit(before.mapped(), store, all_sources)) {
      changes.errors.push_back(
          fmt::format("Store {} cannot be kept: {}. Undo that change, or delete topic {} to discard its state",
                      store.definition->name, *cause, store.topic));
    }
  }
  for (const auto& [topic, id] : topics) {
    const auto before = unused.find(changelog_hash(topic, id));
    if (before == unused.end()) continue;
    const auto successor = std::ranges::find_if(
        added, [&](const PlannedStore& store) { return (store.summary.sources & before->second.sources) != 0; });
    add_unused_changelog(plan, topic, successor == added.end() ? nullptr : &*successor, changes);
  }
  return changes;
}

}  // namespace dohle::v1::streams::detail
