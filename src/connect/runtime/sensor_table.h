// The MBeans of Kafka Connect and MirrorMaker that a worker exports.
#pragma once

#include <cstdint>
#include <vector>

#include <base/metric_page.h>

#include "api/sensors.h"

namespace dohle::connect {

[[nodiscard]] std::vector<prometheus::Definition> sensor_definitions();
void add_sensors(const Sensors::Readings& readings, std::int64_t now_ms, prometheus::Page& page);

}  // namespace dohle::connect
