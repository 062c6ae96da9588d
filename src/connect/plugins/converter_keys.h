// The settings of converters, for people who ask a worker for them.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include <connect/config.h>

namespace dohle::connect {

// By the class, or the last part of its name; null where there is no such converter.
[[nodiscard]] const ConfigKeys* converter_keys(std::string_view class_name);

// Bound rows for converters, which read them with kUntrimmed. converter_keys() has their documentation.
[[nodiscard]] ConfigKey decimal_format_key(std::string& variable);
[[nodiscard]] ConfigKey converter_number_key(std::string_view name, std::int64_t& variable);

}  // namespace dohle::connect
