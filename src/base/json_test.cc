#include <base/json.h>

#include <cstddef>
#include <string>
#include <string_view>

#include <gtest/gtest.h>

namespace dohle {
namespace {

TEST(Json, KeepsKeyOrderAndNumberText) {
  const std::string text = R"({"b":[1.50,1E3,9223372036854775808,-9223372036854775808],"a":{"":null,"c":"\n"}})";
  const Json json = parse_json(text).value();
  EXPECT_EQ(json.dump(), text);
  EXPECT_FALSE(json.find("b")->items()[2].is_integer());
  EXPECT_TRUE(json.find("b")->items()[3].is_integer());
}

TEST(Json, BuildsAnObjectFromMembers) {
  EXPECT_EQ(Json::object({{"a", "b"}}).dump(), R"({"a":"b"})");
  EXPECT_EQ(Json::object({{"a", 1}, {"b", Json::array()}}).dump(), R"({"a":1,"b":[]})");
}

TEST(Json, KeepsTheLastOfRepeatedKeysByDefault) {
  constexpr std::string_view kText = R"({"a":1,"b":2,"a":3})";
  EXPECT_EQ(parse_json(kText)->dump(), R"({"b":2,"a":3})");
  EXPECT_EQ(read_json_tree(kText, {}, RepeatedKeys::kKeepAll)->dump(), kText);
}

TEST(Json, RejectsInvalidText) {
  for (const char* text : {"", "{} x", "[1,]", "01", "1E400", "\"\xFF\"", "\"\n\"", R"("\uD800")"}) {
    EXPECT_FALSE(parse_json(text)) << text;
  }
  EXPECT_EQ(parse_json("[1,]").error().message, "it is not valid JSON at character 4");
  EXPECT_EQ(read_json_tree("{} x", {.ignore_trailing_text = true})->dump(), "{}");
}

TEST(Json, LimitsDepth) {
  const auto nested = [](std::size_t depth) { return std::string(depth, '[') + std::string(depth, ']'); };
  EXPECT_TRUE(parse_json(nested(kMaxJsonDepth)));
  EXPECT_EQ(parse_json(nested(kMaxJsonDepth + 1)).error().message, "it is nested more than 300 levels deep");
  EXPECT_TRUE(read_json_tree("[[],{},[]]", {.max_depth = 2}));
  EXPECT_EQ(read_json_tree("[[{}]]", {.max_depth = 2}).error().cause, JsonError::Cause::kTooDeep);
}

TEST(Json, ReportsTheStartOfTheUnexpectedToken) {
  const auto rest = [](std::string_view text) { return text.substr(read_json_tree(text, {}).error().offset); };
  EXPECT_EQ(rest(R"({"a": ]})"), "]}");
  EXPECT_EQ(rest(R"({"a": tru})"), "tru}");
  EXPECT_EQ(rest(R"({"a": 1 "b": 2})"), R"("b": 2})");
  EXPECT_EQ(rest("[1 234]"), "234]");
  EXPECT_EQ(rest("[1 false]"), "false]");
  EXPECT_EQ(rest(R"(["ab\q"])"), R"(q"])");
  EXPECT_EQ(rest(R"(["abc)"), "");
  EXPECT_EQ(rest(R"({"a":)"), "");
  EXPECT_EQ(rest(""), "");
}

}  // namespace
}  // namespace dohle
