#include "metrics/duration_histogram.h"

#include <base/prometheus.h>
#include <fmt/format.h>

namespace dohle::broker {

void DurationHistogram::merge(const DurationHistogram& other) {
  for (std::size_t i = 0; i < counts_.size(); ++i) counts_[i] += other.counts_[i];
  sum_ += other.sum_;
}

void DurationHistogram::append_to(std::string& out, std::string_view name, std::string_view labels) const {
  const std::string bucket_name = fmt::format("{}_bucket", name);
  std::int64_t count = 0;
  for (std::size_t i = 0; i < counts_.size(); ++i) {
    count += static_cast<std::int64_t>(counts_[i]);
    const std::string bound =
        i < kBoundsUs.size() ? fmt::format("{}", static_cast<double>(kBoundsUs[i]) / 1e6) : "+Inf";
    prometheus::append_sample(out, bucket_name, fmt::format("{},le=\"{}\"", labels, bound), count);
  }
  prometheus::append_sample(out, fmt::format("{}_sum", name), labels, sum_seconds());
  prometheus::append_sample(out, fmt::format("{}_count", name), labels, count);
}

}  // namespace dohle::broker
