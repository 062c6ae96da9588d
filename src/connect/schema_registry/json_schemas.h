// Schemas of Connect as JSON Schemas, and back, as Confluent's JsonSchemaConverter has them.
#pragma once

#include <cstdint>
#include <string>

#include <base/result.h>
#include <connect/schema.h>
#include <formats/json_schema/node.h>

namespace dohle::connect {

struct JsonSchemaOptions {
  bool numeric_decimals = false;          // decimal.format=NUMERIC; else their bytes in base64
  bool allows_more = true;                // object.additional.properties
  bool optional_unless_required = false;  // use.optional.for.nonrequired
  bool flattens_singletons = true;        // flatten.singleton.unions
  bool replaces_nulls = true;             // a null in a field becomes its default, unless ignore.default.for.nullables
};

// The text of a JSON Schema.
[[nodiscard]] Result<std::string> to_json_schema(const Schema& schema, const JsonSchemaOptions& options);
// `version` is the one in the registry, 0 for none.
[[nodiscard]] Result<SchemaRef> from_json_schema(const registry::json_schema::Node& schema, std::int32_t version,
                                                 const JsonSchemaOptions& options);

}  // namespace dohle::connect
