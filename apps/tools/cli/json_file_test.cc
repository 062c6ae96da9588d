#include "cli/json_file.h"

#include <gtest/gtest.h>

namespace dohle::app {
namespace {

using namespace std::string_literals;  // NOLINT: texts with zero bytes

TEST(JsonFile, ReadsWhatEditorsAndSpreadsheetsSave) {
  const std::string plain = "{\"a\":[1,\"\xC3\xA4\xF0\x9F\x90\xA6\"]}";
  EXPECT_EQ(parse_json_file(plain)->dump(), plain);
  EXPECT_EQ(parse_json_file("\xEF\xBB\xBF{\r\n  \"a\": [1, \"\xC3\xA4\xF0\x9F\x90\xA6\"]\r\n}\r\n")->dump(), plain);
  for (const std::string& other : {"[\"\xE4\"]"s, "\xFF\xFE[\0]\0"s, "[]\0x"s})
    EXPECT_TRUE(parse_json_file(other).error().message.ends_with("save it as UTF-8"));
}

TEST(JsonFile, SaysWhereItDoesNotParse) {
  EXPECT_EQ(parse_json_file("{\"a\": 1,\r\n \"\xC3\xA4\": ]}").error().message,
            "JSON does not parse at line 2, column 7: unexpected ']'");
  EXPECT_EQ(parse_json_file("{\"a\":").error().message,
            "JSON does not parse at line 1, column 6: the text ends too early");
  // Quotes of a word processor.
  EXPECT_EQ(parse_json_file("{\xE2\x80\x9C").error().message,
            "JSON does not parse at line 1, column 2: unexpected '\xE2\x80\x9C'");
}

TEST(JsonFile, RejectsTrailingTextAndDeepNesting) {
  EXPECT_EQ(parse_json_file("{} 12").error().message, "JSON does not parse at line 1, column 4: unexpected '1'");
  EXPECT_FALSE(parse_json_file("{}\0{}"s).has_value());
  EXPECT_TRUE(parse_json_file(std::string(64, '[') + std::string(64, ']')).has_value());
  EXPECT_FALSE(parse_json_file(std::string(65, '[') + std::string(65, ']')).has_value());
}

TEST(JsonFile, ComplaintsNameTheWayToTheValue) {
  const auto json =
      parse_json_file(R"({"partitions":[{"topic":"a","partition":"0"},{"topic":"a","partition":3000000000}]})");
  ASSERT_TRUE(json.has_value());
  const auto partitions = JsonPlace(*json).member("partitions")->elements();
  ASSERT_TRUE(partitions.has_value());
  EXPECT_EQ(partition_of((*partitions)[0]).error().message,
            "partitions[0].partition must be an integer, and is \"0\"");
  EXPECT_EQ(partition_of((*partitions)[1]).error().message,
            "partitions[1].partition must be an integer, and is 3000000000");
  EXPECT_EQ((*partitions)[1].member("replicas").error().message, "partitions[1] has no \"replicas\"");
  EXPECT_EQ((*partitions)[1].elements().error().message,
            "partitions[1] must be a list in brackets, and is {\"topic\":\"a\",\"partition\":3000000000}");
}

}  // namespace
}  // namespace dohle::app
