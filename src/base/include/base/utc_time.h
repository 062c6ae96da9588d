// Timestamps as text. Independent of the locale and of the time zone.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace dohle {

// RFC 3339, with or without a colon in the offset, or an HTTP date, as milliseconds since 1970. Earlier times give 0.
[[nodiscard]] std::optional<std::int64_t> parse_time_ms(std::string_view text);

// As in "Sun, 06 Nov 1994 08:49:37 GMT".
inline constexpr std::string_view kHttpDatePattern = "%a, %d %b %Y %H:%M:%S GMT";

// Milliseconds since 1970 in a pattern of strftime(), which must be a valid one that begins with '%'.
[[nodiscard]] std::string utc_text(std::int64_t ms, std::string_view pattern);

}  // namespace dohle
