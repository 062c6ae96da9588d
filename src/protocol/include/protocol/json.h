// The JSON form of messages, the same as that of Kafka's own converters: camelCase names, base64 for bytes, uuids in
// their text form. One difference: records are written out in base64, where Kafka's converter leaves them empty.
//
// For tests and tools. Unknown tagged fields have no JSON form. The form is read off a message's
// encoded bytes by its schema, so that no code is compiled for it.
#pragma once

#include <base/buffer.h>
#include <base/json.h>
#include <protocol/message_schema.h>
#include <protocol/writer.h>

namespace dohle::protocol {

// As Java writes a double. NaN and the infinities are strings.
[[nodiscard]] Json json_of_double(double value);

// Of bytes that `encode` made: a tagged field that holds its default would be shown.
[[nodiscard]] Result<Json> json_of_bytes(const MessageSchema& schema, Bytes bytes, std::int16_t version);

// What a writer holds, in one piece.
[[nodiscard]] Slice joined(Writer writer);
[[nodiscard]] Json json_of_written(std::string_view message, Writer writer, std::int16_t version);

// For every message of <protocol/messages/...>. The version must be one of the message's.
template <typename Message>
[[nodiscard]] Json to_json(const Message& message, std::int16_t version) {
  Writer writer;
  message.encode(writer, version);
  return json_of_written(Message::kName, std::move(writer), version);
}

}  // namespace dohle::protocol
