// Settings that several converters have. The converters read the bound rows with kUntrimmed.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include <base/config_keys.h>

namespace dohle::connect {

[[nodiscard]] ConfigKey decimal_format_key();
[[nodiscard]] ConfigKey decimal_format_key(std::string& variable);
[[nodiscard]] ConfigKey converter_number_key(std::string_view name, std::int64_t& variable);

}  // namespace dohle::connect
