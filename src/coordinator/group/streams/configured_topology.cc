#include "group/streams/configured_topology.h"

#include <algorithm>
#include <expected>
#include <set>
#include <string_view>
#include <utility>

#include <base/collections.h>
#include <coordinator/group/java_string.h>
#include <fmt/ranges.h>

#include "group/metadata_hash.h"

namespace dohle::coordinator::streams {
namespace {

using Names = std::set<std::string_view>;

TopicProblem wrong_partitions(std::string detail) {
  return {StreamsStatus::kIncorrectlyPartitionedTopics, std::move(detail)};
}

// "a, b, c and 2 additional topics"
std::string summarize(const Names& topics) {
  constexpr std::size_t kMaxShown = 3;
  if (topics.size() <= kMaxShown) return fmt::format("{}", fmt::join(topics, ", "));
  return fmt::format("{} and {} additional topics",
                     fmt::join(topics.begin(), std::next(topics.begin(), kMaxShown), ", "), topics.size() - kMaxShown);
}

GroupResult<> check_structure(const Topology& topology) {
  if (topology.epoch() < 0) return invalid_topology("The topology epoch must not be negative.");
  if (!topology.has_unique_ids()) return invalid_topology("Two subtopologies have the same id.");
  const auto within = [](const std::vector<std::int16_t>& indexes, std::size_t size) {
    return std::ranges::all_of(indexes, [size](std::int16_t i) { return i >= 0 && std::cmp_less(i, size); });
  };
  for (const Subtopology& subtopology : topology.subtopologies()) {
    for (const CopartitionGroup& group : subtopology.copartition_groups) {
      if (within(group.sources, subtopology.sources.size()) &&
          within(group.repartition_sources, subtopology.repartition_sources.size())) {
        continue;
      }
      return invalid_topology(fmt::format(
          "A copartition group of subtopology {} refers to a topic that it does not read.", subtopology.id));
    }
    for (const InternalTopic& topic : subtopology.repartition_sources) {
      if (topic.partitions >= 0) continue;
      return invalid_topology(fmt::format("Repartition topic {} has a negative partition count.", topic.name));
    }
  }
  return {};
}

// The derived partition counts depend on the order in which subtopologies are visited, and Kafka visits them in the
// order of a java.util.HashMap. The same order gives the same counts, so topics created by either broker suit both.
std::vector<const Subtopology*> in_kafka_order(const Topology& topology) {
  std::size_t buckets = 16;
  while (topology.subtopologies().size() > buckets / 4 * 3) buckets *= 2;
  std::multimap<std::size_t, const Subtopology*> by_bucket;
  for (const Subtopology& subtopology : topology.subtopologies()) {
    const auto hash = static_cast<std::uint32_t>(java_hash_code(subtopology.id));
    by_bucket.emplace((hash ^ (hash >> 16U)) % buckets, &subtopology);
  }
  return map_values(by_bucket);
}

class Configurator {
 public:
  Configurator(const Topology& topology, const MetadataView& metadata)
      : order_(in_kafka_order(topology)), metadata_(metadata) {
    for (const Subtopology* subtopology : order_) {
      for (const InternalTopic& topic : subtopology->repartition_sources) {
        repartition_topics_.insert(topic.name);
        if (topic.partitions == 0) continue;
        fixed_topics_.insert(topic.name);
        out_.partitions[topic.name] = topic.partitions;
      }
    }
  }

  GroupResult<ConfiguredTopology> run() && {
    out_.problem = check_sources();
    if (out_.problem) return std::move(out_);
    DOHLE_TRY(derive_repartition_counts());
    for (const Subtopology* subtopology : order_) {
      for (const CopartitionGroup& group : subtopology->copartition_groups) {
        out_.problem = copartition(*subtopology, group);
        if (out_.problem) return std::move(out_);
      }
    }
    DOHLE_TRY(count_tasks());
    out_.problem = check_internal_topics();
    return std::move(out_);
  }

 private:
  // 0 if unknown.
  [[nodiscard]] std::int32_t derived(std::string_view topic) const { return find_or(out_.partitions, topic); }
  // An existing topic has its actual count.
  [[nodiscard]] std::int32_t partitions(std::string_view topic) const {
    const auto existing = metadata_.find_topic(topic);
    return existing ? existing->partitions : derived(topic);
  }
  [[nodiscard]] bool have_equal_counts(const Names& topics) const {
    return std::ranges::all_of(topics, [&](auto topic) { return partitions(topic) == partitions(*topics.begin()); });
  }
  [[nodiscard]] TopicProblem unequal_counts(const Names& topics) const {
    std::string list;
    for (const auto topic : topics) list += fmt::format("{}{}={}", list.empty() ? "" : ", ", topic, partitions(topic));
    return wrong_partitions(fmt::format("Following topics do not have the same number of partitions: [{{{}}}]", list));
  }

  [[nodiscard]] std::optional<TopicProblem> check_sources() const {
    Names missing;
    for (const Subtopology* subtopology : order_) {
      for (const std::string& topic : subtopology->sources) {
        if (!metadata_.find_topic(topic)) missing.insert(topic);
      }
    }
    if (missing.empty()) return std::nullopt;
    return TopicProblem{StreamsStatus::kMissingSourceTopics,
                        fmt::format("Source topics {} are missing.", summarize(missing))};
  }

