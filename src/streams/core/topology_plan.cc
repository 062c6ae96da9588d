#include "core/topology_plan.h"

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include <base/log.h>
#include <base/streams_topics.h>
#include <base/trim.h>
#include <fmt/format.h>

#include "core/task_config.h"
#include "core/time_math.h"

namespace dohle::v1::streams::detail {
namespace {

constexpr std::int64_t kDayMs = 24 * 60 * 60 * 1000;

struct TopicDefaults {
  Settings overrides;
  std::int64_t additional_retention_ms = kDayMs;
};

Settings topic_config(Settings config, const TopicDefaults& defaults) {
  config["message.timestamp.type"] = "CreateTime";
  for (const auto& [name, value] : defaults.overrides) config[name] = value;
  return config;
}

Settings changelog_config(const StoreDefinition& store, const TopicDefaults& defaults) {
  Settings config = topic_config({{"cleanup.policy", store.has_windows() ? "compact,delete" : "compact"}}, defaults);
  if (store.has_windows())
    config["retention.ms"] = std::to_string(add_ms(store.retention_ms, defaults.additional_retention_ms));
  if (store.kind == StoreKind::kVersioned) {
    config["min.compaction.lag.ms"] = std::to_string(add_ms(store.retention_ms, kDayMs));
  }
  for (const auto& [name, value] : store.log_config) config[name] = value;
  return config;
}

bool add_once(std::vector<std::string>& names, const std::string& name) {
  if (std::ranges::find(names, name) != names.end()) return false;
  names.push_back(name);
  return true;
}

void add_topics_of(const NodeDefinition& node, const TopicDefaults& defaults, TopologyPlan& plan, Subtopology& into) {
  const auto& repartitioned = plan.graph.repartition_topics();
  for (const std::string& topic : node.source.topics) {
    if (const auto found = repartitioned.find(topic); found != repartitioned.end()) {
      const Settings config = {{"cleanup.policy", "delete"}, {"segment.bytes", "52428800"}, {"retention.ms", "-1"}};
      into.repartition_source_topics.push_back({plan.full_name(topic), found->second, topic_config(config, defaults)});
    } else {
      into.source_topics.push_back(topic);
      if (node.source.offset_reset != AutoOffsetReset::kDefault) plan.offset_resets[topic] = node.source.offset_reset;
    }
  }
  if (const std::string& topic = node.sink.topic; !topic.empty()) {
    add_once(repartitioned.contains(topic) ? into.repartition_sink_topics : into.sink_topics, plan.full_name(topic));
  }
  for (const std::string& name : node.stores) {
    const StoreDefinition& store = plan.graph.stores().at(name);
    if (add_once(into.stores, name) && store.has_changelog()) {
      const bool is_explicit = defaults.overrides.contains("retention.ms") || store.log_config.contains("retention.ms");
      into.changelog_topics.push_back({plan.changelog_topic(name), 0, changelog_config(store, defaults), is_explicit});
    }
  }
}

Result<> check_names(const std::vector<InternalTopic>& topics) {
  for (const InternalTopic& topic : topics) {
    if (!is_valid_topic_name(topic.name)) {
      return Error{ErrorCode::kStreamsInvalidTopology,
                   "'" + topic.name + "' is not a legal name for an internal topic"};
    }
  }
  return {};
}

}  // namespace

std::string TopologyPlan::full_name(const std::string& topic) const {
  return graph.repartition_topics().contains(topic) ? application_id + "-" + topic : topic;
}

std::string TopologyPlan::changelog_topic(const std::string& store) const {
  const std::string& source = graph.stores().at(store).source_topic;
  return source.empty() ? application_id + "-" + store + "-changelog" : source;
}

std::vector<std::string> input_topics_of(const Subtopology& subtopology) {
  std::vector<std::string> topics = subtopology.source_topics;
  for (const InternalTopic& topic : subtopology.repartition_source_topics) topics.push_back(topic.name);
  return topics;
}

bool TopologyPlan::reads(const std::string& topic) const {
  return std::ranges::any_of(subtopologies, [&](const Subtopology& subtopology) {
    return std::ranges::count(input_topics_of(subtopology), topic) > 0;
  });
}

bool Subtopology::writes(const std::string& topic) const {
  return std::ranges::count(repartition_sink_topics, topic) + std::ranges::count(sink_topics, topic) > 0;
}

bool TopologyPlan::writes(const std::string& topic) const {
  return std::ranges::any_of(subtopologies, [&](const Subtopology& one) { return one.writes(topic); });
}

bool TopologyPlan::is_internal_name(std::string_view topic) const {
  return streams_topic_kind(topic, {.application_id = application_id}) != StreamsTopic::kNone;
}

Result<std::optional<std::size_t>> TopologyPlan::pattern_source_of(const std::string& topic) const {
  const std::vector<std::size_t> sources = graph.sources_matching(topic);
  if (sources.empty() || is_internal_name(topic)) return std::optional<std::size_t>();
  if (sources.size() == 1) return std::optional(sources.front());
  return Error{ErrorCode::kStreamsInvalidTopology,
               fmt::format("Topic {} matches the patterns of both {} and {}", topic, graph.nodes()[sources[0]].name,
                           graph.nodes()[sources[1]].name),
               true};
}

Result<std::shared_ptr<const TopologyPlan>> resolve_patterns(const TopologyPlan& plan,
                                                             const std::vector<std::string>& topics) {
  std::map<std::size_t, std::vector<std::string>> matches;
  for (const std::string& topic : topics) {
    STREAMS_ASSIGN(const auto source, plan.pattern_source_of(topic));
    if (source) matches[*source].push_back(topic);
  }
  auto resolved = std::make_shared<TopologyPlan>(plan);
  for (Subtopology& subtopology : resolved->subtopologies) {
    for (const std::size_t node : subtopology.nodes) {
      const SourceDefinition& source = plan.graph.nodes()[node].source;
      if (!source.pattern) continue;
      for (const std::string& topic : source.topics) std::erase(subtopology.source_topics, topic);
      for (const std::string& topic : matches[node]) {
        subtopology.source_topics.push_back(topic);
        if (source.offset_reset != AutoOffsetReset::kDefault) resolved->offset_resets[topic] = source.offset_reset;
      }
      resolved->graph.set_matched_topics(node, matches[node]);
    }
  }
  resolved->copartition_groups = resolved->graph.copartition_groups(plan.application_id + "-");
  return std::shared_ptr<const TopologyPlan>(std::move(resolved));
}

Result<std::shared_ptr<const TopologyPlan>> plan_topology(const Topology& topology, const Settings& settings) {
  STREAMS_TRY(topology.validate());
  auto plan = std::make_shared<TopologyPlan>();
  TopicDefaults defaults;
  for (const auto& [name, value] : settings) {
    if (name == "application.id") plan->application_id = trimmed(value);
    if (name.starts_with("topic.")) defaults.overrides[name.substr(6)] = trimmed(value);
  }
  if (!is_valid_topic_name(plan->application_id)) {
    return Error{ErrorCode::kInvalidConfig, "application.id must be set, to letters, digits, '.', '_' and '-'"};
  }
  const ConfigKey retention = config_key("windowstore.changelog.additional.retention.ms",
                                         defaults.additional_retention_ms, 0, INT64_MAX, "Allows for clock drift.");
  STREAMS_TRY(read_settings(settings, {retention}));

  STREAMS_ASSIGN(const Optimizations optimizations, Optimizations::parse(settings));
  if (optimizations.any() && !topology.graph().is_optimized) {
    dohle::log::warn("streams", "The setting topology.optimization has no effect unless it is passed to build()");
  }

  plan->graph = topology.graph();
  for (std::vector<std::size_t>& nodes : plan->graph.node_groups()) {
    Subtopology subtopology;
    subtopology.id = static_cast<std::int32_t>(plan->subtopologies.size());
    subtopology.is_global = plan->graph.nodes()[nodes.front()].is_global;
    for (const std::size_t node : nodes) add_topics_of(plan->graph.nodes()[node], defaults, *plan, subtopology);
    subtopology.nodes = std::move(nodes);
    STREAMS_TRY(check_names(subtopology.repartition_source_topics));
    STREAMS_TRY(check_names(subtopology.changelog_topics));
    plan->subtopologies.push_back(std::move(subtopology));
  }
  plan->copartition_groups = plan->graph.copartition_groups(plan->application_id + "-");
  return std::shared_ptr<const TopologyPlan>(std::move(plan));
}

}  // namespace dohle::v1::streams::detail
