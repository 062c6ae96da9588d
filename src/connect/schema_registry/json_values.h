// Values of Connect in the JSON that Confluent's JsonSchemaConverter has for them.
#pragma once

#include <string>

#include "data/json_data.h"
#include "schema_registry/json_schemas.h"

namespace dohle::connect {

inline constexpr JsonDataOptions kJsonSchemaDialect{.is_json_schema = true};

[[nodiscard]] inline Result<> append_json_value(std::string& to, const Schema& schema, const Value& value,
                                                const JsonSchemaOptions& options) {
  return append_data(to, &schema, value, {options.replaces_nulls, options.numeric_decimals, true});
}
// `json` was parsed with exact fractions.
[[nodiscard]] inline Result<Value> read_json_value(const Schema& schema, Value json) {
  return read_data(&schema, std::move(json), kJsonSchemaDialect);
}

}  // namespace dohle::connect
