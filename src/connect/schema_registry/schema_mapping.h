// Shared by the mappings between Connect's schemas and Avro, JSON Schema and Protobuf.
#pragma once

#include <ranges>
#include <string>
#include <vector>

#include <base/collections.h>
#include <connect/schema.h>
#include <fmt/format.h>

#include "data/text_syntax.h"

namespace dohle::connect {

[[nodiscard]] inline const std::string* find_schema_parameter(const Schema& schema, std::string_view name) {
  const auto* found = find_by(schema.parameters, &std::pair<std::string, std::string>::first, name);
  return found == nullptr ? nullptr : &found->second;
}

// scrub.invalid.names. A character that a URL has as it is, or as "+", becomes "_"; one that it has as "%C3", "_C3".
[[nodiscard]] inline std::string scrubbed_name(std::string_view name, std::string_view invalid_first_characters) {
  std::string out;
  for (const char c : name) {
    out += is_alphanumeric_or(c, "") ? c : '_';
    if (!is_alphanumeric_or(c, "_ .-*")) out += fmt::format("{:02X}", static_cast<unsigned char>(c));
  }
  return !out.empty() && invalid_first_characters.contains(out.front()) ? "x" + out : out;
}

// Applies `scrub(part, options)` to each part between dots.
[[nodiscard]] std::string scrubbed_full_name(std::string_view name, auto scrub, const auto& options) {
  std::vector<std::string> parts;
  for (const auto part : std::views::split(name, '.')) parts.push_back(scrub(std::string_view(part), options));
  return fmt::format("{}", fmt::join(parts, "."));
}

}  // namespace dohle::connect
