// ManualClock: time that passes only when a test says so; the two clocks move together or apart.
#pragma once

#include <optional>

#include <runtime/clock.h>

namespace dohle::runtime {

class ManualClock final : public Clock {
 public:
  // 2026-01-01T00:00:00Z, so that timestamps look like timestamps.
  static constexpr std::int64_t kStartWallMs = 1'767'225'600'000;

  [[nodiscard]] MonotonicTime now() const override { return now_; }
  [[nodiscard]] std::int64_t wall_ms() const override {
    return wall_base_ms_ + std::chrono::duration_cast<std::chrono::milliseconds>(wall_passed_).count();
  }

  [[nodiscard]] std::optional<std::uint64_t> times_waited() const override {
    if (threads_wait_) times_waited_ += *threads_wait_ ? 1 : 0;
    return threads_wait_ ? std::optional(times_waited_) : std::nullopt;
  }
  // Whether whatever a thread does makes it wait. Not known until a test says so.
  void set_threads_wait(bool wait) { threads_wait_ = wait; }

  // Both clocks. Timers do not fire by this: see MemoryShards::advance.
  void advance(Duration by) {
    now_ = now_ + by;
    wall_passed_ += by;
  }
  // The wall clock only, in either direction.
  void set_wall_ms(std::int64_t wall_ms) {
    wall_base_ms_ = wall_ms;
    wall_passed_ = Duration{0};
  }

 private:
  MonotonicTime now_{std::chrono::seconds(1000)};
  std::int64_t wall_base_ms_ = kStartWallMs;
  Duration wall_passed_{0};
  std::optional<bool> threads_wait_;
  mutable std::uint64_t times_waited_ = 0;
};

}  // namespace dohle::runtime
