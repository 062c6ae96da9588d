// Turns a key, value or header from the page into bytes. No I/O.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include <base/json.h>
#include <base/result.h>

#include "records/schema_source.h"

namespace dohle::console {

// Where a field of the format "schema" goes, and what it replaces.
struct SchemaTarget {
  registry::RegisteredSchema schema;
  std::optional<SchemaTag> header;  // set if a header of the new record names the schema
  std::optional<Bytes> original;    // the body that was edited, if it has the same schema
};

// `field` is {"format": "text" | "json" | "hex" | "schema", "text": ...}, and for a schema also "message" and "plain".
// `target` is needed for that format only. A field that was described as masked or truncated is rejected.
// The error is a sentence for the user; its code is kInvalidRecord if it may quote the schema.
[[nodiscard]] Result<std::vector<std::uint8_t>> encode_field(const Json& field, const SchemaTarget* target);

}  // namespace dohle::console
