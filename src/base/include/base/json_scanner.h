// Finds the parts of a JSON text without parsing them, for code that runs on every record. It accepts any bytes in
// linear time, and does not validate.
#pragma once

#include <cstddef>
#include <string_view>

namespace dohle {

[[nodiscard]] constexpr bool is_json_space(char c) { return c == ' ' || c == '\n' || c == '\t' || c == '\r'; }
[[nodiscard]] constexpr bool opens_json(char c) { return c == '{' || c == '['; }
[[nodiscard]] constexpr bool closes_json(char c) { return c == '}' || c == ']'; }

class JsonScanner {
 public:
  explicit JsonScanner(std::string_view text) : at_(text.begin()), end_(text.end()) {}

  // Skips white space. Returns false at the end of the text.
  bool has_more() {
    while (at_ != end_ && is_json_space(*at_)) ++at_;
    return at_ != end_;
  }

  // Consumes the character if it comes next.
  bool take_if(char wanted) {
    if (!has_more() || *at_ != wanted) return false;
    ++at_;
    return true;
  }

  // A string, a scalar or one punctuation character. Requires has_more().
  std::string_view take_token() {
    const char* const start = at_;
    const auto is_punctuation = [](char c) { return c == ',' || c == ':' || opens_json(c) || closes_json(c); };
    if (*at_++ == '"') {
      skip_string();
    } else if (!is_punctuation(*start)) {
      while (at_ != end_ && !is_punctuation(*at_) && !is_json_space(*at_)) ++at_;
    }
    return {start, at_};
  }

  // The text of the next value; empty at the end of the text.
  std::string_view take_value() {
    if (!has_more()) return {};
    if (!opens_json(*at_)) return take_token();
    const char* const start = at_++;
    for (std::size_t depth = 1; depth > 0 && at_ != end_;) {
      const char c = *at_++;
      if (c == '"') skip_string();
      depth += opens_json(c) ? 1 : 0;
      depth -= closes_json(c) ? 1 : 0;
    }
    return {start, at_};
  }

  // Moves to the next member or item. Returns false after the closing bracket.
  bool has_element() {
    take_if(',');
    if (!has_more()) return false;
    if (!closes_json(*at_)) return true;
    ++at_;
    return false;
  }

  // After has_element(): the name of the member, with its quotes. Without a colon after it, the text ends there.
  std::string_view take_name() {
    const std::string_view name = take_token();
    if (!take_if(':')) at_ = end_;
    return name;
  }

 private:
  // After the opening quote.
  void skip_string() {
    const char* at = at_;
    while (at != end_ && *at != '"') at += *at == '\\' && at + 1 != end_ ? 2 : 1;
    at_ = at == end_ ? at : at + 1;
  }

  const char* at_;
  const char* end_;
};

}  // namespace dohle
