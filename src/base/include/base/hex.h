// Bytes as hexadecimal text.
#pragma once

#include <charconv>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <base/bytes.h>

namespace dohle {

// Two lower-case digits for each byte.
[[nodiscard]] inline std::string hex_encode(Bytes bytes) {
  constexpr std::string_view kDigits = "0123456789abcdef";
  std::string out(2 * bytes.size(), '\0');
  char* next = out.data();
  for (const std::uint8_t byte : bytes) {
    *next++ = kDigits[byte >> 4U];
    *next++ = kDigits[byte & 0xFU];
  }
  return out;
}

[[nodiscard]] inline std::string hex_encode(std::string_view bytes) { return hex_encode(as_bytes(bytes)); }

// Nothing unless `text` consists of pairs of hexadecimal digits.
[[nodiscard]] inline std::optional<std::string> hex_decode(std::string_view text) {
  if (text.size() % 2 != 0) return std::nullopt;
  std::string out(text.size() / 2, '\0');
  for (std::size_t i = 0; i < text.size(); i += 2) {
    std::uint8_t byte = 0;
    if (std::from_chars(text.data() + i, text.data() + i + 2, byte, 16).ptr != text.data() + i + 2) return std::nullopt;
    out[i / 2] = static_cast<char>(byte);
  }
  return out;
}

// 16 bytes as "123e4567-e89b-12d3-a456-426614174000".
[[nodiscard]] inline std::string hex_uuid(std::string_view bytes) {
  std::string out = hex_encode(bytes);
  for (const std::size_t at : {8U, 13U, 18U, 23U}) {
    if (at < out.size()) out.insert(at, 1, '-');
  }
  return out;
}

}  // namespace dohle
