// Guards around libprotobuf's JSON mapping, which reads integers through doubles, does not support groups, and
// crashes on a repeated field whose type is undefined. A stored schema has such fields if it lacks an import.
#pragma once

#include <base/json.h>
#include <base/result.h>

namespace google::protobuf {
class Descriptor;
class Message;
}  // namespace google::protobuf

namespace dohle::registry::protobuf {

// Returns `value` with the integers of `type` in a form that libprotobuf reads exactly.
// kMalformed: an integer field has a fraction or too many digits, or a group or a field of an undefined type
// has a value.
[[nodiscard]] Result<Json> with_exact_integers(const google::protobuf::Descriptor& type, const Json& value);

// Call this before libprotobuf prints the message. It also checks what a google.protobuf.Any holds.
// kMalformed: a group or a field of an undefined type has a value.
[[nodiscard]] Result<> check_printable(const google::protobuf::Message& message);

}  // namespace dohle::registry::protobuf
