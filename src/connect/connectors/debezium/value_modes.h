// The settings that decide how Debezium's connectors represent column values.
#pragma once

#include <cstdint>
#include <string>

#include <connect/config.h>
#include <connect/value.h>

namespace dohle::connect::debezium {

// decimal.handling.mode and its kin
struct ValueModes {
  enum class Numbers : std::uint8_t { kPrecise, kDouble, kString };
  enum class Times : std::uint8_t { kAdaptive, kMicroTime, kConnect, kIso, kMicros, kNanos };
  enum class Binary : std::uint8_t { kBytes, kBase64, kBase64Url, kHex };
  Numbers numbers = Numbers::kPrecise;
  Times times = Times::kAdaptive;
  Binary binary = Binary::kBytes;
  bool intervals_as_text = false;
  bool hstore_as_map = false;
  bool with_unknown_types = false;
  std::int32_t money_digits = 2;
  std::string placeholder = "__debezium_unavailable_value";  // for large values that are not sent again

  [[nodiscard]] static ValueModes of(const Config& config);
};

// Bytes as binary.handling.mode wants them.
[[nodiscard]] Value binary_value(std::string bytes, ValueModes::Binary mode);

}  // namespace dohle::connect::debezium
