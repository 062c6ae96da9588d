// Prometheus' standard metrics of a process, which every server exports.
#pragma once

#include <array>
#include <cstddef>

#include <base/metric_page.h>
#include <runtime/process_usage.h>

namespace dohle::runtime {

inline constexpr std::array<prometheus::Definition, 6> kProcessMetrics{{
    {"process_cpu_seconds_total", prometheus::Type::kCounter, "", "CPU time of the process, in user and kernel mode."},
    {"process_resident_memory_bytes", prometheus::Type::kGauge, "", "Resident memory of the process."},
    {"process_virtual_memory_bytes", prometheus::Type::kGauge, "", "Address space of the process."},
    {"process_open_fds", prometheus::Type::kGauge, "", "File descriptors of the process."},
    {"process_max_fds", prometheus::Type::kGauge, "", "Limit on the file descriptors of the process."},
    {"process_start_time_seconds", prometheus::Type::kGauge, "", "Start time of the process, in seconds since 1970."},
}};

inline void add_process_metrics(const ProcessUsage& usage, prometheus::Page& page) {
  std::size_t row = 0;
  for (const double value :
       {usage.cpu_seconds, static_cast<double>(usage.resident_bytes), static_cast<double>(usage.virtual_bytes),
        static_cast<double>(usage.open_files), static_cast<double>(usage.max_files), usage.start_seconds}) {
    page.add(kProcessMetrics[row++], "", value);
  }
}

}  // namespace dohle::runtime
