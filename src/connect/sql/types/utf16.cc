#include "sql/types/utf16.h"

#include <array>
#include <bit>
#include <cstdint>

#include <base/text_encoding.h>

namespace dohle::connect {
namespace {

constexpr std::uint32_t kHighSurrogate = 0xD800;
constexpr std::uint32_t kLowSurrogate = 0xDC00;
constexpr std::uint32_t kSupplementary = 0x10000;

bool is_surrogate(std::uint32_t unit) { return (unit & ~0x7FFU) == kHighSurrogate; }

}  // namespace

std::optional<std::u16string> to_utf16(std::string_view text) {
  constexpr std::array<std::uint32_t, 5> kSmallest{0, 0, 0x80, 0x800, kSupplementary};  // by the size of a sequence
  if (!looks_like_utf8(text)) return std::nullopt;
  std::u16string out;
  out.reserve(text.size());
  for (std::size_t at = 0; at < text.size();) {
    const auto first = static_cast<std::uint8_t>(text[at++]);
    const auto size = static_cast<std::size_t>(std::countl_one(first));
    std::uint32_t point = first & (0x7FU >> size);
    for (std::size_t i = 1; i < size; ++i) point = point << 6U | (static_cast<std::uint8_t>(text[at++]) & 0x3FU);
    if (point < kSmallest[size] || point > 0x10FFFF || is_surrogate(point)) return std::nullopt;
    if (point >= kSupplementary) {
      out += static_cast<char16_t>(kHighSurrogate + ((point - kSupplementary) >> 10U));
      point = kLowSurrogate + (point & 0x3FFU);
    }
    out += static_cast<char16_t>(point);
  }
  return out;
}

std::string utf8_of(std::u16string_view units) {
  std::string out;
  out.reserve(units.size());
  for (std::size_t at = 0; at < units.size(); ++at) {
    const std::uint32_t unit = units[at];
    const std::uint32_t next = at + 1 < units.size() ? units[at + 1] : 0;
    if (!is_surrogate(unit)) {
      append_utf8(out, unit);
    } else if (unit < kLowSurrogate && is_surrogate(next) && next >= kLowSurrogate) {
      append_utf8(out, kSupplementary + ((unit - kHighSurrogate) << 10U) + (next - kLowSurrogate));
      ++at;
    } else {
      out += '\xFF';
    }
  }
  return out;
}

}  // namespace dohle::connect
