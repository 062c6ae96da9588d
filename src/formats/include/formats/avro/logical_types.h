// The usual text of dates, times and decimals, and their Avro values. `type` is a result of logical_type().
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <base/exact_number.h>
#include <formats/avro/schema.h>

namespace dohle::registry::avro {

// A date, a time of day, or both.
struct IsoTime {
  std::optional<std::int64_t> days;   // since 1970
  std::optional<std::int64_t> nanos;  // since midnight
  std::optional<std::int64_t> offset_seconds;

  // Missing parts count as zero.
  [[nodiscard]] __int128 epoch_nanos() const;
};
// ISO 8601's extended format. A space may replace the T, and the seconds and the zone are optional.
[[nodiscard]] std::optional<IsoTime> parse_iso_time(std::string_view text);

[[nodiscard]] inline bool is_temporal(std::string_view type) { return type == "date" || type.contains("time"); }
// Nothing if `text` lacks a part that the type needs, has one that it cannot store, or would be rounded.
[[nodiscard]] std::optional<std::int64_t> parse_temporal(std::string_view type, std::string_view text);
// Returns false and appends nothing for a value outside the years 0 to 9999, or outside a day.
bool append_temporal(std::string& out, std::string_view type, std::int64_t value);

// `bytes` are a big-endian two's complement number. Returns false and appends nothing for 0 or more than 64 bytes.
bool append_decimal(std::string& out, std::string_view bytes, std::int64_t scale);
// Nothing if the number exceeds the precision or the scale of `schema`.
[[nodiscard]] std::optional<std::string> decimal_bytes(const Schema& schema, const ExactNumber& number);

}  // namespace dohle::registry::avro
