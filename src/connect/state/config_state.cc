#include "state/config_state.h"

#include <fmt/format.h>

#include <base/ascii.h>
#include <connect/json_text.h>

#include "data/json_members.h"

namespace dohle::connect {
namespace {

constexpr std::string_view kTarget = "target-state-";
constexpr std::string_view kConnector = "connector-";
constexpr std::string_view kTask = "task-";
constexpr std::string_view kCommit = "commit-";
constexpr std::string_view kRestart = "restart-connector-";
constexpr std::string_view kLogger = "logger-cluster-";

std::string properties_text(const PropertyMap& properties) {
  return to_json(object({{"properties", settings_to_json(properties)}}));
}

}  // namespace

std::optional<TaskId> TaskId::parse(std::string_view text) {
  const auto dash = text.rfind('-');
  const auto task = dash == std::string_view::npos ? std::nullopt : parse_number<std::int32_t>(text.substr(dash + 1));
  return task ? std::optional(TaskId{std::string(text.substr(0, dash)), *task}) : std::nullopt;
}

std::string_view to_string(TargetState state) {
  if (state == TargetState::kStopped) return "STOPPED";
  return state == TargetState::kPaused ? "PAUSED" : "STARTED";
}

std::set<TaskId> ConfigState::tasks() const {
  std::set<TaskId> out;
  for (const auto& [name, connector] : connectors_) {
    for (std::int32_t task = 0; task < std::ssize(connector.tasks); ++task) out.insert({name, task});
  }
  return out;
}

std::optional<RestartRequest> ConfigState::apply(const StateRecord& record) {
  const std::string_view key = record.key;
  auto parsed = record.value ? parse_json(*record.value) : Result<Value>(Value());
  if (!parsed) return std::nullopt;
  const Value& value = *parsed;
  if (key.starts_with(kTarget)) {
    set_target(record.key.substr(kTarget.size()), value);
  } else if (key.starts_with(kConnector)) {
    const std::string name = record.key.substr(kConnector.size());
    if (value.is_null()) {
      connectors_.erase(name);
    } else if (auto config = json_strings(json_member(value, "properties"))) {
      ConnectorState& connector = connectors_[name];
      connector.config = std::move(*config);
      if (const auto target = targets_.find(name); target != targets_.end()) connector.target = target->second;
    }
  } else if (key.starts_with(kTask)) {
    const auto id = TaskId::parse(key.substr(kTask.size()));
    auto config = json_strings(json_member(value, "properties"));
    if (id && config) written_tasks_[*id] = std::move(*config);
  } else if (key.starts_with(kCommit)) {
    commit_tasks(record.key.substr(kCommit.size()), json_integer(value, "tasks").value_or(0));
  } else if (key.starts_with(kRestart) && !value.is_null()) {
    const std::int64_t task = json_integer(value, "task").value_or(-1);
    return RestartRequest{.connector = record.key.substr(kRestart.size()),
                          .task = task < 0 ? std::nullopt : std::optional(static_cast<std::int32_t>(task)),
                          .include_tasks = json_member(value, "include-tasks") == Value(true),
                          .only_failed = json_member(value, "only-failed") == Value(true)};
  }
  return std::nullopt;
}

void ConfigState::set_target(const std::string& connector, const Value& value) {
  TargetState target = TargetState::kStarted;
  if (value.is_null()) {
    targets_.erase(connector);
  } else {
    // Workers that are older than the state STOPPED read the first field, where it says PAUSED.
    const std::string_view text = value.text_at("state.v2", value.text_at("state"));
    if (text == "STOPPED") target = TargetState::kStopped;
    if (text == "PAUSED") target = TargetState::kPaused;
    targets_[connector] = target;
  }
  if (const auto at = connectors_.find(connector); at != connectors_.end()) at->second.target = target;
}

// A topic that was compacted may lack some of the tasks that a record counts; then there are none before they are
// written anew.
void ConfigState::commit_tasks(const std::string& connector, std::int64_t count) {
  const auto at = connectors_.find(connector);
  if (at == connectors_.end()) return;
  at->second.tasks.clear();
  std::vector<PropertyMap> tasks;
  for (std::int32_t task = 0; task < count; ++task) {
    const auto config = written_tasks_.find({connector, task});
    if (config == written_tasks_.end()) return;
    tasks.push_back(config->second);
  }
  at->second.tasks = std::move(tasks);
}

StateRecord ConfigState::config_record(const std::string& connector, const PropertyMap& config) {
  return {std::string(kConnector) + connector, properties_text(config)};
}

StateRecord ConfigState::target_record(const std::string& connector, TargetState target) {
  const std::string_view old = target == TargetState::kStopped ? to_string(TargetState::kPaused) : to_string(target);
  return {std::string(kTarget) + connector, to_json(object({{"state", old}, {"state.v2", to_string(target)}}))};
}

std::vector<StateRecord> ConfigState::removal_records(const std::string& connector) {
  return {{std::string(kConnector) + connector, std::nullopt}, {std::string(kTarget) + connector, std::nullopt}};
}

std::vector<StateRecord> ConfigState::task_records(const std::string& connector,
                                                   const std::vector<PropertyMap>& tasks) {
  std::vector<StateRecord> out;
  for (std::size_t i = 0; i < tasks.size(); ++i) {
    out.push_back({fmt::format("{}{}-{}", kTask, connector, i), properties_text(tasks[i])});
  }
  out.push_back({std::string(kCommit) + connector, to_json(object({{"tasks", tasks.size()}}))});
  return out;
}

StateRecord ConfigState::restart_record(const RestartRequest& request) {
  Value::Map value{{"include-tasks", request.include_tasks}, {"only-failed", request.only_failed}};
  if (request.task) value.push_back({"task", *request.task});
  return {std::string(kRestart) + request.connector, to_json(std::move(value))};
}

StateRecord ConfigState::logger_record(const LoggerChange& change) {
  return {std::string(kLogger) + change.logger, to_json(object({{"level", change.level}}))};
}

std::optional<LoggerChange> ConfigState::logger_change(const StateRecord& record) {
  if (!record.key.starts_with(kLogger) || !record.value) return std::nullopt;
  const auto value = parse_json(*record.value);
  if (!value) return std::nullopt;
  return LoggerChange{record.key.substr(kLogger.size()), std::string(value->text_at("level"))};
}

}  // namespace dohle::connect
