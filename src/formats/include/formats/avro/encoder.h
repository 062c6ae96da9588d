// The encoder from JSON to Avro's binary encoding, for the command line, the console, the REST proxy and the library.
#pragma once

#include <cstdint>
#include <string>

#include <base/json.h>
#include <base/result.h>
#include <formats/avro/schema.h>

namespace dohle::registry::avro {

enum class JsonForm : std::uint8_t {
  kEncoding,   // Avro's JSON encoding: a value of a union names its type, {"string": "x"}
  kUnwrapped,  // as in defaults: a union is just its value, and takes the branch that holds it best
  kPlain,      // that of plain_json.h. A union may also name its type. No number is rounded to a float
};

struct EncodeOptions {
  JsonForm form = JsonForm::kEncoding;
  bool uses_defaults = false;  // for missing fields
  bool drops_unknown = false;  // members that are not fields; otherwise they are rejected
  // The value that a user has edited, in Avro's JSON encoding. Its branches are tried first, and the values that the
  // user has not changed are kept exactly. Only for kPlain.
  const Json* original = nullptr;
};

// kMalformed names the field that is missing, is unknown or does not fit its type; `out` then ends with a part of the
// value. A decimal or time is never rounded.
[[nodiscard]] Result<> append_encoded(std::string& out, const Schema& schema, const Json& value,
                                      EncodeOptions options = {});
// `field` must have a default.
[[nodiscard]] Result<> append_default(std::string& out, const Field& field);

}  // namespace dohle::registry::avro
