// Values of Connect in the JSON that Confluent's JsonSchemaConverter has for them.
#pragma once

#include <string>

#include "data/json_data.h"
#include "schema_registry/json_schemas.h"

namespace dohle::connect {

inline constexpr JsonDataOptions kJsonSchemaDialect{.is_json_schema = true};

[[nodiscard]] inline JsonDataOptions json_data_options(const JsonSchemaOptions& options) {
  return {options.replaces_nulls ? std::optional(true) : std::nullopt, options.numeric_decimals, true};
}
[[nodiscard]] inline Result<> append_json_value(std::string& to, const Schema& schema, const Value& value,
                                                const JsonSchemaOptions& options) {
  return append_data(to, &schema, value, json_data_options(options));
}
// `json` was parsed with exact fractions.
[[nodiscard]] inline Result<Value> read_json_value(const Schema& schema, Value json,
                                                   const JsonSchemaOptions& options = {}) {
  return read_data(&schema, std::move(json), json_data_options(options));
}

}  // namespace dohle::connect
