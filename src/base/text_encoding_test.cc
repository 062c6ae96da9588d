#include <base/text_encoding.h>

#include <base/json.h>
#include <gtest/gtest.h>

namespace dohle {
namespace {

using namespace std::string_literals;  // NOLINT: texts with zero bytes

TEST(TextEncoding, FilesAreUtf8WithOrWithoutItsMark) {
  const std::string text = "a\xC3\xA4\xE2\x82\xAC\xF0\x9F\x90\xA6";
  EXPECT_EQ(utf8_text(text), text);
  EXPECT_EQ(utf8_text("\xEF\xBB\xBF" + text), text);
  for (const std::string& utf16 : {"\xFF\xFE\x61\0"s, "\xFE\xFF\0\x61"s, "a\0b\0"s})
    EXPECT_EQ(utf8_text(utf16).error().message, "it is UTF-16, UTF-32 or binary; save it as UTF-8");
  EXPECT_EQ(utf8_text("a\r\ngr\xF6\xDF").error().message, "line 2 has another encoding; save it as UTF-8");
}

TEST(TextEncoding, JsonIsUtf8WithOrWithoutItsMark) {
  EXPECT_TRUE(parse_json("\xEF\xBB\xBF[]"));
  for (const std::string& other : {"\xFF\xFE[\0]\0"s, "[\"\xE4\"]"s})
    EXPECT_TRUE(parse_json(other).error().message.ends_with("it must be UTF-8"));
}

TEST(TextEncoding, Latin1IsNoUtf8) {
  for (const char* text : {"", "plain", "gr\xC3\xB6\xC3\x9F", "\xE2\x82\xAC\xF0\x9F\x90\xA6"}) {
    EXPECT_TRUE(looks_like_utf8(text)) << text;
  }
  for (const char* text : {"gr\xF6\xDF", "\xE4 ", "\xC3", "\xA4", "\xC3\xA4\xA4", "\xFC\x80\x80\x80\x80\x80"}) {
    EXPECT_FALSE(looks_like_utf8(text)) << text;
  }
}

}  // namespace
}  // namespace dohle
