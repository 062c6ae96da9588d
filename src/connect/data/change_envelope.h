// Recognizes the value of one of Debezium's change events.
#pragma once

#include <connect/schema.h>

namespace dohle::connect {

// ProtobufConverter drops the package from the name.
[[nodiscard]] inline bool is_envelope(const Schema& schema) {
  if (!schema.name) return false;
  return schema.name->ends_with(".Envelope") || (schema.is("Envelope") && schema.field("op") && schema.field("after"));
}

}  // namespace dohle::connect
