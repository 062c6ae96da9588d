// Checks Protobuf's wire format against a message type. Unlike the library's parser, it builds no message, and names
// the field that is wrong.
#pragma once

#include <base/bytes.h>
#include <base/result.h>

namespace google::protobuf {
class Descriptor;
}  // namespace google::protobuf

namespace dohle::registry::protobuf {

// See validate_payload(). The time is linear in the size of `bytes`.
[[nodiscard]] Result<> validate(const google::protobuf::Descriptor& type, Bytes bytes);

}  // namespace dohle::registry::protobuf
