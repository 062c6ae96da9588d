// What a source makes of a column with date and time: timestamp.granularity. No I/O.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include <connect/schema.h>

#include "sql/types/time_zone.h"

namespace dohle::connect {

enum class TimestampForm : std::uint8_t {
  kLogical,  // Connect's Timestamp, in milliseconds
  kMicrosLong,
  kNanosLong,
  kMicrosString,
  kNanosString,
  kIsoString,        // "2026-12-23T01:02:03.000004000"
  kMicrosIsoString,  // "2026-12-23T01:02:03.000004"
};

// As the setting has them, in that order.
[[nodiscard]] const std::vector<std::string_view>& timestamp_forms();
[[nodiscard]] TimestampForm timestamp_form(std::string_view name);

[[nodiscard]] SchemaRef schema_of(TimestampForm form, bool optional);
// Of a moment in microseconds since 1970, and 0 to 999 nanoseconds after it; a text is what clocks say in `zone`.
[[nodiscard]] Result<Value> value_of(TimestampForm form, std::int64_t moment, const TimeZone& zone, std::int64_t nanos = 0);

}  // namespace dohle::connect
