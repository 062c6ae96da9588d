// The state of a worker's own tasks, for a program that embeds it and for Prometheus.
#pragma once

#include <vector>

#include <connect/task_report.h>
#include <http/message.h>

#include "runtime/herder.h"

namespace dohle::connect {

[[nodiscard]] std::vector<TaskReport> task_reports(const Herder& herder);
// For GET /metrics.
[[nodiscard]] runtime::Task<http::Response> metrics_response(const Herder& herder);

}  // namespace dohle::connect
