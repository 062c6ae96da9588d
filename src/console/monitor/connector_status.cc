#include "monitor/connector_status.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

namespace dohle::console {
namespace {

// False if the task runs, and nothing is known of its progress.
bool read_task(const Json& task, ConnectorState& connector) {
  const std::string state = task.text_of("state");
  if (state == "FAILED") connector.has_failed = true;
  if (state == "FAILED" || state == "PAUSED") return true;
  const Json& progress = task.member("progress");
  const std::string health = progress.text_of("health");
  std::string obstacle = progress.text_of("waits_for");
  if (obstacle.empty() && (health == "STALLED" || health == "WAITING" || health == "FAILING")) {
    obstacle = progress.text_of("health_reason", health);
  }
  if (obstacle.empty() && state != "RUNNING") obstacle = fmt::format("task {} is {}", task.integer_of("id", 0), state);
  connector.is_stall_proven |= health == "STALLED" || progress.find("stalled_since_ms") != nullptr;
  if (connector.blocked_by.empty()) connector.blocked_by = obstacle;
  if (connector.warning.empty()) connector.warning = progress.text_of("warning");
  // A sink may hold records for a long time by design.
  if (progress.integer_of("buffered", 0) == 0) {
    connector.lag_ms = std::max(connector.lag_ms, progress.integer_of("lag_ms", kUnknown));
  }
  connector.is_following &= health == "HEALTHY";
  return health == "HEALTHY" || !obstacle.empty();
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
                               .is_following = !tasks->items().empty()};
      for (const Json& task : tasks->items()) is_judged &= read_task(task, connector);
      const bool is_halted = state == "PAUSED" || state == "STOPPED";
      if (is_halted)
        connector = {.is_sink = connector.is_sink, .has_failed = connector.has_failed, .is_following = true};
      if (!is_halted && state != "RUNNING" && connector.blocked_by.empty()) connector.blocked_by = "it is " + state;
      // A connector may have no tasks because it has no work, or because it cannot find any.
      if (tasks->items().empty()) is_judged = state != "RUNNING";
      const auto group = snapshot.groups.find(std::string(kSinkGroupPrefix) + name);
      is_judged |= is_halted || (connector.is_sink && group != snapshot.groups.end() &&
                                 !group->second.members.empty() && group->second.lag() >= 0);
      snapshot.connectors.emplace(name, std::move(connector));
    }
    if (!is_judged) unjudged.push_back(name);
  }
  snapshot.add_named_gap("connector_progress", std::move(unjudged));
}

}  // namespace dohle::console
