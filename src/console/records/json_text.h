// Operations on JSON text that build no tree, because a search runs them on every record. They accept any bytes in
// linear time, and do not validate. No I/O.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "core/field_path.h"

namespace dohle::console {

// Whether it begins like an object or an array.
[[nodiscard]] bool looks_like_json(std::string_view text);

// Receives the text of a value, and returns true to stop.
using JsonVisitor = std::function<bool(std::string_view)>;
// Visits the values at a path in order. Returns whether the visitor stopped.
bool visit_json_path(std::string_view json, PathSteps steps, const JsonVisitor& visit);

// Visits the members of an object. Returns false if `json` does not begin like one.
bool visit_json_members(std::string_view json,
                        const std::function<void(std::string_view name, std::string_view value)>& visit);

// The contents of a string value, in `token` or in `buffer`. Any other value is returned unchanged.
[[nodiscard]] std::string_view json_string_contents(std::string_view token, std::string& buffer);
// Replaces the escapes of visible characters, such as \uae40, with the characters.
[[nodiscard]] std::string unescaped_json(std::string_view json);
// The layout of the page: indentTokens() in web/src/lib/json.ts.
[[nodiscard]] std::string indented_json(std::string_view json);

}  // namespace dohle::console
