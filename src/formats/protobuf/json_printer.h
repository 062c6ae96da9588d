// Protobuf's JSON mapping, read from the wire format. libprotobuf's printer describes the whole type again for each
// message, so it only gets the well-known types.
#pragma once

#include <base/bytes.h>
#include <base/json.h>
#include <base/result.h>
#include <formats/protobuf/protobuf_schema.h>

namespace dohle::registry::protobuf {

// `bytes` have no message indexes. Fields are in the order of their declaration.
[[nodiscard]] Result<PrintedMessage> print_json(const ProtobufSchema& schema, const google::protobuf::Descriptor& type,
                                                Bytes bytes, MessagePrintOptions options);

}  // namespace dohle::registry::protobuf
