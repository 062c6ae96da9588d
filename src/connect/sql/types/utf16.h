// Conversion between UTF-8 and the UTF-16 that ODBC uses.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace dohle::connect {

// Nothing for invalid UTF-8, which includes surrogates and overlong forms.
[[nodiscard]] std::optional<std::u16string> to_utf16(std::string_view text);
// An unpaired surrogate becomes the byte 0xFF, so that the result is not valid UTF-8.
[[nodiscard]] std::string utf8_of(std::u16string_view units);

}  // namespace dohle::connect
