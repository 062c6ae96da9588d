// The state of a worker's own tasks, for a program that embeds it and for Prometheus.
#pragma once

#include <vector>

#include <base/metric_page.h>
#include <connect/task_report.h>

#include "runtime/herder.h"

namespace dohle::connect {

[[nodiscard]] std::vector<TaskReport> task_reports(const Herder& herder);
// The dohle_connect_* metrics.
[[nodiscard]] std::vector<prometheus::Definition> progress_definitions();
void add_progress(const Herder& herder, prometheus::Page& page);

}  // namespace dohle::connect
