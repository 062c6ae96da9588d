#include <formats/avro/codec.h>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace dohle::registry::avro {
namespace {

const std::string kSchema =
    R"({"type":"record","name":"s.R","fields":[{"name":"i","type":"int"},{"name":"l","type":"long"},)"
    R"({"name":"d","type":"double"},{"name":"b","type":"bytes"},{"name":"u","type":["null","string","R"]},)"
    R"({"name":"e","type":{"type":"enum","name":"E","symbols":["A","B"]}},{"name":"a","type":{"type":"array","items":"boolean"}},)"
    R"({"name":"m","type":{"type":"map","values":"float"}},{"name":"f","type":{"type":"fixed","name":"F","size":2}}]})";

std::string encoded(std::string_view schema, std::string_view json) {
  const auto bytes = encode((*parse(schema))->root(), *parse_json(json));
  if (!bytes) return "refused: " + bytes.error().message;
  std::string out;
  for (const std::uint8_t byte : *bytes) out += "0123456789abcdef"[byte >> 4U], out += "0123456789abcdef"[byte & 15U];
  return out;
}

// The bytes of the specification's own examples, and of others that follow from it.
TEST(AvroCodec, WritesWhatTheSpecificationSays) {
  EXPECT_EQ(encoded(R"("long")", "-1"), "01");
  EXPECT_EQ(encoded(R"("long")", "64"), "8001");
  EXPECT_EQ(encoded(R"("long")", "-9223372036854775808"), "ffffffffffffffffff01");
  EXPECT_EQ(encoded(R"("string")", R"("foo")"), "06666f6f");
  EXPECT_EQ(encoded(R"({"type":"array","items":"long"})", "[3,27]"), "04063600");
  EXPECT_EQ(encoded(R"(["null","string"])", R"({"string":"a"})"), "020261");
  EXPECT_EQ(encoded(R"(["null","string"])", "null"), "00");
  EXPECT_EQ(encoded(R"("float")", "1.5"), "0000c03f");
  EXPECT_EQ(encoded(R"("bytes")", R"("ÿ\u0001")"), "04ff01");
}

TEST(AvroCodec, ReadsWhatItWrites) {
  const auto schema = *parse(kSchema);
  const std::string inner =
      R"({"i":-7,"l":1234567890123,"d":0.1,"b":"\u0000ÿ","u":null,"e":"B","a":[],"m":{},"f":"ab"})";
  const std::string outer = R"({"i":1,"l":2,"d":3.0,"b":"","u":{"s.R":)" + inner +
                            R"(},"e":"A","a":[true,false],"m":{"x":1.5,"y":"NaN"},"f":"ÿÿ"})";
  const auto bytes = encode(schema->root(), *parse_json(outer));
  ASSERT_TRUE(bytes) << bytes.error().message;
  EXPECT_EQ(decode(schema->root(), *bytes)->dump(), outer);
  for (std::size_t size = 0; size < bytes->size(); ++size) {
    EXPECT_FALSE(decode(schema->root(), Bytes(*bytes).first(size))) << size;
  }
}

TEST(AvroCodec, RejectsAFloatThatWouldBecomeInfinite) {
  EXPECT_EQ(encoded(R"("float")", "3.4028235e38"), "ffff7f7f");
  EXPECT_EQ(encoded(R"("float")", R"("Infinity")"), "0000807f");
  EXPECT_EQ(encoded(R"("float")", "-3.5e38"), "refused: -3.5e38 is not a valid float");
}

TEST(AvroCodec, DropsUnknownMembersOnlyOnRequest) {
  const auto schema = *parse(R"({"type":"record","name":"R","fields":[{"name":"next","type":["null","R"]}]})");
  const Json value = *parse_json(R"({"next":{"R":{"next":null,"note":1}}})");
  EXPECT_TRUE(encode(schema->root(), value, {.drops_unknown = true}));
  EXPECT_EQ(encode(schema->root(), value).error().message, "field next: R has no field note");
}

TEST(AvroCodec, SaysWhatDoesNotFit) {
  using testing::HasSubstr;
  EXPECT_THAT(encoded(kSchema, R"({"i":"x"})"), HasSubstr(R"(field i: "x" is not a valid int)"));
  EXPECT_THAT(encoded(kSchema, R"({"i":1})"), HasSubstr("the field l of s.R is missing"));
  EXPECT_THAT(encoded(R"("int")", "2147483648"), HasSubstr("is not a valid int"));
  EXPECT_THAT(encoded(R"(["null","string"])", R"("a")"), HasSubstr(R"(must name its type, like {"string": "x"})"));
  // An array of nulls takes no bytes, however long it says it is.
  EXPECT_FALSE(decode((*parse(R"({"type":"array","items":"null"})"))->root(),
                      std::vector<std::uint8_t>{0xfe, 0xff, 0xff, 0xff, 0xff, 0xff, 0x7f, 0}));
}

// The reader's schema is parsed as in the client library: without the checks of names and defaults.
std::string resolved(const std::string& writer, const std::string& reader, std::string_view json,
                     JsonForm form = JsonForm::kEncoding) {
  const auto written = *parse(writer);
  const auto bytes = encode(written->root(), *parse_json(json)).value();
  const auto value = decode_as(written->root(), (*parse(reader, {}, false, false))->root(), bytes, form);
  return value ? value->dump() : value.error().message;
}

std::string record_with(const std::string& fields) {
  return R"({"type":"record","name":"R","fields":[)" + fields + "]}";
}

TEST(AvroCodec, ResolvesFieldsInTheReadersOrder) {
  const std::string writer =
      record_with(R"({"name":"a","type":"float"},{"name":"gone","type":"string"},{"name":"b","type":"bytes"})");
  const std::string reader = record_with(
      R"({"name":"b","type":["null","string"]},{"name":"added","type":["int","null"],"default":1},)"
      R"({"name":"absent","type":"int"},{"name":"wide","aliases":["a"],"type":"double"},{"name":"a","type":"float"})");
  const std::string value = R"({"a":0.1,"gone":"x","b":"Ã¤"})";
  EXPECT_EQ(resolved(writer, reader, value),
            R"({"b":{"string":"ä"},"added":{"int":1},"wide":0.10000000149011612,"a":0.1})");
  EXPECT_EQ(resolved(writer, reader, value, JsonForm::kUnwrapped),
            R"({"b":"ä","added":1,"wide":0.10000000149011612,"a":0.1})");
  EXPECT_EQ(resolved(writer, reader, R"({"a":0,"gone":"","b":"ÿ"})"), "field b: the string is not valid UTF-8");
}

TEST(AvroCodec, ReadsTheInvalidDefaultsOfOlderRegistries) {
  const std::string reader = record_with(R"({"name":"named","type":["null","string"],"default":{"string":"x"}},)"
                                         R"({"name":"endless","type":"R","default":5})");
  EXPECT_EQ(resolved(record_with(""), reader, "{}", JsonForm::kUnwrapped), R"({"named":"x","endless":5})");
  const auto added = [](const std::string& type) {
    return resolved(record_with(""), record_with(R"({"name":"f","default":5,"type":)" + type + "}"), "{}",
                    JsonForm::kUnwrapped);
  };
  EXPECT_EQ(added(R"(["null","string"])"), "field f: the default fits no type of the union");
  EXPECT_EQ(added(R"({"type":"enum","name":"E","symbols":["A"],"default":"A"})"), R"({"f":"A"})");
}

// Each item of the value would get its own copy of a default of a megabyte.
TEST(AvroCodec, LimitsTheSizeOfExpandedDefaults) {
  const auto array_of_records = [](const std::string& fields) {
    return *parse(R"({"type":"array","items":)" + record_with(fields) + "}");
  };
  const auto writer = array_of_records("");
  const auto reader =
      array_of_records(R"({"name":"f","type":"string","default":")" + std::string(1U << 20U, 'x') + R"("})");
  const auto empty_records = [](std::size_t count) { return Json::array(std::vector<Json>(count, Json::object())); };
  const auto is_too_large = [](const auto& result) {
    return !result && result.error().message.ends_with("the value is too large");
  };
  EXPECT_TRUE(encode(reader->root(), empty_records(3), {.uses_defaults = true}));
  EXPECT_TRUE(is_too_large(encode(reader->root(), empty_records(300), {.uses_defaults = true})));
  const auto bytes = encode(writer->root(), empty_records(300)).value();
  EXPECT_TRUE(is_too_large(decode_as(writer->root(), reader->root(), bytes, JsonForm::kEncoding)));
}

}  // namespace
}  // namespace dohle::registry::avro
