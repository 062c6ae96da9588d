#include "cli/time_options.h"

#include <algorithm>
#include <array>
#include <string>
#include <utility>

#include <base/ascii.h>
#include <base/utc_time.h>

namespace dohle::app {

std::optional<std::int64_t> parse_short_duration_ms(std::string_view text) {
  constexpr auto kUnits = std::to_array<std::pair<std::string_view, std::int64_t>>(
      {{"ms", 1}, {"s", 1'000}, {"m", 60'000}, {"h", 3'600'000}, {"d", 86'400'000}});
  constexpr std::int64_t kMaxMs = std::int64_t{36'500} * 86'400'000;
  std::int64_t total_ms = 0;
  do {
    const std::string_view digits = text.substr(0, text.find_first_not_of("0123456789"));
    text.remove_prefix(digits.size());
    const auto count = dohle::parse_number<std::int64_t>(digits);
    const auto* unit = std::ranges::find_if(kUnits, [text](const auto& one) { return text.starts_with(one.first); });
    if (!count || unit == kUnits.end() || *count > (kMaxMs - total_ms) / unit->second) return std::nullopt;
    total_ms += *count * unit->second;
    text.remove_prefix(unit->first.size());
  } while (!text.empty());
  return total_ms;
}

std::optional<std::int64_t> parse_point_in_time_ms(std::string_view text, std::int64_t now_ms) {
  if (const auto age_ms = parse_short_duration_ms(text)) return std::max<std::int64_t>(now_ms - *age_ms, 0);
  // A shorter number is more likely seconds, or a duration without its unit.
  constexpr std::size_t kTimestampDigits = 13;
  const auto timestamp_ms = dohle::parse_number<std::int64_t>(text);
  if (timestamp_ms && *timestamp_ms >= 0 && text.size() == kTimestampDigits) return timestamp_ms;
  return parse_time_ms(text.contains(':') ? std::string(text) : std::string(text) + "T00:00:00Z");
}

std::string without_unit(std::string_view key, std::string_view value) {
  constexpr auto kUnits = std::to_array<std::pair<std::string_view, std::int64_t>>({{"kb", 1'000},
                                                                                    {"mb", 1'000'000},
                                                                                    {"gb", 1'000'000'000},
                                                                                    {"tb", 1'000'000'000'000},
                                                                                    {"kib", 1LL << 10U},
                                                                                    {"mib", 1LL << 20U},
                                                                                    {"gib", 1LL << 30U},
                                                                                    {"tib", 1LL << 40U}});
  if (const auto duration_ms = parse_short_duration_ms(value); duration_ms && key.ends_with(".ms"))
    return std::to_string(*duration_ms);
  const std::string_view digits = value.substr(0, value.find_first_not_of("0123456789"));
  const auto count = dohle::parse_number<std::int64_t>(digits);
  for (const auto& [name, bytes] : kUnits) {
    if (key.contains("byte") && count && *count <= INT64_MAX / bytes &&
        ascii_lower(value.substr(digits.size())) == name)
      return std::to_string(*count * bytes);
  }
  return std::string(value);
}

}  // namespace dohle::app
