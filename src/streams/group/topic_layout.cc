#include "group/topic_layout.h"

#include <algorithm>
#include <set>
#include <utility>

#include <base/collections.h>
#include <fmt/format.h>

namespace dohle::v1::streams::detail {
namespace {

Error wrong_partitions(std::string message) { return {ErrorCode::kStreamsInvalidTopology, std::move(message), true}; }

class LayoutBuilder {
 public:
  LayoutBuilder(const TopologyPlan& plan, const PartitionCounts& existing) : plan_(plan), existing_(existing) {}

  Result<TopicLayout> build() && {
    for (const Subtopology& subtopology : plan_.subtopologies) {
      STREAMS_TRY(add_inputs(subtopology));
    }
    derive_counts();
    STREAMS_TRY(copartition());
    for (const Subtopology& subtopology : plan_.subtopologies) {
      STREAMS_TRY(add_tasks(subtopology));
    }
    std::erase_if(layout_.partitions, [](const auto& topic) { return topic.second == 0; });
    return std::move(layout_);
  }

 private:
  Result<> add_inputs(const Subtopology& subtopology) {
    if (subtopology.is_global) return {};
    for (const std::string& topic : subtopology.source_topics) {
      if (!existing_.contains(topic)) {
        return Error{ErrorCode::kUnknownTopicOrPartition, fmt::format("Source topic {} is missing", topic), true};
      }
      layout_.partitions[topic] = existing_.at(topic);
    }
    for (const InternalTopic& topic : subtopology.repartition_source_topics) {
      const std::int32_t count = find_or(existing_, topic.name, topic.partitions);
      if (topic.partitions != 0 && topic.partitions != count) {
        return wrong_partitions(fmt::format("Repartition topic {} has {} partitions, and the topology asks for {}",
                                            topic.name, count, topic.partitions));
      }
      layout_.partitions[topic.name] = count;
      if (count == 0) flexible_.insert(topic.name);
    }
    return {};
  }

  std::int32_t task_count(const Subtopology& subtopology) {
    std::int32_t count = 0;
    if (subtopology.is_global) return count;
    for (const std::string& topic : input_topics_of(subtopology)) count = std::max(count, layout_.partitions[topic]);
    return count;
  }

  // A new repartition topic has a partition for each task that writes it. No path is longer than the number of rounds.
  void derive_counts() {
    for (std::size_t round = 0; round < plan_.subtopologies.size(); ++round) {
      for (const Subtopology& writer : plan_.subtopologies) {
        const std::int32_t tasks = task_count(writer);
        for (const std::string& topic : writer.repartition_sink_topics) {
          if (flexible_.contains(topic)) layout_.partitions[topic] = std::max(layout_.partitions[topic], tasks);
        }
      }
    }
  }

  // Flexible topics take the count of the others in their group, or else the largest.
  void align(const std::set<std::string>& group) {
    std::pair<bool, std::int32_t> best;
    for (const std::string& topic : group)
      best = std::max(best, {!flexible_.contains(topic), layout_.partitions[topic]});
    for (const std::string& topic : group) {
      if (!flexible_.contains(topic)) continue;
      layout_.partitions[topic] = best.second;
      if (best.first) flexible_.erase(topic);
    }
  }

  Result<> copartition() {
    const auto& groups = plan_.copartition_groups;
    for (std::size_t round = 0; round < groups.size(); ++round) {  // since groups may overlap
      for (const std::set<std::string>& group : groups) align(group);
    }
    for (const std::set<std::string>& group : groups) {
      std::set<std::int32_t> counts;
      std::string list;
      for (const std::string& topic : group) {
        counts.insert(layout_.partitions[topic]);
        list += fmt::format("{}{} has {}", list.empty() ? "" : ", ", topic, layout_.partitions[topic]);
      }
      if (counts.size() > 1) return wrong_partitions("These topics need the same number of partitions: " + list);
    }
    return {};
  }

  Result<> add_tasks(const Subtopology& subtopology) {
    const std::int32_t tasks = layout_.task_counts.emplace_back(task_count(subtopology));
    if (tasks == 0) return {};
    const auto is_pattern = [&](std::size_t node) { return plan_.graph.nodes()[node].source.pattern.has_value(); };
    for (const InternalTopic& topic : subtopology.repartition_source_topics) {
      std::int32_t& count = layout_.partitions[topic.name];
      if (count == 0) count = tasks;  // its writer has no task yet
      if (!existing_.contains(topic.name)) layout_.missing.push_back({topic.name, count, topic.config});
    }
    for (const InternalTopic& topic : subtopology.changelog_topics) {
      if (std::ranges::count(subtopology.source_topics, topic.name) > 0) continue;
      const std::int32_t count = find_or(existing_, topic.name, tasks);
      // A pattern has fewer tasks once its largest topic has been deleted.
      if (count < tasks || (count > tasks && std::ranges::none_of(subtopology.nodes, is_pattern))) {
        return wrong_partitions(fmt::format(
            "The store of changelog {} cannot be kept: it has {} partitions, and its input has {}. Repartition the "
            "input to {} partitions, or delete the changelog to discard its state",
            topic.name, count, tasks, count));
      }
      layout_.partitions[topic.name] = count;
      if (!existing_.contains(topic.name)) layout_.missing.push_back({topic.name, count, topic.config});
    }
    return {};
  }

  const TopologyPlan& plan_;
  const PartitionCounts& existing_;
  std::set<std::string> flexible_;  // repartition topics whose count may still change
  TopicLayout layout_;
};

}  // namespace

Result<TopicLayout> lay_out_topics(const TopologyPlan& plan, const PartitionCounts& existing) {
  return LayoutBuilder(plan, existing).build();
}

std::set<TopicPartition> input_partitions(const TopologyPlan& plan, const PartitionCounts& partitions,
                                          const std::set<TaskId>& tasks) {
  std::set<TopicPartition> inputs;
  for (const TaskId task : tasks) {
    if (task.subtopology < 0 || task.subtopology >= std::ssize(plan.subtopologies)) continue;
    for (const std::string& topic : input_topics_of(plan.subtopologies[task.subtopology])) {
      if (partitions.contains(topic) && task.partition < partitions.at(topic)) inputs.insert({topic, task.partition});
    }
  }
  return inputs;
}

}  // namespace dohle::v1::streams::detail
