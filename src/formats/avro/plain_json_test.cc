#include <formats/avro/plain_json.h>

#include <array>
#include <string>

#include <formats/avro/codec.h>
#include <gtest/gtest.h>

namespace dohle::registry::avro {
namespace {

// Both convert from or to Avro's JSON encoding.
Json to_plain_json(const Schema& schema, const Json& encoded) {
  std::string text;
  EXPECT_TRUE(append_plain_json(text, schema, encode(schema, encoded).value()));
  return parse_json(text).value();
}

Result<Json> from_plain_json(const Schema& schema, const Json& plain, const Json* original = nullptr) {
  DOHLE_ASSIGN(const auto bytes,
               encode(schema, plain, {.form = JsonForm::kPlain, .uses_defaults = true, .original = original}));
  return decode(schema, bytes);
}

TEST(PlainAvroTest, AUnionTakesTheBranchThatKeepsTheValue) {
  const std::array<std::string, 3> cases[] = {
      {R"(["null","long","float","double","string"])", "1234567.89", R"({"double":1234567.89})"},
      {R"(["float","double"])", "0.1", R"({"double":0.1})"},
      {R"(["float","double"])", "0.5", R"({"float":0.5})"},
      {R"(["double","long"])", "9007199254740993", R"({"long":9007199254740993})"},
      {R"([{"type":"bytes","logicalType":"decimal","precision":9},"string"])", R"("007")", R"({"string":"007"})"},
      {R"(["null","float"])", "0.1", R"({"float":0.1})"},
      {R"(["null","float"])", "1234567.89", "1234567.89 would be rounded as a float"},
      {R"("double")", "9007199254740993", "9007199254740993 would be rounded as a double"}};
  for (const auto& [schema, value, expected] : cases) {
    const auto encoded = from_plain_json(parse(schema).value()->root(), parse_json(value).value());
    EXPECT_EQ(encoded ? encoded->dump() : encoded.error().message, expected) << schema;
  }
}

TEST(PlainAvroTest, DefaultsHaveTheFormOfTheSpecification) {
  const auto document = parse(R"({"type":"record","name":"R","fields":[
      {"name":"fee","type":{"type":"bytes","logicalType":"decimal","precision":6,"scale":2},"default":"2"},
      {"name":"rate","type":["float","double"],"default":0.1}]})")
                            .value();
  EXPECT_EQ(from_plain_json(document->root(), Json::object()).value().dump(), R"({"fee":"2","rate":{"float":0.1}})");
}

TEST(PlainAvroTest, FindsTheFieldsOfAWideRecordInAnyOrder) {
  Json fields = Json::array();
  Json ordered = Json::object();
  Json reversed = Json::object();
  for (int at = 0; at < 100; ++at) {
    fields.add(Json::object({{"name", "f" + std::to_string(at)}, {"type", "int"}}));
    ordered.add("f" + std::to_string(at), at);
    reversed.add("f" + std::to_string(99 - at), 99 - at);
  }
  const auto document = parse(R"({"type":"record","name":"R","fields":)" + fields.dump() + "}").value();
  EXPECT_EQ(from_plain_json(document->root(), reversed), ordered);
}

TEST(PlainAvroTest, LogicalTypesAreReadableAndConvertBack) {
  const std::string decimal = R"({"type":"bytes","logicalType":"decimal","precision":40,"scale":2})";
  const auto long_as = [](const std::string& name) { return R"({"type":"long","logicalType":")" + name + "\"}"; };
  const std::array<std::string, 3> cases[] = {
      {decimal, R"("\u0004\u00d2")", "12.34"},
      {decimal, R"("\u00ff")", "-0.01"},
      {decimal, R"("\u0080\u0000\u0000\u0000\u0000\u0000\u0000\u0000\u0000")", "-23611832414348226068.48"},
      {decimal, R"("")", R"("")"},
      {R"({"type":"int","logicalType":"date"})", "19782", R"("2024-02-29")"},
      {long_as("timestamp-millis"), "-1", R"("1969-12-31T23:59:59.999Z")"},
      {long_as("timestamp-millis"), "9223372036854775807", "9223372036854775807"},
      {long_as("local-timestamp-nanos"), "1000000001", R"("1970-01-01T00:00:01.000000001")"},
      {long_as("time-micros"), "3723000004", R"("01:02:03.000004")"},
      {R"({"type":"fixed","name":"U","size":16,"logicalType":"uuid"})", R"("0123456789:;<=>?")",
       R"("30313233-3435-3637-3839-3a3b3c3d3e3f")"},
      {R"({"type":"map","values":{"type":"array","items":["null",)" + decimal + "]}}", R"({"a":[null,{"bytes":"d"}]})",
       R"({"a":[null,1.00]})"}};
  for (const auto& [schema, value, expected] : cases) {
    const auto document = parse(schema).value();
    const Json encoded = parse_json(value).value();
    EXPECT_EQ(to_plain_json(document->root(), encoded).dump(), expected) << schema;
    const Json* original = encoded == Json("") ? &encoded : nullptr;  // no number is encoded as that
    EXPECT_EQ(from_plain_json(document->root(), parse_json(expected).value(), original), encoded) << expected;
  }
}