  // Gives the sinks that have no count yet that of the largest known input. False if no input is known yet.
  bool derive_sinks(const Subtopology& subtopology) {
    std::int32_t largest = 0;
    for (const std::string& topic : subtopology.sources) largest = std::max(largest, partitions(topic));
    for (const InternalTopic& topic : subtopology.repartition_sources) largest = std::max(largest, derived(topic.name));
    for (const std::string& sink : subtopology.repartition_sinks) {
      if (derived(sink) != 0) continue;
      if (largest == 0) return false;
      out_.partitions[sink] = largest;
    }
    return true;
  }

  GroupResult<> derive_repartition_counts() {
    for (auto pending = order_; !pending.empty();) {
      std::vector<const Subtopology*> blocked;
      for (const Subtopology* subtopology : pending) {
        if (!derive_sinks(*subtopology)) blocked.push_back(subtopology);
      }
      if (blocked.size() == pending.size()) {
        return invalid_topology(
            "Failed to compute number of partitions for all repartition topics. There may be loops in the topology "
            "that cannot be resolved.");
      }
      pending = std::move(blocked);
    }
    if (std::ranges::all_of(repartition_topics_, [this](auto topic) { return derived(topic) != 0; })) return {};
    return invalid_topology(
        "Failed to compute number of partitions for all repartition topics, because a repartition source topic is "
        "never used as a sink topic.");
  }

  std::optional<TopicProblem> copartition(const Subtopology& subtopology, const CopartitionGroup& group) {
    Names external;
    Names internal;
    const auto add = [&](std::string_view topic) {
      (repartition_topics_.contains(topic) ? internal : external).insert(topic);
    };
    for (const std::int16_t i : group.sources) add(subtopology.sources[static_cast<std::size_t>(i)]);
    for (const std::int16_t i : group.repartition_sources) {
      add(subtopology.repartition_sources[static_cast<std::size_t>(i)].name);
    }
    std::int32_t count = 0;
    if (!external.empty()) {
      if (!have_equal_counts(external)) return unequal_counts(external);
      count = partitions(*external.begin());
    } else if (!internal.empty() && !fixed_topics_.empty()) {
      // As in Kafka, the fixed counts of the whole topology apply, not only those of this group.
      fixed_topics_agree_ = fixed_topics_agree_ || have_equal_counts(fixed_topics_);
      if (!fixed_topics_agree_) return unequal_counts(internal);
      count = partitions(*fixed_topics_.begin());
    } else {
      for (const auto topic : internal) count = std::max(count, partitions(topic));
    }
    for (const auto topic : internal) {
      if (fixed_topics_.contains(topic) && partitions(topic) != count) {
        return wrong_partitions(fmt::format(
            "Number of partitions [{}] of repartition topic [{}] doesn't match number of partitions [{}] of the "
            "source topic.",
            partitions(topic), topic, count));
      }
      out_.partitions[std::string(topic)] = count;
    }
    return std::nullopt;
  }

  GroupResult<> count_tasks() {
    std::int64_t total = 0;
    for (const Subtopology* subtopology : order_) {
      std::int32_t tasks = 0;
      for (const auto topic : subtopology->inputs()) tasks = std::max(tasks, partitions(topic));
      if (tasks == 0) return invalid_topology("No source topics found for subtopology " + subtopology->id);
      out_.tasks[subtopology->id] = tasks;
      total += tasks;
    }
    if (total > kMaxTasks) {
      return invalid_topology(fmt::format("The topology has {} tasks; the limit is {}.", total, kMaxTasks));
    }
    for (const Subtopology* subtopology : order_) {
      for (const InternalTopic& topic : subtopology->changelogs) {
        out_.partitions[topic.name] = out_.tasks[subtopology->id];
      }
    }
    return {};
  }

  std::optional<TopicProblem> check_internal_topics() {
    std::map<std::string_view, const InternalTopic*> topics;
    for (const Subtopology* subtopology : order_) {
      for (const InternalTopic& topic : subtopology->repartition_sources) topics[topic.name] = &topic;
      for (const InternalTopic& topic : subtopology->changelogs) topics[topic.name] = &topic;
    }
    const auto expected = [this](const InternalTopic& topic) {
      return topic.partitions != 0 ? topic.partitions : derived(topic.name);
    };
    Names missing;
    for (const auto& [name, topic] : topics) {
      const auto existing = metadata_.find_topic(name);
      if (!existing) {
        missing.insert(name);
      } else if (existing->partitions != expected(*topic)) {
        return wrong_partitions(
            fmt::format("Existing topic {} has different number of partitions: expected {}, found {}", name,
                        expected(*topic), existing->partitions));
      }
    }
    if (missing.empty()) return std::nullopt;
    for (const auto name : missing) {
      InternalTopic& topic = out_.missing_topics.emplace_back(*topics[name]);
      topic.partitions = expected(topic);
    }
    return TopicProblem{StreamsStatus::kMissingInternalTopics, "Internal topics are missing: " + summarize(missing)};
  }

  std::vector<const Subtopology*> order_;
  const MetadataView& metadata_;
  Names repartition_topics_;
  Names fixed_topics_;  // repartition topics whose partition count the application has set
  bool fixed_topics_agree_ = false;
  ConfiguredTopology out_;
};

}  // namespace

GroupResult<ConfiguredTopology> configure(const Topology& topology, const MetadataView& metadata) {
  DOHLE_TRY(check_structure(topology));
  auto configured = Configurator(topology, metadata).run();
  if (configured) configured->metadata_hash = hash_of_topics(topology.required_topics(), metadata);
  return configured;
}

}  // namespace dohle::coordinator::streams
