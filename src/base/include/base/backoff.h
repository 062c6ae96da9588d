// Exponential backoff. It only computes delays: the caller waits, and supplies the randomness.
#pragma once

#include <algorithm>
#include <cstdint>

namespace dohle {

// `initial`, doubled `retries` times, but at most `max`. `Delay` is an integer or a std::chrono::duration. Never
// overflows. A negative `retries` counts as 0.
template <typename Delay>
[[nodiscard]] constexpr Delay exponential_backoff(Delay initial, Delay max, std::int64_t retries) {
  Delay delay = std::min(initial, max);
  for (; retries > 0 && delay > Delay{} && delay < max; --retries) delay = delay > max / 2 ? max : delay * 2;
  return delay;
}

// The successive delays of exponential_backoff(), each multiplied by a random factor in [0.8, 1.2) (KIP-580).
// next_ms() calls `random.below(bound)` once. `random` must outlive the object.
template <typename Random>
class JitteredBackoff {
 public:
  JitteredBackoff(std::int64_t initial_ms, std::int64_t max_ms, Random& random)
      : initial_ms_(initial_ms), max_ms_(std::min(max_ms, INT64_MAX / 2)), random_(&random) {}

  [[nodiscard]] std::int64_t next_ms() {
    constexpr std::uint64_t kSteps = 1U << 20U;
    const double jitter = 0.8 + 0.4 * static_cast<double>(random_->below(kSteps)) / static_cast<double>(kSteps);
    const std::int64_t delay_ms = exponential_backoff(initial_ms_, max_ms_, retries_++);
    return static_cast<std::int64_t>(static_cast<double>(delay_ms) * jitter);
  }
  void reset() { retries_ = 0; }

 private:
  std::int64_t initial_ms_;
  std::int64_t max_ms_;  // leaves room for the jitter
  Random* random_;
  std::int64_t retries_ = 0;
};

}  // namespace dohle
