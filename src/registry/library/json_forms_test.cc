#include "library/json_forms.h"

#include <memory>
#include <string>
#include <vector>

#include <formats/avro/codec.h>
#include <gtest/gtest.h>

namespace dohle::registry {
namespace {

// As the client library reads a registered schema: without the checks of names and defaults.
std::shared_ptr<const avro::Document> lenient_schema(const std::string& text) {
  return avro::parse(text, {}, false, false).value();
}

template <typename T>
bool is_too_large(const Result<T>& result) {
  return !result && result.error().message.ends_with("the value is too large");
}

TEST(JsonForms, RejectsADefaultThatExpandsForever) {
  const auto writer = lenient_schema(R"({"type":"record","name":"R","fields":[]})");
  const auto reader = lenient_schema(R"({"type":"record","name":"R","fields":[{"name":"f","type":"R","default":5}]})");
  EXPECT_TRUE(is_too_large(resolve_avro_json(writer->root(), reader->root(), Json::object(), true)));
}

// Each item of the value would get its own copy of a default of a megabyte.
TEST(JsonForms, LimitsTheSizeOfExpandedDefaults) {
  const auto array_of_records = [](const std::string& fields) {
    return lenient_schema(R"({"type":"array","items":{"type":"record","name":"R","fields":[)" + fields + "]}}");
  };
  const auto writer = array_of_records("");
  const auto reader =
      array_of_records(R"({"name":"f","type":"string","default":")" + std::string(1U << 20U, 'x') + R"("})");
  const auto empty_records = [](std::size_t count) { return Json::array(std::vector<Json>(count, Json::object())); };
  EXPECT_TRUE(avro::encode(reader->root(), empty_records(3), {.uses_defaults = true}));
  EXPECT_TRUE(is_too_large(avro::encode(reader->root(), empty_records(300), {.uses_defaults = true})));
  EXPECT_TRUE(is_too_large(resolve_avro_json(writer->root(), reader->root(), empty_records(300), false)));
}

}  // namespace
}  // namespace dohle::registry
