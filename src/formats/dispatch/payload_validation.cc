#include <formats/payload_validation.h>

#include <string_view>

#include <base/json.h>
#include <base/json_scanner.h>
#include <fmt/format.h>
#include <formats/avro/avro_schema.h>
#include <formats/avro/codec.h>
#include <formats/json_schema/json_schema.h>
#include <formats/protobuf/protobuf_schema.h>
#include <google/protobuf/descriptor.h>

#include "json_schema/validation.h"
#include "protobuf/validation.h"

namespace dohle::registry {
namespace {

// The tree of a JSON text can take fifty times its size.
bool has_too_many_values(std::string_view json) {
  if (json.size() < kMaxJsonPayloadValues) return false;
  std::size_t values = 0;
  for (JsonScanner scanner(json); scanner.has_more();) {
    const char first = scanner.take_token().front();
    if (first == ',' || opens_json(first)) ++values;
  }
  return values > kMaxJsonPayloadValues;
}

Result<> validate_json(const JsonSchema& schema, std::string_view text, std::size_t& steps_left) {
  // The parser would ignore what follows it.
  if (text.contains('\0')) return fail(Errc::kMalformed, "the JSON text has a zero byte");
  if (has_too_many_values(text)) {
    return fail(Errc::kMalformed, fmt::format("the JSON text has more than {} values", kMaxJsonPayloadValues));
  }
  DOHLE_ASSIGN(const Json value, parse_json(text));
  return json_schema::validate(schema.root(), value, steps_left);
}

Result<const google::protobuf::Descriptor*> take_message_type(const ParsedSchema& schema, Bytes& body) {
  return static_cast<const ProtobufSchema&>(schema).take_message_type(body);
}

}  // namespace

Result<> validate_payload(const ParsedSchema& schema, Bytes body, std::size_t& steps_left) {
  if (schema.type() == "JSON") return validate_json(static_cast<const JsonSchema&>(schema), as_text(body), steps_left);
  if (schema.type() == "PROTOBUF") {
    DOHLE_ASSIGN(const auto* type, take_message_type(schema, body));
    return protobuf::validate(*type, body);
  }
  const auto& avro_schema = static_cast<const AvroSchema&>(schema);
  return avro_schema.is_plain_bytes() ? Result<>() : avro::validate(avro_schema.document().root(), body, steps_left);
}

Result<std::string> take_record_name(const ParsedSchema& schema, Bytes& body) {
  if (schema.type() != "PROTOBUF") return schema.name();
  DOHLE_ASSIGN(const auto* type, take_message_type(schema, body));
  return type->full_name();
}

}  // namespace dohle::registry
