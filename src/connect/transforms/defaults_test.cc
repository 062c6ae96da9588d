// Where the default settings of transforms differ from Kafka's. golden_test.cc compares the rest.
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include <connect/json_text.h>
#include <connect/plugins.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace dohle::connect {
namespace {

using testing::HasSubstr;

// The record's new value as text, or the error.
std::string transformed_text(const std::string& name, PropertyMap settings, SchemaAndValue value) {
  const TransformPlugin* plugin = find_class(transform_plugins(), name + "$Value");
  const auto transform = plugin->make(Config(plugin->keys(), std::move(settings)));
  const auto record = transform.value()->apply({.topic = "t", .value = std::move(value)});
  return record ? to_text(record->value_or(Record()).value) : "error: " + record.error().message;
}

SchemaAndValue schemaless_json(std::string_view json) { return {{}, parse_json(json).value()}; }

SchemaRef struct_with(std::string name, SchemaRef schema) {
  return std::make_shared<const Schema>(
      Schema{.type = Type::kStruct, .fields = {{std::move(name), std::move(schema)}}});
}

TEST(TransformDefaults, CastRejectsWhatItWouldFalsify) {
  const auto cast = [](const char* json, const char* type) {
    return transformed_text("Cast", {{"spec", type}}, schemaless_json(json));
  };
  for (const auto& [json, type] : {std::pair("3000000000", "int32"),
                                   {"128", "int8"},
                                   {"3.0e9", "int32"},
                                   {"1.0e19", "int64"},
                                   {"1.0e39", "float32"},
                                   {R"("1e999")", "float64"},
                                   {R"("t")", "boolean"},
                                   {"0.5", "boolean"}}) {
    EXPECT_THAT(cast(json, type), HasSubstr("lenient=true")) << json;
  }
  EXPECT_EQ(cast("-128", "int8"), "-128");
  EXPECT_EQ(cast("12.75", "int8"), "12");
  EXPECT_EQ(cast("9223372036854775807", "int64"), "9223372036854775807");
  EXPECT_EQ(cast(R"("FALSE")", "boolean"), "false");
  EXPECT_EQ(cast("2", "boolean"), "true");
  EXPECT_EQ(cast(R"("-Infinity")", "float32"), "-Infinity");
}

TEST(TransformDefaults, TimestampConverterReadsFractionsAndValidTimes) {
  const auto convert = [](const char* format, Value value, const char* precision = "microseconds") {
    const char* target = value.as<std::string>() == nullptr ? "string" : "unix";
    return transformed_text("TimestampConverter",
                            {{"format", format}, {"target.type", target}, {"unix.precision", precision}},
                            {{}, std::move(value)});
  };
  EXPECT_EQ(convert("ss.SSSSSS", "01.123456"), "1123456");
  EXPECT_EQ(convert("ss.SSSSSS", "01.123456", "milliseconds"), "1123");
  EXPECT_EQ(convert("ss.SSS", "01.5"), "1500000");
  EXPECT_EQ(convert("ss.SSSSSS", 1'023'456), "01.023456");
  EXPECT_EQ(convert("yyyy ss.SS", -1), "1969 59.99");
  EXPECT_EQ(convert("yyyy-MM-dd hh a", "2024-02-29 12 PM", "seconds"), "1709208000");
  for (const char* text : {"2024-01-35 00:00", "2023-02-29 00:00", "2024-13-01 00:00", "2024-00-01 00:00",
                           "2024-01-00 00:00", "2024-01-01 24:00", "2024-01-01 00:60", "2024-01-01 00:00+09:00"}) {
    EXPECT_THAT(convert("yyyy-MM-dd HH:mm", text), HasSubstr("lenient=true")) << text;
  }
  EXPECT_THAT(convert("yyyy", "9999", "nanoseconds"), HasSubstr("does not fit"));
}

TEST(TransformDefaults, MaskFieldRejectsARecordThatItWouldNotMask) {
  const SchemaRef row = struct_with("ssn", schema_of(Type::kString));
  const SchemaAndValue event{struct_with("after", row), Value::Struct{{Value(Value::Struct{{"123"}})}}};
  for (const SchemaAndValue& data : {event, schemaless_json(R"({"after": [{"ssn": "123"}]})")}) {
    for (const char* fields : {"ssn", "after.ssn"}) {
      EXPECT_THAT(transformed_text("MaskField", {{"fields", fields}}, data), HasSubstr("is nested"));
    }
  }
  EXPECT_THAT(transformed_text("MaskField", {{"fields", "misspelt"}}, event), HasSubstr("none of the fields"));
  EXPECT_EQ(transformed_text("MaskField", {{"fields", "ssn,phone"}}, {row, Value::Struct{{"123"}}}), "Struct{ssn=}");
  EXPECT_EQ(transformed_text("MaskField", {{"fields", "ssn"}}, schemaless_json("{}")), "{ssn=null}");
}

TEST(TransformDefaults, LastValueOfARepeatedNameWins) {
  EXPECT_EQ(transformed_text("Flatten", {}, schemaless_json(R"({"a.b": 1, "c": 2, "a": {"b": 3}})")), "{a.b=3, c=2}");
  EXPECT_EQ(transformed_text("ReplaceField", {{"renames", "c:a"}}, schemaless_json(R"({"a": 1, "b": 2, "c": 3})")),
            "{a=3, b=2}");
}

}  // namespace
}  // namespace dohle::connect
