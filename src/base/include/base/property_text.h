// Writes keys and values of Java's .properties files.
#pragma once

#include <string>
#include <string_view>

#include <base/text_encoding.h>
#include <fmt/core.h>

namespace dohle {

// UTF-8 text as ASCII with escapes, so that it has the same meaning in every encoding.
[[nodiscard]] inline std::string property_text(std::string_view text, bool is_key) {
  std::string out;
  const std::u16string units = to_utf16(replace_invalid_utf8(text)).value();
  for (const char16_t unit : units) {
    if (unit < ' ' || unit > '~') {
      out += fmt::format("\\u{:04x}", static_cast<unsigned>(unit));
      continue;
    }
    const auto c = static_cast<char>(unit);
    if (c == '\\' || ((is_key || out.empty()) && std::string_view(" =:#!").contains(c))) out += '\\';
    out += c;
  }
  return out;
}

// One line, with its line break.
[[nodiscard]] inline std::string property_line(std::string_view key, std::string_view value) {
  return fmt::format("{}={}\n", property_text(key, true), property_text(value, false));
}

}  // namespace dohle
