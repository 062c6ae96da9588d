// Keys and values that have a schema, as the page shows and edits them: plain JSON. A `body` is what follows the schema
// id, including the message indexes of Protobuf. No I/O.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <base/bytes.h>
#include <base/result.h>
#include <formats/parsed_schema.h>

namespace dohle::console {

struct SchemaValue {
  std::string text;
  std::string message;      // the full name of a Protobuf message
  std::string error;        // why a part of the text is not the value itself
  bool is_complete = true;  // false if the body may have data that the text does not show
};
[[nodiscard]] Result<SchemaValue> decode_body(const registry::ParsedSchema& schema, Bytes body);
// Whether a body that decode_body() accepts has unknown Protobuf fields, or bytes after its Avro value.
[[nodiscard]] bool has_undeclared_data(const registry::ParsedSchema& schema, Bytes body);

// An Avro value with the wrappers of its unions.
struct WrappedAvro {
  std::string readable;  // with logical types in their usual form
  std::string encoded;   // Avro's JSON encoding
};
// Nothing for another type of schema, or a body that does not match it.
[[nodiscard]] std::optional<WrappedAvro> wrapped_avro(const registry::ParsedSchema& schema, Bytes body);

struct SchemaInput {
  std::string text;
  std::string message;            // empty: that of `original`, or else the first of the file
  bool is_plain = false;          // otherwise a text that is valid in Avro's JSON encoding is read as that
  std::optional<Bytes> original;  // the body that was edited; what the text does not change is kept from it
};
[[nodiscard]] Result<std::vector<std::uint8_t>> encode_body(const registry::ParsedSchema& schema,
                                                            const SchemaInput& input);

// A text that encode_body() turns into exactly `body` without an original: that of `value`, if possible.
[[nodiscard]] std::optional<std::string> exact_text(const registry::ParsedSchema& schema, Bytes body,
                                                    const SchemaValue& value);

// A plain text that encode_body() turns into a body with the same content, or with `needs_same_bytes` into `body`
// itself. It is that of `value` if possible, except that a JSON Schema's text is always the body.
[[nodiscard]] std::optional<std::string> lossless_text(const registry::ParsedSchema& schema, Bytes body,
                                                       const SchemaValue& value, bool needs_same_bytes);

struct SchemaTemplate {
  std::string text;                   // plain JSON
  std::string message;                // Protobuf only
  std::vector<std::string> messages;  // the choices for `message`
};
// An example for the user to fill in. An empty `message` selects the first.
[[nodiscard]] Result<SchemaTemplate> make_template(const registry::ParsedSchema& schema, const std::string& message);

}  // namespace dohle::console
