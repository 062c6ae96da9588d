// Durations, points in time and sizes as people type them. No I/O.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace dohle::app {

// "15m" or "1h30m", with the units ms, s, m, h and d. Nothing above 100 years.
[[nodiscard]] std::optional<std::int64_t> parse_short_duration_ms(std::string_view text);

// A duration before `now_ms`, an RFC 3339 time, a date (midnight in UTC), or 13 digits of milliseconds since 1970.
[[nodiscard]] std::optional<std::int64_t> parse_point_in_time_ms(std::string_view text, std::int64_t now_ms);

// The plain number for a duration such as "7d" or a size such as "10GiB", if the setting `key` takes milliseconds or
// bytes. Any other value is returned as it is.
[[nodiscard]] std::string without_unit(std::string_view key, std::string_view value);

}  // namespace dohle::app
