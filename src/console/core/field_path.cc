#include "core/field_path.h"

#include <algorithm>
#include <array>
#include <cctype>
#include <utility>

#include <base/ascii.h>
#include <base/json.h>
#include <base/trim.h>

namespace dohle::console {
namespace {

std::string_view take_path_name(std::string_view& text) {
  const auto is_in_name = [](unsigned char c) {
    return c >= 0x80 || std::isalnum(c) != 0 || std::string_view("_-@$*").contains(static_cast<char>(c));
  };
  const std::string_view name(text.begin(), std::ranges::find_if_not(text, is_in_name));
  text.remove_prefix(name.size());
  return name;
}

Result<PathStep> take_path_step(std::string_view& text) {
  using Kind = PathStep::Kind;
  const bool is_bracket = text.starts_with('[');
  text.remove_prefix(1);
  PathStep step;
  if (text.starts_with('"') || text.starts_with('\'')) {
    DOHLE_ASSIGN(step.name, take_quoted(text));
  } else if (const std::string_view name = take_path_name(text); is_bracket) {
    const auto index = parse_number<std::size_t>(name);
    if (!index && name != "*") return fail(Errc::kMalformed, "expected an index, * or a quoted name after [");
    step = {index ? Kind::kItem : Kind::kAnyItem, "", index.value_or(0)};
  } else if (name == "*" || name == "**") {
    step.kind = name == "*" ? Kind::kAnyMember : Kind::kAnyDepth;
  } else if (name.empty() || name.contains('*')) {
    return fail(Errc::kMalformed, "expected a name or * after the dot");
  } else {
    step.name = name;
  }
  if (is_bracket && !text.starts_with(']')) return fail(Errc::kMalformed, "expected ]");
  text.remove_prefix(is_bracket ? 1 : 0);
  return step;
}

}  // namespace

Result<std::string> take_quoted(std::string_view& text) {
  const bool is_json = text.starts_with('"');
  std::size_t end = 1;
  while (end < text.size() && text[end] != text.front()) end += is_json && text[end] == '\\' ? 2 : 1;
  if (end >= text.size()) return fail(Errc::kMalformed, "the string has no closing quote");
  const Json value = is_json ? parse_json(text.substr(0, end + 1)).value_or(Json()) : Json(text.substr(1, end - 1));
  if (!value.is_string()) return fail(Errc::kMalformed, "the string has an invalid escape; '...' needs none");
  text.remove_prefix(end + 1);
  return value.as_string();
}

Result<FieldPath> take_field_path(std::string_view& text, PathUse use) {
  using Root = FieldPath::Root;
  constexpr std::array<std::string_view, 6> kRoots{"key", "value", "headers", "partition", "offset", "timestamp"};
  constexpr std::size_t kMaxSteps = 32;
  std::string_view rest = text;
  const auto index = static_cast<std::size_t>(std::ranges::find(kRoots, take_path_name(rest)) - kRoots.begin());
  FieldPath path{static_cast<Root>(index)};
  if (use == PathUse::kMask && path.root > Root::kHeaders)
    return fail(Errc::kMalformed, "expected key, value or headers");
  if (index == kRoots.size())
    return fail(Errc::kMalformed, "expected key, value, headers, partition, offset or timestamp");
  text = rest;
  while (path.root <= Root::kHeaders && (text.starts_with('.') || text.starts_with('['))) {
    if (path.steps.size() == kMaxSteps) return fail(Errc::kMalformed, "the path is too long");
    DOHLE_ASSIGN(PathStep step, take_path_step(text));
    if (step.kind == PathStep::Kind::kAnyDepth && use != PathUse::kMask)
      return fail(Errc::kMalformed, "** is allowed only in masks");
    path.steps.push_back(std::move(step));
  }
  if (path.root == Root::kHeaders && (path.steps.empty() || path.steps.front().kind > PathStep::Kind::kAnyMember))
    return fail(Errc::kMalformed, "expected the name of a header, as in headers.region");
  return path;
}

Result<FieldPath> parse_field_path(std::string_view text, PathUse use) {
  DOHLE_ASSIGN(FieldPath path, take_field_path(text, use));
  if (!text.empty()) return fail(Errc::kMalformed, "unexpected text after the path");
  return path;
}

Result<std::vector<NamedPath>> parse_path_list(std::string_view text, PathUse use) {
  std::vector<NamedPath> paths;
  for (bool has_more = true; has_more; text.remove_prefix(has_more ? 1 : 0)) {
    const std::string_view start = text = trimmed(text);
    auto path = take_field_path(text, use);
    const std::string own(start.substr(0, start.size() - text.size()));
    text = trimmed(text);
    has_more = text.starts_with(',');
    if (path && !has_more && !text.empty()) path = fail(Errc::kMalformed, "expected a comma after " + own);
    if (!path) return fail(Errc::kMalformed, "Invalid field '" + std::string(start) + "': " + path.error().message);
    paths.push_back({own, std::move(*path)});
  }
  return paths;
}

}  // namespace dohle::console
