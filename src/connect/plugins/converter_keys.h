// The settings of converters, for people who ask a worker for them.
#pragma once

#include <string_view>

#include <connect/config.h>

namespace dohle::connect {

// By the class, or the last part of its name; null where there is no such converter.
[[nodiscard]] const ConfigKeys* converter_keys(std::string_view class_name);

}  // namespace dohle::connect
