// Floating-point numbers as Java's Double.toString and Float.toString write them: "1.0", "1.0E10", "NaN".
#pragma once

#include <string>

namespace dohle {

[[nodiscard]] std::string java_double(double number);
[[nodiscard]] std::string java_float(double number);  // rounds to a float first

}  // namespace dohle
