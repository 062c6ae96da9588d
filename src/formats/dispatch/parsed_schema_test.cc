// Schemas that Confluent's registry accepts or has stored.
#include <formats/parsed_schema.h>
#include <formats/schema_parser.h>

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace dohle::registry {
namespace {

TEST(ParsedSchema, AvroMayHaveComments) {
  const auto parsed = parse_schema("AVRO", R"(/* a "quote */ {"type": "fixed", // to the end
      "name": "F", "doc": "http://x/*y*/ \" // z", /**/ "size": 1} // last)");
  ASSERT_TRUE(parsed) << parsed.error().message;
  EXPECT_EQ((*parsed)->text(false), R"({"type":"fixed","name":"F","doc":"http://x/*y*/ \" // z","size":1})");
  EXPECT_FALSE(parse_schema("AVRO", R"("int" /* open)"));
  EXPECT_FALSE(parse_schema("AVRO", R"("int" /)"));
}

TEST(ParsedSchema, OnlyStoredAvroMayHaveInvalidNames) {
  const std::string text = R"({"type":"record","name":"a-b","fields":[{"name":"unit price","type":"int"}]})";
  EXPECT_FALSE(parse_schema("AVRO", text));
  EXPECT_TRUE(parse_schema("AVRO", text, {}, false));
}

TEST(ParsedSchema, ProtobufHasBuiltInImports) {
  for (const std::string_view type :
       {"google.type.CalendarPeriod", "google.type.Color",       "google.type.Date",          "google.type.DateTime",
        "google.type.DayOfWeek",      "google.type.Decimal",     "google.type.Expr",          "google.type.Fraction",
        "google.type.Interval",       "google.type.LatLng",      "google.type.LocalizedText", "google.type.Money",
        "google.type.Month",          "google.type.PhoneNumber", "google.type.PostalAddress", "google.type.Quaternion",
        "google.type.TimeOfDay",      "confluent.type.Decimal",  "confluent.type.Variant",    "confluent.Meta"}) {
    std::string text = R"(syntax = "proto3"; import "confluent/meta.proto"; import "confluent/type/decimal.proto";
        import "confluent/type/variant.proto";)";
    for (const std::string_view file :
         {"calendar_period", "color", "date", "datetime", "dayofweek", "decimal", "expr", "fraction", "interval",
          "latlng", "localized_text", "money", "month", "phone_number", "postal_address", "quaternion", "timeofday"}) {
      text += fmt::format("import \"google/type/{}.proto\";", file);
    }
    const auto parsed = parse_schema("PROTOBUF", fmt::format("{} message M {{ {} it = 1; }}", text, type));
    EXPECT_TRUE(parsed) << type << ": " << parsed.error().message;
  }
}

TEST(ParsedSchema, ProtobufNeedsNoMessage) {
  const std::string options = R"(syntax = "proto3"; package marks; import "google/protobuf/descriptor.proto";
      extend google.protobuf.FieldOptions { bool secret = 50001; })";
  const auto parsed = parse_schema("PROTOBUF", options);
  ASSERT_TRUE(parsed) << parsed.error().message;
  EXPECT_EQ((*parsed)->name(), "");
  EXPECT_FALSE((*parsed)->encode(Json::object()));
  EXPECT_FALSE((*parsed)->decode(as_bytes(std::string_view("\0", 1))));
  const std::vector<NamedText> references = {{"marks.proto", (*parsed)->text(false)}};
  EXPECT_TRUE(parse_schema(
      "PROTOBUF", R"(syntax = "proto3"; import "marks.proto"; message M { int32 a = 1 [(marks.secret) = true]; })",
      references));
}

TEST(ParsedSchema, ProtobufKeepsUndeclaredOptions) {
  const auto parsed = parse_schema("PROTOBUF", R"(syntax = "proto3"; option (scalapb.options) = { flat: true };
      message M { int32 a = 1 [(validate.rules).int32.gt = -1, (note) = "x", (ratio) = 2.5]; })");
  ASSERT_TRUE(parsed) << parsed.error().message;
  const std::string text = (*parsed)->text(false);
  for (const char* option :
       {"(scalapb.options) = { flat : true }", "(validate.rules).int32.gt = -1", "(note) = \"x\""}) {
    EXPECT_THAT(text, testing::HasSubstr(option));
  }
  EXPECT_EQ((*parse_schema("PROTOBUF", text))->text(false), text);
}

TEST(ParsedSchema, OnlyStoredProtobufMayLackImports) {
  const std::string text = R"(syntax = "proto3"; import "gone.proto"; message M { int32 a = 1; })";
  EXPECT_FALSE(parse_schema("PROTOBUF", text));
  const auto stored = parse_schema("PROTOBUF", text, {}, false);
  ASSERT_TRUE(stored) << stored.error().message;
  EXPECT_EQ((*stored)->decode(*(*stored)->encode(*parse_json(R"({"a":5})")))->dump(), R"({"a":5})");
}

// The value after encoding and decoding, or the error.
std::string round_trip(std::string_view type, const std::string& schema, std::string_view value) {
  const auto parsed = parse_schema(type, schema);
  if (!parsed) return "invalid schema: " + parsed.error().message;
  const auto bytes = (*parsed)->encode(*parse_json(value));
  if (!bytes) return "rejected: " + bytes.error().message;
  const auto decoded = (*parsed)->decode(*bytes);
  return decoded ? decoded->dump() : "unreadable: " + decoded.error().message;
}

TEST(ParsedSchema, AvroAcceptsStringsAsFloatingPointDefaults) {
  const auto with_default = [](std::string_view text) {
    return fmt::format(R"({{"type":"record","name":"R","fields":[{{"name":"a","type":"double","default":"{}"}}]}})",
                       text);
  };
  for (const char* text : {"NaN", "Infinity", "-Infinity", "1.5"}) {
    EXPECT_TRUE(parse_schema("AVRO", with_default(text))) << text;
  }
  EXPECT_FALSE(parse_schema("AVRO", with_default("many")));
}

TEST(ParsedSchema, ProtobufIntegersAreExact) {
  const auto written = [](std::string_view field, std::string_view value) {
    return round_trip("PROTOBUF",
                      fmt::format(R"(syntax = "proto3"; import "google/protobuf/wrappers.proto";
                          message M {{ {} a = 1; }} message N {{ sint64 b_c = 1; }})",
                                  field),
                      fmt::format(R"({{"a":{}}})", value));
  };
  EXPECT_EQ(written("int64", "9007199254740993.0"), R"({"a":"9007199254740993"})");
  EXPECT_EQ(written("uint64", "1.8446744073709551615e19"), R"({"a":"18446744073709551615"})");
  EXPECT_EQ(written("repeated int32", R"([1e2,"-20e-1",0.0])"), R"({"a":[100,-2,0]})");
  EXPECT_EQ(written("google.protobuf.Int64Value", "9007199254740993.0"), R"({"a":"9007199254740993"})");
  EXPECT_EQ(written("map<string, N>", R"({"k":{"bC":-9007199254740993.0}})"),
            R"({"a":{"k":{"bC":"-9007199254740993"}}})");
  for (const char* value : {"9007199254740992.5", "-9223372036854775809", "1e30", "1e-400"}) {
    EXPECT_THAT(written("int64", value), testing::StartsWith("rejected")) << value;
  }
}

TEST(ParsedSchema, ProtobufGroupsFailWithTheCause) {
  const std::string text =
      R"(syntax = "proto2"; message M { optional int32 a = 1; optional group G = 2 { optional int32 x = 3; } })";
  EXPECT_THAT(round_trip("PROTOBUF", text, R"({"g":{"x":2}})"), testing::HasSubstr("M.g is a proto2 group"));
  EXPECT_THAT(round_trip("PROTOBUF", text, R"({"a":1})"), testing::StartsWith(R"({"a":1)"));
  const auto decoded = (*parse_schema("PROTOBUF", text))->decode(as_bytes(std::string_view("\0\x13\x18\x02\x14", 5)));
  ASSERT_FALSE(decoded);
  EXPECT_THAT(decoded.error().message, testing::HasSubstr("M.g is a proto2 group"));
}

void expect_boundary(std::string_view keywords, std::string_view valid, std::string_view invalid) {
  const std::string schema =
      fmt::format(R"({{"$schema":"https://json-schema.org/draft/2020-12/schema",{}}})", keywords);
  EXPECT_EQ(round_trip("JSON", schema, valid), valid) << keywords;
  EXPECT_THAT(round_trip("JSON", schema, invalid), testing::StartsWith("rejected")) << keywords;
}

TEST(ParsedSchema, JsonNumbersAreComparedExactly) {
  expect_boundary(R"("maximum":9007199254740992)", "9007199254740992", "9007199254740993");
  expect_boundary(R"("exclusiveMinimum":-9007199254740993)", "-9007199254740992", "-9007199254740993");
  expect_boundary(R"("const":9007199254740992)", "9.007199254740992e15", "9007199254740993");
  expect_boundary(R"("type":["integer","null"],"multipleOf":2)", "9007199254740994", "9007199254740993");
  expect_boundary(R"("multipleOf":0.01)", "19.99", "100000000.001");
}

TEST(ParsedSchema, JsonChecksUnevaluatedPropertiesAndItems) {
  expect_boundary(R"("properties":{"a":{}},"unevaluatedProperties":false)", R"({"a":{"b":1}})", R"({"b":1})");
  expect_boundary(R"("$ref":"#/$defs/d","$defs":{"d":{"properties":{"a":{}}}},"unevaluatedProperties":false)",
                  R"({"a":1})", R"({"a":1,"b":1})");
  expect_boundary(R"("anyOf":[{"properties":{"a":{"const":1}}},{}],"unevaluatedProperties":{"type":"string"})",
                  R"({"a":1,"b":""})", R"({"a":2})");
  expect_boundary(R"("properties":{"a":{}},"allOf":[{"unevaluatedProperties":false}])", "{}", R"({"a":1})");
  expect_boundary(R"("if":{"required":["a"]},"then":{"additionalProperties":true},"unevaluatedProperties":false)",
                  R"({"a":1,"b":1})", R"({"b":1})");
  expect_boundary(R"("prefixItems":[{}],"unevaluatedItems":false)", "[1]", "[1,2]");
  expect_boundary(R"("allOf":[{"contains":{"const":1}}],"unevaluatedItems":false)", "[1,1]", "[1,2]");
}

}  // namespace
}  // namespace dohle::registry
