#include "api/sensors.h"

#include <chrono>

namespace dohle::connect {

void Sensors::declare(std::initializer_list<Sensor> sensors) {
  const auto hold = monitor_.enter();
  for (const Sensor sensor : sensors) readings_.stats.try_emplace({sensor, labels_});
}

void Sensors::add(Sensor sensor, double value, const std::string& labels) {
  const auto hold = monitor_.enter();
  readings_.stats[{sensor, labels.empty() ? labels_ : labels}].record(value, clock_.now().ms());
}

void Sensors::record_time(Sensor sensor, runtime::MonotonicTime start, const std::string& labels) {
  add(sensor, std::chrono::duration<double, std::milli>(clock_.now() - start).count(), labels);
}

void Sensors::record_commit(runtime::MonotonicTime start, bool has_succeeded) {
  if (has_succeeded) record_time(Sensor::kCommitTime, start);
  record(Sensor::kCommitSuccess, has_succeeded);
  record(Sensor::kCommitFailure, !has_succeeded);
}

void Sensors::remove(Sensor sensor, const std::string& labels) {
  const auto hold = monitor_.enter();
  readings_.stats.erase({sensor, labels});
}

void Sensors::watch(ClientRole role, const std::string& client_id) {
  const auto hold = monitor_.enter();
  readings_.clients[{role, client_id}] = transport::watch_traffic(client_id);
}

Sensors::Readings Sensors::read() const {
  const auto hold = monitor_.enter();
  return readings_;
}

}  // namespace dohle::connect
