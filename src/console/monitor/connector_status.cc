#include "monitor/connector_status.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include <base/collections.h>
#include <fmt/format.h>

namespace dohle::console {
namespace {

// False if the task runs, and nothing is known of its progress.
bool read_task(const Json& task, ConnectorState& connector) {
  const std::string state = task.text_of("state");
  const Json& progress = task.member("progress");
  const std::string health = progress.text_of("health");
  // A task that restarts automatically is RESTARTING until it is past its failure.
  connector.has_failed |= state == "FAILED" || (state == "RESTARTING" && health == "FAILING");
  connector.last_failure_ms = std::max(connector.last_failure_ms, progress.integer_of("last_failure_ms", kUnknown));
  connector.last_skip_ms = std::max(connector.last_skip_ms, progress.integer_of("last_error_ms", kUnknown));
  if (state == "FAILED" || state == "PAUSED") return true;
  std::string obstacle = progress.text_of("waits_for");
  if (obstacle.empty() && (health == "STALLED" || health == "WAITING" || health == "FAILING")) {
    obstacle = progress.text_of("health_reason", health);
  }
  if (obstacle.empty() && state != "RUNNING") obstacle = fmt::format("task {} is {}", task.integer_of("id", 0), state);
  connector.is_stall_proven |= health == "STALLED" || progress.find("stalled_since_ms") != nullptr;
  if (connector.blocked_by.empty()) connector.blocked_by = obstacle;
  if (connector.warning.empty()) connector.warning = progress.text_of("warning");
  connector.lag_ms = std::max(connector.lag_ms, progress.integer_of("lag_ms", kUnknown));
  return health == "HEALTHY" || !obstacle.empty();
}

bool is_buffering(const Json& tasks, const GroupState* group) {
  const auto is_healthy = [](const Json& task) { return task.member("progress").text_of("health") == "HEALTHY"; };
  const auto holds_records = [](const Json& task) { return task.member("progress").integer_of("buffered", 0) > 0; };
  const auto is_committed = [](const auto& entry) { return entry.second.committed >= 0; };
  return !tasks.items().empty() && std::ranges::all_of(tasks.items(), is_healthy) &&
         (group == nullptr || std::ranges::none_of(group->offsets, is_committed) ||
          std::ranges::any_of(tasks.items(), holds_records));
}

// The brokers see the dead letters of any worker's sink, and remember them when the worker restarts.
void note_dead_letters(Snapshot& snapshot) {
  constexpr std::string_view kPrefix = "connector-dlq-producer-";
  for (const client::ListedClient& listed : snapshot.listing.clients) {
    const std::string_view id = listed.usage.identity.client_id;
    if (!id.starts_with(kPrefix)) continue;
    const std::string_view task = id.substr(kPrefix.size());
    ConnectorState* connector = find_or_null(snapshot.connectors, task.substr(0, task.rfind('-')));
    for (const protocol::ResourceUsage& use : listed.usage.resources) {
      if (connector != nullptr && use.kind == protocol::UsageKind::kWrite)
        connector->last_skip_ms = std::max(connector->last_skip_ms, snapshot.listing.time_ms - use.idle_ms);
    }
  }
}

}  // namespace

void add_connectors(const Json& response, Snapshot& snapshot) {
  std::vector<std::string> unjudged;
  for (const auto& [name, entry] : response.members()) {
    const Json* status = entry.find("status");
    const Json* tasks = status == nullptr ? nullptr : status->find("tasks");
    const Json* instance = status == nullptr ? nullptr : status->find("connector");
    bool is_judged = tasks != nullptr && instance != nullptr;
    if (is_judged) {
      const std::string state = instance->text_of("state");
      ConnectorState connector{.is_sink = status->text_of("type") == "sink",
                               .has_failed = state == "FAILED",
                               .is_halted = state == "PAUSED" || state == "STOPPED"};
      for (const Json& task : tasks->items()) is_judged &= read_task(task, connector);
      if (state != "RUNNING" && connector.blocked_by.empty()) connector.blocked_by = "it is " + state;
      // A connector may have no tasks because it has no work, or because it cannot find any.
      if (tasks->items().empty()) is_judged = state != "RUNNING";
      if (connector.is_halted) {
        connector.blocked_by.clear();
        is_judged = state == "STOPPED";  // only a sink's group shows what is waiting for a paused connector
      }
      if (connector.is_sink) {
        const GroupState* group = find_or_null(snapshot.groups, std::string(kSinkGroupPrefix) + name);
        connector.is_buffering = is_buffering(*tasks, group);
        is_judged |= group != nullptr && group->lag() >= 0 && (connector.is_halted || !group->members.empty());
      }
      snapshot.connectors.emplace(name, std::move(connector));
    }
    if (!is_judged) unjudged.push_back(name);
  }
  note_dead_letters(snapshot);
  snapshot.add_named_gap("connector_progress", std::move(unjudged));
}

}  // namespace dohle::console
