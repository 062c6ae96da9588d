#include <base/properties.h>

#include <gtest/gtest.h>

namespace dohle {
namespace {

PropertyMap parse(std::string_view text, PropertiesEncoding encoding = PropertiesEncoding::kLatin1) {
  auto out = parse_java_properties(text, encoding);
  EXPECT_TRUE(out.has_value());
  return out ? *out : PropertyMap{};
}

TEST(Properties, SeparatorsAndBlanks) {
  EXPECT_EQ(parse("a=1\nb : 2\r\n  c 3\rd\ne==  = x \nf=1:2=3"),
            (PropertyMap{{"a", "1"}, {"b", "2"}, {"c", "3"}, {"d", ""}, {"e", "=  = x "}, {"f", "1:2=3"}}));
  EXPECT_EQ(parse("d\n").at("d"), "");
}

TEST(Properties, CommentsAndContinuations) {
  EXPECT_EQ(parse("# one\\\n! two\n\n  \t\na = x,\\\n   y,\\\n\tz\nb=1\\\\\nc=2"),
            (PropertyMap{{"a", "x,y,z"}, {"b", "1\\"}, {"c", "2"}}));
  EXPECT_EQ(parse("a=1\\"), (PropertyMap{{"a", "1"}}));
  EXPECT_EQ(parse("a=1\\\n#no comment"), (PropertyMap{{"a", "1#no comment"}}));
}

TEST(Properties, Escapes) {
  EXPECT_EQ(parse("k\\=e\\:y\\ z=\\t\\n\\u0041\\q"), (PropertyMap{{"k=e:y z", "\t\nAq"}}));
  EXPECT_EQ(parse("a=\\ud83d\\ude00"), (PropertyMap{{"a", "\xF0\x9F\x98\x80"}}));
  EXPECT_EQ(parse("a=\xE4"), (PropertyMap{{"a", "\xC3\xA4"}}));  // Latin-1
  EXPECT_EQ(parse("path=C:\\\\logs"), (PropertyMap{{"path", "C:\\logs"}}));
}

TEST(Properties, AByteOrderMarkIsNoPartOfTheFirstKey) {
  const PropertyMap expected{{"k", "\xC3\xA4"}};
  EXPECT_EQ(parse("\xEF\xBB\xBFk=\xC3\xA4\r\n"), expected);
  const auto utf16 = parse_java_properties(std::string_view("\xFF\xFEk\0=\0\xE4\0\r\0\n\0", 12));
  EXPECT_TRUE(utf16.error().message.contains("UTF-16"));
  EXPECT_TRUE(parse_java_properties(std::string_view("a=b\nk\0=\0v\0", 10)).error().message.contains("UTF-16"));
  EXPECT_FALSE(parse_java_properties("k=\xE4", PropertiesEncoding::kUtf8));
}

TEST(Properties, LastOneWins) { EXPECT_EQ(parse("a=1\na=2"), (PropertyMap{{"a", "2"}})); }

TEST(Properties, BadUnicodeNamesTheLine) {
  const auto out = parse_java_properties("a=1\nb=\\u00g1");
  ASSERT_FALSE(out);
  EXPECT_EQ(out.error().message, "line 2: \\u must be followed by four hexadecimal digits");
  EXPECT_FALSE(parse_java_properties("b=\\u12"));
}

// What java.util.Properties of OpenJDK 17 made of each text.
TEST(Properties, AsJavaReadsThem) {
  const std::pair<std::string_view, PropertyMap> rows[] = {
      {"a=1\\\n\nb=2", {{"a", "1"}, {"b", "2"}}},
      {"a=1\\\n\\\nb=2", {{"a", "1b=2"}}},
      {"a\\\n  b=2", {{"ab", "2"}}},
      {"=v", {{"", "v"}}},
      {":v\n=w", {{"", "w"}}},
      {"a\\=b=c", {{"a=b", "c"}}},
      {"a b c", {{"a", "b c"}}},
      {"a = = b", {{"a", "= b"}}},
      {"#x\\\nb=2", {{"b", "2"}}},
      {"a=1\r\nb=2\rc=3", {{"a", "1"}, {"b", "2"}, {"c", "3"}}},
      {"\\ a=1", {{" a", "1"}}},
      {"a:=b", {{"a", "=b"}}},
      {"a\t\f:\tb ", {{"a", "b "}}},
      {"  !c\n  d=1", {{"d", "1"}}},
      {"a=b\\\\\\\nc", {{"a", "b\\c"}}},
      {"a=1\\\r\n   2", {{"a", "12"}}},
      {"a=\\", {{"a", ""}}},
      {"\\u0061=1", {{"a", "1"}}},
      {"k=\\\r\r v=2", {{"k", ""}, {"v", "2"}}},
  };
  for (const auto& [text, expected] : rows) EXPECT_EQ(parse(text), expected) << text;
}

TEST(Properties, BytesMeanWhatTheReaderSays) {
  EXPECT_EQ(parse("a=\xC3\xA4", PropertiesEncoding::kUtf8), (PropertyMap{{"a", "\xC3\xA4"}}));
  EXPECT_EQ(parse("a=\xC3\xA4"), (PropertyMap{{"a", "\xC3\x83\xC2\xA4"}}));
  EXPECT_EQ(parse("a=\\u00e4\\\xC3\xA4", PropertiesEncoding::kUtf8), (PropertyMap{{"a", "\xC3\xA4\xC3\xA4"}}));
}

}  // namespace
}  // namespace dohle
