#include "connectors/mysql/ddl/sql_tokens.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include <base/ascii.h>
#include <base/text_encoding.h>

#include "data/text_syntax.h"

namespace dohle::connect::debezium::mysql {
namespace {

constexpr std::string_view kDigits = "0123456789";

char upper_of(char c) { return c >= 'a' && c <= 'z' ? static_cast<char>(c - ('a' - 'A')) : c; }

bool is_name_character(char c) { return is_alphanumeric_or(c, "_$") || static_cast<std::uint8_t>(c) >= 0x80; }

std::size_t end_of_digits(std::string_view text, std::size_t from) {
  return std::min(text.find_first_not_of(kDigits, from), text.size());
}

// Of "12", "1.5" or ".5e-3" at the front of a text; 0 when there is no number.
std::size_t number_size(std::string_view text) {
  std::size_t end = end_of_digits(text, 0);
  if (end < text.size() && text[end] == '.') end = end_of_digits(text, end + 1);
  if (end == 0 || text.substr(0, end) == ".") return 0;
  if (end + 1 < text.size() && upper_of(text[end]) == 'E') {
    const std::size_t exponent = end + (text[end + 1] == '+' || text[end + 1] == '-' ? 2 : 1);
    if (end_of_digits(text, exponent) > exponent) end = end_of_digits(text, exponent);
  }
  const bool is_name = end < text.size() && is_name_character(text[end]) && !text.substr(0, end).contains('.');
  return is_name ? 0 : end;
}

void append_escaped(std::string& out, char c) {
  constexpr std::string_view kNames = "0bnrtZ";
  constexpr std::string_view kValues("\0\b\n\r\t\x1a", 6);
  if (c == '%' || c == '_') out += '\\';
  out += kNames.contains(c) ? kValues[kNames.find(c)] : c;
}

// For code points that have two bytes in UTF-8.
std::uint32_t lower_code_point(std::uint32_t code) {
  const auto within = [code](std::uint32_t first, std::uint32_t last) { return code >= first && code <= last; };
  if ((within(0xC0, 0xDE) && code != 0xD7) || within(0x391, 0x3AB) || within(0x410, 0x42F)) return code + 0x20;
  if (within(0x400, 0x40F)) return code + 0x50;
  // In these ranges, each capital letter is followed by its small one.
  if (within(0x100, 0x12F) || within(0x132, 0x137) || within(0x14A, 0x177) || within(0x48C, 0x4BF)) return code | 1U;
  return within(0x139, 0x148) || within(0x179, 0x17E) ? code + (code & 1U) : code;
}

}  // namespace

std::string lower_name(std::string_view name) {
  std::string out;
  for (std::size_t i = 0; i < name.size(); ++i) {
    const auto lead = static_cast<std::uint8_t>(name[i]);
    if (lead < 0xC2 || lead > 0xDF || i + 1 == name.size()) {
      out += name[i];
      continue;
    }
    append_utf8(out, lower_code_point(decode_utf8_unchecked(name.substr(i++)).code));
  }
  return ascii_lower(out);
}

bool same_name(std::string_view a, std::string_view b) {
  if (a.size() != b.size()) return false;
  const auto [in_a, in_b] = std::ranges::mismatch(a, b, {}, upper_of, upper_of);
  if (in_a == a.end()) return true;
  return static_cast<std::uint8_t>(*in_a) >= 0x80 && lower_name(a) == lower_name(b);
}

std::string backquoted(std::string_view name) { return enclosed(name, '`', '`'); }

// The server executes the text of /*!50100 ... */. Where it does not, it logs the comment without the '!'.
void SqlTokens::skip_blanks() {
  while (!rest_.empty()) {
    const bool is_dashes = rest_.starts_with("--") && (rest_.size() == 2 || static_cast<std::uint8_t>(rest_[2]) <= ' ');
    std::size_t size = 0;
    if (static_cast<std::uint8_t>(rest_.front()) <= ' ') {
      size = 1;
    } else if (rest_.front() == '#' || is_dashes) {
      size = rest_.find('\n');
    } else if (rest_.starts_with("/*!") || (dialect_.is_mariadb && rest_.starts_with("/*M!"))) {
      size = end_of_digits(rest_, rest_.find('!') + 1);
      is_in_version_comment_ = true;
    } else if (rest_.starts_with("/*")) {
      size = std::min(rest_.find("*/", 2), rest_.size()) + 2;
    } else if (is_in_version_comment_ && rest_.starts_with("*/")) {
      size = 2;
      is_in_version_comment_ = false;
    } else {
      return;
    }
    rest_.remove_prefix(std::min(size, rest_.size()));
    follows_name_ = false;
  }
}

SqlToken SqlTokens::read_quoted(SqlToken::Kind kind) {
  const char quote = rest_.front() == '[' ? ']' : rest_.front();
  const bool has_escapes = kind == SqlToken::Kind::kString && (dialect_.sql_mode & kNoBackslashEscapes) == 0;
  SqlToken out{.kind = kind};
  for (std::size_t i = 1; i < rest_.size(); ++i) {
    const bool has_next = i + 1 < rest_.size();
    out.has_backslash = out.has_backslash || rest_[i] == '\\';
    if (rest_[i] == '\\' && has_escapes && has_next) {
      append_escaped(out.text, rest_[++i]);
    } else if (rest_[i] != quote) {
      out.text += rest_[i];
    } else if (has_next && rest_[i + 1] == quote) {
      out.text += rest_[i++];
    } else {
      rest_.remove_prefix(i + 1);
      return out;
    }
  }
  rest_ = {};
  if (error_.empty()) error_ = "a quote is not closed";
  return {};
}

SqlToken SqlTokens::read_word_or_number() {
  using enum SqlToken::Kind;
  const auto taken = [this](std::size_t size) {
    std::string text(rest_.substr(0, size));
    rest_.remove_prefix(size);
    return text;
  };
  if (const std::size_t size = follows_name_ ? 0 : number_size(rest_); size > 0) return {kNumber, taken(size)};
  const auto size = static_cast<std::size_t>(std::ranges::find_if_not(rest_, is_name_character) - rest_.begin());
  if (size == 0) return {kSymbol, taken(1)};
  std::string word = taken(size);
  if (rest_.starts_with('\'') && size == 1) {
    if (same_name(word, "x")) return read_quoted(kHex);
    if (same_name(word, "b")) return read_quoted(kBits);
    if (same_name(word, "n")) return read_quoted(kString);
  }
  const auto has_only = [&word](std::string_view digits) {
    return word.size() > 2 && word.find_first_not_of(digits, 2) == std::string::npos;
  };
  if (word.starts_with("0x") && has_only("0123456789abcdefABCDEF")) return {kHex, word.substr(2)};
  if (word.starts_with("0b") && has_only("01")) return {kBits, word.substr(2)};
  return {kWord, std::move(word)};
}

SqlToken SqlTokens::read() {
  using enum SqlToken::Kind;
  skip_blanks();
  if (rest_.empty() || rest_.front() == ';') return {};
  SqlToken out;
  if (rest_.front() == '`' || (rest_.front() == '"' && (dialect_.sql_mode & kAnsiQuotes) != 0) ||
      (rest_.front() == '[' && dialect_.has_mariadb_mode(kMssqlMode))) {
    out = read_quoted(kQuotedName);
  } else if (rest_.front() == '\'' || rest_.front() == '"') {
    out = read_quoted(kString);
  } else {
    out = read_word_or_number();
  }
  // In shop.1st, ".1" is not a number.
  follows_name_ = out.kind == kWord || out.kind == kQuotedName || (follows_name_ && out.text == ".");
  return out;
}

const SqlToken& SqlTokens::peek(std::size_t ahead) {
  while (ahead_.size() <= ahead) ahead_.push_back(read());
  return ahead_[ahead];
}

SqlToken SqlTokens::next() {
  SqlToken out = peek();
  ahead_.pop_front();
  return out;
}

bool SqlTokens::at(std::string_view words) {
  for (std::size_t i = 0; !words.empty(); ++i) {
    const std::string_view word = take_until(words, ' ');
    const SqlToken& token = peek(i);
    const bool is_plain = token.kind == SqlToken::Kind::kWord || token.kind == SqlToken::Kind::kSymbol;
    if (!is_plain || !same_name(token.text, word)) return false;
  }
  return true;
}

bool SqlTokens::take(std::string_view words) {
  if (!at(words)) return false;
  ahead_.erase(ahead_.begin(), ahead_.begin() + std::ranges::count(words, ' ') + 1);
  return true;
}

void SqlTokens::expect(std::string_view words) {
  if (!take(words)) fail(words);
}

std::string SqlTokens::name() {
  using enum SqlToken::Kind;
  const SqlToken::Kind kind = peek().kind;
  if (kind == kWord || kind == kQuotedName || kind == kString) return next().text;
  fail("a name");
  return {};
}

std::string SqlTokens::column_name() {
  take(".");
  std::string out = name();
  while (take(".")) out = name();
  return out;
}

TableName SqlTokens::table_name(const std::string& default_database) {
  take(".");
  std::string first = name();
  if (take(".")) return {std::move(first), name()};
  return {default_database, std::move(first)};
}

void SqlTokens::skip() {
  std::size_t depth = 0;
  do {
    if (at("(")) ++depth;
    if (at(")") && depth > 0) --depth;
    next();
  } while (depth > 0 && !at_end());
}

bool SqlTokens::at_item_end() { return at_end() || at(",") || at(")"); }

void SqlTokens::skip_item() {
  while (!at_item_end()) skip();
}

void SqlTokens::skip_statement_prefix() {
  if (take("SET STATEMENT")) {
    while (!at_end() && !take("FOR")) {
      // The server parses the statement under the session's mode, but logs this one.
      if (same_name(peek().text, "sql_mode")) dialect_.has_unknown_escapes = true;
      skip();
    }
  }
  if (!take("WITH")) return;
  while (!at_end() && !at("UPDATE") && !at("DELETE")) skip();
}

void SqlTokens::fail(std::string_view expected) {
  constexpr std::size_t kMaxShown = 40;
  if (error_.empty()) error_ = fmt::format("expected {} at '{}'", expected, peek().text.substr(0, kMaxShown));
  rest_ = {};
  ahead_.clear();
}

}  // namespace dohle::connect::debezium::mysql
