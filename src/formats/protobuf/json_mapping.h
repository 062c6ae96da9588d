// A guard around libprotobuf's JSON parser, which reads integers through doubles.
#pragma once

#include <base/json.h>
#include <base/result.h>
#include <formats/protobuf/protobuf_schema.h>

namespace google::protobuf {
class Descriptor;
}  // namespace google::protobuf

namespace dohle::registry::protobuf {

// Returns `value` with the integers of `type` in a form that libprotobuf reads exactly.
// kMalformed: an integer field has a fraction or too many digits, a list has a null that its type cannot hold, or a
// group or a field of an undefined type has a value. With kReject, also if a float would be rounded.
[[nodiscard]] Result<Json> with_exact_integers(const google::protobuf::Descriptor& type, const Json& value,
                                               FloatRounding rounding);

}  // namespace dohle::registry::protobuf
