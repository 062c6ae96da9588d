// `dohle doctor` for rule files and dashboards. It is not among the tools, because it needs the metrics of all servers.
#pragma once

#include "tools/tools.h"

namespace dohle::app {

// Passes other arguments on to run_doctor().
int run_monitoring_doctor(const Arguments& arguments);

}  // namespace dohle::app
