// Meter: the progress of a command, and its throttle.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <string_view>

#include <runtime/clock.h>
#include <runtime/sync.h>

namespace dohle::backup {

class Meter {
 public:
  // 0: no throttle. The clock outlives the meter.
  Meter(const runtime::Clock& clock, std::int64_t bytes_per_second) : clock_(clock), rate_(bytes_per_second) {}

  // `phase` is a literal.
  void begin(std::string_view phase, std::int64_t offsets) {
    phase_ = phase;
    offsets_left_ = offsets;
  }
  // Waits for as long as the throttle demands.
  [[nodiscard]] runtime::Task<void> add(std::int64_t bytes, std::int64_t offsets) {
    bytes_ += bytes;
    offsets_left_ = std::max<std::int64_t>(offsets_left_ - offsets, 0);
    if (rate_ == 0) co_return;
    // Up to a second that was spent on the transfer itself counts.
    due_ = std::max(due_, clock_.now() + -std::chrono::seconds(1)) + runtime::Duration(bytes * 1'000'000'000 / rate_);
    if (due_ > clock_.now()) co_await runtime::sleep_for(due_ - clock_.now());
  }

  [[nodiscard]] std::string_view phase() const { return phase_; }
  [[nodiscard]] std::int64_t bytes() const { return bytes_; }
  [[nodiscard]] std::int64_t offsets_left() const { return offsets_left_; }
  [[nodiscard]] std::int64_t bytes_per_second() const { return rate_; }

 private:
  const runtime::Clock& clock_;
  std::int64_t rate_;
  runtime::MonotonicTime due_ = clock_.now();
  std::string_view phase_;
  std::int64_t bytes_ = 0;
  std::int64_t offsets_left_ = 0;
};

}  // namespace dohle::backup
