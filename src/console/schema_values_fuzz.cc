// Values with a schema, as the console shows and edits them. The input is a schema in any of the three languages, a
// line "--", and a value, which is used both as the body of a record and as a text that a user has entered.
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include <base/bytes.h>
#include <base/check.h>
#include <formats/schema_parser.h>

#include "records/schema_values.h"

namespace dohle::console {
namespace {

void show(const registry::ParsedSchema& schema, Bytes body) {
  const auto value = decode_body(schema, body);
  if (!value) return;
  static_cast<void>(has_undeclared_data(schema, body));
  static_cast<void>(wrapped_avro(schema, body));
  static_cast<void>(encode_body(schema, {.text = value->text, .is_plain = true, .original = body}));
  if (const auto text = exact_text(schema, body, *value)) {
    const auto again = encode_body(schema, {.text = *text, .message = value->message});
    DOHLE_CHECK(again && as_text(*again) == as_text(body));
  }
}

void check_input(std::string_view text) {
  constexpr std::string_view kSeparator = "\n--\n";
  const std::size_t end = text.find(kSeparator);
  const std::string_view value = end == std::string_view::npos ? "" : text.substr(end + kSeparator.size());
  for (const std::string_view type : registry::schema_types()) {
    const auto schema = registry::parse_schema(type, text.substr(0, end), {}, false);
    if (!schema) continue;
    static_cast<void>(make_template(**schema, ""));
    show(**schema, as_bytes(value));
    if (const auto body = encode_body(**schema, {.text = std::string(value)})) show(**schema, *body);
  }
}

}  // namespace
}  // namespace dohle::console

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  dohle::console::check_input(dohle::as_text({data, size}));
  return 0;
}
