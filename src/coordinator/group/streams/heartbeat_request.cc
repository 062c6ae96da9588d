#include "group/streams/heartbeat_request.h"

#include <optional>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "group/member_epoch.h"
#include "group/request_text.h"

namespace dohle::coordinator::streams {
namespace {

using TaskRows = std::optional<std::vector<HeartbeatRequest::TaskIds>>;

GroupResult<> check_topology(const HeartbeatRequest::Topology& topology) {
  if (topology.subtopologies.size() > kMaxSubtopologies) {
    return invalid_topology(fmt::format("A topology may have at most {} subtopologies.", kMaxSubtopologies));
  }
  std::size_t references = 0;
  for (const auto& subtopology : topology.subtopologies) {
    if (subtopology.subtopology_id.size() > kMaxSubtopologyIdBytes) {
      return invalid_topology(fmt::format("A subtopology id may have at most {} bytes.", kMaxSubtopologyIdBytes));
    }
    for (const auto& topic : subtopology.state_changelog_topics) {
      if (topic.partitions == 0) continue;
      return invalid_topology(
          fmt::format("Changelog topic {} must have an undefined partition count, but it is set to {}.",
                      topic.name.get(), topic.partitions));
    }
    references += subtopology.source_topics.size() + subtopology.repartition_source_topics.size() +
                  subtopology.repartition_sink_topics.size() + subtopology.state_changelog_topics.size();
    for (const auto& group : subtopology.copartition_groups) {
      references += group.source_topics.size() + group.repartition_source_topics.size();
    }
  }
  if (references <= kMaxTopicReferences) return {};
  return invalid_topology(fmt::format("A topology may refer to topics at most {} times.", kMaxTopicReferences));
}

GroupResult<> check_join(const HeartbeatRequest& request) {
  const auto is_empty_list = [](const TaskRows& rows) { return rows && rows->empty(); };
  if (request.rebalance_timeout_ms == -1) {
    return invalid_request("RebalanceTimeoutMs must be provided in first request.");
  }
  if (!is_empty_list(request.active_tasks)) return invalid_request("ActiveTasks must be empty when (re-)joining.");
  if (!is_empty_list(request.standby_tasks)) return invalid_request("StandbyTasks must be empty when (re-)joining.");
  if (!is_empty_list(request.warmup_tasks)) return invalid_request("WarmupTasks must be empty when (re-)joining.");
  if (!request.topology) return invalid_request("Topology must be non-null when (re-)joining.");
  return check_topology(*request.topology);
}

GroupResult<> check_unique(const std::optional<std::vector<HeartbeatRequest::TaskOffset>>& offsets) {
  if (!offsets) return {};
  std::set<std::pair<std::string_view, std::int32_t>> seen;
  for (const auto& row : *offsets) {
    if (seen.emplace(row.subtopology_id.get(), row.partition).second) continue;
    return invalid_request(fmt::format("Task offsets contain a duplicate entry for subtopology {} and partition {}.",
                                       row.subtopology_id.get(), row.partition));
  }
  return {};
}

// Whether the request lists a task for which `holds(tasks, ...)` equals `held`. The request must list its tasks.
bool lists_task(const HeartbeatRequest& request, const Tasks& tasks, bool held) {
  const auto search = [&](const TaskRows& rows, Role role) {
    for (const auto& row : *rows) {
      TaskId task{row.subtopology_id.str(), 0};
      for (const std::int32_t partition : row.partitions) {
        task.partition = partition;
        if (holds(tasks, task, role) == held) return true;
      }
    }
    return false;
  };
  return search(request.active_tasks, Role::kActive) || search(request.standby_tasks, Role::kStandby) ||
         search(request.warmup_tasks, Role::kWarmup);
}

bool reports_tasks(const HeartbeatRequest& request) {
  return request.active_tasks && request.standby_tasks && request.warmup_tasks;
}

}  // namespace

GroupResult<> check_heartbeat(const HeartbeatRequest& request) {
  if (request.topology) {
    for (const auto& subtopology : request.topology->subtopologies) {
      if (subtopology.source_topic_regex.empty()) continue;
      return invalid_request("Regular expressions for source topics are not supported yet.");
    }
  }
  if (is_blank(request.member_id.get())) return invalid_request("MemberId can't be empty.");
  if (is_blank(request.group_id.get())) return invalid_request("GroupId can't be empty.");
  if (is_blank(request.instance_id)) return invalid_request("InstanceId can't be empty.");
  if (is_blank(request.rack_id)) return invalid_request("RackId can't be empty.");
  const std::int32_t epoch = request.member_epoch;
  if (epoch == kJoiningEpoch) {
    if (auto checked = check_join(request); !checked) return checked;
  } else if (epoch == kStaticLeavingEpoch && !request.instance_id) {
    return invalid_request("InstanceId can't be null.");
  } else if (epoch < kStaticLeavingEpoch) {
    return invalid_request(fmt::format("MemberEpoch is {}, but must be greater than or equal to -2.", epoch));
  }
  if ((request.active_tasks || request.standby_tasks || request.warmup_tasks) && !reports_tasks(request)) {
    return invalid_request("If one task-type is non-null, all must be non-null.");
  }
  if (epoch != kJoiningEpoch && request.topology) {
    return invalid_request("Topology can only be provided when (re-)joining.");
  }
  if (epoch < 0) return {};
  if (auto checked = check_unique(request.task_offsets); !checked) return checked;
  return check_unique(request.task_end_offsets);
}

GroupResult<> check_owned_tasks(const HeartbeatRequest& request, const ConfiguredTopology& topology) {
  if (!reports_tasks(request)) return {};
  for (const TaskRows* rows : {&request.active_tasks, &request.standby_tasks, &request.warmup_tasks}) {
    for (const auto& row : **rows) {
      const std::string_view id = row.subtopology_id;
      const auto tasks = topology.tasks.find(id);
      if (tasks == topology.tasks.end()) {
        return invalid_request(fmt::format("Subtopology {} does not exist in the topology.", id));
      }
      for (const std::int32_t partition : row.partitions) {
        if (partition >= 0 && partition < tasks->second) continue;
        return invalid_request(
            fmt::format("Task {} for subtopology {} is invalid. Number of tasks for this subtopology: {}", partition,
                        id, tasks->second));
      }
    }
  }
  return {};
}

bool may_own_any_of(const HeartbeatRequest& request, const Tasks& tasks) {
  return !reports_tasks(request) || lists_task(request, tasks, true);
}

bool owns_only(const HeartbeatRequest& request, const Tasks& tasks) {
  return reports_tasks(request) && !lists_task(request, tasks, false);
}

}  // namespace dohle::coordinator::streams
