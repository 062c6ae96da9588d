#include "records/json_text.h"

#include <algorithm>
#include <charconv>

#include <base/json.h>
#include <base/text_encoding.h>

namespace dohle::console {
namespace {

constexpr bool is_json_space(char c) { return c == ' ' || c == '\n' || c == '\t' || c == '\r'; }
constexpr bool opens_json(char c) { return c == '{' || c == '['; }
constexpr bool closes_json(char c) { return c == '}' || c == ']'; }

class JsonScanner {
 public:
  explicit JsonScanner(std::string_view text) : at_(text.begin()), end_(text.end()) {}

  // Skips white space. Returns false at the end of the text.
  bool has_more() {
    while (at_ != end_ && is_json_space(*at_)) ++at_;
    return at_ != end_;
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

  // Consumes one value, unless the visitor stops.
  bool walk(PathSteps steps, const JsonVisitor& visit, std::size_t depth) {
    if (!has_more()) return false;
    if (steps.empty()) return visit(take_value());
    if (*at_ == '{' && !steps.front().selects_items()) return walk_object(steps, visit, depth + 1);
    if (*at_ == '[' && depth < kMaxJsonDepth) return walk_array(steps, visit, depth + 1);
    take_value();
    return false;
  }

  bool walk_members(const std::function<void(std::string_view, std::string_view)>& visit) {
    if (!has_more() || *at_++ != '{') return false;
    for (std::string buffer; has_element();) {
      const std::string_view name = json_string_contents(take_token(), buffer);
      if (!has_more() || *at_++ != ':') break;
      visit(name, take_value());
    }
    return true;
  }

 private:
  // After the opening quote.
  void skip_string() {
    const char* at = at_;
    while (at != end_ && *at != '"') at += *at == '\\' && at + 1 != end_ ? 2 : 1;
    at_ = at == end_ ? at : at + 1;
  }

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
    if (has_more() && *at_ == ',') ++at_;
    if (!has_more()) return false;
    if (!closes_json(*at_)) return true;
    ++at_;
    return false;
  }

  bool walk_object(PathSteps steps, const JsonVisitor& visit, std::size_t depth) {
    const PathStep& step = steps.front();
    std::string buffer;
    for (++at_; has_element();) {
      const std::string_view name = take_token();
      if (!has_more() || *at_++ != ':') at_ = end_;
      if (step.kind != PathStep::Kind::kAnyMember && !is_named(name, step.name, buffer)) {
        take_value();
      } else if (walk(steps.subspan(1), visit, depth)) {
        return true;
      }
    }
    return false;
  }

  // Escapes only make a name longer.
  static bool is_named(std::string_view token, std::string_view name, std::string& buffer) {
    return token.size() >= name.size() + 2 && json_string_contents(token, buffer) == name;
  }

  bool walk_array(PathSteps steps, const JsonVisitor& visit, std::size_t depth) {
    const PathStep& step = steps.front();
    ++at_;
    for (std::size_t index = 0; has_element(); ++index) {
      if (step.kind == PathStep::Kind::kItem && step.index != index) {
        take_value();
      } else if (walk(steps.subspan(step.selects_items() ? 1 : 0), visit, depth)) {
        return true;
      }
    }
    return false;
  }

  const char* at_;
  const char* end_;
};

// The UTF-16 unit of a \uXXXX at the start of `text`; 0 if there is none.
std::uint32_t escaped_unit(std::string_view text) {
  std::uint32_t unit = 0;
  if (text.size() < 6 || !text.starts_with("\\u")) return 0;
  return std::from_chars(&text[2], &text[2] + 4, unit, 16).ptr == &text[2] + 4 ? unit : 0;
}

bool is_visible_character(std::uint32_t c) {
  const auto is_in = [c](std::uint32_t first, std::uint32_t last) { return c >= first && c <= last; };
  return c >= ' ' && c != '"' && c != '\\' && c != 0xFEFF && !is_in(0x7F, 0xA0) && !is_in(0x200B, 0x200F) &&
         !is_in(0x2028, 0x202E) && !is_in(0x2060, 0x2069) && !is_in(0xD800, 0xDFFF);
}

}  // namespace

bool looks_like_json(std::string_view text) {
  const auto* const first = std::ranges::find_if_not(text, is_json_space);
  return first != text.end() && opens_json(*first);
}

bool visit_json_path(std::string_view json, PathSteps steps, const JsonVisitor& visit) {
  return JsonScanner(json).walk(steps, visit, 0);
}

bool visit_json_members(std::string_view json, const std::function<void(std::string_view, std::string_view)>& visit) {
  return JsonScanner(json).walk_members(visit);
}

std::string_view json_string_contents(std::string_view token, std::string& buffer) {
  if (token.size() < 2 || !token.starts_with('"')) return token;
  if (!token.contains('\\')) return token.substr(1, token.size() - 2);
  buffer = unescaped_json(token);
  if (!buffer.contains('\\')) return std::string_view(buffer).substr(1, buffer.size() - 2);
  buffer = parse_json(token).value_or(Json(token)).as_string();
  return buffer;
}

std::string unescaped_json(std::string_view json) {
  std::string out;
  out.reserve(json.size());
  for (std::size_t at = json.find('\\'); at != std::string_view::npos; at = json.find('\\')) {
    out += json.substr(0, at);
    json.remove_prefix(at);
    std::uint32_t character = json.starts_with("\\/") ? '/' : escaped_unit(json);
    std::size_t length = json.starts_with("\\/") || character == 0 ? std::min<std::size_t>(2, json.size()) : 6;
    if (const std::uint32_t low = escaped_unit(json.substr(length)); character >> 10U == 0x36 && low >> 10U == 0x37) {
      character = 0x10000 + ((character & 0x3FFU) << 10U) + (low & 0x3FFU);
      length = 12;
    }
    if (is_visible_character(character)) {
      append_utf8(out, character);
    } else {
      out += json.substr(0, length);
    }
    json.remove_prefix(length);
  }
  out += json;
  return out;
}

std::string indented_json(std::string_view json) {
  constexpr std::size_t kMaxIndent = 40;
  std::string out;
  out.reserve(2 * json.size());
  std::size_t depth = 0;
  char previous = ' ';
  for (JsonScanner scanner(json); scanner.has_more();) {
    const std::string_view token = scanner.take_token();
    if (closes_json(token.front()) && depth > 0) --depth;
    if (previous == ',' || opens_json(previous) != closes_json(token.front()))
      out.append(1, '\n').append(2 * std::min(depth, kMaxIndent), ' ');
    if (previous == ':') out += ' ';
    if (opens_json(token.front())) ++depth;
    out += token;
    previous = token.front();
  }
  return out;
}

}  // namespace dohle::console
