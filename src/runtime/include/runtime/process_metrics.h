// The metrics of a process, which every server exports: Prometheus' standard ones, and what expires.
#pragma once

#include <array>
#include <cstddef>
#include <string>

#include <base/expiry.h>
#include <base/metric_page.h>
#include <runtime/process_usage.h>

namespace dohle::runtime {

inline constexpr std::array<prometheus::Definition, 8> kProcessMetrics{{
    {"process_cpu_seconds_total", prometheus::Type::kCounter, "", "CPU time of the process, in user and kernel mode."},
    {"process_resident_memory_bytes", prometheus::Type::kGauge, "", "Resident memory of the process."},
    {"process_virtual_memory_bytes", prometheus::Type::kGauge, "", "Address space of the process."},
    {"process_open_fds", prometheus::Type::kGauge, "", "File descriptors of the process."},
    {"process_max_fds", prometheus::Type::kGauge, "", "Limit on the file descriptors of the process."},
    {"process_start_time_seconds", prometheus::Type::kGauge, "", "Start time of the process, in seconds since 1970."},
    {"dohle_expiry_timestamp_seconds", prometheus::Type::kGauge, "kind, source",
     "When a certificate, CRL, key set, delegation token or access token expires."},
    {"dohle_expiry_warning_timestamp_seconds", prometheus::Type::kGauge, "kind, source",
     "By when it should have been renewed."},
}};

inline void add_process_metrics(const ProcessUsage& usage, prometheus::Page& page) {
  std::size_t row = 0;
  for (const double value :
       {usage.cpu_seconds, static_cast<double>(usage.resident_bytes), static_cast<double>(usage.virtual_bytes),
        static_cast<double>(usage.open_files), static_cast<double>(usage.max_files), usage.start_seconds}) {
    page.add(kProcessMetrics[row++], "", value);
  }
  for (const Expiry& expiry : current_expiries()) {
    const std::string labels = prometheus::label_text({{"kind", expiry.kind}, {"source", expiry.source}});
    page.add(kProcessMetrics[row], labels, static_cast<double>(expiry.expires_at_ms) / 1000);
    page.add(kProcessMetrics[row + 1], labels, static_cast<double>(expiry.warn_at_ms) / 1000);
  }
}

}  // namespace dohle::runtime
