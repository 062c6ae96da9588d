#include "core/json_cursor.h"

#include <algorithm>
#include <utility>

#include <base/json.h>
#include <base/json_scanner.h>
#include <base/text_encoding.h>
#include <fmt/format.h>

namespace dohle::rest {
namespace {

// ASCII that stands for itself in a string.
bool is_plain_character(char c) { return static_cast<signed char>(c) >= ' ' && c != '"' && c != '\\'; }

// Of the escape sequence at the start of `text`; 0 if it is invalid.
std::size_t escape_size(std::string_view text) {
  if (text.size() >= 2 && std::string_view("\"\\/bfnrt").contains(text[1])) return 2;
  if (text.size() < 6 || text[1] != 'u') return 0;
  return text.substr(2, 4).find_first_not_of("0123456789abcdefABCDEF") == std::string_view::npos ? 6 : 0;
}

}  // namespace

void JsonCursor::set_error() {
  if (!error_position_) error_position_ = position_;
  position_ = text_.size();
}

char JsonCursor::peek() {
  for (; position_ < text_.size() && is_json_space(text_[position_]); ++position_) was_compact_ = false;
  return position_ < text_.size() ? text_[position_] : '\0';
}

bool JsonCursor::take_if(char wanted) {
  if (position_ == text_.size() || text_[position_] != wanted) return false;
  ++position_;
  return true;
}

bool JsonCursor::enter(char bracket) {
  if (peek() != bracket) return false;
  ++position_;
  is_first_ = true;
  return true;
}

bool JsonCursor::next_element(char closing_bracket) {
  const bool is_first = std::exchange(is_first_, false);
  if (peek() == closing_bracket) return !take_if(closing_bracket);
  if (!is_first && !take_if(',')) set_error();
  return !error_position_;
}

bool JsonCursor::next_item() { return next_element(']'); }

std::optional<std::string_view> JsonCursor::next_member() {
  if (!next_element('}')) return std::nullopt;
  if (peek() != '"') set_error();
  const std::size_t start = position_;
  skip_string();
  const std::size_t end = position_;
  if (peek() != ':') set_error();
  if (!take_if(':')) return std::nullopt;
  return text_.substr(start + 1, end - start - 2);
}

void JsonCursor::skip_string() {
  if (!take_if('"')) return set_error();
  for (;;) {
    const std::string_view rest = text_.substr(position_);
    position_ += static_cast<std::size_t>(std::ranges::find_if_not(rest, is_plain_character) - rest.begin());
    if (take_if('"')) return;
    if (position_ == text_.size()) return set_error();
    const std::string_view special = text_.substr(position_);
    const std::size_t size = special.front() == '\\' ? escape_size(special) : decode_utf8(special).size;
    if (size < 2) return set_error();  // also a control character, or an invalid byte
    if (special.front() == '\\') was_compact_ = false;
    position_ += size;
  }
}

void JsonCursor::skip_digits() {
  const std::size_t start = position_;
  while (position_ < text_.size() && text_[position_] >= '0' && text_[position_] <= '9') ++position_;
  if (position_ == start) set_error();
}

void JsonCursor::skip_number() {
  take_if('-');
  if (!take_if('0')) skip_digits();
  if (take_if('.')) skip_digits();
  if (!take_if('e') && !take_if('E')) return;
  if (!take_if('+')) take_if('-');
  skip_digits();
}

void JsonCursor::skip_word(std::string_view word) {
  if (!text_.substr(position_).starts_with(word)) return set_error();
  position_ += word.size();
}

void JsonCursor::skip_value(std::size_t depth) {
  const char first = peek();
  if (first == '"') return skip_string();
  if (first == 't') return skip_word("true");
  if (first == 'f') return skip_word("false");
  if (first == 'n') return skip_word("null");
  if (first != '{' && first != '[') return skip_number();
  if (depth == kMaxJsonDepth || !enter(first)) return set_error();
  while (first == '{' ? next_member().has_value() : next_item()) skip_value(depth + 1);
}

std::string_view JsonCursor::take_value() {
  const bool is_null = peek() == 'n';
  const std::size_t start = position_;
  was_compact_ = true;
  skip_value(0);
  return is_null || error_position_ ? std::string_view() : text_.substr(start, position_ - start);
}

Outcome<> JsonCursor::finish() {
  if (peek() != '\0' || position_ < text_.size()) set_error();
  if (!error_position_) return {};
  const char* const cause = valid_utf8_size(text_) < text_.size() ? "; it must be UTF-8" : "";
  return reject(kBadRequest, fmt::format("Invalid or too deeply nested JSON at byte {}{}", *error_position_, cause));
}

void append_compact_json(std::string& out, std::string_view json) {
  std::size_t copied = 0;  // the text before it has been appended or dropped
  for (std::size_t at = 0; at < json.size(); ++at) {
    if (is_json_space(json[at])) {
      out += json.substr(copied, at - copied);
      copied = at + 1;
    }
    if (json[at] != '"') continue;
    const std::size_t start = at;
    bool has_escape = false;
    for (++at; json[at] != '"'; ++at) {
      if (json[at] != '\\') continue;
      has_escape = true;
      ++at;
    }
    if (!has_escape) continue;
    const auto text = parse_json(json.substr(start, at + 1 - start));
    if (!text) continue;  // an unpaired surrogate has no other form
    out += json.substr(copied, start - copied);
    append_quoted(out, text->as_string());
    copied = at + 1;
  }
  out += json.substr(copied);
}

void JsonSplitter::feed(std::string_view part) {
  buffer_.erase(0, start_);
  position_ -= std::exchange(start_, 0);
  buffer_ += part;
}

std::size_t JsonSplitter::shrink() {
  if (start_ > 0) {
    feed("");
    buffer_.shrink_to_fit();
  }
  return buffer_.size();
}

Outcome<std::string_view> JsonSplitter::next() {
  if (is_at_start_) {
    if (kByteOrderMark.starts_with(buffer_)) return std::string_view();
    if (buffer_.starts_with(kByteOrderMark)) start_ = position_ = kByteOrderMark.size();
    is_at_start_ = false;
  }
  while (position_ < buffer_.size()) {
    if (position_ - start_ >= max_object_bytes_) {
      return reject(kTooLarge, fmt::format("A record is larger than {} bytes of JSON", max_object_bytes_));
    }
    const char c = buffer_[position_++];
    if (is_in_string_) {
      is_in_string_ = is_escaped_ || c != '"';
      is_escaped_ = !is_escaped_ && c == '\\';
    } else if (depth_ == 0 && c != '{') {
      if (!is_json_space(c)) return reject(kBadRequest, "The body must be a sequence of JSON objects");
      start_ = position_;
    } else if (c == '}' && --depth_ == 0) {
      const std::size_t start = std::exchange(start_, position_);
      return std::string_view(buffer_).substr(start, position_ - start);
    } else {
      is_in_string_ = c == '"';
      depth_ += c == '{' ? 1 : 0;
    }
  }
  return std::string_view();
}

}  // namespace dohle::rest
