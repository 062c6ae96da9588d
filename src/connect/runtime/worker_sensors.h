// WorkerSensors: what a worker measures about itself, its group, and the states of its tasks. Thread-safe.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "api/sensors.h"
#include "state/status_state.h"

namespace dohle::connect {

class WorkerSensors : public Sensors {
 public:
  explicit WorkerSensors(const runtime::Clock& clock);

  // Called after each change and once a second, with the statuses that this worker is responsible for.
  void observe(const std::map<TaskId, std::optional<Status>>& statuses);
  void begin_rebalance();
  void end_rebalance();

  struct Owned {
    std::string state;
    std::int64_t since_ms = 0;
    std::map<std::string, std::int64_t> ms_by_state = {};
  };
  struct State {
    std::int64_t start_wall_ms = 0;
    std::int64_t observed_ms = 0;
    std::map<TaskId, Owned> owned = {};  // connectors and tasks
    std::optional<runtime::MonotonicTime> rebalanced_at = {};
  };
  [[nodiscard]] State state() const;

 private:
  void record_group_traffic();

  const runtime::Clock& clock_;
  mutable runtime::Monitor monitor_;  // of what follows
  State state_;
  std::optional<runtime::MonotonicTime> rebalancing_since_;
};

}  // namespace dohle::connect
