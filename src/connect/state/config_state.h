// ConfigState: connectors and their tasks as the topic of configurations tells them, in the records of Kafka's workers.
// No I/O.
#pragma once

#include <compare>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <base/collections.h>
#include <base/properties.h>
#include <connect/value.h>

#include "state/state_log.h"

namespace dohle::connect {

struct TaskId {
  std::string connector;
  std::int32_t task = 0;
  [[nodiscard]] static std::optional<TaskId> parse(std::string_view text);  // "NAME-3"
  friend auto operator<=>(const TaskId&, const TaskId&) = default;
};

enum class TargetState : std::uint8_t { kStarted, kPaused, kStopped };
[[nodiscard]] std::string_view to_string(TargetState state);  // "STARTED"

struct ConnectorState {
  PropertyMap config;
  TargetState target = TargetState::kStarted;
  std::vector<PropertyMap> tasks;
};

struct RestartRequest {
  std::string connector;
  std::optional<std::int32_t> task;  // this one alone; Kafka's requests name none
  bool include_tasks = false;
  bool only_failed = false;
};

// Of all workers.
struct LoggerChange {
  std::string logger;
  std::string level;
};

class ConfigState {
 public:
  // A request to restart is no state, and given back. What makes no sense is passed over.
  std::optional<RestartRequest> apply(const StateRecord& record);
  [[nodiscard]] const std::map<std::string, ConnectorState>& connectors() const { return connectors_; }
  [[nodiscard]] std::set<TaskId> tasks() const;  // of all connectors
  [[nodiscard]] const ConnectorState* find(const std::string& name) const { return find_or_null(connectors_, name); }

  [[nodiscard]] static StateRecord config_record(const std::string& connector, const PropertyMap& config);
  [[nodiscard]] static StateRecord target_record(const std::string& connector, TargetState target);
  [[nodiscard]] static std::vector<StateRecord> removal_records(const std::string& connector);
  // Tasks count once the last of these is there.
  [[nodiscard]] static std::vector<StateRecord> task_records(const std::string& connector,
                                                             const std::vector<PropertyMap>& tasks);
  [[nodiscard]] static StateRecord restart_record(const RestartRequest& request);
  [[nodiscard]] static StateRecord logger_record(const LoggerChange& change);
  // Nothing: the record is about something else.
  [[nodiscard]] static std::optional<LoggerChange> logger_change(const StateRecord& record);

 private:
  void set_target(const std::string& connector, const Value& value);
  void commit_tasks(const std::string& connector, std::int64_t count);

  std::map<std::string, ConnectorState> connectors_;
  std::map<std::string, TargetState> targets_;  // may come before the connector
  std::map<TaskId, PropertyMap> written_tasks_;
};

}  // namespace dohle::connect
