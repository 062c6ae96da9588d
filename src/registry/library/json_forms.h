// Converts an application's JSON to what a JSON Schema requires.
#pragma once

#include <span>

#include <base/json.h>

namespace dohle::registry {

// `value` without the null members that a JSON Schema declares, does not require, and does not allow to be null.
// `documents` has the schema first, and then those that it refers to, by name.
[[nodiscard]] Json without_forbidden_nulls(std::span<const Json::Member> documents, const Json& value);

}  // namespace dohle::registry
