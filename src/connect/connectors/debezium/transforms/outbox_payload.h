// Turns the JSON payload of an outbox event into a struct with a schema, as table.expand.json.payload asks.
#pragma once

#include <string>
#include <string_view>

#include <base/result.h>
#include <connect/schema.h>

#include "connectors/debezium/capture_filter.h"

namespace dohle::connect::debezium {

struct PayloadStyle {
  bool keeps_nulls = false;  // as optional bytes; otherwise their fields are left out
  NameAdjustment field_names = NameAdjustment::kNone;
};

// Empty arrays have no schema, so their fields are left out. kMalformed when the text is not a JSON object, or when no
// schema fits all its values; the caller then keeps the text.
[[nodiscard]] Result<SchemaAndValue> expand_payload(std::string_view json, const std::string& name,
                                                    const PayloadStyle& style);

}  // namespace dohle::connect::debezium
