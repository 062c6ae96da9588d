// Decodes the percent-encoding of URLs (RFC 3986).
#pragma once

#include <charconv>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace dohle {

enum class PercentForm : std::uint8_t {
  kPath,
  kQuery,    // '+' is a space
  kLenient,  // a percent sign without two digits is kept, so decoding cannot fail
};

// Returns nothing if a percent sign is not followed by two hexadecimal digits.
[[nodiscard]] inline std::optional<std::string> decode_percent(std::string_view text,
                                                               PercentForm form = PercentForm::kPath) {
  std::string out;
  out.reserve(text.size());
  for (const char* at = text.begin(); at != text.end(); ++at) {
    std::uint8_t byte = 0;
    if (*at == '%' && text.end() - at > 2 && std::from_chars(at + 1, at + 3, byte, 16).ptr == at + 3) {
      out += static_cast<char>(byte);
      at += 2;
    } else if (*at == '%' && form != PercentForm::kLenient) {
      return std::nullopt;
    } else {
      out += *at == '+' && form == PercentForm::kQuery ? ' ' : *at;
    }
  }
  return out;
}

}  // namespace dohle
