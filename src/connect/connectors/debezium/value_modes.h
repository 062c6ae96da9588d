// The settings that decide how Debezium's connectors represent column values.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <connect/config.h>
#include <connect/schema.h>
#include <connect/value.h>

namespace dohle::connect::debezium {

// decimal.handling.mode and its kin
struct ValueModes {
  enum class Numbers : std::uint8_t { kPrecise, kDouble, kString };
  enum class Times : std::uint8_t { kAdaptive, kMicroTime, kConnect, kIso, kMicros, kNanos };
  enum class Binary : std::uint8_t { kBytes, kBase64, kBase64Url, kHex };
  enum class UnknownTypes : std::uint8_t { kOmit, kBytes, kText, kFail };
  enum class ZeroDates : std::uint8_t { kFail, kNull, kEpoch };  // in a NOT NULL column
  Numbers numbers = Numbers::kPrecise;
  Times times = Times::kAdaptive;
  Binary binary = Binary::kBytes;
  bool intervals_as_text = false;
  bool approximates_months = true;  // interval.handling.mode=numeric is set
  bool hstore_as_map = false;
  UnknownTypes unknown_types = UnknownTypes::kOmit;
  std::int32_t money_digits = 2;
  std::string placeholder = "__debezium_unavailable_value";  // for large values that are not sent again
  // Only for MySQL and MariaDB.
  bool has_precise_unsigned = false;  // bigint.unsigned.handling.mode=precise
  bool adjusts_years = false;         // enable.time.adjuster
  bool tolerates_failures = false;    // event.converting.failure.handling.mode is not fail
  ZeroDates zero_dates = ZeroDates::kEpoch;

  [[nodiscard]] static ValueModes of(const Config& config);
};

// The schemas of columns that several databases have. None is optional or has a default.
[[nodiscard]] Schema semantic_schema(Type type, std::string_view name);
[[nodiscard]] Schema numeric_schema(ValueModes::Numbers mode, std::int32_t precision, std::int32_t scale);
[[nodiscard]] Schema bits_schema(std::int32_t length);
[[nodiscard]] Schema spatial_schema(bool is_point);
[[nodiscard]] Schema date_schema(ValueModes::Times mode);
// Of a time of day or a timestamp, without a zone. `digits` is the precision of its seconds.
[[nodiscard]] Schema local_time_schema(ValueModes::Times mode, bool has_date, std::int32_t digits);

// Bytes as binary.handling.mode wants them.
[[nodiscard]] Value binary_value(std::string bytes, ValueModes::Binary mode);

}  // namespace dohle::connect::debezium
