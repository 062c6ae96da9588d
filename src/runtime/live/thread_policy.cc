#include "thread_policy.h"

#include <algorithm>
#include <array>
#include <bit>
#include <functional>

namespace dohle::runtime {

void ThreadPolicy::observe(std::span<const double> loads, Duration period) {
  // Only the first threads have a second shard to give away.
  const auto divisible = loads.first(std::min(threads_, shards_ - threads_));
  const bool is_high = std::ranges::any_of(divisible, [](double load) { return load > kHighLoad; });
  std::array<double, 2> busiest{};
  std::ranges::partial_sort_copy(loads, busiest, std::greater{});
  const bool is_low = threads_ > 1 && busiest[0] + busiest[1] < kMaxMergedLoad;
  low_load_time_ = is_low ? low_load_time_ + period : Duration{0};
  if (is_high) {
    threads_ = std::min(2 * threads_, max_threads_);
  } else if (low_load_time_ >= kLowLoadTime) {
    threads_ = std::bit_floor(threads_ - 1);
    low_load_time_ = Duration{0};
  }
}

}  // namespace dohle::runtime
