// Avro's binary encoding, and its JSON encoding beside it: a value of a union other than null is an object that names
// its type, {"string": "x"}; bytes are a text whose characters are the bytes.
#pragma once

#include <vector>

#include <base/bytes.h>
#include <base/result.h>
#include <formats/avro/encoder.h>
#include <formats/avro/schema.h>
#include <base/json.h>

namespace dohle::registry::avro {

// See append_encoded().
[[nodiscard]] Result<std::vector<std::uint8_t>> encode(const Schema& schema, const Json& value,
                                                       EncodeOptions options = {});
// kMalformed where the bytes end too early or cannot be such a value.
[[nodiscard]] Result<Json> decode(const Schema& schema, Bytes bytes);
// decode() with schema resolution; `form` is kEncoding or kUnwrapped. A field that the writer lacks is left out unless
// it has a default. An invalid default is returned as written, except that kUnwrapped checks a union or an enum.
[[nodiscard]] Result<Json> decode_as(const Schema& writer, const Schema& reader, Bytes bytes, JsonForm form);
// A stricter decode() that builds no value; see validate_payload(). Each value takes a step.
[[nodiscard]] Result<> validate(const Schema& schema, Bytes bytes, std::size_t& steps_left);

}  // namespace dohle::registry::avro
