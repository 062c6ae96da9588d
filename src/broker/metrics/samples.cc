#include "metrics/samples.h"

#include <algorithm>

namespace dohle::broker {

void Samples::add(Metric metric, std::string labels, double value) { family(metric).sums[std::move(labels)] += value; }

void Samples::add(Metric metric, std::string labels, const DurationHistogram& histogram) {
  family(metric).histograms[std::move(labels)].merge(histogram);
}

void Samples::raise(Metric metric, std::string labels, double value) {
  const auto [at, fresh] = family(metric).largest.try_emplace(std::move(labels), value);
  if (!fresh) at->second = std::max(at->second, value);
}

void Samples::put(Metric metric, std::string_view labels, std::int64_t value) {
  prometheus::append_sample(family(metric).lines, row_of(metric).name, labels, value);
}

void Samples::put_real(Metric metric, std::string_view labels, double value) {
  prometheus::append_sample(family(metric).lines, row_of(metric).name, labels, value);
}

void Samples::merge(Samples other) {
  for (std::size_t i = 0; i < kMetricCount; ++i) {
    for (auto& [labels, value] : other.families_[i].sums) families_[i].sums[labels] += value;
    for (auto& [labels, value] : other.families_[i].largest) raise(static_cast<Metric>(i), labels, value);
    for (auto& [labels, histogram] : other.families_[i].histograms) add(static_cast<Metric>(i), labels, histogram);
    families_[i].lines += other.families_[i].lines;
  }
}

std::vector<Slice> Samples::text() const {
  std::vector<Slice> out;
  for (const MetricRow& row : metric_table()) {
    const Family& family = families_[static_cast<std::size_t>(row.metric)];
    if (family.sums.empty() && family.largest.empty() && family.histograms.empty() && family.lines.empty()) continue;
    std::string text;
    prometheus::append_header(text, row.name, row.kind, row.help);
    for (const auto* samples : {&family.sums, &family.largest}) {
      for (const auto& [labels, value] : *samples) prometheus::append_sample(text, row.name, labels, value);
    }
    for (const auto& [labels, histogram] : family.histograms) histogram.append_to(text, row.name, labels);
    out.push_back(Slice::copy_of(as_bytes(text)));
    if (!family.lines.empty()) out.push_back(Slice::copy_of(as_bytes(family.lines)));
  }
  return out;
}

}  // namespace dohle::broker