TEST(PlainAvroTest, RecordsOfOneUnionKeepTheirNames) {
  const auto document = parse(R"(["null",
      {"type":"record","name":"Created","fields":[{"name":"id","type":"int"}]},
      {"type":"record","name":"shop.Cancelled","fields":[{"name":"id","type":"int"}]}])")
                            .value();
  const Json created = parse_json(R"({"Created":{"id":1}})").value();
  const Json cancelled = parse_json(R"({"shop.Cancelled":{"id":1}})").value();
  const Json plain = to_plain_json(document->root(), cancelled);
  EXPECT_EQ(plain.dump(), R"({"@type":"shop.Cancelled","id":1})");
  EXPECT_EQ(from_plain_json(document->root(), plain), cancelled);
  EXPECT_EQ(from_plain_json(document->root(), plain, &created), cancelled);
  EXPECT_FALSE(from_plain_json(document->root(), parse_json(R"({"@type":"Paid","id":1})").value(), &created));
}

TEST(PlainAvroTest, MovedItemsKeepTheirBranches) {
  const auto document = parse(R"({"type":"array","items":["int","long","string",
      {"type":"enum","name":"E","symbols":["X"]}]})")
                            .value();
  const Json original = parse_json(R"([{"long":5},{"int":6},{"E":"X"}])").value();
  const auto edited = [&](const char* text) {
    return from_plain_json(document->root(), parse_json(text).value(), &original).value().dump();
  };
  EXPECT_EQ(edited(R"(["X",6,5])"), R"([{"E":"X"},{"int":6},{"long":5}])");
  EXPECT_EQ(edited(R"([6,"X","y"])"), R"([{"int":6},{"E":"X"},{"string":"y"}])");
  EXPECT_EQ(edited(R"([7,8,"X"])"), R"([{"long":7},{"int":8},{"E":"X"}])");
}

TEST(PlainAvroTest, RejectsWhatWouldBeRoundedOrMisread) {
  const auto convert = [](const std::string& type, const std::string& logical, const std::string& value) {
    const auto document =
        parse(R"({"precision":4,"scale":2,"type":")" + type + R"(","logicalType":")" + logical + "\"}");
    const auto encoded = from_plain_json(document.value()->root(), parse_json(value).value());
    return encoded ? encoded->dump() : "";
  };
  for (const char* value : {"1.234", "100", "1e99", R"("1,5")", "true"})
    EXPECT_EQ(convert("bytes", "decimal", value), "") << value;
  EXPECT_EQ(convert("float", "", "1e40"), "");
  EXPECT_EQ(convert("float", "", "3.4028235e38"), "3.4028235e+38");
  EXPECT_EQ(convert("bytes", "decimal", R"("0.65")"), R"("A")");
  for (const char* value : {R"("1970-01-01T00:00:00.0001Z")", R"("1970-01-01T00:00:00")", R"("1970-02-30T00:00:00Z")"})
    EXPECT_EQ(convert("long", "timestamp-millis", value), "") << value;
  EXPECT_EQ(convert("long", "timestamp-millis", R"("1970-01-01T09:00:01.5+09:00")"), "1500");
}

}  // namespace
}  // namespace dohle::registry::avro
