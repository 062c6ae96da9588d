#include "report.h"

#include <algorithm>
#include <cstdio>
#include <ctime>

namespace dohle::load {
namespace {

// Memory for as many is there before the first request: the system takes as long to give some as a request does.
constexpr std::size_t kExpected = 1U << 20U;

double own_cpu_s() {
  timespec cpu{};
  clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &cpu);
  return static_cast<double>(cpu.tv_sec) + static_cast<double>(cpu.tv_nsec) / 1e9;
}

double percentile_us(const std::vector<std::int64_t>& sorted_ns, double share) {
  if (sorted_ns.empty()) return 0;
  const auto at = static_cast<std::size_t>(share * static_cast<double>(sorted_ns.size()));
  return static_cast<double>(sorted_ns[std::min(sorted_ns.size() - 1, at)]) / 1000;
}

}  // namespace

void Report::ready() {
  latencies_ns_.resize(kExpected);
  latencies_ns_.clear();
  std::puts("ready");
  std::fflush(stdout);
  cpu_s_before_ = own_cpu_s();
}

void Report::print(Duration elapsed) {
  const double cpu_s = own_cpu_s() - cpu_s_before_;
  std::ranges::sort(latencies_ns_);
  std::printf(R"({"requests": %zu, "bytes": %llu, "seconds": %.6f, "p50_us": %.1f, "p99_us": %.1f, "p999_us": %.1f, )"
              R"("load_cpu_s": %.3f)",
              latencies_ns_.size(), static_cast<unsigned long long>(bytes_), static_cast<double>(elapsed.count()) / 1e9,
              percentile_us(latencies_ns_, 0.5), percentile_us(latencies_ns_, 0.99),
              percentile_us(latencies_ns_, 0.999), cpu_s);
  if (!end_to_end_ns_.empty()) {
    std::ranges::sort(end_to_end_ns_);
    note("end_to_end_p50_us", percentile_us(end_to_end_ns_, 0.5));
    note("end_to_end_p99_us", percentile_us(end_to_end_ns_, 0.99));
    note("end_to_end_p999_us", percentile_us(end_to_end_ns_, 0.999));
  }
  for (const auto& [name, value] : notes_) std::printf(R"(, "%s": %.6g)", name.c_str(), value);
  std::printf("}\n");
}

}  // namespace dohle::load
