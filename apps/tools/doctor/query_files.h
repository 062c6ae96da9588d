// Finds the PromQL queries in Prometheus' rule files and Grafana's dashboards, and the series that they select.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include <base/result.h>

namespace dohle::app {

struct MonitoringQuery {
  std::string title;  // of its alert, panel or variable
  std::string expression;
  std::string recorded = {};  // the metric that a recording rule defines
};

// Reads JSON, or the `expr` values of YAML at any depth, as in a PrometheusRule or a ConfigMap. Fails for invalid JSON.
[[nodiscard]] Result<std::vector<MonitoringQuery>> read_monitoring_queries(std::string_view text);

struct SeriesSelector {
  std::string metric;
  bool is_pattern = false;                        // `metric` is a regular expression
  std::vector<std::string> required_labels = {};  // a series without one of them is not selected
};

// Accepts Grafana's variables and functions, and does not validate the expression.
[[nodiscard]] std::vector<SeriesSelector> series_selectors(std::string_view expression);

}  // namespace dohle::app
