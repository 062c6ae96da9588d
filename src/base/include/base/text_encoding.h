// UTF-8 and UTF-16. Valid UTF-8 is that of RFC 3629: no overlong forms, no surrogates, nothing above U+10FFFF.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <base/result.h>

namespace dohle {

struct Utf8Character {
  std::uint32_t code = 0xFFFD;
  std::uint32_t size = 1;  // in bytes
};

// These decode the first character of `text`, which must not be empty. They differ only for invalid input.
// An invalid byte is U+FFFD of size 1.
[[nodiscard]] Utf8Character decode_utf8(std::string_view text);
// As in Java, one U+FFFD covers a whole incomplete sequence or surrogate.
[[nodiscard]] Utf8Character decode_utf8_like_java(std::string_view text);
// Validates nothing: the first byte gives the size, up to the end of `text`.
[[nodiscard]] Utf8Character decode_utf8_unchecked(std::string_view text);

void append_utf8(std::string& out, std::uint32_t code_point);

// The size in bytes of the longest prefix that is valid UTF-8.
[[nodiscard]] std::size_t valid_utf8_size(std::string_view text);
// Replaces each invalid sequence, as `decode` delimits it, with U+FFFD.
[[nodiscard]] std::string replace_invalid_utf8(std::string_view text,
                                               Utf8Character (*decode)(std::string_view) = decode_utf8);
// Counts the bytes that are not continuation bytes.
[[nodiscard]] std::int64_t count_utf8_characters(std::string_view text);
// The longest prefix of at most `max_bytes` that does not split a sequence.
[[nodiscard]] std::string_view truncate_utf8(std::string_view text, std::size_t max_bytes);

// Nothing for invalid UTF-8.
[[nodiscard]] std::optional<std::u16string> to_utf16(std::string_view text);
// An unpaired surrogate becomes `replacement`. The default makes the result invalid UTF-8.
[[nodiscard]] std::string utf8_of(std::u16string_view units, std::string_view replacement = "\xFF");

// Whether each byte above 0x7f belongs to a complete sequence. It admits surrogates, which databases store.
[[nodiscard]] bool looks_like_utf8(std::string_view bytes);

inline constexpr std::string_view kByteOrderMark = "\xEF\xBB\xBF";

[[nodiscard]] inline std::string_view skip_byte_order_mark(std::string_view text) {
  return text.substr(text.starts_with(kByteOrderMark) ? kByteOrderMark.size() : 0);
}

// The text of a file, without its byte order mark. Fails with kInvalidConfig unless it is valid UTF-8 without a zero
// byte. The message names the line, but never its text.
[[nodiscard]] Result<std::string_view> utf8_text(std::string_view bytes);

}  // namespace dohle
