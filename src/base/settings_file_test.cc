#include <base/settings_file.h>

#include <cstddef>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

namespace dohle {
namespace {

TEST(SettingsFileTest, ReadsUtf8AsJavaDoes) {
  const std::vector<std::string> pieces{"a", "b", "=", " ", "\\", "\n", "\r\n", "\r", "#", "이", "\\u00df", "\t"};
  std::mt19937 random(80);
  for (int round = 0; round < 20'000; ++round) {
    std::string text;
    for (std::size_t count = random() % 12; count > 0; --count) text += pieces[random() % pieces.size()];
    text += '\n';
    ASSERT_EQ(parse_settings_file(text).value(), parse_java_properties(text, PropertiesEncoding::kUtf8).value())
        << text;
  }
}

TEST(SettingsFileTest, ReportsTheKeysThatALaterLineChanges) {
  std::vector<std::string> replaced;
  EXPECT_EQ(parse_settings_file("a=1\na=größ\nb=이름\nb=이름", &replaced).value(),
            (PropertyMap{{"a", "größ"}, {"b", "이름"}}));
  EXPECT_EQ(replaced, std::vector<std::string>{"a"});
}

TEST(SettingsFileTest, WarnsOnlyOfUtf8ThatIsReadAsLatin1) {
  const std::string warning = misread_utf8_warning("a=주문\nb=plain\nc=gr\xF6\xDF\nd=größ\n").value_or("");
  EXPECT_TRUE(warning.contains("UTF-8 text in a, d.")) << warning;
  for (const char* text : {"# 주문\na=1", "a=\\uc8fc", "a=gr\xF6\xDF", "\xEF\xBB\xBFz=주문", "a=\\u12"})
    EXPECT_EQ(misread_utf8_warning(text), std::nullopt) << text;
}

TEST(SettingsFileTest, NamesTheLineOfAnotherEncodingOrFormat) {
  for (const std::string line : {"a=gr\xF6\xDF", "[prod]", "{", "{\\rtf1", "<properties>", "rest:\n  password: x"})
    EXPECT_TRUE(parse_settings_file("# settings\n" + line).error().message.starts_with("line 2")) << line;
  EXPECT_TRUE(parse_settings_file("a={x}\nb: c:\nd=\ne=\\\n  [f]:"));
}

TEST(SettingsFileTest, RecognizesEachSingleTypingError) {
  const std::string name = "password.file";
  for (std::size_t at = 0; at + 1 < name.size(); ++at) {
    std::string swapped = name;
    std::swap(swapped[at], swapped[at + 1]);
    for (const std::string& key : {swapped, std::string(name).erase(at, 1), std::string(name).insert(at, "x"),
                                   std::string(name).replace(at, 1, "X")}) {
      EXPECT_TRUE(resembles_setting(key, name)) << key;
      EXPECT_TRUE(resembles_setting("prod." + key, name)) << key;
    }
  }
  for (const char* key : {"", "file", "ssl.key.password", "password.file.count", "passport.file"})
    EXPECT_FALSE(resembles_setting(key, name)) << key;
}

}  // namespace
}  // namespace dohle
