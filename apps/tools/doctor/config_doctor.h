// dohle doctor --config: what Dohle makes of a Kafka node's properties file and environment.
#pragma once

#include "tools.h"

namespace dohle::app {

[[nodiscard]] int run_config_doctor(const Arguments& arguments);

}  // namespace dohle::app
