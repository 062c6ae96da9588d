// How long the producers of a source task hold records back before they send them. A silent partition may still owe
// records of that age.
//
// The longest recent delay is kept as the wall-clock time at which it has decayed to zero. It is therefore committed
// and merged like any operator time, and one outage of a producer does not delay results forever.
#pragma once

#include <algorithm>
#include <cstdint>

#include "core/time_math.h"

namespace dohle::v1::streams::detail {

class ArrivalDelay {
 public:
  // A longer one is taken for a replay of old data, or for a pause in the events themselves.
  static constexpr std::int64_t kMaxMs = 1'200'000;

  explicit ArrivalDelay(std::int64_t expiry_ms = 0) : expiry_ms_(expiry_ms) {}

  // For the first record after a pause. If its timestamp is unrelated to the wall clock, the pause stands for its age.
  void observe(std::int64_t now_ms, std::int64_t timestamp_ms, std::int64_t pause_ms) {
    const std::int64_t age_ms = subtract_ms(now_ms, timestamp_ms);
    const std::int64_t delay_ms = age_ms <= kMaxMs ? age_ms : pause_ms;
    if (delay_ms > 0 && delay_ms <= kMaxMs) expiry_ms_ = std::max(expiry_ms_, add_ms(now_ms, delay_ms * kLifetimes));
  }

  // The delay to expect, with a margin.
  [[nodiscard]] std::int64_t bound_ms(std::int64_t now_ms) const {
    constexpr std::int64_t kMaxMarginMs = 120'000;
    const auto delay_ms = std::clamp<std::int64_t>(subtract_ms(expiry_ms_, now_ms) / kLifetimes, 0, kMaxMs);
    return delay_ms + std::min(delay_ms, kMaxMarginMs);
  }

  [[nodiscard]] std::int64_t expiry_ms() const { return expiry_ms_; }

 private:
  static constexpr std::int64_t kLifetimes = 100;  // a delay decays over this many times its length

  std::int64_t expiry_ms_;
};

}  // namespace dohle::v1::streams::detail
