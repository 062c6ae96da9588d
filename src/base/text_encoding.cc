#include <base/text_encoding.h>

#include <algorithm>
#include <array>
#include <bit>
#include <cstring>
#include <iterator>

// The part of utfcpp that has no exceptions. Unless it is inlined, it makes a function call for each character.
#ifdef __clang__
#pragma clang attribute push([[gnu::always_inline]], apply_to = function)
#endif
#include <utf8/unchecked.h>
#ifdef __clang__
#pragma clang attribute pop
#endif

namespace dohle {
namespace {

bool starts_character(char byte) { return (static_cast<std::uint8_t>(byte) & 0xC0U) != 0x80; }

}  // namespace

Utf8Character decode_utf8(std::string_view text) {
  const auto lead = static_cast<std::uint8_t>(text.front());
  if (lead < 0x80) return {lead, 1};
  const std::uint32_t size = lead < 0xE0 ? 2 : (lead < 0xF0 ? 3 : 4);
  if (size > text.size() || !utf8::is_valid(text.begin(), text.begin() + size)) return {};
  return {utf8::unchecked::peek_next(text.begin()), size};
}

Utf8Character decode_utf8_like_java(std::string_view text) {
  Utf8Character out = decode_utf8(text);
  if (out.size > 1 || static_cast<std::uint8_t>(text.front()) < 0xE0) return out;
  // Takes bytes for as long as they could start a valid sequence. With 0xEE for 0xED, that includes surrogates.
  std::array<char, 4> padded{text.front() == '\xED' ? '\xEE' : text.front(), '\x80', '\x80', '\x80'};
  for (; out.size < std::min<std::size_t>(text.size(), 3); ++out.size) {
    padded[out.size] = text[out.size];
    if (decode_utf8({padded.data(), padded.size()}).size == 1) break;
  }
  return out;
}

// utfcpp's unchecked decoder would read past the end of an incomplete sequence.
Utf8Character decode_utf8_unchecked(std::string_view text) {
  const auto lead = static_cast<std::uint8_t>(text.front());
  text = text.substr(0, static_cast<std::size_t>(std::clamp(std::countl_one(lead), 1, 4)));
  std::uint32_t code = text.size() == 1 ? lead : lead & (0x7FU >> text.size());
  for (const char c : text.substr(1)) code = (code << 6U) | (static_cast<std::uint8_t>(c) & 0x3FU);
  return {code, static_cast<std::uint32_t>(text.size())};
}

void append_utf8(std::string& out, std::uint32_t code_point) {
  utf8::unchecked::append(code_point, std::back_inserter(out));
}

std::size_t valid_utf8_size(std::string_view text) {
  std::size_t ascii = 0;
  for (std::uint64_t word = 0; ascii + sizeof(word) <= text.size(); ascii += sizeof(word)) {
    std::memcpy(&word, text.data() + ascii, sizeof(word));
    if ((word & 0x8080'8080'8080'8080U) != 0) break;
  }
  return static_cast<std::size_t>(utf8::find_invalid(text.begin() + ascii, text.end()) - text.begin());
}

std::string replace_invalid_utf8(std::string_view text, Utf8Character (*decode)(std::string_view)) {
  std::string out;
  out.reserve(text.size());
  for (std::size_t valid = valid_utf8_size(text); valid < text.size(); valid = valid_utf8_size(text)) {
    out.append(text, 0, valid).append("\uFFFD");
    text.remove_prefix(valid + decode(text.substr(valid)).size);
  }
  out += text;
  return out;
}

std::int64_t count_utf8_characters(std::string_view text) { return std::ranges::count_if(text, starts_character); }

std::string_view truncate_utf8(std::string_view text, std::size_t max_bytes) {
  while (max_bytes > 0 && max_bytes < text.size() && !starts_character(text[max_bytes])) --max_bytes;
  return text.substr(0, max_bytes);
}

std::optional<std::u16string> to_utf16(std::string_view text) {
  if (valid_utf8_size(text) < text.size()) return std::nullopt;
  std::u16string out(text.size(), u'\0');
  out.erase(utf8::unchecked::utf8to16(text.begin(), text.end(), out.begin()), out.end());
  return out;
}

std::string utf8_of(std::u16string_view units, std::string_view replacement) {
  std::string out;
  out.reserve(units.size());
  for (const auto* at = units.begin(); at != units.end(); ++at) {
    if (*at < 0xD800 || *at > 0xDFFF) {
      append_utf8(out, *at);
    } else if (*at < 0xDC00 && at + 1 != units.end() && at[1] >= 0xDC00 && at[1] <= 0xDFFF) {
      utf8::unchecked::utf16to8(at, at + 2, std::back_inserter(out));
      ++at;
    } else {
      out += replacement;
    }
  }
  return out;
}

bool looks_like_utf8(std::string_view bytes) {
  int missing = 0;  // of the sequence that has begun
  for (const char c : bytes) {
    const int ones = std::countl_one(static_cast<std::uint8_t>(c));
    if ((ones == 1) != (missing > 0) || ones > 4) return false;
    missing = ones > 1 ? ones - 1 : missing - ones;
  }
  return missing == 0;
}

Result<std::string_view> utf8_text(std::string_view bytes) {
  if (bytes.contains('\0')) return fail(Errc::kInvalidConfig, "it is UTF-16, UTF-32 or binary; save it as UTF-8");
  const std::size_t valid = valid_utf8_size(bytes);
  if (valid == bytes.size()) return skip_byte_order_mark(bytes);
  const auto line = std::ranges::count(bytes.substr(0, valid), '\n') + 1;
  return fail(Errc::kInvalidConfig, "line " + std::to_string(line) + " has another encoding; save it as UTF-8");
}

}  // namespace dohle
