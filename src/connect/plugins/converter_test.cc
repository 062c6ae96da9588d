#include <connect/converter.h>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <connect/json_text.h>
#include <connect/plugins.h>

namespace dohle::connect {
namespace {

using ::testing::HasSubstr;

std::string why(std::string_view text, const PropertyMap& settings = {}) {
  const auto data = (*make_converter("JsonConverter", settings))->to_connect(text);
  return data ? "it was taken" : data.error().message;
}

TEST(JsonConverter, SaysWhatIsWrongWithAMessage) {
  EXPECT_THAT(why("{"), HasSubstr("invalid JSON"));
  EXPECT_THAT(why("[1]"), HasSubstr("schemas.enable=false"));
  EXPECT_THAT(why(R"({"schema":{"type":"int33"},"payload":1})"), HasSubstr("int33"));
  EXPECT_THAT(why(R"({"schema":{"type":"int8"},"payload":128})"), HasSubstr("INT8"));
  EXPECT_THAT(why(R"({"schema":{"type":"int8"},"payload":"x"})"), HasSubstr("INT8"));
  EXPECT_THAT(why(R"({"schema":{"type":"struct","fields":[{"type":"string","field":"name"}]},"payload":{}})"),
              HasSubstr("name: there is no value"));
  EXPECT_THAT(why(std::string(1001, '[')), HasSubstr("nested"));
}

TEST(JsonConverter, KnowsASchemaThatCameBefore) {
  const auto converter = *make_converter("JsonConverter", {});
  const std::string start = R"({"schema":{"type":"string","optional":true,"doc":"}\"]"},"payload":)";
  const auto first = converter->to_connect(start + R"("a"})");
  const auto second = converter->to_connect(start + R"("b"})");
  ASSERT_TRUE(first && second);
  EXPECT_EQ(first->schema, second->schema);
  EXPECT_EQ(*first->schema->doc, "}\"]");
  EXPECT_EQ(second->value, Value("b"));
  EXPECT_TRUE(converter->to_connect(start + "null}")->value.is_null());
  EXPECT_THAT(converter->to_connect(start + "5}").error().message, HasSubstr("STRING"));
  EXPECT_THAT(converter->to_connect(start + "\"b\"").error().message, HasSubstr("invalid JSON"));
  EXPECT_EQ(converter->to_connect(start + R"("b","payload":"c"})")->value, Value("c"));
  EXPECT_THAT(converter->to_connect(start + R"("b","more":"c"})").error().message, HasSubstr("more than these"));
}

TEST(JsonConverter, TakesPlainJson) {
  const auto converter = *make_converter("JsonConverter", {{"schemas.enable", "false"}});
  const auto data = converter->to_connect(R"({"a":[1,2.5,null],"a":{"b":true},"c":18446744073709551616})");
  ASSERT_TRUE(data);
  EXPECT_EQ(data->schema, nullptr);
  EXPECT_EQ(to_json(data->value), R"({"a":{"b":true},"c":18446744073709551616})");
  EXPECT_TRUE(converter->to_connect(std::nullopt)->value.is_null());
}

TEST(JsonConverter, HasOneSchemaForAllWhereItIsConfigured) {
  const auto converter = *make_converter("JsonConverter", {{"schema.content", R"({"type":"int32"})"}});
  const auto data = converter->to_connect("5");
  ASSERT_TRUE(data) << data.error().message;
  EXPECT_EQ(data->schema->type, Type::kInt32);
  const auto refused = make_converter("JsonConverter", {{"schema.content", "{"}});
  ASSERT_FALSE(refused);
  EXPECT_THAT(refused.error().message, HasSubstr("schema.content"));
}

TEST(NumberConverters, TakeExactlyTheirBytes) {
  const auto shorts = *make_converter("org.apache.kafka.connect.converters.ShortConverter", {});
  EXPECT_EQ(*shorts->from_connect({{}, -2}), std::string("\xFF\xFE"));
  EXPECT_EQ(shorts->to_connect("\xFF\xFE")->value, Value(-2));
  EXPECT_FALSE(shorts->from_connect({{}, 40'000}));
  EXPECT_FALSE(shorts->to_connect("abc"));
  const auto doubles = *make_converter("DoubleConverter", {});
  EXPECT_EQ(doubles->to_connect(**doubles->from_connect({{}, 0.1}))->value, Value(0.1));
}

TEST(Converters, AreNamedWhereOneIsMissing) {
  const auto missing = make_converter("io.confluent.connect.xml.XmlConverter", {});
  ASSERT_FALSE(missing);
  EXPECT_THAT(missing.error().message, HasSubstr("JsonConverter"));
  EXPECT_THAT(make_converter("JsonConverter", {{"schemas.enable", "yes"}}).error().message, HasSubstr("true or false"));
}

TEST(Decimal, RefusesWhatWouldTakeTooMuchMemory) {
  EXPECT_FALSE(Decimal::parse("1e2147483647"));
  EXPECT_FALSE(Decimal::parse("1e-999999999999"));
  EXPECT_FALSE(Decimal::parse(std::string(Decimal::kMaxDigits + 1, '1')));
  EXPECT_FALSE(Decimal::parse("1.2.3"));
  EXPECT_FALSE(Decimal::parse("-"));
  EXPECT_EQ(Decimal::parse("1.5e3")->to_plain_string(), "1500");
  EXPECT_EQ(*Decimal::parse("-9223372036854775808")->to_int64(), INT64_MIN);
  EXPECT_FALSE(Decimal::parse("9223372036854775808")->to_int64());
}

TEST(Converter, ReturnsBytesWithoutACopyOnlyIfItWouldAcceptThem) {
  const auto converter = *make_converter("ByteArrayConverter", {});
  const SchemaAndValue bytes{schema_of(Type::kBytes), Value::Octets{"abc"}};
  EXPECT_EQ(converter->serialized(bytes), &bytes.value.as<Value::Octets>()->bytes);
  EXPECT_EQ(converter->serialized({bytes.schema, Value()}), nullptr);
  EXPECT_EQ(converter->serialized({schema_of(Type::kString), bytes.value}), nullptr);
  EXPECT_EQ((*make_converter("JsonConverter", {}))->serialized(bytes), nullptr);
}

}  // namespace
}  // namespace dohle::connect
