#include "records/json_text.h"

#include <algorithm>
#include <charconv>

#include <base/json.h>
#include <base/json_scanner.h>
#include <base/text_encoding.h>

namespace dohle::console {
namespace {

// Escapes only make a name longer.
bool is_json_name(std::string_view token, std::string_view name, std::string& buffer) {
  return token.size() >= name.size() + 2 && json_string_contents(token, buffer) == name;
}

// Consumes one value, unless the visitor stops.
bool walk_json(JsonScanner& scanner, PathSteps steps, const JsonVisitor& visit, std::size_t depth) {
  if (steps.empty()) return scanner.has_more() && visit(scanner.take_value());
  const PathStep& step = steps.front();
  if (!step.selects_items() && scanner.take_if('{')) {
    for (std::string buffer; scanner.has_element();) {
      const std::string_view name = scanner.take_name();
      if (step.kind != PathStep::Kind::kAnyMember && !is_json_name(name, step.name, buffer)) {
        scanner.take_value();
      } else if (walk_json(scanner, steps.subspan(1), visit, depth + 1)) {
        return true;
      }
    }
  } else if (depth < kMaxJsonDepth && scanner.take_if('[')) {
    for (std::size_t index = 0; scanner.has_element(); ++index) {
      if (step.kind == PathStep::Kind::kItem && step.index != index) {
        scanner.take_value();
      } else if (walk_json(scanner, steps.subspan(step.selects_items() ? 1 : 0), visit, depth + 1)) {
        return true;
      }
    }
  } else {
    scanner.take_value();
  }
  return false;
}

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
  JsonScanner scanner(json);
  return walk_json(scanner, steps, visit, 0);
}

bool visit_json_members(std::string_view json, const std::function<void(std::string_view, std::string_view)>& visit) {
  JsonScanner scanner(json);
  if (!scanner.take_if('{')) return false;
  for (std::string buffer; scanner.has_element();) {
    const std::string_view name = json_string_contents(scanner.take_name(), buffer);
    if (scanner.has_more()) visit(name, scanner.take_value());
  }
  return true;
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
