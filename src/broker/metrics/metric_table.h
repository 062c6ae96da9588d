// Every metric that a node exports. The enum Metric and docs/METRICS.md are generated from this table.
#pragma once

#include <cstddef>
#include <span>
#include <string_view>

#include <base/metric_page.h>
#include <metric_enum.h>

namespace dohle::broker {

inline constexpr std::size_t kMetricCount = static_cast<std::size_t>(Metric::kEnd);

struct MetricRow {
  Metric metric;
  std::string_view name;
  prometheus::Type kind;
  std::string_view labels;
  std::string_view help;  // one sentence
  std::string_view mbeans = {};

  [[nodiscard]] prometheus::Definition definition() const { return {name, kind, labels, help, mbeans}; }
};

// In the order of Metric, which is the order of the text.
[[nodiscard]] std::span<const MetricRow> metric_table();

}  // namespace dohle::broker
