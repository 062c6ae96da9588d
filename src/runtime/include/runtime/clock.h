// The two clocks. Sessions, delays and time-outs are monotonic; record timestamps and retention follow the wall clock.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>

#include <runtime/duration.h>

namespace dohle::runtime {

// Nanoseconds since some start of the machine's choosing. A deadline is `clock.now() + timeout`, which saturates.
struct MonotonicTime {
  Duration since_start{0};
  friend constexpr auto operator<=>(MonotonicTime, MonotonicTime) = default;
  friend constexpr MonotonicTime operator+(MonotonicTime t, Duration d) { return {t.since_start + d}; }
  friend constexpr Duration operator-(MonotonicTime a, MonotonicTime b) { return a.since_start - b.since_start; }
  [[nodiscard]] std::int64_t ms() const { return since_start.ms(); }
};

// The same deadline for code that counts milliseconds. `now_ms` is the time of either clock.
[[nodiscard]] constexpr std::int64_t deadline_ms(std::int64_t now_ms, std::int64_t timeout_ms) {
  return now_ms + from_ms(timeout_ms).ms();
}

class Clock {
 public:
  virtual ~Clock() = default;
  [[nodiscard]] virtual MonotonicTime now() const = 0;
  // Milliseconds since 1970, as record timestamps count.
  [[nodiscard]] virtual std::int64_t wall_ms() const = 0;
  // How often the calling thread has waited for something so far. What took long without it was held up by too few
  // CPUs, or by a host that stopped the machine. Nothing where that is not known. Costs a system call.
  [[nodiscard]] virtual std::optional<std::uint64_t> times_waited() const { return std::nullopt; }
  // The same for who asks before each of many things: as it was at the first of them in this turn of the shard.
  [[nodiscard]] virtual std::optional<std::uint64_t> times_waited_before() const { return times_waited(); }
};

}  // namespace dohle::runtime
