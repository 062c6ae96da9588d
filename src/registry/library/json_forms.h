// Converts between an application's JSON and what a schema requires: unions, defaults and other schema versions.
#pragma once

#include <span>

#include <base/json.h>
#include <base/result.h>
#include <formats/avro/schema.h>

namespace dohle::registry {

// Avro's schema resolution of `value`, which was decoded with `writer`. If the two are unrelated types, the result
// follows `writer`. With `is_plain`, its unions do not name their type.
[[nodiscard]] Result<Json> resolve_avro_json(const avro::Schema& writer, const avro::Schema& reader, const Json& value,
                                             bool is_plain);

// `value` without the null members that a JSON Schema declares, does not require, and does not allow to be null.
// `documents` has the schema first, and then those that it refers to, by name.
[[nodiscard]] Json without_forbidden_nulls(std::span<const Json::Member> documents, const Json& value);

}  // namespace dohle::registry
