// Whether a value fits a JSON Schema.
#pragma once

#include <cstddef>

#include <base/result.h>
#include <base/json.h>
#include <formats/json_schema/node.h>

namespace dohle::registry::json_schema {

// kMalformed names the place in the value and what is expected there. "format", "unevaluatedItems" and
// "unevaluatedProperties" are not looked at, nor patterns that look ahead.
[[nodiscard]] Result<> validate(const Node& schema, const Json& value);
// The same with a limit on its work: see validate_payload().
[[nodiscard]] Result<> validate(const Node& schema, const Json& value, std::size_t& work_left);

}  // namespace dohle::registry::json_schema
