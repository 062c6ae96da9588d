// Schemas and values in the JSON of Kafka's JsonConverter, and values in that of Confluent's JsonSchemaConverter.
#pragma once

#include <optional>
#include <string>

#include <base/result.h>
#include <connect/schema.h>

namespace dohle::connect {

struct JsonDataOptions {
  // Nothing: the default stands in for an absent field and for null in a required one, and any other null stays.
  std::optional<bool> replace_null_with_default = true;
  bool numeric_decimals = false;  // decimal.format=NUMERIC; else their bytes in base64
  // JsonSchemaConverter's dialect: it has unions, a required field may be absent, and an entry of a map without text
  // keys is {"key":...,"value":...} instead of an array of two.
  bool is_json_schema = false;
};

// In that dialect, a struct that stands for a value of one of several types: each field is one of them.
inline constexpr std::string_view kJsonUnion = "io.confluent.connect.json.OneOf";

// Whether a map is a JSON object. Otherwise it is an array of entries.
[[nodiscard]] bool has_text_keys(const Schema& map, const JsonDataOptions& options);

// {"type":"int32","optional":false}. The default value is checked against its schema.
[[nodiscard]] Result<> append_schema(std::string& to, const Schema& schema, const JsonDataOptions& options);
[[nodiscard]] Result<SchemaRef> read_schema(const Value& json, const JsonDataOptions& options);

// `schema` may be null: then the value says what it is.
[[nodiscard]] Result<> append_data(std::string& to, const Schema* schema, const Value& value,
                                   const JsonDataOptions& options);
// `json` was parsed with exact fractions.
[[nodiscard]] Result<Value> read_data(const Schema* schema, Value json, const JsonDataOptions& options);

}  // namespace dohle::connect
