// Scanning and quoting that the connectors and their databases share. Each take_*() consumes the front of `text`.
#pragma once

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include <base/tokens.h>

namespace dohle::connect {

// Consumes nothing unless there is a decimal number that fits.
template <typename Integer>
std::optional<Integer> take_integer(std::string_view& text) {
  Integer out = 0;
  const char* const first = std::to_address(text.begin());
  const auto [end, error] = std::from_chars(first, first + text.size(), out);
  if (error != std::errc()) return std::nullopt;
  text.remove_prefix(static_cast<std::size_t>(end - first));
  return out;
}

// The digits of a fraction of a second, in microseconds. Those after the sixth are dropped.
inline std::int64_t take_fraction_micros(std::string_view& text) {
  std::int64_t out = 0;
  for (std::int64_t unit = 100'000; !text.empty() && text.front() >= '0' && text.front() <= '9'; unit /= 10) {
    out += (text.front() - '0') * unit;
    text.remove_prefix(1);
  }
  return out;
}

// An ASCII letter or digit, or one of `others`.
[[nodiscard]] inline bool is_alphanumeric_or(char c, std::string_view others) {
  return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || others.contains(c);
}
[[nodiscard]] inline bool is_alphanumeric_or(std::string_view text, std::string_view others) {
  return std::ranges::all_of(text, [others](char c) { return is_alphanumeric_or(c, others); });
}

// "1.50" as "1.5", and "2.0" as "2".
[[nodiscard]] inline std::string_view without_fraction_zeros(std::string_view number) {
  if (!number.contains('.')) return number;
  const std::size_t last = number.find_last_not_of('0');
  return number.substr(0, number[last] == '.' ? last : last + 1);
}

// Replacements are not searched again. `from` must not be empty.
[[nodiscard]] inline std::string with_replaced(std::string text, std::string_view from, std::string_view to) {
  for (std::size_t at = text.find(from); at != std::string::npos; at = text.find(from, at + to.size())) {
    text.replace(at, from.size(), to);
  }
  return text;
}

// Between `open` and `close`, with each `close` doubled, as in SQL.
[[nodiscard]] inline std::string enclosed(std::string_view text, char open, char close) {
  std::string out(1, open);
  for (const char c : text) out.append(c == close ? 2 : 1, c);
  return out + close;
}

// Appends `text` in quotes, with a backslash before each quote and backslash.
inline void append_backslash_quoted(std::string& out, std::string_view text, char quote = '"') {
  out += quote;
  std::size_t copied = 0;
  for (std::size_t at = 0; at < text.size(); ++at) {
    if (text[at] != quote && text[at] != '\\') continue;
    out.append(text, copied, at - copied) += '\\';
    copied = at;
  }
  out.append(text, copied) += quote;
}

}  // namespace dohle::connect
