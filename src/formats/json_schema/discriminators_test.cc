// Unions of many event types.
#include <algorithm>
#include <cstddef>
#include <memory>
#include <random>
#include <string>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <formats/json_schema/json_schema.h>
#include <formats/payload_validation.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace dohle::registry {
namespace {

std::shared_ptr<const ParsedSchema> json_union(const char* keyword, const std::vector<std::string>& parts) {
  return JsonSchema::parse(fmt::format(R"({{"{}":[{}]}})", keyword, fmt::join(parts, ",")), {}, true).value();
}

std::vector<std::string> json_event_types(int count) {
  std::vector<std::string> out;
  for (int event = 0; event < count; ++event) {
    std::string fields;
    for (int field = 0; field < 15; ++field) fields += fmt::format(R"(,"f{}":{{"type":"integer"}})", field);
    out.push_back(fmt::format(R"({{"type":"object","properties":{{"kind":{{"type":"string","const":"e{}"}}{}}}}})",
                              event, fields));
  }
  return out;
}

TEST(JsonUnions, AreComparedInAnyOrder) {
  std::vector<std::string> parts = json_event_types(201);
  const auto older = json_union("oneOf", json_event_types(200));
  EXPECT_TRUE(json_union("oneOf", parts)->find_conflicts(*older).value().empty());
  std::ranges::reverse(parts);
  EXPECT_TRUE(json_union("oneOf", parts)->find_conflicts(*older).value().empty());
  parts.pop_back();
  EXPECT_FALSE(json_union("oneOf", parts)->find_conflicts(*older).value().empty());
}

TEST(JsonUnions, ValidateOnlyTheSelectedPart) {
  const auto schema = json_union("oneOf", json_event_types(500));
  std::size_t steps = 50;
  EXPECT_TRUE(validate_payload(*schema, as_bytes(std::string(R"({"kind":"e499","f0":1})")), steps));
  EXPECT_THAT(schema->encode(parse_json(R"({"kind":"e7","f0":"x"})").value()).error().message,
              testing::HasSubstr("f0: expected integer"));
}

// The result follows from those of the single parts, which have no discriminator.
TEST(JsonUnions, MatchAsTheirPartsDo) {
  const std::vector<std::string> pool{R"({"properties":{"k":{"const":"a"}}})",
                                      R"({"type":"object","properties":{"k":{"const":"b"}},"required":["k"]})",
                                      R"({"properties":{"k":{"enum":["a","c"]},"n":{"const":"x"}}})",
                                      R"({"properties":{"k":{"enum":["c",1]}}})",
                                      R"({"properties":{"k":{"const":"a","enum":["a","b"]}}})",
                                      R"({"properties":{"k":{"anyOf":[{"const":"a"},{"const":"d"}]}}})",
                                      R"({"allOf":[{"properties":{"k":{"const":"d"}}},{"required":["n"]}]})",
                                      R"({"not":{"properties":{"k":{"const":"a"}}}})",
                                      R"({"type":"string"})"};
  for (unsigned seed = 0; seed < 200; ++seed) {
    std::mt19937 random(seed);
    std::vector<std::string> parts(3 + (random() % 3));
    for (std::string& part : parts) part = pool[random() % pool.size()];
    for (const char* text : {R"({"k":"a"})", R"({"k":"b"})", R"({"k":"c","n":"x"})", R"({"k":"d","n":"y"})",
                             R"({"k":"z"})", R"({"k":1})", "{}", R"("a")"}) {
      const Json value = parse_json(text).value();
      const auto matches = std::ranges::count_if(
          parts, [&](const std::string& part) { return json_union("allOf", {part})->encode(value).has_value(); });
      ASSERT_EQ(json_union("oneOf", parts)->encode(value).has_value(), matches == 1) << seed << text;
      ASSERT_EQ(json_union("anyOf", parts)->encode(value).has_value(), matches > 0) << seed << text;
    }
  }
}

}  // namespace
}  // namespace dohle::registry
