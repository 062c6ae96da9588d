// Pairs of schemas with what Confluent's registry says of them; tests/golden/generate_schemas tells how they are made.
#include <fstream>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <formats/json_schema/json_schema.h>
#include <formats/schema_parser.h>

namespace dohle::registry {
namespace {

using ::testing::HasSubstr;

std::shared_ptr<const ParsedSchema> parse(const std::string& text) {
  const auto parsed = parse_schema("JSON", text);
  EXPECT_TRUE(parsed) << parsed.error().message << " in " << text;
  return parsed ? *parsed : nullptr;
}

std::vector<std::vector<std::string>> lines_of(const std::string& name) {
  std::vector<std::vector<std::string>> out;
  std::ifstream file("src/formats/json_schema/golden/" + name);
  for (std::string line; std::getline(file, line);) {
    std::vector<std::string>& fields = out.emplace_back();
    std::size_t at = 0;
    for (std::size_t next = 0; next != std::string::npos; at = next + 1) {
      next = line.find('\t', at);
      fields.push_back(line.substr(at, next == std::string::npos ? next : next - at));
    }
  }
  return out;
}

TEST(JsonSchema, IsComparedAsByConfluent) {
  const auto lines = lines_of("compatibility.txt");
  ASSERT_GT(lines.size(), 500U);
  for (const auto& line : lines) {
    SCOPED_TRACE(line[0] + " reads " + line[1]);
    const auto reader = parse(line[0]);
    const auto writer = parse(line[1]);
    ASSERT_TRUE(reader && writer);
    const auto found = reader->find_conflicts(*writer);
    ASSERT_TRUE(found) << found.error().message;
    EXPECT_EQ(found->empty() ? "yes" : "no", line[2]);
    // Where a combination has one part, that is told apart here.
    if (found->empty() || line[2] == "yes" || line[3] == "COMBINED_TYPE_SUBSCHEMAS_CHANGED") continue;
    EXPECT_THAT(line[3], HasSubstr(found->front().rule));
  }
}

TEST(JsonSchema, TakesTheValuesThatConfluentTakes) {
  const auto lines = lines_of("values.txt");
  ASSERT_GT(lines.size(), 400U);
  for (const auto& line : lines) {
    const auto schema = parse(line[0]);
    ASSERT_TRUE(schema);
    const auto encoded = schema->encode(*parse_json(line[1]));
    EXPECT_EQ(encoded ? "yes" : "no", line[2])
        << line[0] << " " << line[1] << " " << (encoded ? "" : encoded.error().message);
  }
}

std::string refusal(const std::string& text, std::vector<NamedText> references = {}) {
  const auto parsed = parse_schema("JSON", text, references);
  return parsed ? "it was taken" : parsed.error().message;
}

TEST(JsonSchema, SaysWhatIsWrongWithIt) {
  EXPECT_THAT(refusal("{"), HasSubstr("not valid JSON"));
  EXPECT_THAT(refusal("5"), HasSubstr("object"));
  EXPECT_THAT(refusal(R"({"properties":{"a":{"type":"text"}}})"),
              HasSubstr("#/properties/a: there is no type \"text\""));
  EXPECT_THAT(refusal(R"({"items":{"maxLength":-1}})"), HasSubstr("#/items: \"maxLength\""));
  EXPECT_THAT(refusal(R"({"properties":{"a":{"$ref":"b.json"}}})"),
              HasSubstr("#/properties/a: \"$ref\" leads to b.json"));
  EXPECT_THAT(refusal(std::string(400, '[')), HasSubstr("nested"));
}

TEST(JsonSchema, FindsWhatItRefersTo) {
  const std::string customer =
      R"({"$id":"http://shop/customer.json","definitions":{"zip":{"type":"string","maxLength":5}},"type":"object"})";
  for (const char* reference :
       {"customer.json#/definitions/zip", "http://shop/customer.json#/definitions/zip", "./customer.json#/$defs/zip"}) {
    const std::string text =
        std::string(R"({"$id":"http://shop/order.json","properties":{"zip":{"$ref":")") + reference + R"("}}})";
    const std::vector<NamedText> references = {{"customer.json", customer}};
    const auto parsed = parse_schema("JSON", text, references);
    ASSERT_TRUE(parsed) << parsed.error().message;
    EXPECT_TRUE((*parsed)->encode(*parse_json(R"({"zip":"10115"})")));
    EXPECT_FALSE((*parsed)->encode(*parse_json(R"({"zip":"101150"})")));
  }
  EXPECT_EQ(refusal(R"({"$ref":"#a","definitions":{"x":{"$id":"#a"}}})"), "it was taken");
}

TEST(JsonSchema, RefusesToCompareAChainOfReferencesThatIsLongerThanTheStack) {
  const auto chain = [](int length) {
    std::string text = R"({"$ref":"#/definitions/0","definitions":{)";
    for (int at = 0; at < length; ++at) {
      text += '"' + std::to_string(at) + R"(":{"items":{"$ref":"#/definitions/)" + std::to_string(at + 1) + R"("}},)";
    }
    return parse(text + '"' + std::to_string(length) + R"(":{}}})");
  };
  EXPECT_TRUE(chain(300)->find_conflicts(*chain(300)).value().empty());
  EXPECT_THAT(chain(12'000)->find_conflicts(*chain(12'000)).error().message, HasSubstr("too complex"));
}

TEST(JsonSchema, EndsWhereItGoesRoundInCircles) {
  const auto circle = parse(
      R"({"$ref":"#/definitions/a","definitions":{"a":{"$ref":"#/definitions/b"},"b":{"$ref":"#/definitions/a"}}})");
  EXPECT_TRUE(circle->find_conflicts(*circle));
  EXPECT_TRUE(circle->encode(Json(5)));
  const auto endless = parse(R"({"allOf":[{"$ref":"#"}]})");
  EXPECT_FALSE(endless->encode(Json(5)));
  // Each definition has the next one twice.
  std::string text = R"({"$ref":"#/definitions/d0","definitions":{)";
  for (int at = 0; at < 40; ++at) {
    const std::string next = R"({"$ref":"#/definitions/d)" + std::to_string(at + 1) + R"("})";
    text += R"("d)" + std::to_string(at) + R"(":{"oneOf":[{"properties":{"a":)" + next + R"(}},{"properties":{"b":)" +
            next + "}}]},";
  }
  const auto deep = parse(text + R"("d40":{"type":"string"}}})");
  const auto other = parse(text + R"("d40":{"type":"number"}}})");
  const auto found = deep->find_conflicts(*other);
  EXPECT_TRUE(!found || !found->empty());
}

}  // namespace
}  // namespace dohle::registry
