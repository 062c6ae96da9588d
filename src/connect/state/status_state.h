// StatusState: what workers say of connectors and tasks, in the records of Kafka's workers. No I/O.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

#include <connect/value.h>

#include "state/config_state.h"

namespace dohle::connect {

struct Status {
  std::string state;      // "RUNNING", "FAILED" ...
  std::string trace;      // why, where it failed
  std::string worker_id;  // host:port of its REST face
  Value progress = {};    // of a task, for people; see progress.h
  std::int64_t reported_ms = 0;  // when a worker wrote the progress; 0: unknown
  // Progress aside.
  [[nodiscard]] bool says_same(const Status& other) const {
    return state == other.state && trace == other.trace && worker_id == other.worker_id;
  }
};

class StatusState {
 public:
  static constexpr std::int32_t kConnector = -1;  // in the place of a task's number: the connector itself

  void apply(const StateRecord& record);
  [[nodiscard]] const Status* find(const TaskId& id) const { return find_or_null(statuses_, id); }
  [[nodiscard]] Status or_unassigned(const TaskId& id) const { return find_or(statuses_, id, {"UNASSIGNED", {}, {}}); }
  // Of one connector, ascending; the connector itself first.
  [[nodiscard]] std::map<TaskId, Status> all(const std::string& connector) const;
  [[nodiscard]] const std::set<std::string>& topics(const std::string& connector) const;
  // Those of topics() that a worker of Kafka, or of release 1.3 or earlier, has recorded.
  [[nodiscard]] std::set<std::string> inherited_topics(const std::string& connector) const {
    return find_or(inherited_topics_, connector);
  }

  // Nothing: it is gone.
  [[nodiscard]] static StateRecord record(const TaskId& id, const std::optional<Status>& status);
  [[nodiscard]] static StateRecord topic_record(const TaskId& id, const std::string& topic, std::int64_t now_ms);
  [[nodiscard]] static StateRecord topic_removal(const std::string& connector, const std::string& topic);

 private:
  std::map<TaskId, Status> statuses_;
  std::map<std::string, std::set<std::string>> topics_;
  std::map<std::string, std::set<std::string>> inherited_topics_;
};

}  // namespace dohle::connect
