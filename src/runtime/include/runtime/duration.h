// Duration: nanoseconds that saturate instead of overflowing.
//
// Users write Long.MAX_VALUE or milliseconds::max() for "no limit". Every conversion to Duration, and every sum,
// difference and integer multiple of one, is limited to Duration::max(), so callers need no clamps of their own.
#pragma once

#include <algorithm>
#include <chrono>
#include <compare>
#include <concepts>
#include <cstdint>
#include <ratio>

namespace dohle::runtime {

class Duration : public std::chrono::nanoseconds {
 public:
  constexpr Duration() : duration(0) {}
  template <std::integral Integer>
  constexpr explicit Duration(Integer ns) : duration(limited(static_cast<std::int64_t>(ns), kMaxNs)) {}
  // Implicit, like the conversions of std::chrono that lose no precision.
  template <std::integral Rep, typename Period>
  constexpr Duration(std::chrono::duration<Rep, Period> time)
      : Duration(limited(static_cast<std::int64_t>(time.count()), (kMaxNs / kNsPer<Period>)+1) * kNsPer<Period>) {}
  // Rounds towards zero. NaN becomes max().
  constexpr explicit Duration(std::chrono::duration<double, std::nano> time)
      : Duration(time.count() < kMaxFractionalNs ? static_cast<std::int64_t>(std::max(time.count(), -kMaxFractionalNs))
                                                 : kMaxNs) {}

  // About 146 years: half of the range, so that it can be added to another Duration or to the time of any clock.
  [[nodiscard]] static constexpr Duration max() { return Duration(kMaxNs); }
  [[nodiscard]] static constexpr Duration min() { return Duration(-kMaxNs); }
  [[nodiscard]] static constexpr Duration zero() { return {}; }

  // Rounds towards zero.
  [[nodiscard]] constexpr std::int64_t ms() const { return count() / kNsPer<std::milli>; }

  constexpr Duration operator-() const { return Duration(-count()); }
  constexpr Duration& operator+=(Duration other) { return *this = Duration(count() + other.count()); }
  constexpr Duration& operator-=(Duration other) { return *this = Duration(count() - other.count()); }
  constexpr Duration& operator*=(std::integral auto factor) {
    std::int64_t product = 0;
    if (__builtin_mul_overflow(count(), factor, &product)) product = (count() > 0) == (factor > 0) ? kMaxNs : -kMaxNs;
    return *this = Duration(product);
  }

 private:
  static constexpr std::int64_t kMaxNs = INT64_MAX / 2;
  static constexpr auto kMaxFractionalNs = static_cast<double>(kMaxNs);
  template <typename Period>
  static constexpr std::int64_t kNsPer = std::ratio_divide<Period, std::nano>::num;

  static constexpr std::int64_t limited(std::int64_t value, std::int64_t limit) {
    const std::int64_t at_most = value < limit ? value : limit;
    return at_most > -limit ? at_most : -limit;
  }
};

template <typename T>
inline constexpr bool kIsIntegerDuration = std::same_as<T, Duration>;
template <std::integral Rep, typename Period>
inline constexpr bool kIsIntegerDuration<std::chrono::duration<Rep, Period>> = true;

// The operators below are better matches than those of std::chrono, which would overflow in converting an operand.
template <typename A, typename B>
concept DurationOperands =
    (std::same_as<A, Duration> && kIsIntegerDuration<B>) || (kIsIntegerDuration<A> && std::same_as<B, Duration>);

template <typename A, DurationOperands<A> B>
constexpr Duration operator+(const A& a, const B& b) {
  return Duration(a) += b;
}
template <typename A, DurationOperands<A> B>
constexpr Duration operator-(const A& a, const B& b) {
  return Duration(a) -= b;
}
template <typename A, DurationOperands<A> B>
constexpr bool operator==(const A& a, const B& b) {
  return Duration(a).count() == Duration(b).count();
}
template <typename A, DurationOperands<A> B>
constexpr std::strong_ordering operator<=>(const A& a, const B& b) {
  return Duration(a).count() <=> Duration(b).count();
}
constexpr Duration operator*(std::same_as<Duration> auto time, std::integral auto factor) { return time *= factor; }
constexpr Duration operator*(std::integral auto factor, std::same_as<Duration> auto time) { return time *= factor; }
constexpr Duration operator/(std::same_as<Duration> auto time, std::integral auto divisor) {
  return Duration(time.count() / static_cast<std::int64_t>(divisor));
}

[[nodiscard]] constexpr Duration from_ms(std::int64_t ms) { return std::chrono::milliseconds(ms); }

}  // namespace dohle::runtime
