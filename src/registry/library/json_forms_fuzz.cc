// The input has three lines: a writer's schema, a reader's schema and a JSON value. Both schemas are tried as Avro
// schemas and as JSON Schemas. No conversion may crash, and converting a result again must not change it.
#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include <base/check.h>
#include <formats/avro/codec.h>

#include "library/json_forms.h"

namespace dohle::registry {
namespace {

std::string_view take_line(std::string_view& text) {
  const std::string_view line = text.substr(0, text.find('\n'));
  text.remove_prefix(std::min(line.size() + 1, text.size()));
  return line;
}

void convert_avro(std::string_view writer_text, std::string_view reader_text, const Json& value) {
  // A registry may hold schemas with invalid names and defaults.
  const auto writer = avro::parse(writer_text, {}, false, false);
  if (!writer) return;
  const auto reader = avro::parse(reader_text, {}, false, false).value_or(*writer);
  const avro::Schema& schema = (*writer)->root();
  const bool is_valid = avro::parse(writer_text).has_value();
  const auto copy = avro::parse(writer_text, {}, false, false);
  for (const auto form : {avro::JsonForm::kEncoding, avro::JsonForm::kUnwrapped}) {
    const auto bytes = avro::encode(schema, value, {form, true});
    if (!bytes) continue;
    static_cast<void>(avro::decode_as(schema, reader->root(), *bytes, form));
    // Resolution with an equal schema changes nothing.
    const auto decoded = avro::decode_as(schema, schema, *bytes, form);
    if (is_valid && decoded) DOHLE_CHECK(avro::decode_as(schema, (*copy)->root(), *bytes, form) == *decoded);
  }
}

void remove_nulls(std::string_view schema_text, std::string_view referenced_text, const Json& value) {
  const std::array<Json::Member, 2> documents = {
      {{"", parse_json(schema_text).value_or(Json())}, {"other", parse_json(referenced_text).value_or(Json())}}};
  const Json pruned = without_forbidden_nulls(documents, value);
  DOHLE_CHECK(without_forbidden_nulls(documents, pruned) == pruned);
}

}  // namespace
}  // namespace dohle::registry

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace dohle::registry;
  std::string_view text = dohle::as_text({data, size});
  const std::string_view writer = take_line(text);
  const std::string_view reader = take_line(text);
  const auto value = dohle::parse_json(text);
  if (!value) return 0;
  convert_avro(writer, reader, *value);
  remove_nulls(writer, reader, *value);
  return 0;
}
