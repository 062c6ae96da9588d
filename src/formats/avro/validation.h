// Checks Avro's binary encoding against a schema, without building the value.
#pragma once

#include <cstddef>

#include <base/bytes.h>
#include <base/result.h>
#include <formats/avro/schema.h>

namespace dohle::registry::avro {

// See validate_payload(). Each value takes a step.
[[nodiscard]] Result<> validate(const Schema& schema, Bytes bytes, std::size_t& steps_left);

}  // namespace dohle::registry::avro
