#include "runtime/worker_sensors.h"

#include <utility>

#include <base/prometheus.h>

namespace dohle::connect {

WorkerSensors::WorkerSensors(const runtime::Clock& clock) : Sensors(clock, ""), clock_(clock), state_{clock.wall_ms()} {
  using enum Sensor;
  declare({kConnectorStarts, kConnectorStartFailures, kTaskStarts, kTaskStartFailures});
}

void WorkerSensors::observe(const std::map<TaskId, std::optional<Status>>& statuses) {
  const auto hold = monitor_.enter();
  const std::int64_t now_ms = clock_.now().ms();
  std::erase_if(state_.owned,
                [&](const auto& entry) { return !statuses.contains(entry.first) || !statuses.at(entry.first); });
  for (auto& [id, owned] : state_.owned) owned.ms_by_state[owned.state] += now_ms - state_.observed_ms;
  state_.observed_ms = now_ms;
  for (const auto& [id, status] : statuses) {
    if (!status) continue;
    std::string& state = state_.owned.try_emplace(id, Owned{"UNASSIGNED", now_ms}).first->second.state;
    if (id.task == StatusState::kConnector && state == "UNASSIGNED" && status->state != state) {
      record(status->state == "FAILED" ? Sensor::kConnectorStartFailures : Sensor::kConnectorStarts, 1);
    }
    state = status->state;
  }
  record_group_traffic();
}

void WorkerSensors::record_group_traffic() {
  Sensors::Readings before = read();
  for (const auto& [client, traffic] : before.clients) {
    const std::string labels = prometheus::label_text({{"client_id", client.second}});
    const auto advance = [&](Sensor sensor, std::uint64_t total) {
      record(sensor, static_cast<double>(total) - before.stats[{sensor, labels}].total(), labels);
    };
    record(Sensor::kGroupConnections, traffic->connections.load(), labels);
    advance(Sensor::kGroupRequests, traffic->requests);
    advance(Sensor::kGroupResponses, traffic->responses);
    advance(Sensor::kGroupOperations, traffic->requests + traffic->responses);
    advance(Sensor::kGroupBytesIn, traffic->incoming_bytes);
    advance(Sensor::kGroupBytesOut, traffic->outgoing_bytes);
    advance(Sensor::kGroupLogins, traffic->authentications);
    advance(Sensor::kGroupFailedLogins, traffic->failed_authentications);
  }
}

void WorkerSensors::begin_rebalance() {
  const auto hold = monitor_.enter();
  rebalancing_since_ = rebalancing_since_.value_or(clock_.now());
  record(Sensor::kRebalancing, 1);
}

void WorkerSensors::end_rebalance() {
  const auto hold = monitor_.enter();
  if (const auto since = std::exchange(rebalancing_since_, {})) record_time(Sensor::kRebalanceTime, *since);
  record(Sensor::kRebalancing, 0);
  record(Sensor::kRebalances, 1);
  state_.rebalanced_at = clock_.now();
}

WorkerSensors::State WorkerSensors::state() const {
  const auto hold = monitor_.enter();
  return state_;
}

}  // namespace dohle::connect
