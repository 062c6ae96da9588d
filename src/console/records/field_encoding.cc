#include "records/field_encoding.h"

#include <string>
#include <utility>

#include <serde/schema_tag.h>

#include "records/field_text.h"
#include "records/protobuf_values.h"
#include "records/schema_values.h"

namespace dohle::console {
namespace {

bool is_set(const Json& field, std::string_view name) {
  return field.find(name) != nullptr && field.find(name)->as_bool();
}

Result<std::vector<std::uint8_t>> encode_with_schema(const Json& field, const SchemaTarget& target) {
  const registry::ParsedSchema& schema = *target.schema.parsed;
  SchemaInput input{field.text_of("text"), field.text_of("message"), is_set(field, "plain"), target.original};
  const bool has_indexes_in_header = target.header && schema.type() == "PROTOBUF";
  const auto take_name = [&schema](Bytes& body) {
    return take_message_name(static_cast<const registry::ProtobufSchema&>(schema), body);
  };
  const auto name_in_header = [&](Bytes message) {
    std::vector<std::uint8_t> buffer;
    Bytes whole = target.header ? target.header->body(schema, message, buffer) : message;
    return take_name(whole);
  };
  if (has_indexes_in_header && input.message.empty()) {
    DOHLE_ASSIGN(input.message, name_in_header({}));
  }
  const auto encoded = encode_body(schema, input);
  Bytes body = encoded ? Bytes(*encoded) : Bytes();
  if (has_indexes_in_header) {
    if (encoded) DOHLE_TRY(take_name(body));
    DOHLE_ASSIGN(const std::string name, name_in_header(body));
    if (name != input.message) return fail(Errc::kMalformed, "the header with the schema id names the message " + name);
  }
  if (!encoded) return fail(encoded.error());
  const std::string prefix = target.header ? "" : serde::id_prefix(target.schema.id);
  std::vector<std::uint8_t> bytes(prefix.begin(), prefix.end());
  bytes.insert(bytes.end(), body.begin(), body.end());
  return bytes;
}

}  // namespace

Result<std::vector<std::uint8_t>> encode_field(const Json& field, const SchemaTarget* target) {
  const auto reject = [](std::string message) { return fail(Errc::kInvalidRequest, std::move(message)); };
  if (field.find("text") == nullptr || !field.find("text")->is_string())
    return reject("A key, value or header needs a text.");
  if (is_set(field, "masked") || is_set(field, "truncated"))
    return reject("A masked or truncated text is not the content of its record, and cannot be sent.");
  const std::string format = field.text_of("format", "text");
  const std::string& text = field.find("text")->as_string();
  if (format == "hex") {
    if (auto bytes = parse_hex(text)) return std::move(*bytes);
    return reject("Hex needs two digits, 0 to f, for each byte.");
  }
  if (format != "text" && format != "json" && (format != "schema" || target == nullptr))
    return reject("format must be text, json, hex or schema.");
  if (const auto json = format == "text" ? Json() : parse_json(text); !json)
    return reject("The text is not valid JSON: " + json.error().message);
  if (format != "schema") return std::vector<std::uint8_t>(text.begin(), text.end());
  DOHLE_TRY(registry::check_no_write_rule(target->schema.id, target->schema.write_rule));
  auto bytes = encode_with_schema(field, *target);
  if (bytes) return bytes;
  return fail(Errc::kInvalidRecord, "The value does not match its schema: " + valid_utf8(bytes.error().message));
}

}  // namespace dohle::console
